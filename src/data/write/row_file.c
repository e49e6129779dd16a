/*
 * A Parquet writer for the rows of a table, which can shred their variants.
 *
 * Rows with variants are collected, and are shredded and written a slice at a time.  The first
 * slice is the sample that decides the schema of the file.  Callers can pass as little as one row,
 * as when they compact small files, and that would be a poor sample.
 */
#include "data/write/row_file.h"
#include "data/write/variant_shred.h"
#include "runtime/assertion.h"
#include "types/row_buffer.h"

#define SLICE_ROWS		1024
#define SLICE_BYTES		((size_t) 4 << 20)

struct RowFile
{
	LakeArena  *arena;
	OutputFile *output;
	const ParquetField *root;	/* with unshredded variants */
	ParquetWriterOptions options;
	RowBuffer  *slice;			/* NULL if rows are written as they are */
	ParquetWriter *writer;		/* NULL until the first slice is complete */

	/* For each column */
	const ParquetField **fields;
	const ShreddedField **shredded; /* NULL if it is not shredded */
};

/* Describes the vectors of a Parquet field, for a RowBuffer. */
static const LakeType *
vector_type(LakeArena *arena, const ParquetField *field)
{
	static const LakeTypeKind kinds[] = {
		[VECTOR_BOOL] = LAKE_BOOLEAN,
		[VECTOR_I32] = LAKE_INT,
		[VECTOR_I64] = LAKE_LONG,
		[VECTOR_I128] = LAKE_DECIMAL,
		[VECTOR_F32] = LAKE_FLOAT,
		[VECTOR_F64] = LAKE_DOUBLE,
		[VECTOR_BYTES] = LAKE_BINARY,
		[VECTOR_LIST] = LAKE_LIST,
		[VECTOR_MAP] = LAKE_MAP,
		[VECTOR_STRUCT] = LAKE_STRUCT
	};
	LakeType   *type = lake_alloc(arena, sizeof *type);
	LakeField  *members = lake_alloc_array(arena, (size_t) field->child_count, sizeof *members);

	for (int i = 0; i < field->child_count; i++)
		members[i].type = vector_type(arena, field->children[i]);
	type->kind = field->shape == PARQUET_STRUCT ? LAKE_STRUCT : kinds[field->layout];
	type->precision = field->precision;
	type->field_count = field->child_count;
	type->fields = members;
	return type;
}

bool
row_file_shreds(const ParquetField *root, bool shreds_variants)
{
	for (int i = 0; shreds_variants && i < root->child_count; i++)
	{
		if (root->children[i]->logical == PARQUET_LOGICAL_VARIANT)
			return true;
	}
	return false;
}

RowFile *
row_file_create(LakeArena *arena, OutputFile *output, const ParquetField *root,
				const ParquetWriterOptions *options, bool shreds_variants)
{
	RowFile    *file = lake_alloc(arena, sizeof *file);
	LakeSchema *schema;

	if (!row_file_shreds(root, shreds_variants))
	{
		file->writer = parquet_writer_create(arena, output,
											 (const ParquetField *const *) root->children,
											 root->child_count, options);
		return file;
	}
	schema = lake_alloc(arena, sizeof *schema);
	schema->field_count = root->child_count;
	schema->fields = vector_type(arena, root)->fields;
	file->arena = arena;
	file->output = output;
	file->root = root;
	file->options = *options;
	file->slice = row_buffer_create(arena, schema);
	return file;
}

/* Renumbers the options for Bloom filters, since a shredded variant has more leaves. */
static const ParquetBloomOptions *
renumber_bloom(const RowFile *file)
{
	const ParquetBloomOptions *old = file->options.bloom;
	ParquetBloomOptions *leaves;
	size_t		count = 0;

	for (int i = 0; i < file->root->child_count; i++)
		count += (size_t) parquet_writer_count_leaves(file->fields[i]);
	leaves = lake_alloc_array(file->arena, count, sizeof *leaves);
	count = 0;
	for (int i = 0; i < file->root->child_count; i++)
	{
		size_t		old_count = (size_t) parquet_writer_count_leaves(file->root->children[i]);

		memcpy(leaves + count, old, old_count * sizeof *old);
		old += old_count;
		count += (size_t) parquet_writer_count_leaves(file->fields[i]);
	}
	return leaves;
}

