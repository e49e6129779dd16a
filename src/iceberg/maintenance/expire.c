/*
 * Which snapshots and refs of a table are too old to be kept.
 *
 * Refs first: one that stays keeps its snapshot, a branch as many of the
 * ancestors as its age and number say.  What no ref leads to (staged for an
 * audit, rolled back) is kept by age alone.
 *
 * Iceberg spec, "Snapshot Retention Policy"; reference, 10.1.
 */
#include <string.h>

#include "base/bytes.h"
#include "iceberg/maintenance/expire.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/table_history.h"
#include "table/format.h"
#include "table/history.h"

#include <stdlib.h>

#define MAX_SNAPSHOT_AGE_MS ((int64_t) 5 * 24 * 60 * 60 * 1000)

typedef struct Retention
{
	LakeArena  *arena;
	const LakeTable *table;
	const ExpiryRules *rules;
	int64_t		older_than_ms;
	int64_t		retain_last;
	int64_t		max_ref_age_ms;
	const SnapshotIndex *index;
	/* by the place in the index */
	bool	   *is_kept;
	bool	   *is_led_to;		/* by a ref that stays */
	size_t		ref_count;
	const SnapshotRef *refs;
	bool	   *is_gone;		/* of the refs */
} Retention;

/* how long ago or until when; what is longer than time itself is for ever */
static int64_t
before(int64_t now_ms, int64_t age_ms)
{
	int64_t		time;

	return __builtin_sub_overflow(now_ms, age_ms, &time) ? INT64_MIN : time;
}

/* Java refuses numbers of refs that are not positive; here they say nothing */
static int64_t
ref_number(int64_t number, int64_t if_unset)
{
	return number > 0 ? number : if_unset;
}

/* NULL when the snapshot is gone, as the parents of the oldest ones are */
static const SnapshotInfo *
find_parent(const Retention *retention, const SnapshotInfo *info)
{
	return info->has_parent ?
		snapshot_index_find(retention->index, info->parent_id) : NULL;
}

static size_t
place_of(const Retention *retention, const SnapshotInfo *info)
{
	return (size_t) (info - retention->index->snapshots);
}

/* ---- refs ---- */

static bool
ref_stays(const Retention *retention, const SnapshotRef *ref,
		  const SnapshotInfo *head)
{
	int64_t		max_age = ref_number(ref->max_ref_age_ms,
									 retention->max_ref_age_ms);

	return strcmp(ref->name, "main") == 0 ||
		head->timestamp_ms >= before(retention->rules->now_ms, max_age);
}

/* from the head on, until one is both old and one too many */
static void
keep_branch(Retention *retention, const SnapshotRef *ref,
			const SnapshotInfo *info)
{
	int64_t		minimum = ref_number(ref->min_snapshots_to_keep,
									 retention->retain_last);
	int64_t		older_than = ref->max_snapshot_age_ms <= 0 ?
		retention->older_than_ms :
		before(retention->rules->now_ms, ref->max_snapshot_age_ms);

	/* parents that lead in a circle are no more than there are snapshots */
	for (size_t count = 0; info != NULL && count < retention->index->count;
		 count++)
	{
		if ((int64_t) count >= minimum && info->timestamp_ms < older_than)
			break;
		retention->is_kept[place_of(retention, info)] = true;
		info = find_parent(retention, info);
	}
}

/* whatever a branch's rules say of them, its ancestors are no strays */
static void
mark_ancestors(Retention *retention, const SnapshotInfo *info)
{
	while (info != NULL && !retention->is_led_to[place_of(retention, info)])
	{
		retention->is_led_to[place_of(retention, info)] = true;
		info = find_parent(retention, info);
	}
}

static void
keep_refs(Retention *retention)
{
	for (size_t i = 0; i < retention->ref_count; i++)
	{
		const SnapshotRef *ref = &retention->refs[i];
		const SnapshotInfo *head =
			snapshot_index_find(retention->index, ref->snapshot_id);

		lake_check_interrupts();
		retention->is_gone[i] = head == NULL ||
			!ref_stays(retention, ref, head);
		if (retention->is_gone[i])
			continue;
		retention->is_kept[place_of(retention, head)] = true;
		if (ref->is_tag)
			retention->is_led_to[place_of(retention, head)] = true;
		else
		{
			keep_branch(retention, ref, head);
			mark_ancestors(retention, head);
		}
	}
}

static void
keep_young_strays(Retention *retention)
{
	for (size_t i = 0; i < retention->index->count; i++)
	{
		if (!retention->is_led_to[i] &&
			retention->index->snapshots[i].timestamp_ms >=
			retention->older_than_ms)
			retention->is_kept[i] = true;
	}
}

/* ---- snapshots that the caller names ---- */

