/*
 * Turning the requests of a REST client into validated updates.
 *
 * The results are in arena, and keep the request alive.  Nothing is read from storage, and
 * neither privileges nor locations are checked.  A bad request throws INVALID, or CORRUPT if
 * its JSON has the wrong shape.  UNSUPPORTED and LIMIT are possible too.
 */
#ifndef LAKE_REST_UPDATES_H
#define LAKE_REST_UPDATES_H

#include "base/json.h"
#include "table/format.h"

/* Returns the first element of the array request[list] whose member key has a value, or NULL. */
extern LakeJson *rest_updates_find(LakeJson *request, const char *list, const char *key,
								   const char *value);

/*
 * Returns the updates for a CreateTableRequest, like TableFormat.create.  Fields get fresh ids.
 * The table is placed at location, whatever the request says.
 */
extern const TableUpdates *rest_updates_for_create(LakeArena *arena, LakeJson *request,
												   const char *location, const char *uuid);

/*
 * Returns the updates for a CommitTableRequest, without those that would change nothing.  base is
 * the table's latest version, or NULL if the request creates it.  If the client must reload the
 * table and retry, returns NULL and sets *conflict to the reason.  A request whose snapshots have
 * already been committed has no updates, or throws UNKNOWN_OUTCOME if no ref or log proves it.
 * New snapshots record author, whatever the request says.
 */
extern const TableUpdates *rest_updates_for_commit(LakeArena *arena, const LakeTable *base,
												   LakeJson *request, const char *author,
												   const char **conflict);

/* Does a CommitTableRequest add snapshots, all of which base already has?  Throws likewise. */
extern bool rest_updates_are_repeated(LakeArena *arena, const LakeTable *base, LakeJson *request);

#endif							/* LAKE_REST_UPDATES_H */
