/*
 * Human-readable text for partition values, as used in file paths and in the
 * "manifests" metadata table.
 */
#ifndef LAKE_HUMAN_STRING_H
#define LAKE_HUMAN_STRING_H

#include "compute/transform.h"
#include "types/value.h"

/*
 * Formats a value of a partition field like Transform.toHumanString() in
 * Iceberg's Java library: "2026-03" for a month, base64 for binary data,
 * "null" for NULL.  The result is a constant or is allocated in arena.
 */
extern const char *iceberg_human_string(LakeArena *arena,
										const PartitionField *field,
										const LakeValue *value);

#endif							/* LAKE_HUMAN_STRING_H */
