/*
 * lake.set_tiering() and lake.stop_tiering(), which store and remove a mirror's policy.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "pgtime.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/eviction.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/recall.h"
#include "pg/mirror/tiering/set_tiering.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/tiering/tiering_choice.h"
#include "pg/mirror/tiering/tiering_limits.h"
#include "pg/mirror/transparency.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/audit.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_set_tiering);
PG_FUNCTION_INFO_V1(lakefdw_stop_tiering);

/* The arguments of lake.set_tiering() */
enum
{
	ARG_SOURCE,
	ARG_COLUMN,
	ARG_KEEP_LOCAL,
	ARG_KEEP_LAKE,
	ARG_RESET,
	ARG_TRANSPARENT
};

/* With more entries, a list of their keys might not be hashed. */
#define MAX_LISTED_ENTRIES 20000

void		(*tiering_verify_keys) (Oid source);

/* Raises an error unless a column of the source can be the mirror's tiering column. */
static void
check_column(const Mirror *mirror, const char *column)
{
	const char *current = mirror->tiering_column;
	AttrNumber	attnum = get_attnum(mirror->source, column);
	Oid			type = mirror_column_type(mirror->source, column);

	if (attnum <= 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("column \"%s\" of relation \"%s\" does not exist",
					   column, get_rel_name(mirror->source)));
	if ((type != DATEOID && type != TIMESTAMPOID && type != TIMESTAMPTZOID) ||
		options_find(GetForeignColumnOptions(mirror->target, get_attnum(mirror->target, column)),
					 "lake_type") != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				errmsg("tiering column \"%s\" must have type date, timestamp or timestamptz",
					   column));
	if (get_attgenerated(mirror->source, attnum) == 'v')
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("tiering column \"%s\" cannot be a virtual generated column", column));
	if (current != NULL && strcmp(current, column) != 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s\" is already tiered by column \"%s\"",
					   get_rel_name(mirror->source), current),
				errhint("Move the cold rows back first with lake.stop_tiering()."));
}

/* Raises 22023 unless a limit is NULL or between 1 day and 1000 years.  name is for the message. */
static void
check_interval(const Interval *value, const char *name)
{
	bool		has_negative_part;
	bool		is_below_a_day;
	double		years;

	if (value == NULL)
		return;
	has_negative_part = value->month < 0 || value->day < 0 || value->time < 0;
	is_below_a_day = value->month == 0 && value->day == 0 && value->time < USECS_PER_DAY;
	years = value->month / 12.0 + value->day / 365.0 + value->time / (365.0 * USECS_PER_DAY);
	if (has_negative_part || is_below_a_day || years > 1000)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("%s must be between 1 day and 1000 years", name),
				errhint("Spell out the unit, as in '90 days' or '3 months'.  A plain number means seconds, and \"m\" means minutes."));
}

void
tiering_set_policy(Mirror *mirror, const char *column, const Interval *keep_local,
				   const Interval *keep_lake, const char *time_zone)
{
	/*
	 * Require the hosted catalog.  In any other, a crash could separate the
	 * boundary from the rows that it describes.
	 */
	if (mirror_is_external(mirror))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot tier table \"%s\" into an external catalog",
					   get_rel_name(mirror->source)),
				errhint("Use a mirror in the hosted catalog.  Other engines can read it through lakefdw-rest."));
	mirror_require_columns(mirror, mirror_columns(mirror->source));
	check_column(mirror, column);
	check_interval(keep_local, "keep_local");
	check_interval(keep_lake, "keep_lake");
	if (keep_local != NULL && keep_lake != NULL &&
		DatumGetBool(DirectFunctionCall2(interval_lt, PointerGetDatum(keep_lake),
										 PointerGetDatum(keep_local))))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("keep_lake must not be shorter than keep_local"));
	if (time_zone == NULL)
		time_zone = pg_get_timezone_name(session_timezone);
	if (strlen(time_zone) >= NAMEDATALEN || pg_tzset(time_zone) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("time zone \"%s\" not recognized", time_zone));
	mirror->time_zone = time_zone;
	mirror->tiering_column = column;
	mirror->keep_local = keep_local;
	mirror->keep_lake = keep_lake;
}

/*
 * Adds the tiering column to the key of the queue.  The entries that lack it no longer match a row,
 * so their rows become stale.  Older snapshots see more such entries, and must read the source.
 */
