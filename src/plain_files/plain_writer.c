/*
 * Writing a Parquet file that belongs to no table.
 */
#include "data/write/parquet_fields.h"
#include "plain_files/plain_writer.h"
#include "table/changes.h"

#define MAX_GROUP_BYTES ((size_t) 128 << 20)

struct PlainWriter
{
	LakeArena  *scratch;
	LakeType	row;
	const ParquetField *root;
	ParquetWriter *parquet;
	OutputFile *output;
	size_t		memory_limit;
};

static const KeyValue infinity = {PROPERTY_INFINITY, "true"};

static const ParquetWriterOptions defaults = {
	.level = CODEC_DEFAULT_LEVEL,
	.row_group_bytes = UINT64_MAX,
	.page_bytes = 1 << 20,
	.page_rows = 20000,
	.dictionary_bytes = 2 << 20,
	.created_by = "lakefdw version " LAKE_VERSION,
	.metadata_count = 1,
	.metadata = &infinity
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

PlainWriter *
plain_writer_create(LakeArena *arena, OutputFile *output, const LakeSchema *schema,
					LakeCodec codec, size_t memory_limit)
{
	PlainWriter *writer = lake_alloc(arena, sizeof *writer);
	ParquetWriterOptions options = defaults;
	int			leaf_count;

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
