/*
 * Evaluating the operands of a scan's quals, and translating a qual into a predicate.
 */
#ifndef LAKE_SCAN_TRANSLATE_H
#define LAKE_SCAN_TRANSLATE_H

#include "pg/executor/scan/scan_state.h"
#include "pg/pushdown/quals/push_scope.h"

/* Returns a scope that evaluates the literals of the scan's quals.  It has no arena or relation. */
extern PushScope scan_push_scope(LakeScan *scan);

/*
 * Tree walker that adds the IDs of PARAM_EXEC parameters to a set. arg is a
 * Bitmapset **.  Always returns false.
 */
extern bool scan_collect_parameters(Node *node, void *arg);

/*
 * Tree walker that finds a parameter that has no value under plain EXPLAIN.  With GENERIC_PLAN,
 * that includes external parameters.  arg is the LakeScan.
 */
extern bool scan_has_unknown_param(Node *node, void *arg);

/*
 * Implements PushScope.value: evaluates an expression before any row needs it.  arg is the
 * LakeScan.  Returns false if the value is not known yet, or if its error has been postponed.
 */
extern bool scan_value(void *arg, Expr *expr, Datum *value, bool *is_null);

/* Translates a qual with its current values, in arena.  The table must be open. */
extern PushResult scan_translate_qual(LakeScan *scan, LakeArena *arena, Expr *clause,
									  bool may_widen, Predicate **predicate);

/* Returns the normalized conjunction of predicates in arena, or NULL if it accepts all rows. */
extern const Predicate *scan_conjunction(LakeArena *arena, Predicate **children, int count);

#endif							/* LAKE_SCAN_TRANSLATE_H */
