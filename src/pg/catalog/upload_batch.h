/*
 * Uploading the files of several new hosted tables together.
 */
#ifndef LAKE_UPLOAD_BATCH_H
#define LAKE_UPLOAD_BATCH_H

#include "nodes/pg_list.h"

#include "io/store.h"

/*
 * Like uncommitted_sync() for a new table's metadata file, but leaves a remote one to
 * upload_batch_flush().  The store must last as long as the current subtransaction's effects.
 */
extern void upload_batch_add_table(ObjectStore *store);

/* Likewise, for the files that the last added table shares.  It may skip private_files. */
extern void upload_batch_add_shared(ObjectStore *store, const List *private_files);

/* Makes all added files durable.  Throws the errors of writing. */
extern void upload_batch_flush(void);

/* Does any file wait for upload_batch_flush()? */
extern bool upload_batch_is_pending(void);

/* Calls upload_batch_flush() if the batch has this metadata file. */
extern void upload_batch_prepare_read(const char *location);

#endif							/* LAKE_UPLOAD_BATCH_H */
