/*
 * Top level of the Parquet writer: creates a writer for each leaf column,
 * divides rows into row groups and lays out the file. Each row group is
 * followed by its Bloom filters; the page indexes and the footer come last.
 *
 * A row group is buffered in its own arena, which is reset once the group has
 * been written. Only the metadata for the page indexes and footer is kept.
 */
#include <string.h>

#include "base/bytes.h"
#include "codec/codec.h"
#include "io/uncommitted_files.h"
#include "parquet/format/parquet_schema.h"
#include "parquet/format/parquet_stats.h"
#include "parquet/read/footer.h"
#include "parquet/write/bloom_writer.h"
#include "parquet/write/bounds_writer.h"
#include "parquet/write/column_writer.h"
#include "parquet/write/file_layout.h"
#include "parquet/write/footer_writer.h"
#include "parquet/write/nested_writer.h"
#include "parquet/write/page_copier.h"
#include "parquet/write/page_index_writer.h"
#include "parquet/write/parquet_writer.h"
#include "parquet/write/schema_writer.h"
#include "parquet/write/value_writer.h"
#include "parquet/write/writer_state.h"
#include "runtime/array.h"

/* rows added to all columns between checks of the row group's size */
#define SLICE_ROWS		1024

/* A slice is wide if the byte arrays and lists of its average row are longer than this. */
#define WIDE_ROW_BYTES	8192

struct ParquetWriter
{
	LakeArena  *arena;
	LakeArena  *group_arena;
	OutputFile *output;
	const ParquetField *const *fields;
	int			field_count;
	ParquetWriterOptions options;
	ParquetWorkspace *workspace;
	WriterNode *nodes;			/* one per top-level field */
	int			leaf_count;
	LeafWriter *leaves;
	ParquetLeafTotals *leaf_totals;
	int64_t		group_rows;
	uint64_t	group_size;		/* estimated compressed size, in bytes */
	uint64_t	wide_bytes;		/* of byte arrays and lists in wide slices */
	/* row groups already written */
	int64_t		rows;
	LAKE_ARRAY(GroupRecord) groups;
	PageIndexWriter index;
};

ParquetWorkspace *
parquet_workspace_create(LakeArena *arena)
{
	ParquetWorkspace *workspace = lake_alloc(arena, sizeof *workspace);

	workspace->arena = arena;
	workspace->context = codec_context_create(arena);
	workspace->nested = lake_arena_create(arena, "Parquet levels");
	buffer_init(&workspace->page, arena);
	buffer_init(&workspace->packed, arena);
	buffer_init(&workspace->header, arena);
	buffer_init(&workspace->values, arena);
	buffer_init(&workspace->numbers, arena);
	buffer_init(&workspace->rows, arena);
	return workspace;
}

/* ---- building the tree of writers ---- */

int
parquet_writer_count_leaves(const ParquetField *field)
{
	int			count = field->shape == PARQUET_PRIMITIVE;

	for (int i = 0; i < field->child_count; i++)
		count += parquet_writer_count_leaves(field->children[i]);
	return count;
}

/* A position in the schema tree, with the levels accumulated down to it. */
typedef struct Place
{
	const struct Place *above;
	const char *name;
	int			length;			/* path length, including this name */
	uint16_t	defined;
	uint16_t	repeated;
} Place;

static void
set_path(ParquetWriter *writer, LeafWriter *leaf, const Place *place)
{
	const char **path = lake_alloc_array(writer->arena,
										 (size_t) place->length,
										 sizeof *path);

	leaf->path = path;
	leaf->path_length = place->length;
	for (; place != NULL; place = place->above)
		path[place->length - 1] = place->name;
}

