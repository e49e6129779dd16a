/*
 * Looking for the old rows of a transparent table by a key.
 */
#ifndef LAKE_KEY_ROWS_H
#define LAKE_KEY_ROWS_H

#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/mirror.h"

/* The values of the parts of a ColdKey in one row */
typedef struct KeyRow
{
	Datum	   *values;
	bool	   *nulls;
} KeyRow;

/* Is called with a value of the source's row type */
typedef void (*OldRowCallback) (Datum row, void *arg);

/*
 * Passes the lake's old rows that have one of the listed KeyRows to a callback, under the active
 * snapshot and without policies.  It may pass others too, and omits the queued ones.
 */
extern void key_rows_visit(const Mirror *mirror, const ColdKey *key, const List *rows,
						   OldRowCallback callback, void *arg);

#endif							/* LAKE_KEY_ROWS_H */
