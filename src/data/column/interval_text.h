/*
 * Reading Parquet's intervals and Arrow's durations as strings.
 */
#ifndef LAKE_INTERVAL_TEXT_H
#define LAKE_INTERVAL_TEXT_H

#include "data/column/conversion.h"

/* Sets up a conversion to a string, or returns false if source is of neither type. */
extern bool interval_text_find(Conversion *conversion, const ParquetField *source);

#endif							/* LAKE_INTERVAL_TEXT_H */
