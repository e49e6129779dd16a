/*
 * Conversion of a scan's columns to Datums.
 */
#ifndef LAKE_SCAN_COLUMN_H
#define LAKE_SCAN_COLUMN_H

#include "data/read/task_reader.h"
#include "pg/executor/scan/scan_state.h"

/*
 * Converts the current row's value of a column, and possibly the later values
 * of its run.  Raises an error if the current value cannot be converted,
 * unless the column is unused.  Later values raise no such error.
 */
extern void scan_column_convert(LakeScan *scan, ScanColumn *column);

/*
 * Tries to convert the current row's value of a column.  Returns false if it
 * cannot be converted, or would have to be checked against the constraints of
 * a domain.
 */
extern bool scan_column_try(LakeScan *scan, ScanColumn *column);

/* Flags of scan_column_fetch() */
#define FETCH_MISSING_OK	0x01
#define FETCH_SKIP_DOMAIN	0x02	/* see column_converter_convert_base() */

/*
 * Converts count rows of the reader's batch into values and nulls, allocating in
 * the current memory context.  With FETCH_MISSING_OK, returns false in the cases
 * where scan_column_try() does, instead of raising an error.  It also returns false
 * if the values exceed max_bytes, which is reduced by their size.
 */
extern bool scan_column_fetch(LakeScan *scan, const ScanColumn *column, const uint32 *rows,
							  uint32 count, int flags, Size *max_bytes, Datum *values,
							  bool *nulls);

/* Likewise for the whole rows of a table, in which the columns that are not read are null. */
extern bool scan_column_fetch_rows(LakeScan *scan, const uint32 *rows, uint32 count,
								   bool missing_ok, Size *max_bytes, Datum *tuples);

/*
 * Converts the elements of count rows of a list column, or that attribute of them unless member is
 * 0, and returns their number.  Sets the converter and the palloc'd values and nulls of *target.
 * *owners has the position in rows to which each belongs.  Returns -1 if the column must be
 * converted to arrays instead.
 */
extern int	scan_column_fetch_elements(LakeScan *scan, const ScanColumn *column, AttrNumber member,
									   const uint32 *rows, uint32 count, uint32 **owners,
									   ScanColumn *target);

/*
 * Converts the selected rows of the reader's column number index into
 * column->values and nulls, allocating in context.  Values that cannot be
 * converted become NULL.  Returns the number of rows done, which is at least
 * one, and less than count if they are large.
 */
extern uint32 scan_column_sample(ScanColumn *column, TaskReader *reader,
								 int index, const uint32 *selection,
								 uint32 count, MemoryContext context);

#endif							/* LAKE_SCAN_COLUMN_H */
