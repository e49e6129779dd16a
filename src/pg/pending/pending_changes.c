/*
 * Writing the net effect of a table's log to data and delete files.
 *
 * Rows that the transaction both inserted and deleted are omitted.  Depending
 * on the table's properties, deleted rows of committed files become position
 * deletes or deletion vectors (merge-on-read), or the files are rewritten
 * without them (copy-on-write).  A file with no remaining rows is removed.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_build.h"
#include "base/roaring/bitmap_int.h"
#include "catalogs/metadata_file.h"
#include "data/read/task_reader.h"
#include "data/write/data_writer.h"
#include "data/write/delete_writer.h"
#include "data/write/replaced_partitions.h"
#include "pg/catalog/confinement.h"
#include "pg/config/option.h"
#include "pg/pending/pending_changes.h"
#include "pg/pending/pending_feed.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_moves.h"
#include "pg/pending/spill.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/duplicate_files.h"
#include "table/format.h"
#include "table/lineage/copied_rows.h"
#include "table/task.h"
#include "types/batch.h"
#include "types/type.h"
#include "types/vector.h"

/* The state of pending_changes() */
typedef struct ChangeBuilder
{
	PendingTable *table;
	LakeArena  *arena;			/* the log's memory context */
	DataWriterOptions options;
	DataWriter *writer;			/* created on first use */
	TaskReader *reader;			/* reads all columns; created on first use */
	const LakeField **fields;
	const LakeVector **columns;
	List	   *added;			/* WrittenFile */
	List	   *removed;		/* RemovedFile */
	List	   *deletes;		/* FileDeletes */
	List	   *rewritten;		/* committed RegisteredFiles that are removed */
	int64		copied;			/* rows copied from rewritten files */
} ChangeBuilder;

static DataWriter *
get_writer(ChangeBuilder *builder)
{
	if (builder->writer == NULL)
		builder->writer = data_writer_create(builder->arena, &builder->options);
	return builder->writer;
}

/* ---- rows in memory ---- */

/* Writes the buffered rows that have not been deleted or truncated. */
static void
write_rows(ChangeBuilder *builder)
{
	PendingTable *table = builder->table;
	uint64		first = table->extent.is_truncated ?
		table->extent.truncated_rows : 0;

	if (table->rows == NULL || first >= table->extent.rows)
		return;
	data_writer_write_buffer(get_writer(builder), table->rows, first,
							 table->extent.rows,
							 pending_bits_to_bitmap(builder->arena, table->log.deleted_rows,
													table->log.deleted_words));
}

/* ---- files with deleted rows ---- */

/* Creates builder->reader, for all columns of pending_row_schema(). */
static void
create_reader(ChangeBuilder *builder)
{
	const LakeSchema *schema = pending_row_schema(builder->table);

	builder->fields = palloc_array(const LakeField *, schema->field_count + 1);
	builder->columns = palloc_array(const LakeVector *,
									schema->field_count + 1);
	for (int i = 0; i < schema->field_count; i++)
		builder->fields[i] = &schema->fields[i];
	builder->reader = scan_reader_create(builder->arena,
										 builder->table->relation,
										 builder->fields,
										 schema->field_count, NULL);
}

/* Decodes and writes a file's rows that are not in deleted, and returns their number. */
static int64
copy_rows(ChangeBuilder *builder, const ScanTask *task, const LakeBitmap *deleted)
{
	int			count = pending_row_schema(builder->table)->field_count;
	int64		rows = 0;
	LakeBatch	batch;

	task_reader_advance(builder->reader, task);
	task_reader_delete(builder->reader, deleted);
	while (task_reader_next(builder->reader, &batch))
	{
		for (int i = 0; i < count; i++)
			builder->columns[i] = task_reader_column(builder->reader, i);
		data_writer_write(get_writer(builder), builder->columns,
						  batch.selection, batch.selected_count);
		rows += batch.selected_count;
	}
	return rows;
}

