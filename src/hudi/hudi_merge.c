/*
 * Reading a Hudi file slice that has log files.
 *
 * A first pass reads only keys and ordering values, and finds the obsolete rows of
 * the base file and of each data block.  The task reader then reads each of these
 * parts like a data file with position deletes.  Conditions and pruning thus apply
 * only after merging, and whole rows are never held in memory.  Hudi technical
 * specification, "Snapshot Queries".
 *
 * A base row that the scan has not selected is not returned, obsolete or not.  So a lookup
 * needs the keys of only a few base rows; see find_candidates() and add_rivals().
 *
 * Blocks of partial updates are the exception.  Their records are assembled, and
 * follow all other parts.
 */
#include <stdckdint.h>

#include "base/bytes.h"
#include "base/roaring/bitmap_build.h"
#include "data/read/task_reader.h"
#include "hudi/hudi_log.h"
#include "hudi/hudi_merge.h"
#include "hudi/hudi_partial.h"
#include "hudi/hudi_resolver.h"
#include "io/file.h"
#include "io/file_slice.h"
#include "io/prefetch.h"
#include "parquet/read/footer.h"
#include "runtime/array.h"

/* Remote log files are fetched whole, and kept for both passes, up to this total. */
#define PREFETCH_BYTES	((uint64_t) 32 << 20)
#define DEFAULT_MEMORY	((size_t) 8 << 20)

typedef struct SliceMerger
{
	TaskMerger	base;
	HudiSlice	slice;
	const NameMapping *mapping;
} SliceMerger;

/* The base file or a log block. */
typedef struct Part
{
	const HudiFile *file;
	const char *location;
	HudiBlock	block;			/* if it is in a log */
	int64_t		rows;
} Part;

typedef struct Merge
{
	TaskParts	base;
	LakeArena  *arena;
	ObjectStore *store;
	const HudiSlice *slice;
	const NameMapping *mapping; /* for the rows that are returned */
	LAKE_ARRAY(Part) parts;		/* the base file, if any, comes first */
	const ScanTask *task;
	TaskReaderOptions options;
	bool		is_resolved;	/* has the first pass been made? */
	LakeBitmap **obsolete;		/* for each part */
	HudiResolver *resolver;
	HudiAssembler *assembler;	/* NULL without partial updates */
	const LakeBitmap *candidates;	/* the base rows to resolve; NULL for all */
	const LakeBitmap *contested;	/* positions of log rows, or NULL; see add_rivals() */
	KeySet	   *contested_keys; /* of those rows */
	int			current;		/* the part being read */
	int64_t		position;		/* number of rows in the parts before it */
} Merge;

static int
part_count(const Merge *merge)
{
	return (int) merge->parts.count;
}

static void
advance_position(Merge *merge, int64_t rows)
{
	if (ckd_add(&merge->position, merge->position, rows))
		lake_throw(LAKE_ERROR_LIMIT, "Hudi file slice has too many rows");
}

static InputFile *
open_log(const Merge *merge, LakeArena *arena, const Part *part)
{
	return lake_file_open_sized(merge->store, arena, part->location, part->file->size, FILE_DATA,
		"Hudi log file");
}

