/*
 * Deciding which snapshots another engine has added in one commit.
 *
 * PyIceberg's overwrite() and upsert(), DuckDB's MERGE and transactions, and the transactions of
 * Iceberg's Java library add a series of snapshots at once.  No field says so, but the logs do:
 *
 * - The Java library, and thus most REST catalogs, leaves all but the last snapshot of a commit out
 * of "snapshot-log".  The entry of a new snapshot has that snapshot's time, while a fast-forward
 * has its own.
 *
 * - If PyIceberg writes the metadata itself, as with its SQL, Glue and Hive catalogs, it logs every
 * snapshot.  But it gives each version in "metadata-log" the exact time of its last snapshot.
 *
 * - Other versions have the time of the catalog's clock, which proves nothing.  So for a branch,
 * and for a time that "metadata-log" no longer covers, we look into the earlier metadata files.
 *
 * If those are gone too, only the operations can suggest that snapshots belong together.
 */
#include <stdio.h>
#include <string.h>

#include "base/bytes_map.h"
#include "base/sort.h"
#include "base/text.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/snapshot_bond.h"
#include "iceberg/metadata/table_history.h"
#include "io/location.h"
#include "table/lineage/history_view.h"
#include "table/lineage/lineage.h"

/* History segments are opened this far around a snapshot, to find the rest of its commit. */
#define SEGMENT_MARGIN_MS (INT64_C(10) * 60 * 1000)

/* The most metadata logs that we follow into the past.  Each usually covers 100 versions. */
#define MAX_OLDER_LOGS 8

/* The most metadata files that we search for a snapshot, in case of skewed clocks */
#define MAX_SEARCHED_FILES 4

/* An upsert's inserted rows are taken to follow its updated ones within this time. */
#define MAX_UPSERT_PAUSE_MS (INT64_C(60) * 1000)

/* What is known about a snapshot of the index */
typedef struct SnapshotFacts
{
	const SnapshotInfo *successor;	/* the child that was made next, or NULL */
	const SnapshotLogEntry *entry;	/* its first in the log, or NULL */
} SnapshotFacts;

/* CommitFinder.state */
typedef struct BondEvidence
{
	CommitFinder finder;
	const SnapshotIndex *index;
	SnapshotFacts *facts;		/* in the order of the index */
	int64_t		log_start_ms;
	size_t		version_count;
	int64_t    *versions;		/* their times, sorted; with the current one */
	bool		has_catalog_clock;	/* see uses_catalog_clock() */
	BytesMap	files;			/* from locations to earlier LakeTables */
} BondEvidence;

/* The number in the name is that of the attempt, which the Java library counts from 1. */
const char *
snapshot_pyiceberg_uuid(const SnapshotInfo *info)
{
	const char *name = info->manifest_list == NULL ? "" : location_name(info->manifest_list);
	char		prefix[48];
	size_t		length = (size_t) snprintf(prefix, sizeof prefix, "snap-%lld-0-",
										   (long long) info->id);

	return !snapshot_is_own(info) && strncmp(name, prefix, length) == 0 &&
		strlen(name) == length + COMMIT_UUID_LENGTH + strlen(".avro") ? name + length : NULL;
}

/* ---- collecting the evidence ---- */

static SnapshotFacts *
facts_of(const BondEvidence *evidence, const SnapshotInfo *info)
{
	return &evidence->facts[info - evidence->index->snapshots];
}

static const SnapshotInfo *
parent_of(const BondEvidence *evidence, const SnapshotInfo *info)
{
	return info->has_parent ? snapshot_index_find(evidence->index, info->parent_id) : NULL;
}

/*
 * Could a child have been made in its parent's commit?  In format version 1, all sequence numbers
 * are 0.
 */
static bool
may_succeed(const SnapshotInfo *parent, const SnapshotInfo *child)
{
	if (snapshot_is_own(parent) || snapshot_is_own(child) || parent->segment != NULL ||
		child->segment != NULL || child->timestamp_ms < parent->timestamp_ms)
		return false;
	if (child->sequence_number > 0)
		return child->sequence_number - 1 == parent->sequence_number;
	return parent->sequence_number == 0 &&
		(child->timestamp_ms > parent->timestamp_ms ||
		 snapshot_summary_value(child, SUMMARY_TRANSACTION) != NULL);
}

static void
find_successors(BondEvidence *evidence)
{
	for (size_t i = 0; i < evidence->index->count; i++)
	{
		const SnapshotInfo *child = &evidence->index->snapshots[i];
		const SnapshotInfo *parent = parent_of(evidence, child);
		SnapshotFacts *facts;

		lake_check_interrupts();
		if (parent == NULL || !may_succeed(parent, child))
			continue;
		facts = facts_of(evidence, parent);
		if (facts->successor == NULL || child->timestamp_ms < facts->successor->timestamp_ms)
			facts->successor = child;
	}
}