/* Copies a file's remaining rows to new files, under the default spec. */
static void
rewrite_file(ChangeBuilder *builder, const RegisteredFile *file)
{
	LakeArena  *scratch = lake_arena_create(builder->arena, "lake deletes");
	const LakeBitmap *deleted = pending_bits_to_bitmap(scratch, file->deleted, file->word_count);
	int64		rows = data_writer_copy(get_writer(builder), &file->file.task, deleted);

	if (rows < 0)
		rows = copy_rows(builder, &file->file.task, deleted);
	if (file->file.written == NULL)
		builder->copied += rows;
	lake_arena_destroy(scratch);
}

/*
 * Marks a spilled file to be discarded at commit.  Until then, a cursor may
 * read it or a rollback to a savepoint may restore its rows.
 */
static void
supersede(ChangeBuilder *builder, const RegisteredFile *file)
{
	builder->table->link.superseded = lappend(builder->table->link.superseded,
											  (void *) file->file.task.path);
}

/*
 * Does a spilled file have the column LAKE_FIELD_ORIGIN, which must not be committed?  Only such a
 * file gets a name mapping of its own; see pending_add_file().
 */
static bool
has_origin_column(const RegisteredFile *file)
{
	return file->file.task.name_mapping != NULL;
}

/* Adds a spilled file to the commit, rewriting it if it has deleted rows or origins. */
static void
add_spilled_file(ChangeBuilder *builder, const RegisteredFile *file)
{
	uint64		deleted = pending_count_deleted(file);

	if (deleted == 0 && !has_origin_column(file))
	{
		builder->added = lappend(builder->added, (void *) file->file.written);
		return;
	}
	if (deleted < file->file.row_count)
		rewrite_file(builder, file);
	supersede(builder, file);
}

/* Is it certain that our deletes leave no row in this committed file? */
static bool
is_fully_deleted(const RegisteredFile *file, uint64 deleted)
{
	const ScanTask *task = &file->file.task;
	int64		hidden = 0;

	/*
	 * Only a deletion vector has an exact count of the file's deleted rows.
	 */
	for (int i = 0; i < task->delete_count; i++)
	{
		if (task->deletes[i]->kind != DELETE_VECTOR)
			return false;
		hidden += task->deletes[i]->record_count;
	}
	return deleted + hidden == file->file.row_count;
}

/*
 * Records the removal of one of a task's deletion vectors, or of its data file if vector is NULL.
 */
static void
remove_file(ChangeBuilder *builder, const ScanTask *task, const DeleteFile *vector)
{
	RemovedFile *removed = lake_alloc(builder->arena, sizeof *removed);

	removed->path = lake_strdup(builder->arena, vector != NULL ? vector->path : task->path);
	removed->is_deletes = vector != NULL;
	removed->content_offset = vector != NULL ? vector->content_offset : -1;
	removed->partition = pending_copy_partition(builder->table, task);
	builder->removed = lappend(builder->removed, removed);
}

/* Records the removal of all of a task's deletion vectors. */
static void
remove_dvs(ChangeBuilder *builder, const ScanTask *task)
{
	for (int i = 0; i < task->delete_count; i++)
	{
		const DeleteFile *deletes = task->deletes[i];

		if (deletes->kind == DELETE_VECTOR)
			remove_file(builder, task, deletes);
	}
}

/*
 * Adds the positions that a file's delete files already delete, and removes its deletion vector.
 *
 * A data file can have only one deletion vector, so the new one must include the old one and any
 * position deletes from before the upgrade to version 3.  Iceberg specification, "Deletion
 * Vectors".
 */
static void
merge_existing_deletes(ChangeBuilder *builder, const ScanTask *task,
					   LakeBitmap *positions)
{
	const LakeBitmap *previous;

	if (task->delete_count == 0)
		return;
	task_reader_advance(builder->reader, task);
	previous = task_reader_positions(builder->reader);
	if (previous != NULL)
		bitmap_union(positions, previous);
	remove_dvs(builder, task);
}

/* Records a file's deleted positions for write_deletes(). */
static void
add_deletes(ChangeBuilder *builder, const RegisteredFile *file)
{
	FileDeletes *deletes = lake_alloc(builder->arena, sizeof *deletes);
	LakeBitmap *positions = pending_bits_to_bitmap(builder->arena, file->deleted,
												   file->word_count);

	if (builder->table->write->delete_kind == DELETE_VECTOR)
		merge_existing_deletes(builder, &file->file.task, positions);
	deletes->path = file->file.task.path;
	deletes->spec = file->file.task.spec;
	deletes->partition = file->file.task.partition;
	deletes->positions = positions;
	builder->deletes = lappend(builder->deletes, deletes);
}