static void
extend_key(Mirror *mirror)
{
	List	   *key = lappend(mirror_columns(mirror->queue),
							  makeString(pstrdup(mirror->tiering_column)));
	int64		entries;
	StaleKind	stale;

	LockRelationOid(mirror->queue, AccessExclusiveLock);
	PushActiveSnapshot(GetLatestSnapshot());
	entries = mirror_queue_count(mirror, GetActiveSnapshot(), MAX_LISTED_ENTRIES);
	PopActiveSnapshot();
	mirror_create_queue(mirror, key, entries < MAX_LISTED_ENTRIES);
	if (entries == 0)
		stale = MIRROR_NO_ROWS;
	else if (entries < MAX_LISTED_ENTRIES)
		stale = MIRROR_SHORT_KEYS;
	else
		stale = MIRROR_ALL_ROWS;
	mirror_state_mark_stale(mirror->target, stale, true);
}

/* Sets or removes PROPERTY_MIRROR_TIERED, which the refresh of an idle mirror would not do. */
static void
record_tiering(const Mirror *mirror)
{
	SavedIdentity caller = mirror_writer_become(mirror);

	ddl_push_snapshot();
	mirror_writer_claim(mirror, history_open(mirror->target, InvalidOid));
	PopActiveSnapshot();
	identity_restore(&caller);
}

/*
 * Turns a plain mirror into a tiered one without cold rows.  The caller must store it.  An
 * unpartitioned lake table gets monthly partitions, which keep compaction from mixing hot rows with
 * cold ones.
 */
static void
begin_tiering(Mirror *mirror)
{
	const char *column = mirror->tiering_column;
	SavedIdentity caller = mirror_become_owner(mirror);
	LakeRelation *relation = history_open(mirror->target, InvalidOid);
	const LakeTable *table = relation->table;
	TableEvolution evolution = {
		.partition_by = name_to_lake(psprintf("month(%s)", quote_identifier(column)))
	};
	TieringState tiering = {.boundary = DT_NOBEGIN};

	(void) mirror_writer_check_database(relation);
	if (table->format->write_options(lake_current_arena(), table)->spec->field_count == 0)
		definition_change_add(relation, &evolution);
	mirror_lock_exclusively(mirror);
	mirror->phase = MIRROR_TIERED;
	record_tiering(mirror);
	if (get_attnum(mirror->queue, column) == InvalidAttrNumber)
		extend_key(mirror);

	/*
	 * Keep the count of drops, by which a snapshot from an earlier period of
	 * tiering notices that it ended.
	 */
	tiering.drops = mirror_state_read(mirror->target, NULL).tiering.drops;
	mirror_state_set_tiering(mirror->target, &tiering);
	identity_restore(&caller);
}

/* Moves the cold rows of a tiered mirror back, makes it a plain one, and returns their number. */
static uint64
end_tiering(Mirror *mirror)
{
	bool		may_write = mirror_may_write(mirror);
	uint64		rows = recall_cold_rows(mirror);
	MirrorState state = mirror_state_read(mirror->target, NULL);
	Mirror		plain = {
		.target = mirror->target,
		.owner = mirror->owner,
		.name = mirror->name,
		.source = mirror->source,
		.queue = mirror->queue,
		.phase = MIRROR_PLAIN
	};

	/*
	 * Store a refresh number that no version has.  The next refresh then does
	 * not try to roll back our changes of cold rows, which may have replaced
	 * a field.
	 */
	state.refresh++;
	state.tiering.drops++;
	state.is_tiered = false;
	mirror_state_replace(mirror->target, NULL, NULL);
	CommandCounterIncrement();
	mirror_state_replace(mirror->target, NULL, &state);
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	*mirror = plain;
	mirror_create_queue(mirror, mirror_choose_key(mirror), false);
	if (may_write)
		record_tiering(mirror);
	return rows;
}

/*
 * Gives a mirror that a dump has recreated its first refresh, and returns its new definition.
 * Tiering would otherwise take the refreshes from before the restore for unknown cold rows, and a
 * policy without a boundary would be missing from the next dump.
 */
static Mirror *
finish_restore(Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);

	if (state.is_copied || !mirror_may_write(mirror))
		return mirror;

	/* A new mirror has no refreshes in its lake table. */
	if (mirror->phase != MIRROR_SCHEMA_ONLY &&
		refresh_find_version(mirror, &state).last_refresh == 0)
		return mirror;
	(void) refresh_embedded(mirror, GetLatestSnapshot(), (TimeSpan) {DT_NOBEGIN, DT_NOBEGIN});
	CommandCounterIncrement();
	return mirror_get(mirror->target);
}

