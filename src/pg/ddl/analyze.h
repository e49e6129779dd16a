/*
 * Row sampling for ANALYZE.
 */
#ifndef LAKE_ANALYZE_H
#define LAKE_ANALYZE_H

#include "foreign/fdwapi.h"

/*
 * AnalyzeForeignTable callback.  Sets *func to the sampling function and
 * *total_pages to the table's size in blocks, and returns true.  Raises an
 * error if the lake table cannot be opened.
 */
extern bool lakeAnalyzeForeignTable(Relation relation,
									AcquireSampleRowsFunc *func,
									BlockNumber *total_pages);

#endif							/* LAKE_ANALYZE_H */
