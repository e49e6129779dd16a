/*
 * Assembles the records of a Hudi file slice that have partial updates.
 *
 * A partial update has only the columns that changed, so the record's other values
 * are in rows of other blocks or of the base file.  The resolver reports these
 * fragments.  One external sort puts them in the order of their files, so that each
 * is read once.  A second sort brings the values of each record together, and each
 * column is taken from the first fragment that has it.  Hudi technical
 * specification, "Partial Update Encoding".
 */
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "data/column/column_map.h"
#include "data/sort/packed_row.h"
#include "data/sort/record_sorter.h"
#include "hudi/hudi_partial.h"

/* Precedes each packed value in HudiAssembler.by_record. */
typedef struct ValueHeader
{
	uint32_t	len;			/* the sorter rejects a gigabyte or more */
	uint32_t	is_stored;		/* does the fragment have the column? */
} ValueHeader;

/* Where a value is in HudiAssembler.values. */
typedef struct ValueRef
{
	size_t		offset;
	ValueHeader header;
} ValueRef;

struct HudiAssembler
{
	LakeArena  *arena;
	const ScanTask *task;
	const LakeSchema *table_schema;
	TaskReaderOptions options;	/* for reading fragments */
	LakeSchema	schema;			/* the same columns */
	size_t		memory;

	RecordSorter *by_position;	/* of HudiFragments */
	bool		is_reading;
	HudiFragment fragment;		/* the next one; its part is -1 at the end */

	RecordSorter *by_record;	/* of a flag for a current row, and values */
	LakeBuffer	packed;
	RowBuffer  *rows;			/* NULL until the first batch */
	bool		has_next;
	LakeBytes	next_key;
	LakeBytes	next_payload;
	LakeBuffer	values;			/* of the record being assembled */
	ValueRef   *refs;			/* for each column */
};

/* A merger whose only part is an open file. */
typedef struct SinglePart
{
	TaskMerger	merger;
	TaskParts	parts;
	FileSchema *file;			/* NULL once it has been returned */
} SinglePart;

HudiAssembler *
hudi_assembler_create(LakeArena *arena, const ScanTask *task, const TaskReaderOptions *options,
					  const LakeSchema *schema, size_t memory)
{
	HudiAssembler *assembler = lake_alloc(arena, sizeof *assembler);
	const LakeField **columns = lake_alloc_array(arena, (size_t) options->column_count,
												 sizeof *columns);
	LakeField  *fields = lake_alloc_array(arena, (size_t) options->column_count, sizeof *fields);
	int			count = 0;

	/* The task reader numbers the assembled rows itself. */
	for (int i = 0; i < options->column_count; i++)
	{
		if (options->columns[i]->id == LAKE_FIELD_POS)
			continue;
		columns[count] = options->columns[i];
		fields[count++] = *options->columns[i];
	}
	*assembler = (HudiAssembler)
	{
		.arena = arena, .task = task, .table_schema = schema, .options = *options, .memory = memory,
			.schema =
		{
			.field_count = count, .fields = fields
		}
	};
	assembler->options.columns = columns;
	assembler->options.column_count = count;
	assembler->options.predicate = NULL;
	assembler->options.top_n.threshold = NULL;
	assembler->options.queue = NULL;
	assembler->by_position = record_sorter_create(arena, memory / 4);
	assembler->by_record = record_sorter_create(arena, memory / 2);
	assembler->refs = lake_alloc_array(arena, (size_t) count, sizeof *assembler->refs);
	buffer_init(&assembler->packed, arena);
	buffer_init(&assembler->values, arena);
	return assembler;
}

static void
sort_by_pair(RecordSorter *sorter, uint64_t first, uint64_t second, const void *payload, size_t len)
{
	uint64_t	key[] = {__builtin_bswap64(first), __builtin_bswap64(second)};

	record_sorter_add(sorter, (LakeBytes) {(const uint8_t *) key, sizeof key},
					  (LakeBytes) {payload, len});
}

void
hudi_assembler_add(void *assembler, const HudiFragment *fragment)
{
	sort_by_pair(((HudiAssembler *) assembler)->by_position, (uint64_t) fragment->part,
				 (uint64_t) fragment->row,
				 fragment, sizeof *fragment);
}

/* ---- reading the fragments ---- */

static void
next_fragment(HudiAssembler *assembler)
{
	LakeBytes	key;
	LakeBytes	payload;

	assembler->fragment.part = -1;
	if (record_sorter_next(assembler->by_position, &key, &payload))
		memcpy(&assembler->fragment, payload.data, sizeof assembler->fragment);
}

int
hudi_assembler_next_part(HudiAssembler *assembler)
{
	if (!assembler->is_reading)
		next_fragment(assembler);
	assembler->is_reading = true;
	return assembler->fragment.part;
}

static bool
next_single_part(TaskParts *parts, LakeArena *arena, TaskPart *part)
{
	SinglePart *single = (SinglePart *) (void *) ((char *) parts - offsetof(SinglePart, parts));

	(void) arena;
	part->schema = single->file;
	single->file = NULL;
	return part->schema != NULL;
}

static TaskParts *
open_single_part(const ScanTask *task, LakeArena *arena, const TaskReaderOptions *options)
{
	(void) arena, (void) options;
	return &((SinglePart *) task->merger)->parts;
}

