/*
 * Partition specs, and the transforms that derive partition values from
 * columns. Iceberg spec, "Partition Transforms".
 */
#ifndef LAKE_TRANSFORM_H
#define LAKE_TRANSFORM_H

#include "types/type.h"
#include "types/value.h"

typedef enum TransformKind
{
	TRANSFORM_IDENTITY,
	TRANSFORM_BUCKET,			/* parameter: number of buckets */
	TRANSFORM_TRUNCATE,			/* parameter: width */
	TRANSFORM_YEAR,
	TRANSFORM_MONTH,
	TRANSFORM_DAY,
	TRANSFORM_HOUR,
	TRANSFORM_VOID,
	TRANSFORM_UNKNOWN			/* unrecognized; never used for pruning */
} TransformKind;

typedef struct LakeTransform
{
	TransformKind kind;
	int32_t		parameter;
	const char *text;			/* original spelling, such as "bucket[16]" */
} LakeTransform;

typedef struct PartitionField
{
	int32_t		source_id;
	int32_t		field_id;		/* partition field IDs start at 1000 */
	const char *name;
	LakeTransform transform;

	/*
	 * source_type is the column's type in the current schema, or NULL if the
	 * column was dropped. result_type is the type of the partition values, or
	 * NULL if it cannot be determined, in which case they are not used.
	 */
	const LakeType *source_type;
	const LakeType *result_type;
	/* Older files may have been partitioned by a narrower source type. */
	bool		source_was_promoted;
	/* The values are strings for hive_parse_value(). */
	bool		is_text;
} PartitionField;

typedef struct LakePartitionSpec
{
	int32_t		id;
	int			field_count;
	PartitionField *fields;
} LakePartitionSpec;

/*
 * Parses a transform such as "bucket[16]", ignoring case. text is copied into
 * arena. Unrecognized or malformed text yields TRANSFORM_UNKNOWN.
 */
extern LakeTransform transform_parse(LakeArena *arena, const char *text);

/*
 * Returns the transform's result type, which is either source itself or
 * allocated in arena. Returns NULL if the transform does not accept source.
 */
extern const LakeType *transform_result_type(LakeArena *arena,
											 const LakeTransform *transform,
											 const LakeType *source);

/*
 * Applies the transform to a value of type source; NULL maps to NULL. *result
 * may borrow bytes from value. Throws INTERNAL if the transform does not
 * accept the type.
 */
extern void transform_apply(const LakeTransform *transform,
							const LakeType *source, const LakeValue *value,
							LakeValue *result);

/* Returns true if the spec has no fields other than void transforms. */
extern bool partition_spec_is_unpartitioned(const LakePartitionSpec *spec);

/*
 * Returns the first field whose type is not known, or NULL.  No manifest can
 * be written for the files of a spec that has such a field.
 */
extern const PartitionField *partition_spec_find_unwritable(const LakePartitionSpec *spec);

/* Throws UNSUPPORTED if partition_spec_find_unwritable() finds a field. */
extern void partition_spec_check_writable(const LakePartitionSpec *spec);

#endif							/* LAKE_TRANSFORM_H */
