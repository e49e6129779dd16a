/*
 * Compatibility wrappers for the system catalogs, DDL and table access.
 * Include compat.h instead of this file.
 */
#ifndef LAKE_COMPAT_CATALOG_H
#define LAKE_COMPAT_CATALOG_H

#include "access/htup_details.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "nodes/parsenodes.h"
#include "parser/parse_type.h"
#include "rewrite/rewriteHandler.h"
#include "utils/pg_locale.h"
#include "utils/rel.h"

/* The local part of a process's virtual transaction ID */
#if PG_VERSION_NUM >= 170000
#define compat_local_xid(process) ((process)->vxid.lxid)
#else
#define compat_local_xid(process) ((process)->lxid)
#endif

/* Is this subcommand SET EXPRESSION (PostgreSQL 17 and later)? */
static inline bool
compat_is_set_expression(const AlterTableCmd *command)
{
#if PG_VERSION_NUM >= 170000
	return command->subtype == AT_SetExpression;
#else
	return false;
#endif
}

/* Is this a virtual generated column (PostgreSQL 18 and later)? */
static inline bool
compat_is_virtual_generated(Form_pg_attribute attribute)
{
#if PG_VERSION_NUM >= 180000
	return attribute->attgenerated == ATTRIBUTE_GENERATED_VIRTUAL;
#else
	return false;
#endif
}

/* Replaces the virtual columns in an expression whose Vars have varno 1. */
static inline Expr *
compat_expand_virtual_columns(Expr *expression, Relation rel)
{
#if PG_VERSION_NUM >= 180000
	return (Expr *) expand_generated_columns_in_expr((Node *) expression, rel, 1);
#else
	return expression;
#endif
}

/*
 * Returns the column of a pg_constraint tuple for NOT NULL, or else InvalidAttrNumber.
 * There are no such tuples before PostgreSQL 18.
 */
static inline AttrNumber
compat_not_null_column(HeapTuple constraint)
{
#if PG_VERSION_NUM >= 180000
	if (((Form_pg_constraint) GETSTRUCT(constraint))->contype == CONSTRAINT_NOTNULL)
		return extractNotNullColumn(constraint);
#endif
	return InvalidAttrNumber;
}

#if PG_VERSION_NUM >= 180000
#define compat_store_default(rel, attnum, expr) StoreAttrDefault(rel, attnum, expr, true)
#else
#define compat_store_default(rel, attnum, expr) StoreAttrDefault(rel, attnum, expr, true, false)
#endif

/* Does the collation sort in byte order? */
static inline bool
compat_collation_is_c(Oid collation)
{
#if PG_VERSION_NUM >= 180000
	return pg_newlocale_from_collation(collation)->collate_is_c;
#else
	return lc_collate_is_c(collation);
#endif
}

/* Parts of CREATE TABLE that older versions do not have */
#if PG_VERSION_NUM >= 160000
#define compat_has_storage_clause(column) ((column)->storage_name != NULL)
#else
#define compat_has_storage_clause(column) false
#endif
#if PG_VERSION_NUM >= 180000
#define compat_is_without_overlaps(constraint) ((constraint)->without_overlaps)
#define compat_not_null_constraints(statement) ((statement)->nnconstraints)
#else
#define compat_is_without_overlaps(constraint) false
#define compat_not_null_constraints(statement) NIL
#endif

/* Since PostgreSQL 18, a row of pg_constraint can be NOT ENFORCED. */
#if PG_VERSION_NUM >= 180000
#define compat_is_enforced(form) ((form)->conenforced)
#else
#define compat_is_enforced(form) true
#endif

/* Since PostgreSQL 19, this must be called after a descriptor's attributes have been set. */
#if PG_VERSION_NUM < 190000
#define TupleDescFinalize(desc) ((void) 0)
#endif

/* Begin a scan of a whole table, or of a range of its TIDs. */
#if PG_VERSION_NUM >= 190000
#define compat_begin_scan(rel, snapshot) table_beginscan(rel, snapshot, 0, NULL, SO_NONE)
#define compat_begin_range_scan(rel, snapshot, from, to) \
	table_beginscan_tidrange(rel, snapshot, from, to, SO_NONE)
#else
#define compat_begin_scan(rel, snapshot) table_beginscan(rel, snapshot, 0, NULL)
#define compat_begin_range_scan table_beginscan_tidrange
#endif

/* Deletes a row without waiting.  Returns false if it has been changed, or is locked. */
static inline bool
compat_try_delete(Relation rel, ItemPointer tid, Snapshot snapshot, bool is_moved)
{
	CommandId	command = GetCurrentCommandId(true);
	TM_FailureData failure;

#if PG_VERSION_NUM >= 190000
	return table_tuple_delete(rel, tid, command, is_moved ? TABLE_DELETE_CHANGING_PARTITION : 0,
							  snapshot, InvalidSnapshot, false, &failure) == TM_Ok;
#else
	return table_tuple_delete(rel, tid, command, snapshot, InvalidSnapshot, false,
							  &failure, is_moved) == TM_Ok;
#endif
}

/* Returns the functions that have a qualified name, whatever their arguments. */
static inline FuncCandidateList
compat_functions_named(List *name)
{
#if PG_VERSION_NUM >= 190000
	int			flags;

	return FuncnameGetCandidates(name, -1, NIL, false, false, false, false, &flags);
#else
	return FuncnameGetCandidates(name, -1, NIL, false, false, false, false);
#endif
}

/* In PostgreSQL 19, CLUSTER became a form of REPACK. */
#if PG_VERSION_NUM < 190000
#define T_RepackStmt T_ClusterStmt
#define RepackStmt ClusterStmt
#endif

/* Returns the table that REPACK or CLUSTER names, or NULL. */
static inline RangeVar *
compat_repacked_table(const Node *statement)
{
	const RepackStmt *repack = (const RepackStmt *) statement;

#if PG_VERSION_NUM >= 190000
	return repack->relation != NULL ? repack->relation->relation : NULL;
#else
	return repack->relation;
#endif
}

/* A field of VacuumParams */
#if PG_VERSION_NUM >= 190000
#define COMPAT_VACUUM_LOG_DURATION log_vacuum_min_duration
#else
#define COMPAT_VACUUM_LOG_DURATION log_min_duration
#endif

#if PG_VERSION_NUM < 190000
#define REGDATABASEOID InvalidOid
#endif

#endif							/* LAKE_COMPAT_CATALOG_H */
