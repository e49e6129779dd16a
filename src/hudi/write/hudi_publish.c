/*
 * Building commits to Hudi tables.
 *
 * The names and rows of Hudi's files contain the instant, and an open instant needs a heartbeat,
 * which an idle transaction cannot send.  So statements only stage their rows and deleted
 * positions.  The first attempt to commit begins the instant and turns those into base and log
 * files.  Later attempts check that these are still valid.
 */
#include "base/text.h"
#include "data/sort/packed_row.h"
#include "data/write/file_metrics.h"
#include "hudi/write/hudi_digest_writer.h"
#include "hudi/write/hudi_instant.h"
#include "hudi/write/hudi_log_writer.h"
#include "hudi/write/hudi_publish.h"
#include "hudi/write/hudi_route.h"
#include "io/uncommitted_files.h"
#include "parquet/write/parquet_writer.h"
#include "runtime/assertion.h"

/* ---- base and log files ---- */

/*
 * A new base file copies the vectors of the old slice.  Updated rows follow the batch that had
 * their old version, so the file keeps its order closely enough for pages to be skipped.
 */

#define MAX_BATCH_BYTES ((size_t) 4 << 20)

/*
 * Nothing tells whether other writers use Hudi's Bloom index, which fails on a file without a
 * filter.  So we store one that matches every key: eight bits that are all set.  Spark refuses
 * to read old dates unless the file names a version of it that has the proleptic calendar.
 */
static const KeyValue footer_entries[] = {
	{"org.apache.hudi.bloomfilter", "/////wAAAAEBAAAACP8="},
	{"hoodie_bloom_filter_type_code", "SIMPLE"},
	{"org.apache.spark.version", "3.1.0"}
};

typedef struct GroupWriter
{
	LakeArena  *arena;			/* owns the results */
	HudiRoutes *routes;
	HudiInstant *instant;
	const LakeSchema *schema;
	ParquetWriterOptions options;
	LAKE_ARRAY(HudiWrittenFile) files;

	/* A batch */
	const LakeVector **columns;
	LakeSchema	packed_schema;	/* of HudiChange.bytes */
	LakeVector	meta[HUDI_META_COUNT];
	LakeBytes	meta_values[HUDI_META_COUNT][BATCH_MAX_ROWS];

	/* The open file */
	LakeArena  *file_arena;
	HudiWrittenFile file;
	OutputFile *output;
	ParquetWriter *parquet;		/* one of these two is set */
	HudiLogWriter *log;
	int64_t		new_rows;
} GroupWriter;

/* ---- files ---- */

static void
set_meta_field(GroupWriter *writer, int position, const char *text)
{
	LakeBytes	value = text_as_bytes(text);

	for (int i = 0; i < BATCH_MAX_ROWS; i++)
		writer->meta_values[position][i] = value;
}

static void
begin_file(GroupWriter *writer, HudiWrittenFile file)
{
	const HudiLayout *layout = writer->routes->layout;
	LakeArena  *arena = lake_arena_create(writer->routes->arena, "Hudi file");

	lake_arena_exempt(arena, writer->routes->memory / 2);
	writer->file_arena = arena;
	writer->file = file;
	writer->new_rows = 0;
	writer->output = lake_output_create(writer->routes->store, file.location);

	/* Readers list Hudi's files, so one must not reappear after a rollback. */
	writer->output->is_write_once = false;
	writer->parquet = file.is_log ? NULL :
		parquet_writer_create(arena, writer->output, layout->columns, writer->schema->field_count,
							  &writer->options);
	writer->log = !file.is_log ? NULL :
		hudi_log_writer_create(arena, writer->output, hudi_instant_id(writer->instant),
							   layout->schema->text, &layout->files);
	set_meta_field(writer, HUDI_META_PARTITION, file.partition);
	set_meta_field(writer, HUDI_META_FILE, file.is_log ? file.file_id : file.name);
}

