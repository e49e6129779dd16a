/*
 * Vector expressions that compare their arguments to choose a result: GREATEST, LEAST and NULLIF.
 */
#ifndef LAKE_EXPR_CHOICE_H
#define LAKE_EXPR_CHOICE_H

#include "pg/vector/expr/expr_kernel.h"

/* Returns a palloc'd expression with compiled arguments, whose kind must not be DATUM_OTHER. */
extern VectorExpr *extreme_create(const MinMaxExpr *expr, List *args);

/* Returns a palloc'd NULLIF with two compiled arguments. */
extern VectorExpr *nullif_create(const KernelCall *equality, const List *args);

#endif							/* LAKE_EXPR_CHOICE_H */