/* Opens the base file or a data block, and sets its number of rows. */
static FileSchema *
open_part(const Merge *merge, LakeArena *arena, Part *part, const NameMapping *mapping)
{
	FileSchema *schema;

	if (part->file->is_log)
		return hudi_log_open_block(arena, open_log(merge, arena, part), &part->block, mapping,
			merge->store->cache, &part->rows);
	schema = file_schema_open(arena, merge->store, part->location, part->file->size, "data file",
		mapping, merge->options.cache_footers);
	if (schema->parquet == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi base file is not a Parquet file");
	part->rows = parquet_file_rows(schema->parquet);
	return schema;
}

/* ---- finding the blocks ---- */

static void
roll_back(Merge *merge, int64_t target)
{
	size_t		kept = 0;

	for (int i = 0; i < part_count(merge); i++)
	{
		if (!merge->parts.items[i].file->is_log || merge->parts.items[i].block.instant != target)
			merge->parts.items[kept++] = merge->parts.items[i];
	}
	merge->parts.count = kept;
}

/* A block without a readable instant counts if a commit vouches for its file. */
static bool
is_committed(const Merge *merge, const Part *part)
{
	const HudiSlice *slice = merge->slice;

	if (part->block.instant == HUDI_NO_INSTANT)
		return slice->table->config->has_completion_times ||
			part->file->recorded_at <= slice->snapshot->commit->order;
	return hudi_timeline_includes(slice->table->timeline, slice->snapshot->commit,
								  part->block.instant);
}

/*
 * Must the block at this position be committed, whatever its header says?  From table
 * version 8, a log file has a single writer, but one from before an upgrade can also
 * have blocks of later commits, whether active or archived.
 */
static bool
must_be_committed(const Merge *merge, const Part *part, uint64_t position)
{
	const HudiSlice *slice = merge->slice;
	const HudiTimeline *timeline = slice->table->timeline;

	for (const HudiAppend *append = part->file->appends; append != NULL; append = append->next)
	{
		if (position >= append->start && position < append->end)
			return append->order <= slice->snapshot->commit->order;
	}
	return slice->table->config->has_completion_times &&
		part->block.instant >= timeline->first_active &&
		hudi_timeline_find(timeline, part->block.instant) == NULL;
}

/* Log compaction leaves the original blocks in place, so its own are not needed. */
static void
add_blocks(Merge *merge, const HudiFile *log)
{
	LakeArena  *scratch = lake_arena_create(merge->arena, "Hudi log file");
	Part		part = {.file = log,
		.location = hudi_slice_location(merge->arena, merge->slice, log)};
	InputFile  *file = open_log(merge, scratch, &part);
	LakeErrorContext context;

	lake_context_push(&context, "reading Hudi log file", part.location);
	for (uint64_t start = 0, next = 0; hudi_log_next(merge->arena, file, &next,
		&part.block); start = next)
	{
		lake_check_interrupts();
		if (part.block.instant == HUDI_NO_INSTANT)
			part.block.type = HUDI_BLOCK_DAMAGED;
		if (part.block.type == HUDI_BLOCK_COMMAND)
			roll_back(merge, part.block.target);
		else if (part.block.type == HUDI_BLOCK_CDC || part.block.is_compacted)
			continue;
		else if (is_committed(merge, &part))
			lake_array_append(&merge->parts, part);
		else if (must_be_committed(merge, &part, start))
		{
			part.block.type = HUDI_BLOCK_DAMAGED;
			lake_array_append(&merge->parts, part);
		}
	}
	lake_context_pop(&context);
	lake_arena_destroy(scratch);
}

static void
check_block(const Merge *merge, const Part *part)
{
	if (part->block.type == HUDI_BLOCK_DAMAGED)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi log file \"%s\" has a damaged block", part->location);
	if (part->block.type == HUDI_BLOCK_HFILE || part->block.type == HUDI_BLOCK_UNKNOWN)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
			"Compact the table, or set the option \"read_optimized\".",
						"Hudi log file \"%s\" has %s, which is not supported", part->location,
						part->block.type == HUDI_BLOCK_HFILE ? "an HFile block" :
							"an unknown type of block");
	hudi_slice_require_base(merge->arena, merge->slice, part->block.base);
}

static void
prefetch_logs(Merge *merge)
{
	uint64_t	total = 0;

	for (int i = 0; i < merge->slice->log_count; i++)
	{
		const HudiFile *log = merge->slice->logs[i];
		ReadRange	range = {.len = (size_t) log->size};

		if (range.len > PREFETCH_BYTES - total)
			continue;
		total += range.len;
		range.file = lake_file_open_ahead(merge->store, merge->arena,
										  hudi_slice_location(merge->arena, merge->slice, log),
										  	log->size, FILE_DATA);
		if (range.file != NULL)
			prefetch_start(merge->arena, &range, 1);
	}
}

static Merge *
find_parts(LakeArena *arena, ObjectStore *store, const TaskMerger *merger)
{
	const HudiSlice *slice = &((const SliceMerger *) merger)->slice;
	Merge	   *merge = lake_alloc(arena, sizeof *merge);

	*merge = (Merge) {.arena = arena, .store = store, .slice = slice};
	lake_array_init(&merge->parts, arena);
	if (slice->base != NULL)
	{
		Part		part = {.file = slice->base,
			.location = hudi_slice_location(arena, slice, slice->base)};

		lake_array_append(&merge->parts, part);
	}
	prefetch_logs(merge);
	for (int i = 0; i < slice->log_count; i++)
		add_blocks(merge, slice->logs[i]);
	for (int i = slice->base != NULL; i < part_count(merge); i++)
		check_block(merge, &merge->parts.items[i]);
	return merge;
}

/* ---- the base rows that matter ---- */