static void
finish_base_file(GroupWriter *writer, WrittenFile *result)
{
	const HudiLayout *layout = writer->routes->layout;
	ParquetTotals totals = *parquet_writer_finish(writer->parquet);
	ParquetLeafTotals *leaves = lake_alloc_array(writer->file_arena, (size_t) totals.leaf_count,
												 sizeof *leaves);

	lake_output_finish(writer->output);
	for (int i = 0; i < totals.leaf_count; i++)
	{
		leaves[i] = totals.leaves[i];
		leaves[i].field = layout->leaves[i];
	}
	totals.leaves = leaves;
	file_metrics_set(writer->arena, result, &layout->files, &totals);
}

static void
end_file(GroupWriter *writer)
{
	WrittenFile result = {0};

	if (writer->log != NULL)
		hudi_log_writer_finish(writer->log, writer->arena, &result);
	else
		finish_base_file(writer, &result);
	writer->file.size = result.size;
	writer->file.rows = result.record_count;
	writer->file.metric_count = result.metric_count;
	writer->file.metrics = result.metrics;
	lake_array_append(&writer->files, writer->file);
	lake_arena_destroy(writer->file_arena);
}

/* ---- rows ---- */

static void
write_batch(GroupWriter *writer, const uint32_t *selection, uint32_t count)
{
	hudi_instant_heartbeat(writer->instant);
	if (writer->log != NULL)
	{
		hudi_log_write_rows(writer->log, writer->columns, selection, count);
		return;
	}
	parquet_writer_write(writer->parquet, writer->columns, selection, count);
	if (parquet_writer_held_bytes(writer->parquet) > writer->routes->memory / 8 * 3)
		parquet_writer_flush(writer->parquet);
}

/* Writes one batch of unpacked rows, adding their meta fields. */
static void
write_new_rows(GroupWriter *writer, LakeArena *arena, RowBuffer *rows)
{
	const LakeVector *const *packed;
	uint32_t	count = row_buffer_batch(rows, 0, &packed);

	if (count == 0)
		return;
	for (uint32_t i = 0; i < count; i++)
		writer->meta_values[HUDI_META_SEQUENCE][i] =
			text_as_bytes(lake_printf(arena, "%lld_%zu_%lld",
									  (long long) hudi_instant_id(writer->instant),
									  writer->files.count, (long long) writer->new_rows++));
	for (int i = 0; i < writer->schema->field_count; i++)
		writer->columns[i] = i >= HUDI_META_COUNT ? packed[i - HUDI_META_COUNT + 1] :
			i == HUDI_META_KEY ? packed[0] : &writer->meta[i];
	write_batch(writer, NULL, count);
}

static bool
has_change(const GroupWriter *writer, size_t destination, uint64_t end)
{
	const HudiRoutes *routes = writer->routes;

	return routes->has_next && routes->next.destination == destination &&
		routes->next.position < end;
}

/* Writes a batch of the destination's changes before position end.  False if there are none. */
static bool
write_changes(GroupWriter *writer, size_t destination, uint64_t end)
{
	const HudiChange *change = &writer->routes->next;
	LakeArena  *arena;
	RowBuffer  *rows;
	size_t		size = 0;

	if (!has_change(writer, destination, end))
		return false;
	arena = lake_arena_create(writer->file_arena, "Hudi rows");
	rows = row_buffer_create(arena, &writer->packed_schema);
	for (int i = 0; i < BATCH_MAX_ROWS && size < MAX_BATCH_BYTES &&
		 has_change(writer, destination, end); i++)
	{
		if (!change->is_delete)
			row_unpack(rows, change->bytes.data);
		else if (writer->log != NULL)
			hudi_log_write_delete(writer->log, change->bytes, writer->file.partition);
		size += change->bytes.len;
		hudi_routes_advance(writer->routes);
	}
	write_new_rows(writer, arena, rows);
	lake_arena_destroy(arena);
	return true;
}

/* Rows that do not change keep the commit that wrote them, for incremental queries. */
static void
copy_old_rows(GroupWriter *writer, size_t destination)
{
	HudiRoutes *routes = writer->routes;
	LakeBatch	batch;

	if (!hudi_routes_read(routes, writer->file_arena, &routes->targets.items[destination], false))
		return;
	while (task_reader_next(routes->reader, &batch))
	{
		while (write_changes(writer, destination, (uint64_t) batch.first_position))
			continue;
		for (int i = 0; i < writer->schema->field_count; i++)
			writer->columns[i] = i == HUDI_META_FILE ? &writer->meta[i] :
				task_reader_column(routes->reader, i);
		write_batch(writer, batch.selection, batch.selected_count);
	}
}

