/*
 * lake.mirror(), lake.drop_mirror() and lake.abandon_mirror().
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/json.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/varlena.h"

#include "pg/ddl/table/create_metadata.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/load/new_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/maintenance/worker_schedule.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_status.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_mirror);
PG_FUNCTION_INFO_V1(lakefdw_drop_mirror);
PG_FUNCTION_INFO_V1(lakefdw_abandon_mirror);

/* lake.drop_mirror() does not apply a longer queue. */
#define MAX_LAST_ENTRIES 1000000

void
mirror_lock_own_table(Oid relid, LOCKMODE mode)
{
	mirror_check_not_nested();
	privilege_lock_own_table(relid, mode);
}

void
mirror_check_new_source(Oid source)
{
	if (mirror_of_source(source) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_OBJECT),
				errmsg("table \"%s\" already has a mirror", get_rel_name(source)));
	(void) mirror_source_tables(source, ShareRowExclusiveLock);
	mirror_check_source(source);
	audit_access(source, ACL_SELECT);
}

char *
mirror_default_name(Oid source)
{
	return makeObjectName(get_rel_name(source), NULL, "lake");
}

/*
 * Returns the qualified name for a new mirror's foreign table, and raises 42P07 if it is taken.
 * name is NULL for the default name.  schema applies unless the name is qualified.
 */
static RangeVar *
target_name(Oid source, Oid schema, text * name)
{
	RangeVar   *relation = name != NULL ? makeRangeVarFromNameList(textToQualifiedNameList(name)) :
		makeRangeVar(NULL, mirror_default_name(source), -1);

	if (relation->schemaname == NULL)
		relation->schemaname = ddl_schema_name(schema);
	if (OidIsValid(RangeVarGetRelid(relation, NoLock, true)))
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_TABLE),
				errmsg("relation \"%s\" already exists", relation->relname),
				errhint("Choose another name with the argument \"name\".  If a former mirror is no longer needed, remove it with DROP TABLE."));
	return relation;
}

bool
mirror_has_option(Datum options, const char *name)
{
	return DatumGetBool(DirectFunctionCall2(jsonb_exists, options, CStringGetTextDatum(name)));
}

/*
 * Returns the user's options plus those of every mirror, where queue is the mirror's name.  Raises
 * 0A000 if the user has set a reserved option.
 */
static Jsonb *
target_options(Datum options, const char *queue)
{
	static const char *const reserved[] = {
		"mirror", "managed", "primary_key", "schema_changes", "format", "tiering_column",
		"transparent", HISTORY_OPTION
	};
	StringInfo	ours = makeStringInfo();

	for (int i = 0; i < lengthof(reserved); i++)
	{
		if (mirror_has_option(options, reserved[i]))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("option \"%s\" cannot be set for a mirror", reserved[i]));
	}
	appendStringInfoString(ours, "{\"managed\": true, \"mirror\": ");
	escape_json(ours, queue);
	appendStringInfoChar(ours, '}');
	return DatumGetJsonbP(DirectFunctionCall2(jsonb_concat, options,
											  DirectFunctionCall1(jsonb_in,
																  CStringGetDatum(ours->data))));
}

const char *
mirror_check_call(FunctionCallInfo fcinfo, const char *function)
{
	change_check_command(function);
	arguments_require(fcinfo, 1);
	if (PG_ARGISNULL(2))
		ereport(ERROR,
				errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				errmsg("argument \"%s\" must not be null", "options"));
	return new_table_server(PG_ARGISNULL(1) ? NULL : NameStr(*PG_GETARG_NAME(1)));
}

Oid
mirror_create(Oid source, const char *server, Datum options, Oid schema, text * table_name)
{
	const char *name;
	RangeVar   *relation;
	Oid			target;
	Mirror		mirror = {.source = source, .phase = MIRROR_PLAIN};

	mirror_lock_own_table(source, ShareRowExclusiveLock);
	mirror_check_new_source(source);
	name = mirror_choose_name(source);
	relation = target_name(source, OidIsValid(schema) ? schema : get_rel_namespace(source),
						   table_name);
	create_table_check_names(get_lake_server(server)->serverid, relation_owner(source),
							 relation->schemaname, relation->relname);
	target = new_table_create(relation, mirror_describe_columns(source, mirror_columns(source)),
							  new_table_clauses(server, target_options(options, name), NULL));

	/*
	 * Remove default privileges, which could expose what has been revoked on
	 * the source.
	 */
	relation_revoke_all(target);
	if (relation_owner(source) != GetUserId())
		ATExecChangeOwner(target, relation_owner(source), false, AccessExclusiveLock);
	CommandCounterIncrement();
	mirror.target = target;
	mirror.owner = relation_owner(source);
	mirror.name = name;
	mirror_create_queue(&mirror, mirror_choose_key(&mirror), false);

	/*
	 * Store a mark, so that mirror_state_was_stale() finds the snapshots that
	 * predate the first copy.
	 */
	mirror_state_mark_stale(target, MIRROR_ALL_ROWS, false);
	mirror_create_triggers(&mirror, mirror_source_tables(source, NoLock));
	worker_schedule_add_at_commit();
	return target;
}

/* Starts mirroring a table, and returns the foreign table.  The first refresh copies the rows. */
Datum
lakefdw_mirror(PG_FUNCTION_ARGS)
{
	const char *server = mirror_check_call(fcinfo, "lake.mirror()");

	PG_RETURN_OID(mirror_create(PG_GETARG_OID(0), server, PG_GETARG_DATUM(2), InvalidOid,
								PG_ARGISNULL(3) ? NULL : PG_GETARG_TEXT_PP(3)));
}

