/*
 * ANALYZE: a sample of rows, so that the planner has more to go by than bounds.
 */
#ifndef LAKE_ANALYZE_H
#define LAKE_ANALYZE_H

#include "foreign/fdwapi.h"

extern bool lakeAnalyzeForeignTable(Relation relation,
									AcquireSampleRowsFunc *func,
									BlockNumber *total_pages);

#endif							/* LAKE_ANALYZE_H */
