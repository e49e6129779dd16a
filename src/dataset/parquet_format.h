/*
 * The read-only TableFormat for plain Parquet files.
 */
#ifndef LAKE_PARQUET_FORMAT_H
#define LAKE_PARQUET_FORMAT_H

#include "table/format.h"

/* Its handles come from dataset_locate(). */
extern const TableFormat parquet_format;

#endif							/* LAKE_PARQUET_FORMAT_H */
