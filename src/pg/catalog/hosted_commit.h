/*
 * Locking, updating and deleting rows of the hosted catalog.
 */
#ifndef LAKE_HOSTED_COMMIT_H
#define LAKE_HOSTED_COMMIT_H

#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * These functions act on the newest version of a row, whatever the
 * transaction's snapshot shows.  They fire no triggers, and check the
 * privileges of the server's owner.  Locks last until the (sub)transaction
 * ends.  Results are allocated in the current memory context.
 */

/* Reads a table's row without locking it.  Returns false if there is none. */
extern bool hosted_catalog_latest(const LakeServerOptions *options,
								  TableIdent ident, CatalogEntry *entry);

/*
 * Locks a table's row and, if it is at commit->base, sets it to
 * commit->metadata_file, if any.  *current receives the row's resulting
 * location, or NULL if it is gone.  Raises 42809 if the table has become a
 * view.
 */
extern CommitResult hosted_catalog_commit(const LakeServerOptions *options,
										  const TableCommit *commit,
										  const char **current);

/* Locks a table's row against updates; see CatalogOps.lock. */
extern bool hosted_catalog_lock(const LakeServerOptions *options,
								TableIdent ident, bool nowait);

/*
 * Deletes a table's row, and sets *location to its metadata location, which may
 * be NULL.  Returns false if there is no row, and raises 42809 for a view.
 */
extern bool hosted_catalog_delete(const LakeServerOptions *options,
								  TableIdent ident, const char **location);

#endif							/* LAKE_HOSTED_COMMIT_H */