static void
read_snapshot_log(BondEvidence *evidence, const HistoryView *view)
{
	size_t		count;
	const SnapshotLogEntry *log = view_log(evidence->finder.arena, view, &count);

	evidence->log_start_ms = count == 0 ? INT64_MAX : log[0].timestamp_ms;
	for (size_t i = count; i-- > 0;)
	{
		const SnapshotInfo *info = snapshot_index_find(evidence->index, log[i].snapshot_id);

		if (info != NULL)
			facts_of(evidence, info)->entry = &log[i];
	}
}

static int
compare_times(const void *a, const void *b)
{
	int64_t		left = *(const int64_t *) a;
	int64_t		right = *(const int64_t *) b;

	return (left > right) - (left < right);
}

/* Returns the time of the first version that is not before a time, or INT64_MAX. */
static int64_t
next_version(const BondEvidence *evidence, int64_t time_ms)
{
	size_t		at = LOWER_BOUND(size_t, i, evidence->version_count,
								 evidence->versions[i] < time_ms);

	return at < evidence->version_count ? evidence->versions[at] : INT64_MAX;
}

/* Does a version have the exact time of a snapshot, which was then the last of its commit? */
static bool
ends_version(const BondEvidence *evidence, const SnapshotInfo *info)
{
	return next_version(evidence, info->timestamp_ms) == info->timestamp_ms;
}

/* Does the metadata log show that a catalog, and not PyIceberg, writes the metadata for it? */
static bool
uses_catalog_clock(const BondEvidence *evidence)
{
	bool		has_any = false;

	for (size_t i = 0; i < evidence->index->count; i++)
	{
		const SnapshotInfo *info = &evidence->index->snapshots[i];

		if (info->timestamp_ms < evidence->versions[0] || snapshot_pyiceberg_uuid(info) == NULL)
			continue;
		if (ends_version(evidence, info))
			return false;
		has_any = true;
	}
	return has_any;
}

static void
read_metadata_log(BondEvidence *evidence)
{
	const CommitFinder *finder = &evidence->finder;
	size_t		count;
	const MetadataLogEntry *log = iceberg_metadata_log(finder->arena, finder->table, &count);

	evidence->version_count = count + 1;
	evidence->versions = lake_alloc_array(finder->arena, count + 1, sizeof(int64_t));
	for (size_t i = 0; i < count; i++)
		evidence->versions[i] = log[i].timestamp_ms;
	evidence->versions[count] = iceberg_last_updated_ms(finder->table);
	lake_sort(evidence->versions, count + 1, sizeof(int64_t), compare_times);
	evidence->has_catalog_clock = uses_catalog_clock(evidence);
}

/* Reads the table's metadata, and its history segments around a time. */
static BondEvidence *
collect_evidence(const CommitFinder *finder, int64_t time_ms)
{
	LakeArena  *arena = finder->arena;
	BondEvidence *evidence = lake_alloc(arena, sizeof *evidence);
	HistoryPeriod period = {
		.since_ms = time_ms > SEGMENT_MARGIN_MS ? time_ms - SEGMENT_MARGIN_MS : time_ms,
		.until_ms = time_ms < INT64_MAX - SEGMENT_MARGIN_MS ? time_ms + SEGMENT_MARGIN_MS : time_ms
	};
	const HistoryView *view = history_view(arena, finder->table, finder->store, period);

	evidence->finder = *finder;
	evidence->index = snapshot_index_build(arena, view_snapshots(arena, view));
	evidence->facts = lake_alloc_array(arena, evidence->index->count + 1, sizeof(SnapshotFacts));
	bytes_map_init(&evidence->files, arena);
	find_successors(evidence);
	read_snapshot_log(evidence, view);
	read_metadata_log(evidence);
	return evidence;
}

/* ---- earlier metadata files ---- */

/* Returns an earlier version, or NULL if its file is gone, or if the table has moved since. */
static const LakeTable *
read_version(BondEvidence *evidence, const char *location)
{
	LakeArena  *arena = evidence->finder.arena;
	const char *current = evidence->finder.table->metadata_location;
	LakeTable  *version = bytes_map_find(&evidence->files, text_as_bytes(location));
	LakeBytes	text;

	if (version != NULL)
		return version;
	if (current != NULL &&
		strcmp(location_parent(arena, location), location_parent(arena, current)) != 0)
		return NULL;
	text = iceberg_find_metadata_text(arena, evidence->finder.store, location);
	if (text.len == 0)
		return NULL;
	version = iceberg_metadata_parse(arena, text, location);
	bytes_map_add(&evidence->files, text_as_bytes(location), version);
	return version;
}

