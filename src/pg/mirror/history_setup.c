/*
 * Starting, pausing and ending the history of a mirror's source.
 *
 * The mirrors that have one schema, owner and server share a log, so that a pass of the worker adds
 * a single commit for all of them.  The log is a managed lake table.  Thus it is compacted, cleaned
 * up, dumped and claimed like any other, and needs no such code of its own.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_namespace.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/ddl/table/create_metadata.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/load/new_table.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/log/log_clock.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* A log has this as its option "mirror".  The name of every real mirror contains "queue". */
#define LOG_LABEL	"history"

#define LOG_DEFINITION \
	"source bigint, key bytea, committed_at timestamptz, xid bigint, command bigint, data bytea," \
	" first_key bytea, last_key bytea, signature bigint"

/* Expiration removes whole files, and a row's entries lie together in each day's. */
#define LOG_OPTIONS \
	"{\"managed\": true, \"mirror\": \"" LOG_LABEL "\", \"partition_by\": \"day(committed_at)\"," \
	" \"sort_by\": \"source, key, committed_at\"}"

#define MAX_PERIOD_DAYS	36500

/* How long a command may wait for the lake in order to drop a log */
#define MAX_DROP_WAIT_MS 2000

/* ---- logs ---- */

bool
history_is_log(Oid relid)
{
	const Mirror *mirror = mirror_get(relid);

	return mirror != NULL && mirror->phase == MIRROR_DETACHED &&
		strcmp(mirror->name, LOG_LABEL) == 0;
}

/* Keeps other transactions from creating or dropping a log in a schema. */
static void
lock_logs(Oid schema)
{
	LockDatabaseObject(NamespaceRelationId, schema, 1, ExclusiveLock);
}

/* Returns the log that a mirror can use, or InvalidOid. */
static Oid
find_log(const Mirror *mirror)
{
	Oid			schema = get_rel_namespace(mirror->target);

	lock_logs(schema);
	foreach_oid(relid, foreign_tables_list(GetForeignServerIdByRelId(mirror->target)))
	{
		if (get_rel_namespace(relid) == schema && relation_owner(relid) == mirror->owner &&
			history_is_log(relid))
			return relid;
	}
	return InvalidOid;
}

/* Creates a log beside a mirror's foreign table, with the same owner and without grants. */
static Oid
create_log(const Mirror *mirror)
{
	Oid			schema = get_rel_namespace(mirror->target);
	const ForeignServer *server = GetForeignServer(GetForeignServerIdByRelId(mirror->target));
	RangeVar   *name = makeRangeVar(ddl_schema_name(schema),
									ChooseRelationName("lake", NULL, LOG_LABEL, schema, false), -1);
	Jsonb	   *options = DatumGetJsonbP(DirectFunctionCall1(jsonb_in,
															 CStringGetDatum(LOG_OPTIONS)));
	Oid			log;

	create_table_check_names(server->serverid, mirror->owner, name->schemaname, name->relname);
	log = new_table_create(name, LOG_DEFINITION,
						   new_table_clauses(server->servername, options, NULL));
	relation_revoke_all(log);
	if (mirror->owner != GetUserId())
		ATExecChangeOwner(log, mirror->owner, false, AccessExclusiveLock);
	CommandCounterIncrement();
	return log;
}

/* lake_try callback: drops the log whose OID arg points to, without the advice on recovering it. */
static void
drop_log(void *arg)
{
	int			nest_level = NewGUCNestLevel();

	if (client_min_messages < WARNING)
		setting_override("client_min_messages", "warning");
	ddl_run(psprintf("DROP TABLE %s", ddl_quoted_name(*(const Oid *) arg)));
	AtEOXact_GUC(true, nest_level);
}

/*
 * If no history uses a log any longer, removes what the private tables have of it, and drops it if
 * "drops" is set.  A failure of that must not fail the application's DROP of a source.
 */
static void
release_log(Oid log, bool drops)
{
	const ErrorData *error = NULL;

	if (!OidIsValid(log))
		return;
	if (relation_exists(log))
		lock_logs(get_rel_namespace(log));
	if (kept_history_list(log) != NIL)
		return;
	LockRelationOid(log, AccessExclusiveLock);
	PushActiveSnapshot(GetLatestSnapshot());
	heap_log_clear(log, GetActiveSnapshot());
	PopActiveSnapshot();
	history_progress_store(log, NIL);
	CommandCounterIncrement();
	if (drops && history_is_log(log))
		error = lake_try_briefly(drop_log, &log, MAX_DROP_WAIT_MS);
	if (error != NULL)
		ereport(WARNING,
				errmsg("could not drop unused log \"%s\": %s", get_rel_name(log),
					   error_text(error)),
				errhint("Drop it with DROP TABLE, since its entries no longer expire."));
}