/* Chooses the schema of the file, and creates its Parquet writer. */
static void
begin_writing(RowFile *file, const LakeVector *const *sample)
{
	int			count = file->root->child_count;

	file->fields = lake_alloc_array(file->arena, (size_t) count, sizeof *file->fields);
	file->shredded = lake_alloc_array(file->arena, (size_t) count, sizeof *file->shredded);
	for (int i = 0; i < count; i++)
	{
		const ParquetField *field = file->root->children[i];

		if (field->logical == PARQUET_LOGICAL_VARIANT)
			file->shredded[i] = shredding_schema_choose(file->arena, sample[i]);
		if (file->shredded[i] != NULL)
			field = shredding_schema_group(file->arena, field, file->shredded[i]);
		file->fields[i] = field;
	}
	if (file->options.bloom != NULL)
		file->options.bloom = renumber_bloom(file);
	file->writer = parquet_writer_create(file->arena, file->output, file->fields, count,
										 &file->options);
}

/* Shreds and writes the collected rows, if there are any. */
static void
write_slice(RowFile *file)
{
	const LakeVector *const *collected;
	const LakeVector **columns;
	uint32_t	count = file->slice == NULL ? 0 : row_buffer_batch(file->slice, 0, &collected);
	LakeArena  *scratch;

	if (count == 0)
		return;
	if (file->writer == NULL)
		begin_writing(file, collected);
	scratch = lake_arena_create(file->arena, "shredded variants");
	columns = lake_alloc_array(scratch, (size_t) file->root->child_count, sizeof *columns);
	for (int i = 0; i < file->root->child_count; i++)
	{
		columns[i] = collected[i];
		if (file->shredded[i] != NULL)
			columns[i] = variant_shred(scratch, file->shredded[i], file->fields[i], collected[i]);
	}
	parquet_writer_write(file->writer, columns, NULL, count);
	lake_arena_destroy(scratch);
	row_buffer_truncate(file->slice, 0);
}

void
row_file_write(RowFile *file, const LakeVector *const *columns, const uint32_t *selection,
			   uint32_t count)
{
	if (file->slice == NULL)
	{
		parquet_writer_write(file->writer, columns, selection, count);
		return;
	}
	for (uint32_t i = 0; i < count; i++)
	{
		VectorBuilder *builders = row_buffer_columns(file->slice);
		uint32_t	row = selection != NULL ? selection[i] : i;

		for (int column = 0; column < file->root->child_count; column++)
			vector_append_copy(&builders[column], columns[column], row);
		row_buffer_end_row(file->slice);
		if (row_buffer_count(file->slice) == SLICE_ROWS ||
			row_buffer_size(file->slice) >= SLICE_BYTES)
			write_slice(file);
	}
}

void
row_file_copy(RowFile *file, const ParquetFile *source, int row_group, const LakeBitmap *deleted)
{
	lake_assert(file->slice == NULL);
	parquet_writer_copy(file->writer, source, row_group, deleted);
}

uint64_t
row_file_size(const RowFile *file)
{
	return file->writer == NULL ? 0 : parquet_writer_size(file->writer);
}

size_t
row_file_held_bytes(const RowFile *file)
{
	size_t		collected = file->slice == NULL ? 0 : row_buffer_size(file->slice);

	return collected + (file->writer == NULL ? 0 : parquet_writer_held_bytes(file->writer));
}

void
row_file_flush(RowFile *file)
{
	write_slice(file);
	parquet_writer_flush(file->writer);
}

const ParquetTotals *
row_file_finish(RowFile *file)
{
	write_slice(file);
	return parquet_writer_finish(file->writer);
}