/*
 * Locks and returns the mirror that the first argument names.  lock is refresh_lock() or
 * mirror_writer_lock(), and function is the SQL function's name, for messages.
 */
static Mirror *
lock_argument(FunctionCallInfo fcinfo, const char *function, Mirror *(*lock) (Oid target))
{
	change_check_command(function);
	arguments_require(fcinfo, 1);
	for (;;)
	{
		Oid			relid = PG_GETARG_OID(ARG_SOURCE);
		Oid			target = mirror_of_argument(relid)->target;

		/*
		 * Wait without a lock on the table, since the call that we wait for
		 * may yet lock it exclusively.  So its owner must be checked again.
		 */
		UnlockRelationOid(relid, AccessShareLock);
		if (lock(target) != NULL && mirror_of_argument(relid)->target == target)
			return mirror_get(target);
	}
}

/* Clears the parts of a policy that the argument "reset" names.  Returns their number. */
static int
reset_policy(FunctionCallInfo fcinfo, Mirror *policy)
{
	Datum	   *names = NULL;
	bool	   *nulls = NULL;
	int			count = 0;

	if (!PG_ARGISNULL(ARG_RESET))
		deconstruct_array(PG_GETARG_ARRAYTYPE_P(ARG_RESET), TEXTOID, -1, false, TYPALIGN_INT,
						  &names, &nulls, &count);
	for (int i = 0; i < count; i++)
	{
		const char *name = nulls[i] ? "NULL" : TextDatumGetCString(names[i]);

		if (strcmp(name, "keep_local") == 0 && PG_ARGISNULL(ARG_KEEP_LOCAL))
			policy->keep_local = NULL;
		else if (strcmp(name, "keep_lake") == 0 && PG_ARGISNULL(ARG_KEEP_LAKE))
			policy->keep_lake = NULL;
		else if (strcmp(name, "time_zone") == 0)
			policy->time_zone = NULL;
		else
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("cannot reset \"%s\"", name),
					errhint("You can reset keep_local, keep_lake and time_zone, unless the same call sets them."));
	}
	return count;
}

/* Merges the arguments into the mirror's policy.  What they leave null stays as it is. */
static void
change_policy(FunctionCallInfo fcinfo, Mirror *mirror)
{
	Mirror		policy = *mirror;
	int			changes = reset_policy(fcinfo, &policy) +
		!PG_ARGISNULL(ARG_KEEP_LOCAL) + !PG_ARGISNULL(ARG_KEEP_LAKE) +
		!PG_ARGISNULL(ARG_TRANSPARENT);

	if (PG_ARGISNULL(ARG_COLUMN) && (changes == 0 || policy.tiering_column == NULL))
		ereport(ERROR,
				errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				errmsg("argument \"%s\" must not be NULL", "column"));
	if (!PG_ARGISNULL(ARG_COLUMN))
		policy.tiering_column = NameStr(*PG_GETARG_NAME(ARG_COLUMN));
	if (!PG_ARGISNULL(ARG_KEEP_LOCAL))
		policy.keep_local = PG_GETARG_INTERVAL_P(ARG_KEEP_LOCAL);
	if (!PG_ARGISNULL(ARG_KEEP_LAKE))
		policy.keep_lake = PG_GETARG_INTERVAL_P(ARG_KEEP_LAKE);
	tiering_set_policy(mirror, policy.tiering_column, policy.keep_local, policy.keep_lake,
					   policy.time_zone);
}

void
tiering_choose_transparency(Mirror *mirror, NullableDatum choice, bool is_new)
{
	if (!choice.isnull)
		mirror->is_transparent = DatumGetBool(choice.value);
	else if (is_new && subscription_feed(mirror->source).state != FEED_NONE)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"transparent\" is required for subscribed table \"%s\"",
					   get_rel_name(mirror->source)),
				errhint("Specify transparent => true to keep all rows under the table's name, or transparent => false to keep the cold rows only in the mirror."));
	else if (is_new)
		mirror->is_transparent = true;
	if (!mirror->is_transparent)
		history_reject_archive(mirror->source);
}

/* Moves the cold rows of a mirrored table back, and returns their number. */
Datum
lakefdw_stop_tiering(PG_FUNCTION_ARGS)
{
	Mirror	   *mirror = lock_argument(fcinfo, "lake.stop_tiering()", refresh_lock);

	PG_RETURN_INT64(mirror->tiering_column != NULL ? end_tiering(mirror) : 0);
}

