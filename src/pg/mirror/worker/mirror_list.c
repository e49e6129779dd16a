/*
 * The view lake.mirrors.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "pg/config/guc.h"
#include "pg/maintenance/launcher.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_status.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/relation/privilege.h"
#include "pg/util/extension_objects.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_mirror_list);

enum
{
	LIST_SOURCE,
	LIST_MIRROR,
	LIST_STATE,
	LIST_QUEUED_ROWS,
	LIST_LAG,
	LIST_LAST_ERROR,
	LIST_BOUNDARY,
	LIST_COLUMNS
};

/* Returns why no worker refreshes mirrors, or NULL.  A standby relies on its primary's. */
static const char *
find_obstacle(void)
{
	const char *obstacle = launcher_find_obstacle();

	if (RecoveryInProgress())
		return NULL;
	if (obstacle == NULL && lake_mirror_interval_ms <= 0)
		return "no worker runs, because lakefdw.mirror_interval is 0";
	return obstacle;
}

/* lake_try callback: calls mirror_check(). */
static void
check_mirror(void *mirror)
{
	mirror_check(mirror);
}

/* Returns the age of the oldest change that may be missing from the lake, or NULL if unknown. */
static NullableDatum
lag_of(const MirrorStatus *status)
{
	TimestampTz now = GetCurrentTimestamp();
	TimestampTz since = Min(Min(status->oldest_entry, status->state.stale_since), now);

	if (!status->state.is_copied || status->queued_rows < 0)
		return (NullableDatum) {.isnull = true};
	return (NullableDatum)
	{
		DirectFunctionCall2(timestamp_mi, TimestampTzGetDatum(now), TimestampTzGetDatum(since))
	};
}

/* Returns what is wrong with the subscription of a mirror's source, or NULL. */
static const char *
describe_feed(const Mirror *mirror, SourceFeed feed)
{
	if (feed.state == FEED_DISABLED)
		return psprintf("subscription \"%s\" is disabled", feed.subscription);
	if (feed.state == FEED_FAILING)
		return psprintf("a worker of subscription \"%s\" is not running; see the server log",
						feed.subscription);
	if (feed.state != FEED_NONE && mirror->keep_local != NULL)
		return psprintf("no rows are evicted, because the source has both keep_local and subscription \"%s\"",
						feed.subscription);
	return NULL;
}

/* Returns the key that the rows of a transparent table violate, or NULL. */
static const char *
describe_violation(const Mirror *mirror)
{
	const char *violation = cold_version_violation(mirror->target, GetActiveSnapshot());

	if (violation == NULL || violation[0] == '\0')
		return NULL;
	return psprintf("%s  Delete or change such rows, and then call lake.refresh_mirrors().",
					violation);
}

/* Returns the column "state" of the view.  obstacle is the result of find_obstacle(). */
static const char *
state_name(const MirrorStatus *status, bool is_damaged, FeedState feed, const char *obstacle)
{
	if (status->mirror.phase == MIRROR_DETACHED)
		return "detached";
	if (status->mirror.phase == MIRROR_RESTORED)
		return "restored";
	if (is_damaged || status->trouble.failures > 0)
		return "failing";
	if (feed == FEED_DISABLED)
		return "subscription_disabled";
	if (feed == FEED_FAILING)
		return "subscription_failing";
	if (feed == FEED_COPYING)
		return "subscription_copying";
	if (feed != FEED_NONE && status->mirror.keep_local != NULL)
		return "failing";
	if (obstacle != NULL)
		return "stopped";
	return status->state.stale != NIL ? "copying" : "active";
}

/*
 * Adds a mirror's row to the view.  The boundary and the last error can reveal values of the
 * source, so only a user who has the owner's privileges and may see all rows gets them.
 */
static void
add_row(ReturnSetInfo *result, MirrorStatus *status, const char *obstacle)
{
	const ErrorData *damage = lake_try(check_mirror, &status->mirror);
	const char *error = damage != NULL ? error_text(damage) : status->trouble.message;
	SourceFeed	feed = subscription_feed(status->mirror.source);
	const char *state = state_name(status, damage != NULL, feed.state, obstacle);
	NullableDatum lag = lag_of(status);
	bool		sees_values = has_privs_of_role(GetUserId(), status->mirror.owner) &&
		!privilege_hides_rows(status->mirror.target, GetUserId());
	Datum		values[LIST_COLUMNS] = {
		[LIST_SOURCE] = ObjectIdGetDatum(status->mirror.source),
		[LIST_MIRROR] = ObjectIdGetDatum(status->mirror.target),
		[LIST_STATE] = CStringGetTextDatum(state),
		[LIST_QUEUED_ROWS] = Int64GetDatum(status->queued_rows),
		[LIST_LAG] = lag.value,
		[LIST_BOUNDARY] = TimestampTzGetDatum(status->state.tiering.boundary)
	};
	bool		nulls[LIST_COLUMNS] = {
		[LIST_SOURCE] = !OidIsValid(status->mirror.source),
		[LIST_QUEUED_ROWS] = status->queued_rows < 0,
		[LIST_LAG] = lag.isnull,
		[LIST_BOUNDARY] = !status->state.is_tiered || !sees_values
	};

	if (error == NULL)
		error = describe_violation(&status->mirror);

	/* An error can contain any value of the source. */
	if (error == NULL || !sees_values)
		error = describe_feed(&status->mirror, feed);
	if (error == NULL)
		error = obstacle;
	nulls[LIST_LAST_ERROR] = error == NULL;
	values[LIST_LAST_ERROR] = error == NULL ? 0 : CStringGetTextDatum(error);
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* Returns the rows of lake.mirrors. */
Datum
lakefdw_mirror_list(PG_FUNCTION_ARGS)
{
	const char *obstacle = find_obstacle();
	ListCell   *cell;

	extension_check_version();
	InitMaterializedSRF(fcinfo, 0);
	foreach(cell, mirror_targets(PG_INT32_MAX))
	{
		MirrorStatus *status = mirror_status_read(lfirst_oid(cell), GetActiveSnapshot(), true);

		if (status != NULL && !history_is_log(lfirst_oid(cell)))
			add_row((ReturnSetInfo *) fcinfo->resultinfo, status, obstacle);
	}
	return (Datum) 0;
}
