/*
 * jsonb to nested values: the reverse of convert_json.c, and as it shows them.
 */
#ifndef LAKE_FROM_JSONB_H
#define LAKE_FROM_JSONB_H

#include "pg/datum/datum_writer.h"

extern void datum_writer_init_json(DatumWriter *writer);

#endif							/* LAKE_FROM_JSONB_H */