/* Does the log use merge-on-read?  MERGE's mode overrides UPDATE's, which overrides DELETE's. */
static bool
merges_on_read(const PendingTable *table)
{
	ChangeMode	mode = table->write->delete_mode;

	for (int i = 0; i < table->extent.reads; i++)
	{
		if (table->log.reads[i].use == PENDING_UPDATE)
			mode = table->write->update_mode;
		else if (table->log.reads[i].use == PENDING_MERGE)
			return table->write->merge_mode == CHANGE_MERGE_ON_READ;
	}
	return mode == CHANGE_MERGE_ON_READ;
}

/*
 * Does a committed file stay in the table, with its deleted rows in a delete file?  merges is the
 * result of merges_on_read().
 */
static bool
keeps_file(const PendingTable *table, const RegisteredFile *file, uint64 deleted, bool merges)
{
	return merges && !is_fully_deleted(file, deleted) &&
		(!table->write->deletes_need_count || file->file.task.record_count >= 0);
}

/* Announces that a file will be read, so that it can be prefetched. */
static void
declare_file(ChangeBuilder *builder, const RegisteredFile *file)
{
	if (builder->reader == NULL)
		create_reader(builder);
	task_reader_declare(builder->reader, &file->file.task, NULL);
}

/* Declares the files that change_files() will open, in the same order. */
static void
declare_files(ChangeBuilder *builder, int first, bool merges)
{
	const PendingTable *table = builder->table;

	for (int i = first; i < table->extent.files; i++)
	{
		const RegisteredFile *file = table->log.files[i];
		uint64		deleted = pending_count_deleted(file);

		if ((deleted > 0 || has_origin_column(file)) && deleted < file->file.row_count)
			declare_file(builder, file);
	}
	for (int i = 0; i < table->registry.count && !table->extent.is_truncated; i++)
	{
		const RegisteredFile *file = table->registry.files[i];
		uint64		deleted;
		bool		extends_vector;

		CHECK_FOR_INTERRUPTS();
		if (!pending_has_deleted_rows(file))
			continue;
		deleted = pending_count_deleted(file);
		if (is_fully_deleted(file, deleted))
			continue;
		extends_vector = table->write->delete_kind == DELETE_VECTOR &&
			file->file.task.delete_count > 0;
		if (!keeps_file(table, file, deleted, merges) || extends_vector)
			declare_file(builder, file);
	}
}

/* Applies the log's deletes to spilled and committed files. */
static void
change_files(ChangeBuilder *builder)
{
	const PendingTable *table = builder->table;
	bool		merges = merges_on_read(table);
	int			first = table->extent.is_truncated ?
		table->extent.truncated_files : 0;

	declare_files(builder, first, merges);
	for (int i = 0; i < table->extent.files; i++)
	{
		if (i < first)
			supersede(builder, table->log.files[i]);
		else
			add_spilled_file(builder, table->log.files[i]);
	}
	if (table->extent.is_truncated)
		return;
	for (int i = 0; i < table->registry.count; i++)
	{
		const RegisteredFile *file = table->registry.files[i];
		uint64		deleted;

		CHECK_FOR_INTERRUPTS();
		if (!pending_has_deleted_rows(file))
			continue;
		deleted = pending_count_deleted(file);
		if (keeps_file(table, file, deleted, merges))
			add_deletes(builder, file);
		else
		{
			if (!is_fully_deleted(file, deleted))
				rewrite_file(builder, file);
			remove_file(builder, &file->file.task, NULL);
			builder->rewritten = lappend(builder->rewritten, (void *) file);

			/*
			 * An earlier commit of the chain may merge concurrent deletes
			 * into its deletion vector.  Removing the vector explicitly makes
			 * that a conflict.
			 */
			if (table->previous != NULL)
				remove_dvs(builder, &file->file.task);
		}
	}
}

