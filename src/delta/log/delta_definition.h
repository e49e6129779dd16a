/*
 * The definition of a Delta table: its protocol and metaData actions.
 *
 * Delta protocol, "Change Metadata", "Protocol Evolution" and "Table Features".
 */
#ifndef LAKE_DELTA_DEFINITION_H
#define LAKE_DELTA_DEFINITION_H

#include "base/bytes_map.h"
#include "base/name_match.h"
#include "base/property_map.h"
#include "compute/transform.h"
#include "delta/log/delta_schema.h"

#define DELTA_FEED_PROPERTY "delta.enableChangeDataFeed"
#define DELTA_VECTORS_PROPERTY "delta.enableDeletionVectors"
#define DELTA_SHREDDING_PROPERTY "delta.enableVariantShredding"
#define DELTA_MAPPING_PROPERTY "delta.columnMapping.mode"
#define DELTA_CODEC_PROPERTY "delta.parquet.compression.codec"
#define DELTA_JSON_STATS_PROPERTY "delta.checkpoint.writeStatsAsJson"
#define DELTA_STRUCT_STATS_PROPERTY "delta.checkpoint.writeStatsAsStruct"

typedef struct DeltaProtocol
{
	int			reader_version;
	int			writer_version;
	/* the listed features, as keys; a legacy version implies others */
	Properties *reader_features;
	Properties *writer_features;
} DeltaProtocol;

typedef struct DeltaDefinition
{
	/* the bodies of the two actions */
	LakeBytes	protocol_json;
	LakeBytes	metadata_json;

	DeltaProtocol protocol;
	const char *id;
	Properties *configuration;
	Properties *constraints;	/* conditions, with their names for messages */
	ColumnMapping mode;
	const char *schema_string;
	const DeltaSchema *schema;	/* whose mapping omits the partition columns */
	LakePartitionSpec spec;		/* identity transforms only */
	int		   *partition_columns;	/* the column of each partition field */
	NameIndex	columns;		/* by their physical names */
	int64_t		prefix_length;	/* to which strings in statistics are
								 * truncated */
} DeltaDefinition;

/*
 * Parses the two actions into arena, copying them.  Throws UNSUPPORTED, naming the
 * feature, for a table that we cannot read, and CORRUPT.
 */
extern DeltaDefinition *definition_parse(LakeArena *arena, LakeBytes protocol, LakeBytes metadata);

/* Returns the column with this physical name, in any case, or -1. */
extern int	definition_find_column(const DeltaDefinition *definition, LakeBytes name);

/* Is a table property "true"? */
extern bool definition_is_enabled(const DeltaDefinition *definition, const char *key);

/* Returns a table property, or fallback unless it is an integer that is not negative. */
extern int64_t definition_number(const DeltaDefinition *definition, const char *key,
								 int64_t fallback);

/* Do commits carry their own timestamps (Delta protocol, "In-Commit Timestamps")? */
extern bool definition_has_commit_times(const DeltaDefinition *definition);

/* Does a catalog ratify the commits (Delta protocol, "Catalog-managed tables")? */
extern bool definition_is_catalog_managed(const DeltaDefinition *definition);

/* Does the protocol ask for row ids (Delta protocol, "Row Tracking")? */
extern bool definition_tracks_rows(const DeltaDefinition *definition);

/* May writers add deletion vectors (Delta protocol, "Deletion Vectors")? */
extern bool definition_enables_vectors(const DeltaDefinition *definition);

/* Returns the name within a table property's key if it is a CHECK constraint, or else NULL. */
extern const char *delta_constraint_name(const char *key);

/* May writers shred variants?  Delta protocol, "Writer Requirements for Variant Shredding". */
extern bool definition_enables_shredding(const DeltaDefinition *definition);

/* Returns LakeTable.write_rules. */
extern uint64_t definition_write_rules(const DeltaDefinition *definition);

/*
 * Parses the partitionValues of a file, which may be absent, into one value for
 * each partition field.  The result is in arena and may borrow from json.
 * Throws CORRUPT.  Delta protocol, "Partition Value Serialization".
 */
extern LakeValue *definition_parse_partition(const DeltaDefinition *definition, LakeArena *arena,
											 LakeBytes json);

/* Converts a property such as "interval 1 week 2 days" to milliseconds, or returns -1. */
extern int64_t delta_parse_interval(const char *text);

/* Converts a partition value or a bound, like hive_parse_value(). */
extern bool delta_parse_value(LakeArena *arena, const LakeType *type, LakeBytes text,
							  LakeValue *value);

#endif							/* LAKE_DELTA_DEFINITION_H */
