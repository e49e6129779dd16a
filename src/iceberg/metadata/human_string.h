/*
 * Partition values as Java shows them to people: in file paths and in the
 * metadata table "manifests".
 */
#ifndef LAKE_HUMAN_STRING_H
#define LAKE_HUMAN_STRING_H

#include "compute/transform.h"
#include "types/value.h"

/*
 * A partition value as Java's Transform.toHumanString has it: "2026-03" of a
 * month, base64 of bytes, "null".
 */
extern const char *iceberg_human_string(LakeArena *arena,
										const PartitionField *field,
										const LakeValue *value);

#endif							/* LAKE_HUMAN_STRING_H */
