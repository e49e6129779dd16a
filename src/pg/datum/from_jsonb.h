/*
 * Writing jsonb values to nested lake types; the inverse of to_jsonb.c.
 */
#ifndef LAKE_FROM_JSONB_H
#define LAKE_FROM_JSONB_H

#include "pg/datum/datum_writer.h"

/*
 * Sets up a writer for a jsonb column, allocating in the current memory
 * context.  The writer's type, name and required fields must already be set.
 */
extern void datum_writer_init_json(DatumWriter *writer);

#endif							/* LAKE_FROM_JSONB_H */