/* Returns a version whose metadata log begins before a snapshot, or NULL. */
static const LakeTable *
find_covering_version(BondEvidence *evidence, const SnapshotInfo *info)
{
	const LakeTable *version = evidence->finder.table;
	const char *deletes = properties_get_if_valid(version,
												  "write.metadata.delete-after-commit.enabled");
	bool		keeps_files = !strings_equal(deletes, "true");

	for (int64_t remaining = MAX_OLDER_LOGS; version != NULL; remaining--)
	{
		size_t		count;
		const MetadataLogEntry *log = iceberg_metadata_log(evidence->finder.arena, version,
														   &count);
		int64_t		distance = info->sequence_number <= 0 ? 0 :
			iceberg_table(version)->last_sequence_number / 3 - info->sequence_number / 3;

		if (count > 0 && log[0].timestamp_ms < info->timestamp_ms)
			return version;

		/* Give up early if even commits of three snapshots would be too many. */
		if (count == 0 || !keeps_files || remaining == 0 || distance > remaining * (int64_t) count)
			return NULL;
		version = read_version(evidence, log[0].file);
	}
	return NULL;
}

/*
 * Finds the first metadata file that has a snapshot, and checks whether that also has its child.
 * Returns if_unknown if the files do not tell.
 */
static SnapshotBond
consult_files(BondEvidence *evidence, const SnapshotInfo *parent, const SnapshotInfo *child,
			  SnapshotBond if_unknown)
{
	const CommitFinder *finder = &evidence->finder;
	const LakeTable *newest = finder->is_quick || finder->store == NULL ? NULL :
		find_covering_version(evidence, parent);
	const MetadataLogEntry *log;
	size_t		count;
	size_t		first = 0;

	if (newest == NULL)
		return if_unknown;
	log = iceberg_metadata_log(finder->arena, newest, &count);
	while (first + 1 < count && log[first + 1].timestamp_ms < parent->timestamp_ms)
		first++;
	for (size_t i = first; i <= count && i < first + MAX_SEARCHED_FILES; i++)
	{
		const LakeTable *version = i < count ? read_version(evidence, log[i].file) : newest;

		if (version == NULL)
			break;
		if (snapshot_find_text(version, parent->id).len == 0)
			continue;
		if (snapshot_find_text(version, child->id).len == 0)
			return BOND_NONE;
		return i > first ? BOND_PROVEN : if_unknown;
	}
	return if_unknown;
}

/* ---- weighing the evidence ---- */

/* Does a snapshot remove rows, and its child add some, as in an overwrite? */
static bool
is_replacement(const SnapshotInfo *parent, const SnapshotInfo *child)
{
	return (snapshot_has_operation(parent, "delete") ||
			snapshot_has_operation(parent, "overwrite")) && snapshot_has_operation(child, "append");
}

/*
 * Judges by the operations alone.  The engines that use the Java library make one snapshot for a
 * statement.  PyIceberg's upsert() is an overwrite and a further append.
 */
static SnapshotBond
guess_bond(const BondEvidence *evidence, const SnapshotInfo *parent, const SnapshotInfo *child)
{
	const SnapshotInfo *earlier = parent_of(evidence, parent);
	bool		may_end_upsert = earlier != NULL && snapshot_pyiceberg_uuid(earlier) != NULL &&
		is_replacement(earlier, parent) && snapshot_has_operation(child, "append") &&
		(uint64_t) child->timestamp_ms - (uint64_t) parent->timestamp_ms < MAX_UPSERT_PAUSE_MS;

	if (snapshot_summary_value(parent, "iceberg-version") != NULL ||
		snapshot_summary_value(child, "iceberg-version") != NULL)
		return BOND_NONE;
	return is_replacement(parent, child) || may_end_upsert ? BOND_POSSIBLE : BOND_NONE;
}

/* Returns the first of a snapshot and its successors that passes a test, or NULL. */
static const SnapshotInfo *
find_first(const BondEvidence *evidence, const SnapshotInfo *info,
		   bool (*test) (const BondEvidence *, const SnapshotInfo *))
{
	for (size_t steps = 0; info != NULL && steps < evidence->index->count; steps++)
	{
		lake_check_interrupts();
		if (test(evidence, info))
			return info;
		info = facts_of(evidence, info)->successor;
	}
	return NULL;
}

static bool
is_logged(const BondEvidence *evidence, const SnapshotInfo *info)
{
	return facts_of(evidence, info)->entry != NULL;
}

/* Did the commit that added a snapshot make it the current one? */
static bool
was_added_to_main(const BondEvidence *evidence, const SnapshotInfo *info)
{
	return is_logged(evidence, info) &&
		facts_of(evidence, info)->entry->timestamp_ms == info->timestamp_ms;
}

