/*
 * Umbrella header for the table model, which is independent of the table
 * format.
 */
#ifndef LAKE_TABLE_H
#define LAKE_TABLE_H

#include "types/batch.h"
#include "table/changes.h"
#include "data/write/data_writer.h"
#include "table/format.h"
#include "compute/predicate.h"
#include "types/row_buffer.h"
#include "table/task.h"
#include "data/read/task_reader.h"
#include "compute/transform.h"
#include "types/type.h"
#include "types/value.h"

#endif							/* LAKE_TABLE_H */