/* "audit", "main": the refs that stay and are at the snapshot; NULL: none */
static const char *
find_users(const Retention *retention, int64_t id)
{
	LakeBuffer	names;

	buffer_init(&names, retention->arena);
	for (size_t i = 0; i < retention->ref_count; i++)
	{
		if (!retention->is_gone[i] && retention->refs[i].snapshot_id == id)
			buffer_printf(&names, "%s\"%s\"", names.len == 0 ? "" : ", ",
						  retention->refs[i].name);
	}
	if (names.len == 0)
		return NULL;
	buffer_append_byte(&names, '\0');
	return (const char *) names.data;
}

/* false: a ref that stays is at one of them */
static bool
drop_named(Retention *retention, Expiry *expiry)
{
	const ExpiryRules *rules = retention->rules;

	for (int i = 0; i < rules->named_count; i++)
	{
		LakeSelector selector = {
			.kind = LAKE_SELECT_SNAPSHOT,
			.snapshot_id = rules->named[i]
		};
		const SnapshotInfo *info =
			snapshot_index_find(retention->index, rules->named[i]);

		/* it says which ones there are */
		if (info == NULL)
			(void) iceberg_resolve(retention->arena, retention->table,
								   &selector);
		expiry->needed_by = find_users(retention, rules->named[i]);
		if (expiry->needed_by != NULL)
		{
			expiry->needed_id = rules->named[i];
			return false;
		}
		retention->is_kept[place_of(retention, info)] = false;
	}
	return true;
}

/* ---- the result ---- */

static int
compare_times(const void *a, const void *b)
{
	const SnapshotInfo *left = *(const SnapshotInfo *const *) a;
	const SnapshotInfo *right = *(const SnapshotInfo *const *) b;

	if (left->timestamp_ms != right->timestamp_ms)
		return left->timestamp_ms > right->timestamp_ms ? 1 : -1;
	return (left->id > right->id) - (left->id < right->id);
}

static void
list_snapshots(const Retention *retention, Expiry *expiry)
{
	const SnapshotIndex *index = retention->index;
	const SnapshotInfo **gone =
		lake_alloc_array(retention->arena, index->count + 1, sizeof *gone);
	int64_t    *ids;
	int			count = 0;

	for (size_t i = 0; i < index->count; i++)
	{
		if (!retention->is_kept[i])
			gone[count++] = &index->snapshots[i];
	}
	if (count == 0)
		return;
	qsort(gone, (size_t) count, sizeof *gone, compare_times);
	ids = lake_alloc_array(retention->arena, (size_t) count, sizeof *ids);
	for (int i = 0; i < count; i++)
		ids[i] = gone[i]->id;
	expiry->snapshot_count = count;
	expiry->snapshots = ids;
	expiry->newest_ms = gone[count - 1]->timestamp_ms;
}

static void
list_refs(const Retention *retention, Expiry *expiry)
{
	const char **names = lake_alloc_array(retention->arena,
										  retention->ref_count + 1,
										  sizeof *names);

	for (size_t i = 0; i < retention->ref_count; i++)
	{
		if (retention->is_gone[i])
			names[expiry->ref_count++] = retention->refs[i].name;
	}
	expiry->refs = names;
}

const Expiry *
iceberg_find_expired(LakeArena *arena, const LakeTable *table,
					 const ExpiryRules *rules)
{
	Retention	retention = {.arena = arena, .table = table, .rules = rules};
	Expiry	   *expiry = lake_alloc(arena, sizeof *expiry);
	int64_t		max_age =
		iceberg_property_int64(table, "history.expire.max-snapshot-age-ms", 0,
						   MAX_SNAPSHOT_AGE_MS);
	int64_t		minimum =
		iceberg_property_int64(table, "history.expire.min-snapshots-to-keep",
						   0, 1);

	retention.older_than_ms = rules->older_than_ms != ICEBERG_NONE ?
		rules->older_than_ms : before(rules->now_ms, max_age);
	retention.retain_last = rules->retain_last > 0 ? rules->retain_last :
		minimum;
	retention.max_ref_age_ms =
		iceberg_property_int64(table, "history.expire.max-ref-age-ms", 0,
							   INT64_MAX);
	retention.index = iceberg_index_snapshots(arena, table);
	retention.refs = iceberg_refs(arena, table, &retention.ref_count);
	retention.is_kept = lake_alloc_array(arena, retention.index->count + 1,
										 sizeof(bool));
	retention.is_led_to = lake_alloc_array(arena, retention.index->count + 1,
										   sizeof(bool));
	retention.is_gone = lake_alloc_array(arena, retention.ref_count + 1,
										 sizeof(bool));
	keep_refs(&retention);
	keep_young_strays(&retention);
	if (!drop_named(&retention, expiry))
		return expiry;
	list_snapshots(&retention, expiry);
	list_refs(&retention, expiry);
	return expiry;
}

bool
iceberg_allows_deletion(const LakeTable *table)
{
	return iceberg_property_bool(table, "gc.enabled", true);
}