/* All rows of a slice's base file or of its logs, as the merger of a task and as its iterator */
typedef struct RawParts
{
	TaskMerger	merger;
	TaskParts	iterator;
	Merge	   *merge;
	bool		wants_logs;
	int			next;
} RawParts;

static bool
next_raw_part(TaskParts *iterator, LakeArena *arena, TaskPart *result)
{
	RawParts   *raw = (RawParts *) ((char *) iterator - offsetof(RawParts, iterator));

	while (raw->next < (raw->wants_logs ? part_count(raw->merge) : 1))
	{
		Part	   *part = &raw->merge->parts.items[raw->next++];

		if (part->block.type == HUDI_BLOCK_DELETE)
			continue;
		result->schema = open_part(raw->merge, arena, part, raw->merge->mapping);
		result->schema->first_position = raw->merge->position;
		advance_position(raw->merge, part->rows);
		if (part->file->is_log == raw->wants_logs)
			return true;
	}
	return false;
}

static TaskParts *
open_raw_parts(const ScanTask *task, LakeArena *, const TaskReaderOptions *)
{
	RawParts   *raw = (RawParts *) task->merger;

	raw->next = 0;
	raw->merge->position = 0;
	return &raw->iterator;
}

/* Returns the positions of a reader's rows in arena, or NULL if they are too many to search for. */
static const LakeBitmap *
drain_few(LakeArena *arena, TaskReader *reader)
{
	LakeBitmap *positions = bitmap_create(arena);
	LakeBatch	batch;

	for (size_t count = 0; task_reader_next(reader, &batch);)
	{
		count += batch.selected_count;
		if (count > HUDI_MAX_FILTER_KEYS)
			return NULL;
		for (uint32_t i = 0; i < batch.selected_count; i++)
			bitmap_add(positions, (uint64_t) batch.first_position + batch.selection[i]);
	}
	return positions;
}

/* Chooses the candidates by the positions that the reader has selected. */
static void
choose_by_position(Merge *merge, LakeArena *scratch, bool is_ordered)
{
	const LakeBitmap *wanted = merge->base.wanted;
	Part	   *base = &merge->parts.items[0];

	if (is_ordered)
	{
		open_part(merge, scratch, base, merge->mapping);
		if (bitmap_cardinality(wanted) - bitmap_count_range(wanted, 0, (uint64_t) base->rows) >
			HUDI_MAX_FILTER_KEYS)
			return;
		merge->contested = wanted;
	}
	merge->candidates = wanted;
}

/* Chooses the candidates by the reader's predicate, if it has one. */
static void
choose_by_predicate(Merge *merge, LakeArena *scratch, bool is_ordered)
{
	TaskReaderOptions filter = merge->options;
	RawParts   *raw = lake_alloc(scratch, sizeof *raw);
	ScanTask   *raw_task = lake_alloc(scratch, sizeof *raw_task);
	TaskReader *reader;

	if (filter.predicate != NULL && filter.has_row_predicate)
		filter.predicate = filter.row_predicate;
	if (filter.predicate == NULL)
		return;
	filter.has_row_predicate = false;
	filter.hidden = NULL;
	filter.top_n.threshold = NULL;
	filter.queue = NULL;
	raw->merger = *merge->task->merger;
	raw->merger.open = open_raw_parts;
	raw->iterator.next = next_raw_part;
	raw->merge = merge;
	*raw_task = *merge->task;
	raw_task->merger = &raw->merger;
	reader = task_reader_create(scratch, &filter);
	if (is_ordered)
	{
		raw->wants_logs = true;
		task_reader_begin(reader, raw_task);
		merge->contested = drain_few(merge->arena, reader);
		if (merge->contested == NULL)
			return;
	}
	raw->wants_logs = false;
	task_reader_begin(reader, raw_task);
	merge->candidates = task_reader_drain(merge->arena, reader);
}

/*
 * Sets the candidates to the base rows that the reader might return.  If the table has ordering
 * values, the log rows that it might return are contested.  Sets neither if those are many.
 */
static void
find_candidates(Merge *merge)
{
	bool		is_ordered = merge->slice->table->config->ordering_fields.count > 0;
	LakeArena  *scratch;

	if (merge->slice->base == NULL || part_count(merge) == 1)
		return;
	scratch = lake_arena_create(merge->arena, "Hudi candidates");
	if (merge->base.wanted != NULL)
		choose_by_position(merge, scratch, is_ordered);
	if (merge->candidates == NULL)
		choose_by_predicate(merge, scratch, is_ordered);
	lake_arena_destroy(scratch);
}

