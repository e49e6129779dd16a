/*
 * The TableFormat implementation for Apache Iceberg.
 */
#ifndef LAKE_ICEBERG_FORMAT_H
#define LAKE_ICEBERG_FORMAT_H

#include "table/format.h"

/* Every LakeTable that this format opens is an IcebergTable. */
extern const TableFormat iceberg_format;

#endif							/* LAKE_ICEBERG_FORMAT_H */
