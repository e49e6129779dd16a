/*
 * Writing a Parquet file that belongs to no table.
 */
#include "data/write/parquet_fields.h"
#include "dataset/plain_writer.h"
#include "parquet/write/parquet_writer.h"

struct PlainWriter
{
	LakeArena  *scratch;
	LakeType	row;
	const ParquetField *root;
	ParquetWriter *parquet;
	size_t		memory_limit;
};

static const ParquetWriterOptions options = {
	.codec = CODEC_ZSTD,
	.level = CODEC_DEFAULT_LEVEL,
	.row_group_bytes = 128 << 20,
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

PlainWriter *
plain_writer_create(LakeArena *arena, OutputFile *output, const LakeSchema *schema,
					size_t memory_limit)
{
	PlainWriter *writer = lake_alloc(arena, sizeof *writer);
	int			leaf_count;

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
		if (parquet_writer_held_bytes(writer->parquet) > writer->memory_limit)
			parquet_writer_flush(writer->parquet);
	}
}

void
plain_writer_finish(PlainWriter *writer)
{
	(void) parquet_writer_finish(writer->parquet);
}