/*
 * Adds the base rows that have the key of a contested log row to the candidates.  They can
 * supersede it by their ordering value, although the reader would not return them.
 */
static void
add_rivals(Merge *merge, LakeArena *scratch, const HudiKeyColumns *columns)
{
	const LakeField *key = &columns->fields[0];
	const Part *base = &merge->parts.items[0];
	const ScanTask task = {
		.path = base->location, .record_count = -1, .size = base->file->size, .first_row_id = -1,
		.spec = merge->task->spec, .partition = merge->task->partition,
		.name_mapping = columns->mapping
	};
	TaskReaderOptions options = {
		.store = merge->store, .schema = &merge->slice->snapshot->schema->schema,
		.column_count = 1, .columns = &key, .cache_footers = merge->options.cache_footers
	};
	TaskReader *reader;
	LakeBitmap *rows;

	/* Without meta fields, the key can be the text of a number. */
	if (key->type->kind != LAKE_STRING)
	{
		merge->candidates = NULL;
		return;
	}
	options.predicate = hudi_keys_filter(scratch, key, merge->contested_keys);
	reader = task_reader_create(scratch, &options);
	task_reader_begin(reader, &task);
	rows = task_reader_drain(merge->arena, reader);
	bitmap_union(rows, merge->candidates);
	merge->candidates = rows;
}

/* ---- the first pass ---- */

static void
add_log_record(void *arg, const HudiRecord *record)
{
	Merge	   *merge = arg;

	if (merge->contested != NULL && record->row >= 0 &&
		bitmap_contains(merge->contested, (uint64_t) merge->position + (uint64_t) record->row))
		(void) key_set_add(merge->contested_keys, record->key);
	hudi_resolver_add_log(merge->resolver, merge->current, record);
}

static void
add_base_record(void *arg, const HudiRecord *record)
{
	Merge	   *merge = arg;

	hudi_resolver_add_base(merge->resolver, merge->current, record);
}

static void
read_keys(Merge *merge, const HudiKeyColumns *columns, int number, HudiRecordVisitor visit,
		  void *arg)
{
	LakeArena  *scratch = lake_arena_create(merge->arena, "Hudi keys");
	Part	   *part = &merge->parts.items[number];
	LakeErrorContext context;

	merge->current = number;
	lake_context_push(&context, part->file->is_log ? "reading Hudi log file" : "reading data file",
		part->location);
	if (part->block.type == HUDI_BLOCK_DELETE)
	{
		InputFile  *content = file_slice_open(scratch, open_log(merge, scratch, part),
			part->block.offset, part->block.size);

		hudi_keys_read_deletes(scratch, columns,
			lake_file_read_all(content, scratch, HUDI_MAX_LOG_ITEM_BYTES),
							   visit, arg);
	}
	else
		hudi_keys_read_rows(scratch, columns, open_part(merge, scratch, part, columns->mapping),
							part->block.is_partial, part->file->is_log ? NULL : merge->candidates,
							visit, arg);
	lake_context_pop(&context);
	lake_arena_destroy(scratch);
}

static void
find_obsolete_rows(Merge *merge, size_t memory)
{
	LakeArena  *scratch = lake_arena_create(merge->arena, "Hudi merge");
	const HudiSlice *slice = merge->slice;
	const HudiKeyColumns *columns = hudi_key_columns(scratch, slice->table->config,
		slice->snapshot->schema);

	merge->obsolete = lake_alloc_array(merge->arena, (size_t) part_count(merge),
		sizeof *merge->obsolete);
	for (int i = 0; i < part_count(merge); i++)
		merge->obsolete[i] = bitmap_create(merge->arena);
	merge->resolver = hudi_resolver_create(scratch, memory, merge->obsolete, hudi_assembler_add,
		merge->assembler);
	merge->contested_keys = key_set_create(scratch);
	merge->position = slice->base != NULL ? merge->parts.items[0].rows : 0;
	for (int i = slice->base != NULL; i < part_count(merge); i++)
	{
		read_keys(merge, columns, i, add_log_record, merge);
		advance_position(merge, merge->parts.items[i].rows);
	}
	if (key_set_count(merge->contested_keys) > 0)
		add_rivals(merge, scratch, columns);
	if (slice->base != NULL)
		read_keys(merge, columns, 0, add_base_record, merge);
	hudi_resolver_finish(merge->resolver);
	lake_arena_destroy(scratch);
}

/* ---- partial updates ---- */

static bool
has_partial_updates(const Merge *merge)
{
	for (int i = 0; i < part_count(merge); i++)
	{
		if (merge->parts.items[i].block.is_partial)
			return true;
	}
	return false;
}