/* An update replaces a whole top-level column.  A full row has even those added later. */
static bool *
find_stored_columns(const HudiAssembler *assembler, LakeArena *arena, const FileSchema *file,
					bool is_partial)
{
	const LakeSchema *table = assembler->table_schema;
	bool	   *is_stored = lake_alloc_array(arena, (size_t) assembler->schema.field_count,
											 sizeof *is_stored);

	for (int i = 0; i < assembler->schema.field_count; i++)
	{
		int			root = lake_fields_find_member(table->fields, table->field_count,
												   assembler->schema.fields[i].id);
		ColumnMap	map;

		is_stored[i] = !is_partial || root < 0 ||
			column_map_resolve(&map, arena, file, &table->fields[root]);
	}
	return is_stored;
}

static void
store_fragment(HudiAssembler *assembler, const HudiFragment *fragment,
			   const LakeVector *const *vectors, uint32_t row,
			   const bool *is_stored, bool is_current)
{
	LakeBuffer *packed = &assembler->packed;

	packed->len = 0;
	buffer_append_byte(packed, is_current);
	for (int i = 0; i < assembler->schema.field_count; i++)
	{
		ValueHeader header = {.is_stored = is_stored[i]};
		size_t		start = packed->len;

		buffer_append(packed, &header, sizeof header);
		row_pack(packed, &vectors[i], 1, row);
		header.len = (uint32_t) (packed->len - start - sizeof header);
		memcpy(packed->data + start, &header, sizeof header);
	}
	sort_by_pair(assembler->by_record, fragment->record, fragment->rank, packed->data, packed->len);
}

void
hudi_assembler_read_part(HudiAssembler *assembler, FileSchema *file, bool is_partial,
						 const LakeBitmap *obsolete)
{
	LakeArena  *scratch = lake_arena_create(assembler->arena, "Hudi fragments");
	const bool *is_stored = find_stored_columns(assembler, scratch, file, is_partial);
	const LakeVector **vectors = lake_alloc_array(scratch, (size_t) assembler->schema.field_count,
												  sizeof *vectors);
	HudiFragment *fragments = lake_alloc_array(scratch, BATCH_MAX_ROWS, sizeof *fragments);
	uint32_t   *selection = lake_alloc_array(scratch, BATCH_MAX_ROWS, sizeof *selection);
	TaskReader *reader = task_reader_create(scratch, &assembler->options);
	SinglePart	single = {{.open = open_single_part}, {.next = next_single_part}, file};
	const HudiFragment *next = &assembler->fragment;
	ScanTask	task = *assembler->task;
	int			part = next->part;
	LakeBatch	batch;

	task.merger = &single.merger;
	for (task_reader_begin(reader, &task); next->part == part;)
	{
		uint32_t	count = 0;

		if (!task_reader_next(reader, &batch))
			lake_throw(LAKE_ERROR_CORRUPT, "Hudi file changed while it was being read");
		for (; count < batch.row_count && next->part == part &&
			 next->row < batch.first_position + batch.row_count;
			 next_fragment(assembler))
		{
			fragments[count] = *next;
			selection[count++] = (uint32_t) (next->row - batch.first_position);
		}
		for (int i = 0; count > 0 && i < assembler->schema.field_count; i++)
			vectors[i] = task_reader_column_rows(reader, i, selection, count);
		for (uint32_t i = 0; i < count; i++)
			store_fragment(assembler, &fragments[i], vectors, selection[i], is_stored,
						   !bitmap_contains(obsolete, (uint64_t) fragments[i].row));
	}
	lake_arena_destroy(scratch);
}

/* ---- assembling the records ---- */

static void
read_ahead(HudiAssembler *assembler)
{
	assembler->has_next = record_sorter_next(assembler->by_record, &assembler->next_key,
											 &assembler->next_payload);
}

/* A column that no fragment stores keeps the first one's NULL or partition value. */
static void
take_values(HudiAssembler *assembler, bool is_first)
{
	const uint8_t *next = assembler->next_payload.data + 1;

	for (int i = 0; i < assembler->schema.field_count; i++)
	{
		ValueRef   *ref = &assembler->refs[i];
		ValueHeader header;

		memcpy(&header, next, sizeof header);
		next += sizeof header;
		if (is_first || (header.is_stored && !ref->header.is_stored))
		{
			*ref = (ValueRef) {assembler->values.len, header};
			buffer_append(&assembler->values, next, header.len);
		}
		next += header.len;
	}
}

/* Appends the next record, unless a later version replaced it.  Returns its size. */
static size_t
assemble_record(HudiAssembler *assembler)
{
	uint64_t	record = bits_load_u64le(assembler->next_key.data);
	bool		is_current = assembler->next_payload.data[0];

	assembler->values.len = assembler->packed.len = 0;
	take_values(assembler, true);
	for (read_ahead(assembler); assembler->has_next &&
		 bits_load_u64le(assembler->next_key.data) == record;
		 read_ahead(assembler))
		take_values(assembler, false);
	if (!is_current)
		return 0;
	for (int i = 0; i < assembler->schema.field_count; i++)
		buffer_append(&assembler->packed, assembler->values.data + assembler->refs[i].offset,
					  assembler->refs[i].header.len);
	row_unpack(assembler->rows, assembler->packed.data);
	return assembler->packed.len;
}

RowBuffer *
hudi_assembler_next_rows(HudiAssembler *assembler)
{
	size_t		bytes = 0;

	if (assembler->rows == NULL)
	{
		assembler->rows = row_buffer_create(assembler->arena, &assembler->schema);
		read_ahead(assembler);
	}
	row_buffer_truncate(assembler->rows, 0);
	while (assembler->has_next && row_buffer_count(assembler->rows) < BATCH_MAX_ROWS &&
		   bytes <= assembler->memory / 8)
	{
		lake_check_interrupts();
		bytes += assemble_record(assembler);
	}
	return row_buffer_count(assembler->rows) > 0 ? assembler->rows : NULL;
}
