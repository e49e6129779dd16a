/*
 * What the endpoints of the Iceberg REST protocol share: the request, name lookup and responses.
 *
 * Results are in the current memory context.  JSON is in UTF-8, and names are in the database's
 * encoding.  See Iceberg's rest-catalog-open-api.yaml for the messages.
 */
#ifndef LAKE_REST_CALL_H
#define LAKE_REST_CALL_H

#include "base/json.h"
#include "pg/relation/relation.h"

typedef struct RestName
{
	const char *schema;
	const char *table;
} RestName;

/* An endpoint takes this, and returns the JSON of its response, or NULL for status 204. */
typedef struct RestRequest
{
	RestName	name;			/* the parts that the path lacks are NULL */
	const char *query;			/* still percent-encoded */
	LakeJson   *body;			/* an object for POST, otherwise NULL */
	const char *server;			/* for new tables; NULL for the default */
} RestRequest;

/*
 * Gives errors about corrupt input, missing files and dependent objects SQLSTATE 22023, which
 * blames the client.  The caller must pop context from error_context_stack.
 */
extern void rest_push_input_context(ErrorContextCallback *context);

/* Likewise replaces any SQLSTATE that would lead to the wrong HTTP status. */
extern void rest_push_sqlstate(ErrorContextCallback *context, int from, int to);

/* Returns a member, or NULL if it is absent and optional.  Raises 22023 for another kind. */
extern LakeJson *rest_member(LakeJson *object, const char *key, JsonKind kind, bool is_required);

/* Returns a JSON string in UTF-8.  Raises 22023 for any other value. */
extern const char *rest_string(LakeJson *value);

/* Returns the decoded value of a query parameter, or NULL. */
extern const char *rest_parameter(const RestRequest *request, const char *name);

/* Converts a Namespace or a TableIdentifier.  Levels are joined as in a path. */
extern const char *rest_namespace(LakeJson *levels);
extern RestName rest_identifier(LakeJson *identifier);

/* Raises an error unless a new schema or table can have exactly this name. */
extern void rest_check_new_name(const char *name);

/* Is the schema a namespace?  Those of the system and of the extension are not. */
extern bool rest_serves_schema(const char *name);

/* Does the relation map a whole table of a hosted catalog? */
extern bool rest_serves_table(Oid relid);

/* Looks up a namespace.  Raises 3F000 if it is missing, and 42501 without USAGE. */
extern Oid	rest_find_schema(const char *name, bool missing_ok);

/*
 * Looks up a table and takes AccessShareLock.  Raises 42P01 if it is missing, and 42501 without
 * USAGE on the schema, or if the user neither owns the table nor has SELECT on it.
 */
extern Oid	rest_find_table(RestName name, bool missing_ok);

/* Likewise with AccessExclusiveLock.  Raises 42501 for a mirror or another role's table. */
extern Oid	rest_lock_own_table(RestName name);

/* Finds the server for new tables, which must have a hosted catalog, and checks USAGE on it. */
extern void rest_find_server(const RestRequest *request, LakeServerOptions *server);

/*
 * Opens the latest committed version of a locked table, without binding its columns.  Raises
 * 42501 unless the current user may read all of the lake table.
 */
extern LakeRelation *rest_open_table(Oid relid);

/* Does the current user have the privileges that every commit to the table needs? */
extern bool rest_may_write(Oid relid);

/* Returns the role that new snapshots record, in UTF-8.  As in SQL, it is the session's. */
extern const char *rest_author(void);

/*
 * Returns a LoadTableResult.  The metadata_location of a staged table is empty.
 * members is NULL, or a nonempty object whose members are included.
 */
extern const char *rest_table_result(const LakeTable *table, LakeJson *members);

/* Returns a CommitTableResponse, which never tells the client to delete old metadata files. */
extern const char *rest_commit_result(const LakeTable *table);

#endif							/* LAKE_REST_CALL_H */
