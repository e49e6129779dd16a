/*
 * Compacting data files with parallel workers.
 *
 * The processes claim file groups from a shared counter.  A worker plans the snapshot for itself,
 * and finds a group's files by their paths.  Its message has the number and result of each group.
 *
 * Like autovacuum, the maintenance worker stays within one process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "optimizer/paths.h"
#include "utils/snapmgr.h"

#include "data/rewrite/rewrite_share.h"
#include "pg/transaction/parallel_rewrite.h"
#include "pg/transaction/shared_write.h"
#include "pg/util/runtime_pg.h"

typedef struct ParallelJob
{
	RewriteJob	job;			/* must be first */
	int			workers;
	const PendingTable *table;	/* these two are valid only for rewrite_run() */
	const LakeRelation *relation;
} ParallelJob;

typedef struct SharedRewrite
{
	RewriteJob	job;			/* a worker must replace its pointers */
	LakeSortOrder order;		/* likewise; has no fields for bin-packing */
	pg_atomic_uint32 next_group;
	int			group_count;
	Size		size;
	char		data[FLEXIBLE_ARRAY_MEMBER];	/* sort fields, and groups */
} SharedRewrite;

extern PGDLLEXPORT void lakefdw_rewrite_worker(dsm_segment *segment, shm_toc *toc);

static bool
claim_group(SharedRewrite *shared, uint32 *number)
{
	*number = pg_atomic_fetch_add_u32(&shared->next_group, 1);
	return *number < shared->group_count;
}

/* The main function of a worker */
void
lakefdw_rewrite_worker(dsm_segment *segment, shm_toc *toc)
{
	ParallelWrite write = parallel_write_find(toc);
	SharedRewrite *shared = write.state;
	PendingTable *table = shared_write_attach(write.shared, NULL);
	const LakeTable *version = table->relation->table;
	RewriteBase base = {
		pending_store(table), version, version->current_snapshot, table->file_prefix
	};
	LakeArena  *arena = lake_arena_of(table->context);
	RewriteJob	job = shared->job;
	LakeSortOrder order = shared->order;
	Size		order_size = order.field_count * sizeof *order.fields;
	LakeSortField *fields;
	const FileGroup *groups;
	Rewriter	rewriter;
	LakeBuffer	message;
	ByteCursor	in;

	cursor_init(&in, shared->data, shared->size, "file groups");
	order.fields = fields = memcpy(palloc(order_size), cursor_take(&in, order_size), order_size);
	for (int i = 0; i < order.field_count; i++)
		fields[i].transform.text = "of the sort order"; /* for messages */
	job.options.sort_order = order.field_count > 0 ? &order : NULL;
	job.write = table->write;
	rewriter = rewriter_create(arena, arena, &job, &base);
	groups = rewrite_groups_unpack(arena, &in,
								   table_plan(arena, version, base.store, base.snapshot, NULL),
								   shared->group_count);
	buffer_init(&message, arena);
	for (uint32 number; claim_group(shared, &number);)
	{
		buffer_append_varint(&message, number);
		rewrite_result_pack(&message, rewrite_group(&rewriter, &groups[number]));
	}
	shared_write_send(write.shared, table, &message);
}

static ParallelWrite
start_workers(const ParallelJob *self, const FileGroup *groups, int count)
{
	const LakeSortOrder *order = self->job.options.sort_order;
	SharedRewrite *shared;
	ParallelWrite write;
	LakeBuffer	data;

	buffer_init(&data, lake_current_arena());
	if (order != NULL)
		buffer_append(&data, order->fields, order->field_count * sizeof *order->fields);
	rewrite_groups_pack(&data, groups, count);
	write = parallel_write_begin("lakefdw_rewrite_worker",
								 self->workers, offsetof(SharedRewrite, data) + data.len,
								 self->table, self->relation);
	shared = write.state;
	shared->job = (RewriteJob) {self->job.options, NULL, self->job.write_memory,
								self->job.sort_memory};
	shared->job.options.filter = NULL;
	shared->job.options.partition = (LakeBytes) {0};
	shared->order = order != NULL ? *order : (LakeSortOrder) {0};
	pg_atomic_init_u32(&shared->next_group, 0);
	shared->group_count = count;
	shared->size = data.len;
	memcpy(shared->data, data.data, data.len);
	pfree(data.data);
	parallel_write_launch(&write);
	ereport(DEBUG1,
			errmsg_internal("compaction uses %d parallel workers",
							write.context->nworkers_launched));
	return write;
}

/* Implements RewriteJob.rewrite_groups. */
static void
rewrite_groups(const RewriteJob *job, const Rewriter *rewriter, const FileGroup *groups, int count,
			   RewrittenGroup **results)
{
	ParallelWrite write;
	ByteCursor	message;

	if (count < 2)
		return;
	write = start_workers((const ParallelJob *) job, groups, count);
	for (uint32 number; claim_group(write.state, &number);)
		results[number] = rewrite_group(rewriter, &groups[number]);
	shared_write_leave(write.shared);
	WaitForParallelWorkersToFinish(write.context);
	while (shared_write_receive(write.shared, &message))
	{
		while (cursor_left(&message) > 0)
		{
			uint64		number = cursor_varint(&message);

			results[number] = rewrite_result_adopt(rewriter, &message, &groups[number]);
			job->progress(groups[number].task_count, groups[number].bytes,
						  results[number]->row_count);
		}
	}
	parallel_write_end(&write);
}

/* Workers could not read the files of an uncommitted version. */
void
parallel_rewrite_prepare(RewriteJob **job, const RewritePlan **plan, const PendingTable *table,
						 const LakeRelation *relation)
{
	double		shares = (*plan)->bytes / Max((double) min_parallel_table_scan_size * BLCKSZ, 1);
	int			workers = Min(shares - 1, max_parallel_maintenance_workers);
	ParallelJob *self;

	if (workers <= 0 || (*job)->options.kind != REWRITE_DATA || MyBackendType != B_BACKEND ||
		IsInParallelMode() || !ActiveSnapshotSet() || table->previous != NULL ||
		strcmp(table->relation->table->metadata_location, relation->table->metadata_location) != 0)
		return;
	*plan = rewrite_plan_divide(lake_current_arena(), *plan, &(*job)->options, workers + 1);
	self = palloc(sizeof *self);
	*self = (ParallelJob) {**job, Min(workers, (*plan)->group_count - 1), table, relation};
	self->job.rewrite_groups = rewrite_groups;

	/* As in CREATE INDEX, maintenance_work_mem limits the whole command. */
	self->job.sort_memory /= Max(self->workers, 0) + 1;
	*job = &self->job;
}
