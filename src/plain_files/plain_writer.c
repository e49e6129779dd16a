/*
 * Writing a Parquet file that belongs to no table.
 */
#include "base/json_writer.h"
#include "data/write/parquet_fields.h"
#include "plain_files/plain_writer.h"
#include "table/changes.h"
#include "types/spatial.h"

#define MAX_GROUP_BYTES ((size_t) 128 << 20)

struct PlainWriter
{
	LakeArena  *scratch;
	LakeType	row;
	const ParquetField *root;
	ParquetWriter *parquet;
	OutputFile *output;
	size_t		memory_limit;
	KeyValue	metadata[2];	/* for the footer */
};

static const ParquetWriterOptions defaults = {
	.level = CODEC_DEFAULT_LEVEL,
	.row_group_bytes = UINT64_MAX,
	.page_bytes = 1 << 20,
	.page_rows = 20000,
	.dictionary_bytes = 2 << 20,
	.created_by = "lakefdw version " LAKE_VERSION
};

/*
 * Readers match columns by name, so do not escape it.  Field ids would prevent
 * adding the file to a table that has other ones.
 */
static void
identify_by_name(const ParquetField *group, const LakeType *type)
{
	for (int i = 0, child = 0; i < type->field_count; i++)
	{
		ParquetField *field;

		if (type->fields[i].type->kind == LAKE_UNKNOWN)
			continue;			/* not stored */
		field = group->children[child++];
		field->name = type->fields[i].name;
		field->field_id = -1;
		identify_by_name(field, type->fields[i].type);
	}
}

/*
 * Returns the footer's key "geo", or NULL if no column needs it.  GeoPandas reads only files that
 * have it.  Any CRS but the default is given as unknown, because the key requires its full
 * definition.  Parquet's own annotation still has the SRID.
 *
 * GeoParquet specification 1.1, "Metadata".
 */
static const char *
describe_geometries(LakeArena *arena, const LakeSchema *schema)
{
	LakeJson   *geo = NULL;
	LakeJson   *columns = NULL;

	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];
		LakeJson   *column;

		if (!lake_type_is_spatial(field->type))
			continue;
		if (geo == NULL)
		{
			geo = json_new_object(arena);
			json_add_string(geo, "version", "1.1.0");
			json_add_string(geo, "primary_column", field->name);
			columns = json_add_object(geo, "columns");
		}
		column = json_add_object(columns, field->name);
		json_add_string(column, "encoding", "WKB");
		(void) json_add_array(column, "geometry_types");
		if (spatial_srid(spatial_parse(field->type->geo_parameters)) != SRID_WGS84)
			json_add(column, "crs", NULL);
		if (field->type->kind == LAKE_GEOGRAPHY)
			json_add_string(column, "edges", "spherical");
	}
	return geo == NULL ? NULL : json_to_cstring(arena, geo);
}

PlainWriter *
plain_writer_create(LakeArena *arena, OutputFile *output, const LakeSchema *schema,
					LakeCodec codec, size_t memory_limit)
{
	PlainWriter *writer = lake_alloc(arena, sizeof *writer);
	ParquetWriterOptions options = defaults;
	int			leaf_count;

	writer->metadata[0] = (KeyValue) {PROPERTY_INFINITY, "true"};
	writer->metadata[1] = (KeyValue) {"geo", describe_geometries(arena, schema)};
	options.metadata = writer->metadata;
	options.metadata_count = writer->metadata[1].value != NULL ? 2 : 1;
	options.codec = codec;
	if (output != NULL)
		options.row_group_bytes = MAX_GROUP_BYTES;
	writer->output = output;
	lake_arena_exempt(arena, memory_limit);
	writer->scratch = lake_arena_create(arena, "plain Parquet batch");
	writer->row.kind = LAKE_STRUCT;
	writer->row.field_count = schema->field_count;
	writer->row.fields = schema->fields;
	writer->root = parquet_fields_create(arena, &writer->row, &leaf_count);
	identify_by_name(writer->root, &writer->row);
	writer->parquet = parquet_writer_create(arena, output,
											(const ParquetField *const *) writer->root->children,
											writer->root->child_count, &options);
	writer->memory_limit = memory_limit;
	return writer;
}

void
plain_writer_write(PlainWriter *writer, RowBuffer *rows)
{
	const LakeVector *const *columns;
	uint32_t	count;

	for (uint64_t first = 0; (count = row_buffer_batch(rows, first, &columns)) > 0; first += count)
	{
		columns = parquet_fields_narrow(writer->scratch, &writer->row, writer->root, columns);
		parquet_writer_write(writer->parquet, columns, NULL, count);
		lake_arena_reset(writer->scratch);
		if (writer->output != NULL &&
			parquet_writer_held_bytes(writer->parquet) > writer->memory_limit)
			parquet_writer_flush(writer->parquet);
	}
}

/* A packed row group is copied several times on its way, so it gets a part of the memory. */
bool
plain_writer_is_full(const PlainWriter *writer)
{
	uint64_t	size = parquet_writer_size(writer->parquet);

	return size > MAX_GROUP_BYTES || size > writer->memory_limit / 6 ||
		parquet_writer_held_bytes(writer->parquet) > writer->memory_limit;
}

ParquetWriter *
plain_writer_parquet(const PlainWriter *writer)
{
	return writer->parquet;
}