/* ---- file groups ---- */

static void
write_target(GroupWriter *writer, size_t destination)
{
	const HudiTarget *target = &writer->routes->targets.items[destination];
	const HudiSlice *slice = &target->source->slice;

	if (target->needs_base)
	{
		const HudiFile *first = slice->base != NULL ? slice->base : slice->logs[0];

		begin_file(writer, hudi_instant_new_base(writer->instant, slice->group->partition,
												 slice->group->file_id, first->instant));
		copy_old_rows(writer, destination);
	}
	else if (target->updates + target->deletes > 0)
		begin_file(writer, hudi_instant_new_log(writer->instant, slice));
	else
		return;
	while (write_changes(writer, destination, UINT64_MAX))
		continue;
	writer->file.updates = target->updates;
	writer->file.deletes = target->deletes;
	end_file(writer);
}

/* Adding rows to a small group instead would make concurrent inserts conflict. */
static void
write_new_group(GroupWriter *writer, size_t destination)
{
	const HudiRoutes *routes = writer->routes;
	const char *partition = routes->partitions.items[destination - routes->targets.count];

	begin_file(writer, hudi_instant_new_base(writer->instant, partition, NULL, HUDI_NO_INSTANT));
	while (parquet_writer_size(writer->parquet) < routes->layout->files.target_file_bytes &&
		   write_changes(writer, destination, UINT64_MAX))
		continue;
	writer->file.inserts = writer->new_rows;
	end_file(writer);
}

static void
prepare_batches(GroupWriter *writer)
{
	LakeArena  *arena = writer->routes->arena;
	const LakeSchema *schema = writer->schema;
	LakeSchema *packed = &writer->packed_schema;

	writer->columns = lake_alloc_array(arena, (size_t) schema->field_count,
									   sizeof *writer->columns);
	packed->fields = lake_alloc_array(arena, (size_t) schema->field_count, sizeof *packed->fields);
	for (int i = 0; i < schema->field_count; i++)
	{
		if (i == HUDI_META_KEY || i >= HUDI_META_COUNT)
			packed->fields[packed->field_count++] = schema->fields[i];
		else
		{
			writer->meta[i] = (LakeVector) {.layout = VECTOR_BYTES, .count = BATCH_MAX_ROWS};
			writer->meta[i].values = writer->meta_values[i];
		}
	}
	set_meta_field(writer, HUDI_META_COMMIT_TIME,
				   lake_printf(arena, "%lld", (long long) hudi_instant_id(writer->instant)));
}

/*
 * Writes all changes of sorted routes as uncommitted files of updates->instant, and sets the
 * files of updates, in arena.  Throws the errors of task_reader_next() and hudi_instant_new_base().
 */
static void
hudi_groups_write(LakeArena *arena, HudiRoutes *routes, HudiUpdates *updates)
{
	GroupWriter *writer = lake_alloc(routes->arena, sizeof *writer);
	const WriteOptions *write = &routes->layout->files;

	writer->arena = writer->files.arena = arena;
	writer->routes = routes;
	writer->instant = updates->instant;
	writer->schema = write->schema;
	writer->options = (ParquetWriterOptions)
	{
		.workspace = parquet_workspace_create(routes->arena),
			.codec = write->codec, .level = write->level, .row_group_bytes = write->row_group_bytes,
			.page_bytes = write->page_bytes, .page_rows = write->page_rows,
			.dictionary_bytes = write->dictionary_bytes, .created_by = write->created_by,
			.metadata_count = sizeof footer_entries / sizeof footer_entries[0],
			.metadata = footer_entries
	};
	prepare_batches(writer);
	for (size_t i = 0; i < routes->targets.count; i++)
		write_target(writer, i);
	while (routes->has_next)
		write_new_group(writer, routes->next.destination);
	updates->files = writer->files.items;
	updates->file_count = writer->files.count;
}