/* Is a snapshot followed by a version before its successor is made, or is there none at all? */
static bool
precedes_version(const BondEvidence *evidence, const SnapshotInfo *info)
{
	const SnapshotInfo *successor = facts_of(evidence, info)->successor;

	return successor == NULL ||
		next_version(evidence, info->timestamp_ms) < successor->timestamp_ms;
}

/*
 * Judges by the metadata log, for snapshots about which the snapshot log says nothing.
 * is_pyiceberg means that it would have, unless PyIceberg has written the metadata.
 */
static SnapshotBond
weigh_versions(BondEvidence *evidence, const SnapshotInfo *parent, const SnapshotInfo *child,
			   bool is_pyiceberg)
{
	SnapshotBond guess = guess_bond(evidence, parent, child);
	const SnapshotInfo *last;
	bool		is_exact;

	if (ends_version(evidence, parent))
		return BOND_NONE;
	if (evidence->versions[0] > parent->timestamp_ms)
	{
		if (is_pyiceberg && evidence->has_catalog_clock && guess == BOND_NONE)
			return BOND_NONE;
		return consult_files(evidence, parent, child, guess);
	}
	last = find_first(evidence, child, precedes_version);
	is_exact = last != NULL && ends_version(evidence, last);
	if (is_pyiceberg && !is_exact)
		return BOND_NONE;

	/* A version in between can be due to an unrelated change, such as a tag. */
	if (precedes_version(evidence, parent))
		return is_exact ? consult_files(evidence, parent, child, guess) :
			guess == BOND_NONE ? BOND_NONE : consult_files(evidence, parent, child, BOND_NONE);
	return is_exact ? BOND_PROVEN : consult_files(evidence, parent, child, BOND_POSSIBLE);
}

static SnapshotBond
weigh_evidence(BondEvidence *evidence, const SnapshotInfo *parent, const SnapshotInfo *child)
{
	const char *record = snapshot_summary_value(parent, SUMMARY_TRANSACTION);
	const SnapshotLogEntry *entry = facts_of(evidence, parent)->entry;
	const SnapshotInfo *logged;

	/* Our REST service marks the snapshots of a multi-table transaction. */
	if (record != NULL && parent->timestamp_ms == child->timestamp_ms &&
		strings_equal(record, snapshot_summary_value(child, SUMMARY_TRANSACTION)))
		return BOND_PROVEN;

	/* Did main have the parent first, and not only after a later rollback? */
	logged = find_first(evidence, child, is_logged);
	if (entry != NULL && (logged == NULL || entry < facts_of(evidence, logged)->entry))
	{
		if (!was_added_to_main(evidence, parent) || !was_added_to_main(evidence, child) ||
			snapshot_pyiceberg_uuid(parent) == NULL || snapshot_pyiceberg_uuid(child) == NULL)
			return BOND_NONE;
		return weigh_versions(evidence, parent, child, true);
	}
	if (logged != NULL && was_added_to_main(evidence, logged) &&
		evidence->log_start_ms <= parent->timestamp_ms && !ends_version(evidence, parent))
		return BOND_PROVEN;
	return weigh_versions(evidence, parent, child, false);
}

/* Returns a snapshot of the evidence, which may be NULL, unless a segment stands in for it. */
static const SnapshotInfo *
find_known(const BondEvidence *evidence, int64_t id)
{
	const SnapshotInfo *info = evidence == NULL ? NULL : snapshot_index_find(evidence->index, id);

	return info != NULL && info->segment == NULL ? info : NULL;
}

SnapshotBond
iceberg_find_bond(CommitFinder *finder, int64_t id, int64_t *child_id)
{
	const SnapshotInfo *parent = find_known(finder->state, id);
	const SnapshotInfo *child;

	if (parent == NULL)
	{
		LakeArena  *holder = lake_arena_create(finder->arena, "lake snapshot");
		LakeBytes	text = snapshot_fetch_text(holder, finder->table, finder->store, id);
		const SnapshotInfo *info = text.len == 0 ? NULL : snapshot_info_read(holder, text);

		/*
		 * Each of our own snapshots is complete, so the history is not
		 * needed.
		 */
		if (info != NULL && !snapshot_is_own(info))
		{
			finder->state = collect_evidence(finder, info->timestamp_ms);
			parent = find_known(finder->state, id);
		}
		lake_arena_destroy(holder);
	}
	child = parent == NULL ? NULL : facts_of(finder->state, parent)->successor;
	if (child == NULL)
		return BOND_NONE;
	*child_id = child->id;
	return weigh_evidence(finder->state, parent, child);
}