static void
read_fragments(Merge *merge)
{
	LakeArena  *scratch = lake_arena_create(merge->arena, "Hudi part");

	for (int i; (i = hudi_assembler_next_part(merge->assembler)) >= 0; lake_arena_reset(scratch))
	{
		Part	   *part = &merge->parts.items[i];

		hudi_assembler_read_part(merge->assembler, open_part(merge, scratch, part, merge->mapping),
								 part->block.is_partial, merge->obsolete[i]);
	}
	lake_arena_destroy(scratch);
}

/* ---- the task's parts ---- */

/* Makes the first pass.  This waits for the first part, when the reader has selected its rows. */
static void
resolve(Merge *merge)
{
	size_t		memory = merge->options.merge_memory > 0 ? merge->options.merge_memory :
		DEFAULT_MEMORY;

	if (has_partial_updates(merge))
	{
		/* While the resolver runs, the assembler uses a quarter of its memory. */
		merge->assembler = hudi_assembler_create(merge->arena, merge->task, &merge->options,
			&merge->slice->snapshot->schema->schema, memory);
		find_obsolete_rows(merge, memory - memory / 4);
		read_fragments(merge);
	}
	else
	{
		find_candidates(merge);
		find_obsolete_rows(merge, memory);
	}
	merge->current = 0;
	merge->position = 0;
	merge->is_resolved = true;
}

static bool
next_part(TaskParts *parts, LakeArena *arena, TaskPart *result)
{
	Merge	   *merge = (Merge *) parts;

	if (!merge->is_resolved)
		resolve(merge);
	while (merge->current < part_count(merge))
	{
		const LakeBitmap *obsolete = merge->obsolete[merge->current];
		Part	   *part = &merge->parts.items[merge->current++];
		int64_t		position = merge->position;

		if (part->block.is_partial)
			continue;
		advance_position(merge, part->rows);
		if (bitmap_cardinality(obsolete) == (uint64_t) part->rows)
			continue;
		result->deleted = bitmap_cardinality(obsolete) == 0 ? NULL : obsolete;
		result->schema = open_part(merge, arena, part, merge->mapping);
		result->schema->first_position = position;
		return true;
	}
	if (merge->assembler == NULL ||
		(result->rows = hudi_assembler_next_rows(merge->assembler)) == NULL)
		return false;
	result->first_position = merge->position;
	advance_position(merge, (int64_t) row_buffer_count(result->rows));
	return true;
}

static TaskParts *
open_parts(const ScanTask *task, LakeArena *arena, const TaskReaderOptions *options)
{
	Merge	   *merge = find_parts(arena, options->store, task->merger);

	merge->mapping = ((const SliceMerger *) task->merger)->mapping;
	merge->task = task;
	merge->options = *options;
	merge->base.next = next_part;
	return &merge->base;
}

static int64_t
count_rows(const TaskMerger *merger, LakeArena *arena, ObjectStore *store)
{
	Merge	   *merge = find_parts(arena, store, merger);
	LakeArena  *scratch = lake_arena_create(arena, "Hudi block");

	for (int i = 0; i < part_count(merge); i++)
	{
		Part	   *part = &merge->parts.items[i];

		if (part->block.type != HUDI_BLOCK_DELETE)
			open_part(merge, scratch, part, NULL);
		advance_position(merge, part->rows);
		lake_arena_reset(scratch);
	}
	return merge->position;
}

const TaskMerger *
hudi_merger_create(LakeArena *arena, const HudiSlice *slice, const char *path,
				   const NameMapping *mapping)
{
	SliceMerger *merger = lake_alloc(arena, sizeof *merger);

	if (slice->table->config->custom_merge != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
			"Compact the table, or set the option \"read_optimized\".",
						"merging Hudi log files with %s is not supported",
							slice->table->config->custom_merge);
	*merger = (SliceMerger) {{open_parts, count_rows, path}, *slice, mapping};
	return &merger->base;
}

void
hudi_merger_read_logs(LakeArena *arena, ObjectStore *store, const TaskMerger *merger,
					  HudiRecordVisitor visit, void *arg)
{
	Merge	   *merge = find_parts(arena, store, merger);
	const HudiSlice *slice = merge->slice;
	const HudiKeyColumns *columns = hudi_key_columns(arena, slice->table->config,
													 slice->snapshot->schema);

	for (int i = slice->base != NULL; i < part_count(merge); i++)
		read_keys(merge, columns, i, visit, arg);
}