/* ---- conditions ---- */

/* Sets the key of a definition to that of its locked source.  It has no columns if none is fit. */
static void
choose_key(KeptHistory *history)
{
	Relation	rel = table_open(history->source, NoLock);
	List	   *key = mirror_choose_key(&(Mirror) {.source = history->source});

	/* The entries of two rows that share a key for a while would be mixed up. */
	foreach_oid(oid, RelationGetIndexList(rel))
	{
		Form_pg_index index = (Form_pg_index) GETSTRUCT(system_cached_row(INDEXRELID, oid));

		if (index->indisprimary && !index->indimmediate)
			key = NIL;
	}
	table_close(rel, NoLock);
	history->key_count = 0;
	foreach_node(String, name, key)
		history->key[history->key_count++] = get_attnum(history->source, strVal(name));
}

const char *
history_find_obstacle(const Mirror *mirror)
{
	KeptHistory history = {.source = mirror->source};

	if (!log_clock_is_shared())
		return _("lakefdw is not in shared_preload_libraries.");
	if (mirror_is_external(mirror))
		return _("Its mirror is not in the hosted catalog.");
	if (mirror->tiering_column != NULL && !mirror->is_transparent)
		return _("It is tiered, and not transparent.");
	choose_key(&history);
	if (history.key_count == 0)
		return _("It needs a primary key that is not deferrable, on scalar columns with their default ordering.");
	return mirror_find_obstacle(mirror->source);
}

static bool
has_same_key(const KeptHistory *history)
{
	KeptHistory current = {.source = history->source};

	choose_key(&current);
	return current.key_count == history->key_count &&
		memcmp(current.key, history->key, current.key_count * sizeof *current.key) == 0;
}

bool
history_fits(const KeptHistory *history, const Mirror *mirror)
{
	return history_restart_reason(mirror, history) == OBSTACLE_NONE && has_same_key(history);
}

void
history_reject_archive(Oid source)
{
	if (kept_history_get(source) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("tiering of table \"%s\" must be transparent because it has a history",
					   get_rel_name(source)),
				errhint("To let old rows leave the table, first call lake.keep_history() with a period of zero."));
}

/* ---- periods ---- */

bool
history_period_is_zero(const Interval *period)
{
	double		days = (double) period->month * DAYS_PER_MONTH + period->day +
		(double) period->time / USECS_PER_DAY;

	if (days < 0 || days > MAX_PERIOD_DAYS || abs(period->month) > MAX_PERIOD_DAYS ||
		abs(period->day) > MAX_PERIOD_DAYS)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("period of a history must be between zero and %d days", MAX_PERIOD_DAYS));
	return days == 0;
}

const Interval *
history_wanted_period(const Mirror *mirror)
{
	const char *text = options_find_local(GetForeignTable(mirror->target)->options, HISTORY_OPTION);

	if (text == NULL)
		return NULL;
	return DatumGetIntervalP(DirectFunctionCall3(interval_in, CStringGetDatum(text),
												 ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1)));
}

/* Sets the option that carries the period into a dump, or removes it for NULL. */
static void
set_label(Oid target, const Interval *period)
{
	int			nest_level = NewGUCNestLevel();
	const char *text = NULL;

	setting_override("IntervalStyle", "postgres");
	if (period != NULL)
		text = DatumGetCString(DirectFunctionCall1(interval_out, PointerGetDatum(period)));
	AtEOXact_GUC(true, nest_level);
	ddl_store_table_options(target,
							ddl_with_option(GetForeignTable(target)->options, HISTORY_OPTION,
											text));
	CommandCounterIncrement();
}

/* ---- starting and ending ---- */

HistoryObstacle
history_restart_reason(const Mirror *mirror, const KeptHistory *history)
{
	if (history == NULL)
		return foreign_table_has_option(mirror->target, HISTORY_OPTION) ?
			OBSTACLE_RESTORE : OBSTACLE_NONE;
	if (history_is_paused(history))
		return history->start.obstacle;
	return relation_owner(history->log) != relation_owner(history->source) ?
		OBSTACLE_OWNER : OBSTACLE_NONE;
}

