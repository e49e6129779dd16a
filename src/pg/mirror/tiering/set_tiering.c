/*
 * lake.set_tiering(), which stores a mirror's policy in the options of its foreign table.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/eviction.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_set_tiering);

/* With more entries, a list of their keys might not be hashed. */
#define MAX_LISTED_ENTRIES 20000

static void
check_column(const Mirror *mirror, const char *column)
{
	const char *current = mirror_tiering_column(mirror->target);
	AttrNumber	attnum = get_attnum(mirror->source, column);
	Oid			type = attnum > 0 ? getBaseType(get_atttype(mirror->source, attnum)) : InvalidOid;

	if (attnum <= 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("column \"%s\" of relation \"%s\" does not exist",
					   column, get_rel_name(mirror->source)));
	if (type != DATEOID && type != TIMESTAMPOID && type != TIMESTAMPTZOID)
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				errmsg("tiering column \"%s\" must have type date, timestamp or timestamptz", column));
	if (get_attgenerated(mirror->source, attnum) == 'v')
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("tiering column \"%s\" cannot be a virtual generated column", column));
	if (current != NULL && strcmp(current, column) != 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s\" is already tiered by column \"%s\"",
					   get_rel_name(mirror->source), current));
}

/* Returns an interval argument as text, or NULL. */
static const char *
interval_argument(FunctionCallInfo fcinfo, int index, const char *name)
{
	const Interval *value = PG_ARGISNULL(index) ? NULL : PG_GETARG_INTERVAL_P(index);

	if (value == NULL)
		return NULL;
	if (value->month < 0 || value->day < 0 || value->time < 0 ||
		value->month / 12.0 + value->day / 365.0 + value->time / (365.0 * USECS_PER_DAY) > 1000)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("%s must be between 0 and 1000 years", name));
	return DatumGetCString(DirectFunctionCall1(interval_out, PG_GETARG_DATUM(index)));
}

/*
 * Adds the column to a key.  The entries that lack it no longer match a row, so their rows become
 * stale.  Older snapshots see more such entries, and must read the source.
 */
static void
extend_key(const Mirror *mirror, const char *column)
{
	const char *queue = mirror_quoted_name(mirror->queue);
	List	   *key = mirror_columns(mirror->queue);
	const char *list = mirror_column_list_sql(key);
	const char *stale = psprintf("(%s) IN (SELECT %s FROM ONLY %s WHERE %s IS NULL)",
								 list, list, queue, quote_identifier(column));
	int64		entries;
	ListCell   *cell;

	mirror_copy_column(mirror->source, mirror->queue, column);
	PushActiveSnapshot(GetLatestSnapshot());
	entries = mirror_queue_count(mirror, GetActiveSnapshot(), MAX_LISTED_ENTRIES);
	PopActiveSnapshot();

	/* IN finds only the operators of pg_catalog. */
	foreach(cell, key)
	{
		if (entries == MAX_LISTED_ENTRIES ||
			get_atttype(mirror->queue, get_attnum(mirror->queue, strVal(lfirst(cell)))) >= FirstNormalObjectId)
			stale = MIRROR_ALL_ROWS;
	}
	mirror_state_mark_stale(mirror->name, entries == 0 ? MIRROR_NO_ROWS : stale, true);
}

/* Monthly partitions keep compaction from mixing hot rows with cold ones. */
static void
begin_tiering(const Mirror *mirror, const char *column)
{
	LakeRelation *relation = history_open(mirror->target, InvalidOid);
	const LakeTable *table = relation->table;
	TableEvolution evolution = {
		.partition_by = name_to_lake(psprintf("month(%s)", quote_identifier(column)))
	};

	if (table->format->write_options(lake_current_arena(), table)->spec->field_count == 0)
		definition_change_add(relation, &evolution);
	LockRelationOid(mirror->target, AccessExclusiveLock);
	if (get_attnum(mirror->queue, column) == InvalidAttrNumber)
		extend_key(mirror, column);
	mirror_set_option(mirror->target, "tiering_column", column);
	CacheInvalidateRelcacheByRelid(mirror->source);
	mirror_state_set_tiering(mirror->name, &(TieringState) {DT_NOBEGIN});
}

/* Set, change or suspend the tiering of a mirrored table.  Refreshes then move the rows. */
Datum
lakefdw_set_tiering(PG_FUNCTION_ARGS)
{
	const char *column;
	const Mirror *mirror;
	SavedIdentity caller;
	MirrorState state;

	change_check_command("lake.set_tiering()");
	arguments_require(fcinfo, 2);
	column = NameStr(*PG_GETARG_NAME(1));
	mirror = mirror_of_argument(PG_GETARG_OID(0));
	mirror_check(mirror);
	mirror = refresh_lock(mirror->name);
	check_column(mirror, column);
	if (!PG_ARGISNULL(2) && !PG_ARGISNULL(3) &&
		DatumGetBool(DirectFunctionCall2(interval_lt, PG_GETARG_DATUM(3), PG_GETARG_DATUM(2))))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("keep_lake must not be shorter than keep_local"));
	if (!PG_ARGISNULL(2) || mirror_tiering_column(mirror->target) == NULL)
		eviction_check(mirror);
	caller = identity_switch(mirror->owner);
	(void) set_config_option("intervalstyle", "postgres", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, 0, false);
	SPI_connect();
	if (mirror_tiering_column(mirror->target) == NULL)
		begin_tiering(mirror, column);
	mirror_set_option(mirror->target, "keep_local", interval_argument(fcinfo, 2, "keep_local"));
	mirror_set_option(mirror->target, "keep_lake", interval_argument(fcinfo, 3, "keep_lake"));
	state = mirror_state_read(mirror->name, NULL);
	state.tiering.resume_at = state.tiering.expired_at = 0;
	if (state.is_tiered)
		mirror_state_set_tiering(mirror->name, &state.tiering);
	SPI_finish();
	identity_restore(&caller);
	PG_RETURN_VOID();
}
