/*
 * Checks of a tiered table that wait until their statement or transaction ends.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"

#include "pg/mirror/cold/pending_check.h"
#include "pg/transaction/xact.h"

/* A batch is checked early at this size, which is about a million keys. */
#define MAX_BATCH_BYTES (32 << 20)

uint64		pending_check_count = 0;

static bool has_deferred = false;

/* The PendingChecks, newest first */
static dlist_head batches = DLIST_STATIC_INIT(batches);

/* Memory context callback: removes a batch from the list when its memory is freed. */
static void
unlink_batch(void *node)
{
	dlist_delete(node);
}

void *
pending_check_find(CheckFunction check, Oid object, bool awaits_commit)
{
	dlist_iter	iter;

	dlist_foreach(iter, &batches)
	{
		PendingCheck *batch = dlist_container(PendingCheck, node, iter.cur);

		if (batch->subtransaction != GetCurrentSubTransactionId())
			break;
		if (batch->check == check && batch->object == object &&
			batch->awaits_commit == awaits_commit)
			return batch;
	}
	return NULL;
}

void *
pending_check_begin(CheckFunction check, Oid object, bool awaits_commit, Size size)
{
	MemoryContext context = AllocSetContextCreate(CurTransactionContext, "new keys",
												  ALLOCSET_DEFAULT_SIZES);
	PendingCheck *batch = MemoryContextAllocZero(context, size);

	batch->context = context;
	batch->unlink.func = unlink_batch;
	batch->unlink.arg = &batch->node;
	batch->subtransaction = GetCurrentSubTransactionId();
	batch->number = pending_check_count++;
	batch->check = check;
	batch->object = object;
	batch->awaits_commit = awaits_commit;
	MemoryContextRegisterResetCallback(context, &batch->unlink);
	dlist_push_head(&batches, &batch->node);
	return batch;
}

static void
run_batch(PendingCheck *batch)
{
	MemoryContext caller = MemoryContextSwitchTo(batch->context);

	/* Close the batch, so that the queries of its check do not run it again. */
	batch->subtransaction = InvalidSubTransactionId;
	batch->check(batch);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(batch->context);
}

void
pending_check_limit(PendingCheck *batch)
{
	if (batch->context->mem_allocated > MAX_BATCH_BYTES)
		run_batch(batch);
}

/* Returns the newest batch that is due, or NULL. */
static PendingCheck *
next_batch(uint64 since, bool is_commit)
{
	dlist_iter	iter;

	dlist_foreach(iter, &batches)
	{
		PendingCheck *batch = dlist_container(PendingCheck, node, iter.cur);

		/* A subtransaction must not swallow the error of its parent. */
		if (batch->number < since || batch->subtransaction < GetCurrentSubTransactionId())
			break;
		if (is_commit || !batch->awaits_commit)
			return batch;
	}
	return NULL;
}

static void
run_batches(uint64 since, bool is_commit)
{
	PendingCheck *batch;

	while ((batch = next_batch(since, is_commit)) != NULL)
		run_batch(batch);
}

void
pending_check_run(uint64 since)
{
	run_batches(since, false);
}

static void
forget_deferral(void *arg)
{
	has_deferred = false;
}

void
pending_check_set_constraints(const ConstraintsSetStmt *command)
{
	static MemoryContextCallback forget = {forget_deferral};

	if (!command->deferred && command->constraints == NIL)
		run_batches(0, true);
	if (!command->deferred || has_deferred)
		return;
	MemoryContextRegisterResetCallback(TopTransactionContext, &forget);
	has_deferred = true;
}

bool
pending_check_has_deferred(void)
{
	return has_deferred;
}

/* Implements xact_check_hook. */
static void
run_before_commit(void)
{
	run_batches(0, true);
}

void
pending_check_init(void)
{
	xact_check_hook = run_before_commit;
}
