/*
 * Serializing requirements and updates as requests to an Iceberg REST catalog.
 *
 * The results are in arena and remain valid after the updates are gone.
 */
#ifndef LAKE_REST_REQUEST_H
#define LAKE_REST_REQUEST_H

#include "base/json.h"
#include "iceberg/update/table_update.h"

/*
 * Returns one CommitTableRequest for all commits in updates.  The table is
 * identified by depth namespace levels and its name, so the result can also be an
 * element of a CommitTransactionRequest.  Updates that create a table yield the
 * request that completes a staged creation.
 */
extern LakeJson *rest_commit_request(LakeArena *arena, const char *const *levels,
									 int depth, const char *name,
									 const TableUpdates *updates);

/*
 * Returns the CreateTableRequest for the result of TableFormat.create; other
 * updates throw INTERNAL.  The server assigns its own UUID, and also the location
 * if TableCreation.location was NULL, so continue from the metadata it returns.
 */
extern LakeJson *rest_create_request(LakeArena *arena, const char *name,
									 const TableUpdates *updates);

/* Looks up an action, and the member with its main argument.  Throws INVALID if it is unknown. */
extern UpdateAction rest_action_parse(const char *name, const char **argument);

#endif							/* LAKE_REST_REQUEST_H */
