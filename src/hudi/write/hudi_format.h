/*
 * The TableFormat for Apache Hudi.
 */
#ifndef LAKE_HUDI_FORMAT_H
#define LAKE_HUDI_FORMAT_H

#include "table/format.h"

extern const TableFormat hudi_format;

#endif							/* LAKE_HUDI_FORMAT_H */
