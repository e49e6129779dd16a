/*
 * The schemas of a Hudi table, which its commits record in Avro's notation.
 */
#ifndef LAKE_HUDI_SCHEMA_H
#define LAKE_HUDI_SCHEMA_H

#include "base/bytes_map.h"
#include "hudi/hudi_config.h"
#include "parquet/format/parquet.h"
#include "table/name_mapping.h"

#define HUDI_KEY_COLUMN "_hoodie_record_key"

/* The positions of the meta fields, with which a schema begins if the table has them */
enum
{
	HUDI_META_COMMIT_TIME,
	HUDI_META_SEQUENCE,
	HUDI_META_KEY,
	HUDI_META_PARTITION,
	HUDI_META_FILE,
	HUDI_META_COUNT
};

typedef struct HudiSchema
{
	LakeSchema	schema;
	const NameMapping *mapping;
	const char *text;			/* in Avro's JSON */
	const ParquetField *declared;	/* as Avro declares it */
} HudiSchema;

/* The distinct schemas of a table.  A field has the same id in all of them. */
typedef struct HudiSchemas
{
	LakeArena  *arena;			/* owns the schemas */
	const HudiConfig *config;
	BytesMap	by_text;
	BytesMap	field_ids;		/* by the parent's id and the name */
} HudiSchemas;

/* Initializes an empty set.  config, which is borrowed, can add columns to each schema. */
extern void hudi_schemas_init(HudiSchemas *schemas, LakeArena *arena, const HudiConfig *config);

/*
 * Returns the schema for an Avro schema, adding it if it is new.  All its fields
 * are optional.  Throws the errors of avro_schema_parse() and avro_fields_describe().
 */
extern const HudiSchema *hudi_schemas_add(HudiSchemas *schemas, const char *text);

#endif							/* LAKE_HUDI_SCHEMA_H */