static LeafWriter *
build_leaf(ParquetWriter *writer, const ParquetField *field,
		   const Place *place)
{
	int			number = writer->leaf_count++;
	LeafWriter *leaf = &writer->leaves[number];
	ParquetField *copy = lake_alloc(writer->arena, sizeof *copy);

	*copy = *field;
	copy->layout = parquet_layout(field->physical, (int) field->logical,
								  field->precision);
	copy->leaf = number;
	leaf->field = copy;
	leaf->max_def = place->defined;
	leaf->max_rep = place->repeated;
	leaf->kind = value_kind(copy);
	leaf->has_bounds = bounds_have_order(copy);
	leaf->has_totals = place->repeated == 0;
	leaf->has_bloom = writer->options.bloom != NULL &&
		writer->options.bloom[number].fpp > 0 && leaf->kind != KIND_1 &&
		field->logical != PARQUET_LOGICAL_FLOAT16;
	leaf->options = &writer->options;
	leaf->workspace = writer->workspace;
	leaf->arena = writer->group_arena;
	leaf->totals = &writer->leaf_totals[number];
	leaf->totals->field = field;
	bounds_init(&leaf->total_bounds, writer->arena);
	set_path(writer, leaf, place);
	return leaf;
}

/* Builds a field's subtree. schema_check has bounded the recursion depth. */
static void
build_node(ParquetWriter *writer, WriterNode *node, const ParquetField *field,
		   const Place *above, const char *name)
{
	Place		place = {above, name, above == NULL ? 1 : above->length + 1,
	0, 0};
	Place		inner;

	if (above != NULL)
	{
		place.defined = above->defined;
		place.repeated = above->repeated;
	}
	place.defined = (uint16_t) (place.defined + field->optional);
	node->field = field;
	node->defined = place.defined;
	if (field->shape == PARQUET_PRIMITIVE)
	{
		node->leaf = build_leaf(writer, field, &place);
		return;
	}
	inner = place;
	if (field->shape != PARQUET_STRUCT)
	{
		/* Account for the repeated group of the three-level layout. */
		inner.above = &place;
		inner.name = field->shape == PARQUET_LIST ? "list" : "key_value";
		inner.length++;
		inner.defined++;
		inner.repeated++;
		node->element = inner.defined;
		node->repeated = inner.repeated;
	}
	node->children = lake_alloc_array(writer->arena,
									  (size_t) field->child_count,
									  sizeof *node->children);
	for (int i = 0; i < field->child_count; i++)
		build_node(writer, &node->children[i], field->children[i], &inner,
				   schema_child_name(field, i));
}

static void
begin_group(ParquetWriter *writer)
{
	writer->group_rows = 0;
	writer->group_size = 0;
	writer->wide_bytes = 0;
	for (int i = 0; i < writer->leaf_count; i++)
		leaf_writer_begin(&writer->leaves[i]);
}