/* Stores the policy that the arguments of lake.set_tiering() describe, and returns its effect. */
static EvictionForecast
store_policy(FunctionCallInfo fcinfo)
{
	Mirror	   *mirror = lock_argument(fcinfo, "lake.set_tiering()", refresh_lock);
	bool		was_tiered = mirror->tiering_column != NULL;
	bool		was_transparent = mirror->is_transparent;
	bool		is_first = mirror->keep_local == NULL && !PG_ARGISNULL(ARG_KEEP_LOCAL) &&
		!mirror_has_cold_rows(mirror);
	MirrorState state;
	EvictionForecast rows;

	mirror = finish_restore(mirror);
	change_policy(fcinfo, mirror);
	if (mirror->keep_local != NULL)
		audit_access(mirror->source, ACL_DELETE);
	if (mirror->keep_lake != NULL)
		audit_access(mirror->target, ACL_DELETE);
	if (!was_tiered)
		mirror_check_tiering_key(mirror, false);
	tiering_choose_transparency(mirror, fcinfo->args[ARG_TRANSPARENT], !was_tiered);
	if (mirror->keep_local != NULL || mirror->keep_lake != NULL || !was_tiered)
		tiering_check_limits(mirror);
	if (mirror->is_transparent && !was_transparent)
		transparency_check_new(mirror);
	/* Counting can be slow, so it precedes the locks that block writers. */
	rows = eviction_forecast(mirror);
	if (!was_tiered)
	{
		ddl_push_snapshot();
		begin_tiering(mirror);
		PopActiveSnapshot();
	}
	mirror_store(mirror);

	/* Only now is the source locked against getting a parent. */
	transparency_check_parents(mirror->source);
	if (!was_transparent && mirror->phase == MIRROR_TIERED)
		gap_partitions_fill(mirror->target, GAP_WITH_ROWS);
	if (mirror->is_transparent && !was_transparent && was_tiered)
	{
		CommandCounterIncrement();
		tiering_verify_keys(mirror->source);
	}
	if (mirror->is_transparent && !was_transparent)
		ereport(NOTICE,
				errmsg("statements that might need cold rows of table \"%s\" will fail while the lake is unreachable",
					   get_rel_name(mirror->source)));
	if (is_first && !mirror->is_transparent)
		tiering_warn_of_constraints(mirror->source);
	state = mirror_state_read(mirror->target, NULL);
	state.tiering.resume_at = state.tiering.expired_at = 0;
	if (state.is_tiered)
		mirror_state_set_tiering(mirror->target, &state.tiering);
	return rows;
}

/* Is transparent => false the only change that the arguments ask for? */
static bool
only_ends_transparency(FunctionCallInfo fcinfo)
{
	return !PG_ARGISNULL(ARG_TRANSPARENT) && !PG_GETARG_BOOL(ARG_TRANSPARENT) &&
		PG_ARGISNULL(ARG_COLUMN) && PG_ARGISNULL(ARG_KEEP_LOCAL) && PG_ARGISNULL(ARG_KEEP_LAKE) &&
		(PG_ARGISNULL(ARG_RESET) || ARR_NDIM(PG_GETARG_ARRAYTYPE_P(ARG_RESET)) == 0);
}

/*
 * Makes a table no longer transparent, without opening the lake table or checking the mirror.  This
 * is the way out if the lake is unreachable or the mirror is damaged.
 */
static void
end_transparency(FunctionCallInfo fcinfo)
{
	Mirror	   *mirror = lock_argument(fcinfo, "lake.set_tiering()", mirror_writer_lock);

	mirror_check_not_nested();
	if (!mirror->is_transparent)
		return;
	history_reject_archive(mirror->source);
	mirror->is_transparent = false;
	mirror_store(mirror);
}

/* Sets, changes or suspends the tiering of a mirrored table.  Refreshes then move the rows. */
Datum
lakefdw_set_tiering(PG_FUNCTION_ARGS)
{
	EvictionForecast rows;

	if (only_ends_transparency(fcinfo))
	{
		end_transparency(fcinfo);
		return inspect_row(fcinfo, (Datum[]) {0, 0}, (bool[]) {true, true});
	}
	rows = store_policy(fcinfo);
	return inspect_row(fcinfo, (Datum[]) {Int64GetDatum(rows.moved), Int64GetDatum(rows.deleted)},
					   (bool[]) {false, false});
}