/* ---- the commit ---- */

/* This format's LakeCommit */
typedef struct HudiPublication
{
	LakeArena  *arena;
	CommitOptions options;
	const HudiTable *base;		/* of the first attempt; NULL before that */
	const HudiUpdates *updates; /* of the latest; NULL if nothing changes */
} HudiPublication;

static const CommitAttempt truncate_conflict = {
	.conflict_kind = CONFLICT_ADDED_ROWS,
	.conflict = "A concurrent commit has changed the table since it was truncated."
};

static int64_t
current_id(const LakeTable *table)
{
	return table->current_snapshot == NULL ? -1 : table->current_snapshot->id;
}

LakeCommit *
hudi_commit_create(LakeArena *arena, const CommitOptions *options)
{
	HudiPublication *commit = lake_alloc(arena, sizeof *commit);

	commit->arena = arena;
	commit->options = *options;
	return (LakeCommit *) commit;
}

LakeCommit *
hudi_commit_copy(LakeArena *arena, LakeCommit *original, const LakeCommit *previous,
				 const char *file_prefix)
{
	(void) previous, (void) file_prefix;
	return hudi_commit_create(arena, &((HudiPublication *) original)->options);
}

const TableUpdates *
hudi_commit_updates(const LakeCommit *commit)
{
	return (const TableUpdates *) ((const HudiPublication *) commit)->updates;
}

/* Do two versions differ?  Before table version 8, a commit can appear behind the newest one. */
static bool
has_changed(const LakeTable *base, const LakeTable *head)
{
	const HudiTimeline *timeline = ((const HudiTable *) head)->timeline;

	for (int i = 0; i < timeline->commit_count; i++)
	{
		if (hudi_timeline_find(((const HudiTable *) base)->timeline,
							   timeline->commits[i]->instant) == NULL)
			return true;
	}
	return current_id(head) != current_id(base);
}

/* As in a heap table with a primary key, rows that others add do not concern UPDATE or DELETE. */
CommitAttempt
hudi_commit_validate(LakeCommit *commit, const LakeTable *head)
{
	const ChangeSet *changes = ((HudiPublication *) commit)->options.changes;

	for (int i = 0; i < changes->read_count; i++)
	{
		if (changes->reads[i].is_truncate && has_changed(changes->base_table, head))
			return truncate_conflict;
	}
	return (CommitAttempt) {0};
}

/* Makes updates replace every file group of head. */
static void
replace_all(LakeArena *arena, const HudiTable *head, HudiUpdates *updates)
{
	size_t		count;
	const HudiSliceTask *slices = hudi_plan_slices(arena, head, &count);
	HudiReplacement *replaced = lake_alloc_array(arena, count, sizeof *replaced);

	for (size_t i = 0; i < count; i++)
	{
		replaced[i].partition = slices[i].slice.group->partition;
		replaced[i].file_id = slices[i].slice.group->file_id;
	}
	updates->replaced = replaced;
	updates->replaced_count = count;
}

static const char *
name_operation(const ChangeSet *changes, const HudiUpdates *updates)
{
	bool		has_new_rows = false;
	bool		changes_groups = false;

	if (changes->removes_all)
		return "INSERT_OVERWRITE_TABLE";
	for (size_t i = 0; i < updates->file_count; i++)
	{
		has_new_rows |= updates->files[i].inserts + updates->files[i].updates > 0;
		changes_groups |= updates->files[i].previous != HUDI_NO_INSTANT;
	}
	return !has_new_rows ? "DELETE" : changes_groups ? "UPSERT" : "INSERT";
}

static void
discard_staged_files(const CommitOptions *options)
{
	for (int i = 0; i < options->changes->added_count; i++)
		uncommitted_queue_discard(options->store->uncommitted, options->changes->added[i]->path);
	(void) uncommitted_flush_discards(options->store->uncommitted);
}