Mirror *
mirror_of_argument(Oid relid)
{
	Mirror	   *mirror;

	mirror_lock_own_table(relid, AccessShareLock);
	mirror = mirror_get(relid);
	if (mirror == NULL)
		mirror = mirror_of_source(relid);
	if (mirror == NULL || history_is_log(relid))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("\"%s\" is not a mirror and has none", get_rel_name(relid)));
	return mirror;
}

void
mirror_revoke_grants(Oid target)
{
	const char *grants = relation_describe_grants(target);

	if (grants == NULL)
		return;
	relation_revoke_all(target);
	ereport(NOTICE,
			errmsg("revoking privileges on \"%s\", because no row-level security of its former source protects it",
				   get_rel_name(target)),
			errdetail("The grants were: %s.", grants),
			errhint("Grant them again to the roles that may see all rows."));
}

/* Would a last refresh write to the lake? */
static bool
needs_lake(const Mirror *mirror)
{
	const MirrorStatus *status;

	PushActiveSnapshot(GetLatestSnapshot());
	status = mirror_status_read(mirror->target, GetActiveSnapshot(), true);
	PopActiveSnapshot();
	return status != NULL && (status->queued_rows > 0 || status->state.stale != NIL);
}

/*
 * lake_try callback: makes the last refresh of the Mirror arg, or raises an error that says why
 * not.  The refresh must be short, because it locks the source exclusively.
 */
static void
refresh_last(void *arg)
{
	const Mirror *mirror = refresh_lock(((const Mirror *) arg)->target);
	const MirrorStatus *status;
	const char *obstacle = NULL;
	RefreshResult result;

	if (mirror == NULL)
		return;
	if (needs_lake(mirror))
		refresh_probe_lake(mirror);
	LockRelationOid(mirror->target, AccessExclusiveLock);
	(void) mirror_source_tables(mirror->source, AccessExclusiveLock);
	PushActiveSnapshot(GetLatestSnapshot());
	status = mirror_status_read(mirror->target, GetActiveSnapshot(), true);
	PopActiveSnapshot();
	boundary_check_claimed(mirror);
	if (status->queued_rows == 0 && status->state.stale == NIL)
		return;
	if (status->copy_bytes > MIRROR_LONG_COPY_BYTES || status->queued_rows > MAX_LAST_ENTRIES)
		obstacle = _("a refresh would lock the source for too long");
	else if (IsolationUsesXactSnapshot())
		obstacle = _("the isolation level is not READ COMMITTED");
	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg_internal("%s", obstacle));
	result = refresh_final(mirror, GetTransactionSnapshot());
	if (result.rejection != NULL)
		ReThrowError(result.rejection);
}

/*
 * Writes a mirror's queued changes before it ends, or raises an error.  A copy of the database only
 * warns, since the lake table is the original's.
 */
static void
write_last_changes(Mirror *mirror)
{
	const ErrorData *error = lake_try(refresh_last, mirror);

	if (error == NULL)
		return;
	if (mirror_may_write(mirror))
		ereport(ERROR,
				errcode(error->sqlerrcode),
				errmsg("cannot write the last changes to mirror \"%s\"",
					   get_rel_name(mirror->target)),
				errdetail_internal("%s", error_text(error)),
				errhint("Remove the cause, call lake.refresh_mirrors(), and try again in READ COMMITTED.  To keep only the rows that the lake already has, call lake.abandon_mirror() instead."));
	ereport(WARNING,
			errmsg("the lake table lacks some changes of its source: %s", error_text(error)));
}

/* Stops mirroring.  The foreign table remains, and gets the queued changes if "writes" is set. */
static Datum
end_mirror(FunctionCallInfo fcinfo, const char *function, bool writes)
{
	Mirror	   *mirror;

	change_check_command(function);
	arguments_require(fcinfo, 1);
	mirror_lock_own_table(PG_GETARG_OID(0), AccessShareLock);
	if (mirror_is_restricted(PG_GETARG_OID(0)))
	{
		mirror_lock_own_table(PG_GETARG_OID(0), AccessExclusiveLock);
		mirror_store(&(Mirror) {.target = PG_GETARG_OID(0), .phase = MIRROR_ENDED});
		mirror_revoke_grants(PG_GETARG_OID(0));
		PG_RETURN_VOID();
	}
	mirror = mirror_of_argument(PG_GETARG_OID(0));
	if (writes && OidIsValid(mirror->queue))
		write_last_changes(mirror);

	/*
	 * Read the definition again.  The source and its policies can change
	 * until both tables are locked.
	 */
	LockRelationOid(mirror->target, AccessExclusiveLock);
	if ((mirror = mirror_get(mirror->target)) == NULL)
		PG_RETURN_VOID();
	mirror_drop_objects(mirror->target);
	if (!relation_exists(mirror->source) ||
		check_enable_rls(mirror->source, InvalidOid, true) != RLS_NONE)
		mirror_revoke_grants(mirror->target);
	PG_RETURN_VOID();
}

Datum
lakefdw_drop_mirror(PG_FUNCTION_ARGS)
{
	return end_mirror(fcinfo, "lake.drop_mirror()", true);
}

Datum
lakefdw_abandon_mirror(PG_FUNCTION_ARGS)
{
	return end_mirror(fcinfo, "lake.abandon_mirror()", false);
}