/* Removes the committed files in the partitions of the added data files. */
static void
remove_replaced_files(ChangeBuilder *builder)
{
	const LakeRelation *relation = builder->table->relation;
	LakeArena  *scratch = lake_arena_create(builder->arena, "lake overwrite");
	const ScanPlan *plan = table_plan(scratch, relation->table, relation->store,
									  relation->snapshot, NULL);
	const bool *is_duplicate = duplicate_files_find(scratch, plan);
	int			count = list_length(builder->added);
	const WrittenFile **added = lake_alloc_array(scratch, count, sizeof *added);
	const PartitionOverlap *overlaps;

	for (int i = 0; i < count; i++)
		added[i] = list_nth(builder->added, i);
	overlaps = replaced_partitions_find(scratch, added, count, plan);
	for (int i = 0; i < plan->task_count; i++)
	{
		if (overlaps[i] == OVERLAP_NONE)
			continue;
		if (overlaps[i] == OVERLAP_UNKNOWN)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot overwrite partitions of foreign table \"%s\"", relation->name),
					errdetail("Files of an earlier partition spec may contain rows of both these and other partitions."),
					errhint("Use lake.overwrite(), or rewrite the files with lake.rewrite_data_files()."));
		if (is_duplicate[i])
			duplicate_file_throw(plan->tasks[i].path);
		remove_file(builder, &plan->tasks[i], NULL);
		/* See change_files(). */
		if (builder->table->previous != NULL)
			remove_dvs(builder, &plan->tasks[i]);
	}
	lake_arena_destroy(scratch);
}

/* ---- building the ChangeSet ---- */

/* Writes the recorded positions as deletion vectors or position deletes. */
static void
write_deletes(ChangeBuilder *builder, ChangeSet *changes)
{
	int			count = list_length(builder->deletes);
	FileDeletes *deletes = lake_alloc_array(builder->arena, count,
											sizeof *deletes);
	const char **referenced = lake_alloc_array(builder->arena, count,
											   sizeof *referenced);
	const WrittenFile *const *files;
	int			file_count = count;

	if (count == 0)
		return;
	for (int i = 0; i < count; i++)
	{
		deletes[i] = *(const FileDeletes *) list_nth(builder->deletes, i);
		referenced[i] = deletes[i].path;
	}
	if (builder->table->write->delete_kind == DELETE_VECTOR)
		files = deletion_vectors_write(builder->arena, &builder->options,
									   deletes, count);
	else
		files = position_deletes_write(builder->arena, &builder->options,
									   deletes, count, &file_count);
	for (int i = 0; i < file_count; i++)
		builder->added = lappend(builder->added, (void *) files[i]);
	changes->referenced_count = count;
	changes->referenced = referenced;
}

void
pending_describe_reads(const PendingTable *table, LakeArena *arena,
					   ChangeSet *changes)
{
	ChangeRead *reads = lake_alloc_array(arena, table->extent.reads + 1,
										 sizeof *reads);
	bool		rewrites = !merges_on_read(table);

	for (int i = 0; i < table->extent.reads; i++)
	{
		reads[i].is_merge = table->log.reads[i].use == PENDING_MERGE;
		reads[i].is_update = reads[i].is_merge || table->log.reads[i].use == PENDING_UPDATE;
		reads[i].is_rewrite = rewrites;
		reads[i].isolation = reads[i].is_update ?
			table->write->update_isolation : table->write->delete_isolation;
		if (reads[i].is_merge)
			reads[i].isolation = table->write->merge_isolation;
		reads[i].is_truncate = table->log.reads[i].use == PENDING_TRUNCATE;
		if (reads[i].is_truncate)
			reads[i].isolation = CHANGE_SERIALIZABLE;
		/* An overwrite of partitions does not choose its rows by a filter. */
		if (table->extent.intent.replaces_partitions || table->log.reads[i].ignores_inserts)
			reads[i].isolation = CHANGE_SNAPSHOT;
		reads[i].filter = table->log.reads[i].filter;
	}
	changes->read_count = table->extent.reads;
	changes->reads = reads;
}