static CommitAttempt
publish(HudiPublication *commit, const HudiTable *head)
{
	const CommitOptions *options = &commit->options;
	const ChangeSet *changes = options->changes;
	HudiUpdates *updates = lake_alloc(commit->arena, sizeof *updates);
	HudiRoutes	routes = {
		.arena = lake_arena_create(commit->arena, "Hudi commit"),
		.store = options->store, .memory = options->memory
	};
	const char *changed;

	routes.layout = hudi_layout_create(routes.arena, head);
	changed = hudi_routes_find(&routes, changes);
	if (changed != NULL)
		return (CommitAttempt) {.conflict_kind = CONFLICT_REMOVED_FILE,
								.conflict = lake_printf(commit->arena,
														"A concurrent commit has changed the file group of \"%s\".",
														changed)};
	hudi_routes_sort(&routes, changes);
	hudi_keygen_check_nesting(routes.arena, head, head, routes.partitions.items,
							  routes.partitions.count);
	if (changes->removes_all)
		replace_all(commit->arena, head, updates);
	if (routes.has_next || routes.targets.count > 0 || updates->replaced_count > 0)
	{
		lake_assert(commit->updates == NULL);
		hudi_digest_update(routes.arena, options->store, head);
		updates->instant = hudi_instant_begin(options->store, head, options->writer_options,
											  changes->removes_all);
		updates->schema = routes.layout->schema->text;
		updates->file_schema = head->base.schema;
		hudi_groups_write(commit->arena, &routes, updates);
		updates->operation = name_operation(changes, updates);
		commit->updates = updates;
	}
	lake_arena_destroy(routes.arena);
	discard_staged_files(options);
	commit->base = head;
	return (CommitAttempt) {0};
}

/* TRUNCATE cannot follow a newer version, because its instant's plan names the file groups. */
static CommitAttempt
revalidate(const HudiPublication *commit, const HudiTable *head)
{
	const HudiUpdates *updates = commit->updates;
	const char **partitions = lake_alloc_array(commit->arena, updates->file_count,
											   sizeof *partitions);

	if (commit->options.changes->removes_all && has_changed(&commit->base->base, &head->base))
		return truncate_conflict;
	(void) hudi_layout_create(commit->arena, head);
	for (size_t i = 0; i < updates->file_count; i++)
		partitions[i] = updates->files[i].partition;
	hudi_keygen_check_nesting(commit->arena, commit->base, head, partitions, updates->file_count);
	return hudi_find_conflict(commit->arena, commit->base, head, updates);
}

CommitAttempt
hudi_commit_build(LakeCommit *opaque, const LakeTable *head)
{
	HudiPublication *commit = (HudiPublication *) opaque;
	const ChangeSet *changes = commit->options.changes;
	CommitAttempt attempt;

	format_require(head->format, changes != NULL && changes->rewrite == NULL &&
				   !changes->intent.replaces_partitions, "this operation");
	attempt = hudi_commit_validate(opaque, head);
	if (attempt.conflict == NULL && commit->base == NULL)
		attempt = publish(commit, (const HudiTable *) head);
	else if (attempt.conflict == NULL && commit->updates != NULL)
		attempt = revalidate(commit, (const HudiTable *) head);
	if (attempt.conflict != NULL)
		return attempt;
	attempt.updates = hudi_commit_updates(opaque);
	attempt.changed = commit->updates != NULL;
	attempt.snapshot_id = attempt.changed ? hudi_instant_id(commit->updates->instant) :
		changes->base_snapshot_id;
	return attempt;
}

const ScanPlan *
hudi_plan_inserted(LakeArena *arena, const TableUpdates *opaque)
{
	static const LakePartitionSpec unpartitioned = {0};
	const HudiUpdates *updates = hudi_updates(opaque);
	ScanPlan   *plan = lake_alloc(arena, sizeof *plan);
	ScanTask   *tasks = lake_alloc_array(arena, updates->file_count, sizeof *tasks);

	for (size_t i = 0; i < updates->file_count; i++)
	{
		const HudiWrittenFile *file = &updates->files[i];
		const ScanTask task = {
			.path = file->location, .record_count = file->rows, .size = file->size,
			.spec = &unpartitioned, .first_row_id = -1
		};

		if (file->inserts > 0)
			tasks[plan->task_count++] = task;
	}
	plan->tasks = tasks;
	return plan;
}
