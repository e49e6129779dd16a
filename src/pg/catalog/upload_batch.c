/*
 * Uploading the files of several new hosted tables together.
 *
 * Cloning a schema would otherwise wait for each table's first metadata file in turn.
 *
 * Invariants:
 *
 * 1. Only uncommitted rows of the hosted catalog lead to a file of the batch.  It is flushed
 * before the transaction commits (xact.c), and a failure aborts that.
 *
 * 2. It is also flushed before this session opens one of its metadata files.  A table's other
 * files stay in the batch only as long as that file does.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"

#include "io/uncommitted_files.h"
#include "pg/catalog/upload_batch.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Each opening of a table searches the batch. */
#define MAX_FILES 256

static PendingUpload files[MAX_FILES];
static SubTransactionId added_in[MAX_FILES];
static int	file_count = 0;

/* Is the file of the last upload_batch_add_table() still in the batch? */
static bool is_table_waiting = false;

static void
end_transaction(XactEvent event, void *arg)
{
	/* Invariant 1 */
	Assert(file_count == 0 || (event != XACT_EVENT_COMMIT && event != XACT_EVENT_PREPARE));
	if (event == XACT_EVENT_ABORT)
		file_count = 0;
}

static void
end_subtransaction(SubXactEvent event, SubTransactionId id, SubTransactionId parent, void *arg)
{
	while (event == SUBXACT_EVENT_ABORT_SUB && file_count > 0 && added_in[file_count - 1] >= id)
		file_count--;
}

void
upload_batch_flush(void)
{
	if (file_count > 0)
		uncommitted_upload(lake_current_arena(), files, file_count);
	file_count = 0;
	is_table_waiting = false;
}

static void
add_files(ObjectStore *store, const List *private_files)
{
	static bool is_registered = false;
	size_t		count;
	const PendingUpload *uploads = uncommitted_list_uploads(store->uncommitted,
															lake_current_arena(), &count);

	if (!is_registered)
	{
		RegisterXactCallback(end_transaction, NULL);
		RegisterSubXactCallback(end_subtransaction, NULL);
	}
	is_registered = true;
	if (uploads == NULL)
		uncommitted_sync(store, store->uncommitted);
	for (size_t i = 0; uploads != NULL && i < count; i++)
	{
		bool		is_private = false;

		foreach_ptr(const char, location, private_files)
			is_private |= strcmp(location, uploads[i].location) == 0;
		if (is_private)
			continue;
		if (file_count == MAX_FILES)
			upload_batch_flush();
		added_in[file_count] = GetCurrentSubTransactionId();
		files[file_count++] = uploads[i];
	}
}

void
upload_batch_add_table(ObjectStore *store)
{
	add_files(store, NIL);
	is_table_waiting = !uncommitted_is_synced(store->uncommitted);
}

void
upload_batch_add_shared(ObjectStore *store, const List *private_files)
{
	add_files(store, private_files);

	/* Invariant 2 */
	if (!is_table_waiting)
		upload_batch_flush();
}

bool
upload_batch_is_pending(void)
{
	return file_count > 0;
}

void
upload_batch_prepare_read(const char *location)
{
	for (int i = 0; i < file_count; i++)
	{
		if (strcmp(files[i].location, location) == 0)
			upload_batch_flush();
	}
}
