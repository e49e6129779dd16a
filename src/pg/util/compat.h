/*
 * Compatibility wrappers for PostgreSQL 15 through 19.
 *
 * Tests of PG_VERSION_NUM belong in the compat*.h files.  Other code is written against
 * the newest API, and calls a compat_ wrapper where older versions differ.
 */
#ifndef LAKE_COMPAT_H
#define LAKE_COMPAT_H

#include "postgres.h"

#include "nodes/pg_list.h"

#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 200000
#error "lakefdw needs PostgreSQL 15, 16, 17, 18 or 19"
#endif

/* These macros were added in PostgreSQL 16. */
#ifndef palloc_array
#define palloc_array(type, count) ((type *) palloc(sizeof(type) * (count)))
#define palloc0_array(type, count) ((type *) palloc0(sizeof(type) * (count)))
#endif

/* Loops that declare their variable, added in PostgreSQL 17.  The outer loop is its scope. */
#if PG_VERSION_NUM < 170000
#define compat_foreach(type, var, list, value) \
	for (type var = 0, *var##__once = (void *) 1; var##__once != NULL; var##__once = NULL) \
		for (ForEachState var##__state = {(list), 0}; \
			 var##__state.i < list_length(var##__state.l) && (var = (value), true); \
			 var##__state.i++)
#define compat_cell(var) list_nth_cell(var##__state.l, var##__state.i)
#define foreach_ptr(type, var, list) compat_foreach(type *, var, list, lfirst(compat_cell(var)))
#define foreach_int(var, list) compat_foreach(int, var, list, lfirst_int(compat_cell(var)))
#define foreach_oid(var, list) compat_foreach(Oid, var, list, lfirst_oid(compat_cell(var)))
#define foreach_node(type, var, list) \
	compat_foreach(type *, var, list, lfirst_node(type, compat_cell(var)))
#endif

#if PG_VERSION_NUM >= 160000
#include "varatt.h"
#endif

/* These use the macros above. */
#include "pg/util/compat_backend.h"
#include "pg/util/compat_catalog.h"
#include "pg/util/compat_executor.h"
#include "pg/util/compat_merge.h"
#include "pg/util/compat_planner.h"
#include "pg/util/compat_privilege.h"
#include "pg/util/compat_walker.h"

#endif							/* LAKE_COMPAT_H */
