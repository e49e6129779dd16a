/*
 * Compacting a table's data files or position deletes in the transaction.
 *
 * The work is done by data/rewrite.  Its result becomes a commit in the table's
 * chain (pg/pending/pending_chain.c), like a change to the history.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "data/write/data_writer.h"
#include "io/uncommitted_files.h"
#include "pg/config/guc.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/spill.h"
#include "pg/stats/progress.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/parallel_rewrite.h"
#include "pg/transaction/rewrite_files.h"
#include "pg/util/runtime_pg.h"

const WriteOptions *
rewrite_files_write_options(const LakeRelation *relation)
{
	const TableFormat *format = relation->table->format;

	format_require_writable(format);
	format_require(format, !format_stages_rows(format), "compaction");
	return format->write_options(lake_current_arena(), relation->table);
}

RewriteOptions
rewrite_files_defaults(const LakeRelation *relation, RewriteKind kind)
{
	return rewrite_options_parse(lake_current_arena(), kind,
								 rewrite_files_write_options(relation), NULL);
}

const RewritePlan *
rewrite_files_plan(const LakeRelation *relation, const RewriteOptions *options)
{
	const LakeTable *lake = relation->table;
	const WriteOptions *write = rewrite_files_write_options(relation);
	const ScanPlan *scan = table_plan(lake_current_arena(), lake, relation->store,
									  lake->current_snapshot, options->filter);

	return rewrite_plan(lake_current_arena(), scan, write, options);
}

bool
rewrite_files_has_work(const LakeRelation *relation, const RewriteOptions *options)
{
	const LakeTable *lake = relation->table;
	const WriteOptions *write = rewrite_files_write_options(relation);
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake rewrite probe");
	const ScanPlan *scan = table_plan_filtered(arena, lake, relation->store, lake->current_snapshot,
											   rewrite_probe_create(arena, write, options));
	const RewritePlan *plan = rewrite_plan(arena, scan, write, options);
	bool		has_work = plan->group_count > 0 || plan->dangling_count > 0;

	lake_arena_destroy(arena);
	return has_work;
}

static void
report_progress(int64_t files, int64_t bytes, int64_t rows)
{
	progress_advance(PROGRESS_ROWS, rows);
	if (files == 0)
		return;
	progress_advance(PROGRESS_FILES, files);
	progress_advance(PROGRESS_BYTES, bytes);
	injection_point("rewrite-file");
}

/* Describes the job, and reports now what would make its commit fail. */
static RewriteJob *
create_job(const RewriteBase *base, const RewriteOptions *options)
{
	LakeArena  *arena = lake_current_arena();
	RewriteJob *job = palloc0(sizeof *job);

	job->options = *options;
	job->write = base->table->format->write_options(arena, base->table);
	job->write_memory = (Size) lake_write_memory_kb * 1024 / 2;
	job->sort_memory = (Size) maintenance_work_mem * 1024;
	job->progress = report_progress;
	lake_store_check_writable(base->store, arena, job->write->metadata_directory);
	lake_store_check_writable(base->store, arena, job->write->data_directory);
	if (options->kind == REWRITE_DATA)
		data_writer_check(arena, job->write);
	return job;
}

/*
 * Writes the files and appends the commit to the chain.  The current memory
 * context must last as long as the log.  mark precedes the new files.
 */
static pg_noinline void
add_rewrite(PendingTable *table, const LakeRelation *relation, const RewriteOptions *options,
			const RewritePlan *plan, size_t mark, RewriteResult *result)
{
	LakeRelation version = *table->relation;
	TableHandle handle = lake_relation_handle(relation);
	RewriteBase base = {.store = pending_store(table), .file_prefix = pending_make_prefix()};
	RewriteJob *job;
	const ChangeSet *changes;
	CommitOptions *commit;
	PendingTable *next;

	/* Hold the metadata in this context, because the changes point into it. */
	lake_relation_move(&version, &handle);
	base.table = version.table;
	base.snapshot = base.table->current_snapshot;
	progress_phase("rewriting files");
	progress_total(PROGRESS_FILES, plan->file_count);
	progress_total(PROGRESS_BYTES, plan->bytes);
	job = create_job(&base, options);
	parallel_rewrite_prepare(&job, &plan, table, relation);
	changes = rewrite_run(lake_current_arena(), job, plan, &base, result);
	injection_point("rewrite-written");
	progress_phase("writing manifests");

	/* This assigns a transaction ID, which holds back VACUUM. */
	commit = pending_commit_options(table, NULL);
	commit->changes = changes;
	next = pending_end_log(table, relation, commit, NULL);
	if (next != table)
		next->link.file_mark = mark;
}

/* Calls add_rewrite(), and leaves neither files nor memory behind if it fails. */
static void
run_plan(PendingTable *table, const LakeRelation *relation, const RewriteOptions *options,
		 const RewritePlan *plan, RewriteResult *result)
{
	UncommittedFiles *uncommitted = pending_store(table)->uncommitted;
	size_t		mark = uncommitted_mark(uncommitted);
	MemoryContext context = AllocSetContextCreate(table->context, "lake rewrite",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);

	PG_TRY();
	{
		add_rewrite(table, relation, options, plan, mark, result);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		MemoryContextDelete(context);
		uncommitted_discard_since(uncommitted, mark);
		PG_RE_THROW();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
}

RewriteResult
rewrite_files(const LakeRelation *relation, const RewriteOptions *options)
{
	PendingTable *table = pending_begin(relation, PENDING_HISTORY);
	RewriteResult result = {0};
	const RewritePlan *plan;

	progress_begin(options->kind == REWRITE_DATA ? "rewrite_data_files" :
				   "rewrite_position_delete_files", relation->relid);
	progress_phase("planning");
	plan = rewrite_files_plan(relation, options);
	injection_point("rewrite-planned");
	if (plan->group_count > 0 || plan->dangling_count > 0)
		run_plan(table, relation, options, plan, &result);
	progress_end();
	return result;
}