/* Copies the builder's lists of added and removed files to the ChangeSet. */
static void
set_files(ChangeBuilder *builder, ChangeSet *changes)
{
	const WrittenFile **added = lake_alloc_array(builder->arena,
												 list_length(builder->added) + 1,
												 sizeof *added);
	RemovedFile *removed = lake_alloc_array(builder->arena,
											list_length(builder->removed) + 1,
											sizeof *removed);
	ListCell   *cell;

	foreach(cell, builder->added)
		added[changes->added_count++] = lfirst(cell);
	foreach(cell, builder->removed)
		removed[changes->removed_count++] =
		*(const RemovedFile *) lfirst(cell);
	changes->added = added;
	changes->removed = removed;
}

/* Records which rows were only copied; see copied_rows.h. */
static void
describe_copies(const ChangeBuilder *builder, ChangeSet *changes)
{
	int			count = list_length(builder->rewritten);
	LakeArena  *scratch;
	RewrittenFile *files;
	const char *positions;

	if (changes->added_count == 0)
		return;
	if (builder->table->extent.copy_operations > 0 && pending_only_copies(builder->table))
		changes->copied_records = "all";
	else if (count > 0 || changes->removes_all || changes->intent.replaces_partitions)
		changes->copied_records = lake_printf(builder->arena, "%lld", (long long) builder->copied);
	if (builder->copied == 0)
		return;
	scratch = lake_arena_create(builder->arena, "lake copied rows");
	files = lake_alloc_array(scratch, count, sizeof *files);
	for (int i = 0; i < count; i++)
	{
		const RegisteredFile *file = list_nth(builder->rewritten, i);

		files[i].path = file->file.task.path;
		if (!is_fully_deleted(file, pending_count_deleted(file)))
			files[i].deleted = pending_bits_to_bitmap(scratch, file->deleted, file->word_count);
	}
	positions = copied_rows_encode(scratch, files, count);
	changes->deleted_positions = positions == NULL ? NULL : lake_strdup(builder->arena, positions);
	lake_arena_destroy(scratch);
}

const ChangeSet *
pending_changes(PendingTable *table)
{
	ChangeBuilder builder = {.table = table};
	const LakeSnapshot *base = table->relation->snapshot;
	ChangeSet  *changes;

	pending_validate_stale_deletes(table);
	pending_validate_moves(table);
	pending_flush_rows(table);
	pending_end_writer(table);
	/* If no row was changed, return before a transaction ID is assigned. */
	if (table->extent.rows == 0 && table->extent.deletes == 0 &&
		table->extent.files == 0 && !table->extent.is_truncated)
		return NULL;
	builder.arena = lake_arena_of(table->context);
	pending_writer_options(table, &builder.options);
	changes = lake_alloc(builder.arena, sizeof *changes);
	changes->base_snapshot_id = base == NULL ? -1 : base->id;
	changes->base_sequence_number = base == NULL ? 0 : base->sequence_number;
	changes->base_table = table->relation->table;
	changes->removes_all = table->extent.is_truncated;
	changes->intent = table->extent.intent;
	pending_write_feed(table, changes);
	change_files(&builder);
	write_rows(&builder);
	if (builder.writer != NULL)
	{
		int			count;
		const WrittenFile *const *files = data_writer_finish(builder.writer,
															 &count);

		for (int i = 0; i < count; i++)
			builder.added = lappend(builder.added, (void *) files[i]);
	}
	if (changes->intent.replaces_partitions && builder.added != NIL)
		remove_replaced_files(&builder);
	write_deletes(&builder, changes);
	pending_describe_reads(table, builder.arena, changes);
	set_files(&builder, changes);
	describe_copies(&builder, changes);
	if (changes->added_count == 0 && changes->removed_count == 0 &&
		!changes->removes_all)
		return NULL;
	return changes;
}

const char *
pending_write_version(const LakeRelation *base, const TableUpdates *updates)
{
	LakeArena  *arena = lake_current_arena();
	TableCommit commit = {
		.ident = options_ident(base->options),
		.base = lake_relation_handle(base),
		.base_table = base->table,
		.updates = updates
	};

	/*
	 * Prefer the catalog's choice of directory and file name, if it has one.
	 */
	catalog_prepare(base->catalog, arena, &commit);
	if (commit.metadata_file == NULL)
		commit.metadata_file = metadata_file_write(arena, base->store, base->table->format,
												   base->table, updates);

	/* Later commands open this version, even if it is never committed. */
	confinement_check_move(base->server, commit.base.location, commit.metadata_file);
	return commit.metadata_file;
}