/*
 * Stores a definition with the source's present key, and lets the history begin when this
 * transaction commits.  The new secret invalidates the signatures of all earlier entries.
 */
static void
begin(KeptHistory *history, HistoryObstacle reason)
{
	choose_key(history);
	history->start.time = log_clock_take(GetCurrentTimestamp(), log_clock_read());
	history->start.obstacle = reason;
	if (!pg_strong_random(history->secret, sizeof history->secret))
		elog(ERROR, "could not generate random bytes");
	kept_history_store(history);
	transaction_log_obstacle(history->source, reason);
}

void
history_keep(const Mirror *mirror, const Interval *period)
{
	KeptHistory *old = kept_history_get(mirror->source);
	KeptHistory history = {.source = mirror->source};
	HistoryObstacle reason = history_restart_reason(mirror, old);
	const char *obstacle;

	if (history_period_is_zero(period))
	{
		history_end(mirror);
		return;
	}
	if ((obstacle = history_find_obstacle(mirror)) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot keep the history of table \"%s\"", get_rel_name(mirror->source)),
				errdetail_internal("%s", obstacle));
	set_label(mirror->target, period);
	if (old != NULL && history_fits(old, mirror))
	{
		old->period = *period;
		kept_history_store(old);
		return;
	}
	history.period = *period;
	history.log = find_log(mirror);
	if (!OidIsValid(history.log))
		history.log = create_log(mirror);
	begin(&history, reason != OBSTACLE_NONE ? reason : OBSTACLE_START);
	if (old != NULL)
		release_log(old->log, true);
}

void
history_end(const Mirror *mirror)
{
	const KeptHistory *history = kept_history_get(mirror->source);
	Oid			log = history != NULL ? history->log : InvalidOid;

	if (history != NULL)
		kept_history_remove(history->source);
	if (mirror_has_target(mirror) && foreign_table_has_option(mirror->target, HISTORY_OPTION))
	{
		set_label(mirror->target, NULL);

		/* A restored log has had no history yet. */
		if (history == NULL)
			log = find_log(mirror);
	}
	release_log(log, true);
}

void
history_detach(const Mirror *mirror)
{
	const KeptHistory *history = kept_history_get(mirror->source);

	if (history == NULL)
		return;
	kept_history_remove(history->source);
	release_log(history->log, false);
}

void
history_follow_drop(Oid relid)
{
	foreach_ptr(const KeptHistory, history, kept_history_list(relid))
	{
		const Mirror *mirror = mirror_of_source(history->source);

		if (mirror == NULL || !mirror_has_target(mirror) || !relation_exists(history->source))
			continue;
		(void) mirror_source_tables(history->source, ShareRowExclusiveLock);
		ereport(NOTICE,
				errmsg("history of table \"%s\" ends with its log", get_rel_name(history->source)));
		history_end(mirror);
	}
}

void
history_follow_table(const Mirror *mirror)
{
	KeptHistory *history = kept_history_get(mirror->source);
	bool		awaits_key;

	if (history == NULL)
		return;
	awaits_key = history_is_paused(history) && history->start.obstacle == OBSTACLE_KEY;
	if (!history_is_paused(history) && !has_same_key(history))
	{
		history->start = (HistoryStart) {DT_NOEND, OBSTACLE_KEY};
		kept_history_store(history);
		awaits_key = true;
	}
	if (awaits_key && history_find_obstacle(mirror) == NULL)
	{
		(void) mirror_source_tables(mirror->source, ShareRowExclusiveLock);
		begin(history, OBSTACLE_KEY);
	}
}

void
history_follow_owner(Oid source)
{
	KeptHistory *history = kept_history_get(source);
	Oid			log = history != NULL ? history->log : InvalidOid;

	if (!OidIsValid(log) || relation_owner(log) == relation_owner(source))
		return;
	history->log = InvalidOid;
	history->start = (HistoryStart) {DT_NOEND, OBSTACLE_OWNER};
	kept_history_store(history);
	release_log(log, true);
}

void
history_pause(Oid source, HistoryObstacle obstacle)
{
	KeptHistory *history = kept_history_get(source);

	if (history == NULL || history_is_paused(history))
		return;
	history->start = (HistoryStart) {DT_NOEND, obstacle};
	kept_history_store(history);
}