ParquetWriter *
parquet_writer_create(LakeArena *arena, OutputFile *output,
					  const ParquetField *const *fields, int count,
					  const ParquetWriterOptions *options)
{
	ParquetWriter *writer = lake_alloc(arena, sizeof *writer);
	int			leaf_count = 0;

	for (int i = 0; i < count; i++)
	{
		schema_check(fields[i], 1);
		leaf_count += parquet_writer_count_leaves(fields[i]);
	}
	if (leaf_count == 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot write a Parquet file without columns");
	writer->arena = arena;
	lake_array_init(&writer->groups, arena);
	writer->group_arena = lake_arena_create(arena, "Parquet row group");
	writer->output = output;
	writer->fields = fields;
	writer->field_count = count;
	writer->options = *options;
	if (writer->options.page_rows == 0)
		writer->options.page_rows = 1;
	writer->workspace = options->workspace != NULL ? options->workspace :
		parquet_workspace_create(arena);
	writer->leaves = lake_alloc_array(arena, (size_t) leaf_count,
									  sizeof *writer->leaves);
	writer->leaf_totals = lake_alloc_array(arena, (size_t) leaf_count,
										   sizeof *writer->leaf_totals);
	writer->nodes = lake_alloc_array(arena, (size_t) count,
									 sizeof *writer->nodes);
	for (int i = 0; i < count; i++)
		build_node(writer, &writer->nodes[i], fields[i], NULL,
				   fields[i]->name);
	buffer_init(&writer->index.columns, arena);
	buffer_init(&writer->index.offsets, arena);
	begin_group(writer);
	if (output != NULL)
		lake_output_write(output, "PAR1", 4);
	return writer;
}

/* ---- rows ---- */

static uint64_t
measure_group(const ParquetWriter *writer)
{
	uint64_t	size = 0;

	for (int i = 0; i < writer->leaf_count; i++)
		size += leaf_writer_size(&writer->leaves[i]);
	return size;
}

/* Returns the total length of the byte arrays and lists in the row group, before any encoding. */
static uint64_t
measure_values(const ParquetWriter *writer)
{
	uint64_t	size = 0;

	for (int i = 0; i < writer->leaf_count; i++)
		size += writer->leaves[i].chunk_value_bytes;
	return size;
}

/* Accounts for rows that all columns have received since measure_values() gave earlier_bytes. */
static void
count_rows(ParquetWriter *writer, uint64_t count, uint64_t earlier_bytes)
{
	uint64_t	bytes = measure_values(writer) - earlier_bytes;

	writer->group_rows += (int64_t) count;
	writer->group_size = measure_group(writer);
	if (bytes > count * WIDE_ROW_BYTES)
		writer->wide_bytes += bytes;
}

static void
write_slice(ParquetWriter *writer, const LakeVector *const *columns,
			const uint32_t *selection, uint32_t first, uint32_t count)
{
	uint64_t	earlier_bytes = measure_values(writer);

	for (int i = 0; i < writer->field_count; i++)
	{
		const WriterNode *node = &writer->nodes[i];

		if (node->leaf != NULL)
			leaf_writer_add(node->leaf, columns[i], selection, first, count);
		else
			nested_write(node, columns[i], selection, first, count,
						 writer->workspace->nested);
	}
	count_rows(writer, count, earlier_bytes);
}

/*
 * Returns whether the row group should end.  Wide rows count with their full length, however well
 * they compress.  A reader decodes thousands of rows at once, which could otherwise take gigabytes.
 */
static bool
is_group_full(const ParquetWriter *writer)
{
	for (int i = 0; writer->options.bloom != NULL && i < writer->leaf_count; i++)
	{
		size_t		limit = writer->options.bloom[i].max_values;

		if (limit > 0 && writer->leaves[i].bloom.value_count >= limit)
			return true;
	}
	return writer->group_size >= writer->options.row_group_bytes ||
		writer->wide_bytes >= writer->options.row_group_bytes;
}

void
parquet_writer_write(ParquetWriter *writer, const LakeVector *const *columns,
					 const uint32_t *selection, uint32_t count)
{
	for (uint32_t at = 0; at < count;)
	{
		uint32_t	n = count - at < SLICE_ROWS ? count - at : SLICE_ROWS;

		write_slice(writer, columns,
					selection != NULL ? selection + at : NULL, at, n);
		at += n;
		if (is_group_full(writer))
			parquet_writer_flush(writer);
	}
}

void
parquet_writer_copy(ParquetWriter *writer, const ParquetFile *file, int row_group,
					const LakeBitmap *deleted)
{
	uint64_t	first = (uint64_t) parquet_row_group_first_row(file, row_group);
	uint64_t	rows = (uint64_t) parquet_row_group_rows(file, row_group);

	/* In a new row group, each column keeps its choice of encoding. */
	parquet_writer_flush(writer);
	for (int i = 0; i < writer->field_count; i++)
		page_copier_run(&writer->nodes[i], writer->workspace, file, row_group, i, deleted);
	count_rows(writer, rows - bitmap_count_range(deleted, first, first + rows), 0);
	if (is_group_full(writer))
		parquet_writer_flush(writer);
}

uint64_t
parquet_writer_size(const ParquetWriter *writer)
{
	return (writer->output == NULL ? 0 : lake_output_size(writer->output)) + writer->group_size;
}

size_t
parquet_writer_held_bytes(const ParquetWriter *writer)
{
	return lake_arena_size(writer->group_arena);
}

/* ---- row groups ---- */

static GroupRecord *
add_group(ParquetWriter *writer)
{
	GroupRecord group = {.rows = writer->group_rows};

	group.chunks = lake_alloc_array(writer->arena, (size_t) writer->leaf_count,
									sizeof *group.chunks);
	lake_array_append(&writer->groups, group);
	return &writer->groups.items[writer->groups.count - 1];
}

static void
write_chunk(ParquetWriter *writer, LeafWriter *leaf, ChunkRecord *chunk)
{
	int64_t		offset = (int64_t) lake_output_size(writer->output);

	leaf_writer_finish(leaf, writer->arena, chunk);
	chunk->offset = offset;
	chunk->data_offset = offset;
	if (chunk->has_dictionary)
		chunk->data_offset += (int64_t) leaf->blocks->size;
	for (const PageBlock *block = leaf->blocks; block != NULL;
		 block = block->next)
	{
		lake_check_interrupts();
		lake_output_write(writer->output, block->bytes, block->size);
	}
	page_index_add(&writer->index, leaf->field, leaf->pages.items,
				   (uint32_t) leaf->pages.count, chunk->data_offset, chunk);
}

static void
write_blooms(ParquetWriter *writer, GroupRecord *group)
{
	LakeBuffer *out = &writer->workspace->page;

	for (int i = 0; i < writer->leaf_count; i++)
	{
		LeafWriter *leaf = &writer->leaves[i];

		if (!leaf->has_bloom || leaf->bloom.is_omitted)
			continue;
		out->len = 0;
		bloom_writer_finish(&leaf->bloom, out);
		group->chunks[i].bloom.offset =
			(int64_t) lake_output_size(writer->output);
		group->chunks[i].bloom.size = (int64_t) out->len;
		lake_output_write(writer->output, out->data, out->len);
	}
}

void
parquet_writer_flush(ParquetWriter *writer)
{
	GroupRecord *group;

	if (writer->group_rows == 0)
		return;
	group = add_group(writer);
	for (int i = 0; i < writer->leaf_count; i++)
		write_chunk(writer, &writer->leaves[i], &group->chunks[i]);
	write_blooms(writer, group);
	writer->rows += writer->group_rows;
	lake_arena_reset(writer->group_arena);
	begin_group(writer);
}

/* ---- row groups for another process ---- */

static void
pack_record(LakeBuffer *out, const void *record, size_t size, const EncodedBound *bounds)
{
	buffer_append(out, record, size);
	for (int side = 0; side < 2; side++)
	{
		if (bounds[side].bytes.data != NULL)
			buffer_append(out, bounds[side].bytes.data, bounds[side].bytes.len);
	}
}

/* Advances *in.  bounds is NULL or a part of record, and gets its bytes in arena. */
static void
unpack_record(const uint8_t **in, void *record, size_t size, EncodedBound *bounds, LakeArena *arena)
{
	memcpy(record, *in, size);
	*in += size;
	for (int side = 0; bounds != NULL && side < 2; side++)
	{
		LakeBytes  *bytes = &bounds[side].bytes;

		if (bytes->data == NULL)
			continue;
		bytes->data = memcpy(lake_alloc(arena, bytes->len + 1), *in, bytes->len);
		*in += bytes->len;
	}
}

void
parquet_writer_pack(ParquetWriter *writer, LakeBuffer *out)
{
	buffer_append(out, &writer->group_rows, sizeof writer->group_rows);
	for (int i = 0; writer->group_rows > 0 && i < writer->leaf_count; i++)
	{
		LeafWriter *leaf = &writer->leaves[i];
		ChunkRecord chunk = {0};

		leaf_writer_finish(leaf, writer->group_arena, &chunk);
		chunk.data_offset = chunk.has_dictionary ? (int64_t) leaf->blocks->size : 0;
		pack_record(out, &chunk, sizeof chunk, chunk.bounds);
		buffer_append(out, &leaf->pages.count, sizeof(size_t));
		for (size_t page = 0; page < leaf->pages.count; page++)
			pack_record(out, &leaf->pages.items[page], sizeof(PageRecord),
						leaf->pages.items[page].bounds);
		for (const PageBlock *block = leaf->blocks; block != NULL; block = block->next)
			buffer_append(out, block->bytes, block->size);
	}
	lake_arena_reset(writer->group_arena);
	begin_group(writer);
}

int64_t
parquet_writer_add_packed(ParquetWriter *writer, const uint8_t *packed)
{
	GroupRecord *group;

	parquet_writer_flush(writer);
	unpack_record(&packed, &writer->group_rows, sizeof writer->group_rows, NULL, NULL);
	if (writer->group_rows == 0)
		return 0;
	group = add_group(writer);
	for (int i = 0; i < writer->leaf_count; i++)
	{
		ChunkRecord *chunk = &group->chunks[i];
		PageRecord *pages;
		size_t		count;

		unpack_record(&packed, chunk, sizeof *chunk, chunk->bounds, writer->arena);
		unpack_record(&packed, &count, sizeof count, NULL, NULL);
		pages = lake_alloc_array(writer->group_arena, count, sizeof *pages);
		for (size_t page = 0; page < count; page++)
			unpack_record(&packed, &pages[page], sizeof *pages, pages[page].bounds,
						  writer->group_arena);
		chunk->offset = (int64_t) lake_output_size(writer->output);
		chunk->data_offset += chunk->offset;
		page_index_add(&writer->index, writer->leaves[i].field, pages, (uint32_t) count,
					   chunk->data_offset, chunk);
		lake_output_write(writer->output, packed, (size_t) chunk->size);
		packed += chunk->size;
	}
	writer->rows += group->rows;
	lake_arena_reset(writer->group_arena);
	begin_group(writer);
	return group->rows;
}

/* ---- the end of the file ---- */

/* Writes the page indexes, the footer, its length and the magic number. */
static void
write_footer(ParquetWriter *writer)
{
	FooterParts parts = {
		.fields = writer->fields, .field_count = writer->field_count,
		.leaf_count = writer->leaf_count, .leaves = writer->leaves,
		.rows = writer->rows, .groups = writer->groups.items,
		.group_count = (int) writer->groups.count, .options = &writer->options
	};
	LakeBuffer	footer;
	uint32_t	len;

	parts.column_index = (int64_t) lake_output_size(writer->output);
	lake_output_write(writer->output, writer->index.columns.data,
					  writer->index.columns.len);
	parts.offset_index = (int64_t) lake_output_size(writer->output);
	lake_output_write(writer->output, writer->index.offsets.data,
					  writer->index.offsets.len);
	buffer_init(&footer, writer->group_arena);
	footer_write(&parts, &footer);
	if (footer.len > PARQUET_MAX_FOOTER_BYTES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "Parquet footer size %zu exceeds the limit of %zu bytes",
				   footer.len, PARQUET_MAX_FOOTER_BYTES);
	len = (uint32_t) footer.len;
	buffer_append(&footer, &len, sizeof len);
	buffer_append_text(&footer, "PAR1");
	lake_output_write(writer->output, footer.data, footer.len);
}

/* Stores a leaf's file-level bounds in its totals, as a two-value vector. */
static void
set_total_bounds(ParquetWriter *writer, LeafWriter *leaf)
{
	ParquetLeafTotals *totals = leaf->totals;
	size_t		width = vector_layout_width(leaf->field->layout);
	uint8_t    *values;

	totals->bounds.layout = leaf->field->layout;
	totals->has_bounds = leaf->total_bounds.is_set;
	if (!totals->has_bounds)
		return;
	values = lake_alloc(writer->arena, 2 * width);
	memcpy(values, &leaf->total_bounds.values[0], width);
	memcpy(values + width, &leaf->total_bounds.values[1], width);
	totals->bounds.count = 2;
	totals->bounds.values = values;
}

const ParquetTotals *
parquet_writer_finish(ParquetWriter *writer)
{
	ParquetTotals *totals = lake_alloc(writer->arena, sizeof *totals);
	int64_t    *offsets;

	parquet_writer_flush(writer);
	write_footer(writer);
	lake_arena_reset(writer->group_arena);
	offsets = lake_alloc_array(writer->arena, writer->groups.count,
							   sizeof *offsets);
	for (size_t i = 0; i < writer->groups.count; i++)
		offsets[i] = writer->groups.items[i].chunks[0].offset;
	for (int i = 0; i < writer->leaf_count; i++)
		set_total_bounds(writer, &writer->leaves[i]);
	totals->row_count = writer->rows;
	totals->size = (int64_t) lake_output_size(writer->output);
	totals->row_group_count = (int) writer->groups.count;
	totals->row_group_offsets = offsets;
	totals->leaf_count = writer->leaf_count;
	totals->leaves = writer->leaf_totals;
	return totals;
}
