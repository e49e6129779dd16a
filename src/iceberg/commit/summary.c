/*
 * Building snapshot summaries.
 *
 * A summary counts what the snapshot added and removed, overall and per
 * partition, and has totals that are derived from the parent's. Totals are
 * advisory. Like Iceberg's Java library, we omit a total if the parent's is
 * missing or invalid.
 *
 * Iceberg spec, "Optional Snapshot Summary Fields".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/text.h"
#include "iceberg/commit/summary.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/metadata/partition_path.h"
#include "runtime/array.h"
#include "table/history.h"
#include "table/stored_keys.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>

typedef enum CounterKind
{
	COUNT_FILES_SIZE,
	COUNT_DATA_FILES,
	COUNT_EQUALITY_DELETE_FILES,
	COUNT_POSITION_DELETE_FILES,
	COUNT_DELETE_FILES,
	COUNT_VECTORS,
	COUNT_RECORDS,
	COUNT_POSITION_DELETES,
	COUNT_EQUALITY_DELETES,
	COUNTER_KINDS
} CounterKind;

/* Index into counters[].names and Counters.counts[kind]. */
typedef enum Direction
{
	ADDED,
	REMOVED
} Direction;

static const struct
{
	const char *names[2];
	const char *total;			/* NULL if no total is kept */
}			counters[COUNTER_KINDS] =

{
	[COUNT_FILES_SIZE] = {{"added-files-size", "removed-files-size"},
	"total-files-size"},
	[COUNT_DATA_FILES] = {{"added-data-files", "deleted-data-files"},
	"total-data-files"},
	[COUNT_EQUALITY_DELETE_FILES] = {{"added-equality-delete-files",
	"removed-equality-delete-files"}, NULL},
	[COUNT_POSITION_DELETE_FILES] = {{"added-position-delete-files",
	"removed-position-delete-files"}, NULL},
	[COUNT_DELETE_FILES] = {{"added-delete-files", "removed-delete-files"},
	"total-delete-files"},
	[COUNT_VECTORS] = {{"added-dvs", "removed-dvs"}, NULL},
	[COUNT_RECORDS] = {{"added-records", "deleted-records"}, "total-records"},
	[COUNT_POSITION_DELETES] = {{"added-position-deletes",
	"removed-position-deletes"}, "total-position-deletes"},
	[COUNT_EQUALITY_DELETES] = {{"added-equality-deletes",
	"removed-equality-deletes"}, "total-equality-deletes"},
};

typedef struct Counters
{
	int64_t		counts[COUNTER_KINDS][2];
} Counters;

typedef struct PartitionChange
{
	LakeBytes	path;			/* also NUL-terminated */
	Counters	counters;
} PartitionChange;

struct SnapshotSummary
{
	LakeArena  *arena;
	Counters	counters;
	BytesMap	partitions;		/* path -> PartitionChange */
	LAKE_ARRAY(PartitionChange *) order;
};

SnapshotSummary *
summary_create(LakeArena *arena)
{
	SnapshotSummary *summary = lake_alloc(arena, sizeof *summary);

	summary->arena = arena;
	bytes_map_init(&summary->partitions, arena);
	lake_array_init(&summary->order, arena);
	return summary;
}

/* ---- counting ---- */

/* Adds a number to one counter. */
static void
count(Counters *to, CounterKind kind, Direction direction, int64_t number)
{
	int64_t    *counter = &to->counts[kind][direction];

	/* Ignore unknown or negative values, and saturate on overflow. */
	if (number > 0 && ckd_add(counter, *counter, number))
		*counter = INT64_MAX;
}

static void
add_counters(Counters *to, const Counters *from)
{
	for (int i = 0; i < COUNTER_KINDS; i++)
	{
		count(to, (CounterKind) i, ADDED, from->counts[i][ADDED]);
		count(to, (CounterKind) i, REMOVED, from->counts[i][REMOVED]);
	}
}

/* Counts one delete file: in the total, in the counter "files", and with its records in "rows". */
static void
count_deletes(Counters *to, Direction direction, CounterKind files,
			  CounterKind rows, int64_t record_count)
{
	count(to, COUNT_DELETE_FILES, direction, 1);
	count(to, files, direction, 1);
	count(to, rows, direction, record_count);
}

/* Finds or creates the counters of a partition. path is copied. */
static PartitionChange *
find_partition(SnapshotSummary *summary, const char *path)
{
	LakeBytes	key = text_as_bytes(path);
	PartitionChange *change = bytes_map_find(&summary->partitions, key);

	if (change != NULL)
		return change;
	change = lake_alloc(summary->arena, sizeof *change);
	change->path.data = (const uint8_t *) lake_strdup(summary->arena, path);
	change->path.len = key.len;
	bytes_map_add(&summary->partitions, change->path, change);
	lake_array_append(&summary->order, change);
	return change;
}

/* Adds one file's counts to the overall and per-partition counters. */
static void
add_file(SnapshotSummary *summary, const LakePartitionSpec *spec,
		 const LakeValue *partition, const Counters *file)
{
	LakeArena  *scratch = lake_arena_create(summary->arena, "partition path");
	const char *path = iceberg_partition_path(scratch, spec, partition);

	add_counters(&summary->counters, file);
	add_counters(&find_partition(summary, path)->counters, file);
	lake_arena_destroy(scratch);
}

void
summary_add_file(SnapshotSummary *summary, const WrittenFile *file)
{
	Counters	counts = {0};
	int64_t		size = file->size;

	switch (file->kind)
	{
		case WRITTEN_DATA:
			count(&counts, COUNT_DATA_FILES, ADDED, 1);
			count(&counts, COUNT_RECORDS, ADDED, file->record_count);
			break;
		case WRITTEN_POSITION_DELETES:
			count_deletes(&counts, ADDED, COUNT_POSITION_DELETE_FILES,
						  COUNT_POSITION_DELETES, file->record_count);
			break;
		case WRITTEN_DELETION_VECTOR:
			count_deletes(&counts, ADDED, COUNT_VECTORS,
						  COUNT_POSITION_DELETES, file->record_count);
			/* The Puffin file may hold other vectors as well. */
			size = file->content_size;
			break;
	}
	count(&counts, COUNT_FILES_SIZE, ADDED, size);
	add_file(summary, file->spec, file->partition, &counts);
}

void
summary_add_entry(SnapshotSummary *summary, const IcebergEntry *entry,
				  const LakePartitionSpec *spec, const LakeValue *partition)
{
	Counters	counts = {0};

	count(&counts, COUNT_DATA_FILES, ADDED, 1);
	count(&counts, COUNT_RECORDS, ADDED, entry->record_count);
	count(&counts, COUNT_FILES_SIZE, ADDED, entry->size);
	add_file(summary, spec, partition, &counts);
}

void
summary_remove_entry(SnapshotSummary *summary, const IcebergEntry *entry,
					 const LakePartitionSpec *spec,
					 const LakeValue *partition)
{
	Counters	counts = {0};
	int64_t		size = entry->size;

	switch (entry->content)
	{
		case CONTENT_DATA:
			count(&counts, COUNT_DATA_FILES, REMOVED, 1);
			count(&counts, COUNT_RECORDS, REMOVED, entry->record_count);
			break;
		case CONTENT_POSITION_DELETES:
			if (avro_field_is_word(entry->format, "puffin"))
			{
				count_deletes(&counts, REMOVED, COUNT_VECTORS,
							  COUNT_POSITION_DELETES, entry->record_count);
				size = entry->content_size;
			}
			else
				count_deletes(&counts, REMOVED, COUNT_POSITION_DELETE_FILES,
							  COUNT_POSITION_DELETES, entry->record_count);
			break;
		case CONTENT_EQUALITY_DELETES:
			count_deletes(&counts, REMOVED, COUNT_EQUALITY_DELETE_FILES,
						  COUNT_EQUALITY_DELETES, entry->record_count);
			break;
	}
	count(&counts, COUNT_FILES_SIZE, REMOVED, size);
	add_file(summary, spec, partition, &counts);
}

void
summary_merge(SnapshotSummary *summary, const SnapshotSummary *other)
{
	PartitionChange *const *changes = other->order.items;

	add_counters(&summary->counters, &other->counters);
	for (size_t i = 0; i < other->partitions.count; i++)
		add_counters(&find_partition(summary,
									 (const char *) changes[i]->path.data)->counters,
					 &changes[i]->counters);
}

bool
summary_is_empty(const SnapshotSummary *summary)
{
	return summary->partitions.count == 0;
}

const char *
summary_operation(const SnapshotSummary *summary)
{
	const int64_t (*counts)[2] = summary->counters.counts;
	bool		adds_data = counts[COUNT_DATA_FILES][ADDED] > 0;
	bool		has_deletes = counts[COUNT_DATA_FILES][REMOVED] > 0 ||
		counts[COUNT_DELETE_FILES][ADDED] > 0 ||
		counts[COUNT_DELETE_FILES][REMOVED] > 0;

	if (!has_deletes)
		return "append";
	return adds_data ? "overwrite" : "delete";
}

/* ---- producing key/value pairs ---- */

static void
put(LakeBuffer *pairs, const char *key, const char *value)
{
	KeyValue	pair = {key, value};

	buffer_append(pairs, &pair, sizeof pair);
}

static void
put_number(LakeBuffer *pairs, const char *key, int64_t value)
{
	put(pairs, key, lake_printf(pairs->arena, "%lld", (long long) value));
}

/* Appends an entry for each counter that is not zero. */
static void
put_counters(LakeBuffer *pairs, const Counters *from)
{
	for (int i = 0; i < COUNTER_KINDS; i++)
	{
		for (int j = ADDED; j <= REMOVED; j++)
		{
			if (from->counts[i][j] > 0)
				put_number(pairs, counters[i].names[j], from->counts[i][j]);
		}
	}
}

/* Formats the nonzero counters as "key=value,key=value". */
static const char *
partition_text(LakeArena *arena, const Counters *from)
{
	LakeBuffer	text;

	buffer_init(&text, arena);
	for (int i = 0; i < COUNTER_KINDS; i++)
	{
		for (int j = ADDED; j <= REMOVED; j++)
		{
			if (from->counts[i][j] > 0)
				buffer_printf(&text, "%s%s=%lld", text.len == 0 ? "" : ",",
							  counters[i].names[j],
							  (long long) from->counts[i][j]);
		}
	}
	return buffer_cstring(&text);
}

/* Appends the number of changed partitions and, unless that exceeds limit, the counters of each. */
static void
put_partitions(LakeBuffer *pairs, const SnapshotSummary *summary,
			   int64_t limit)
{
	PartitionChange *const *changes = summary->order.items;
	size_t		changed = summary->partitions.count;

	put_number(pairs, "changed-partition-count", (int64_t) changed);
	if (changed == 0 || (uint64_t) changed > (uint64_t) limit)
		return;
	put(pairs, "partition-summaries-included", "true");
	for (size_t i = 0; i < changed; i++)
		put(pairs, lake_printf(pairs->arena, "partitions.%s",
							   (const char *) changes[i]->path.data),
			partition_text(pairs->arena, &changes[i]->counters));
}

/*
 * Reads one of the parent's totals, which is 0 if there is no parent. Returns
 * false if it is missing or invalid.
 */
static bool
parent_total(const SnapshotInfo *parent, const char *key,
			 int64_t *total)
{
	*total = 0;
	if (parent == NULL)
		return true;
	for (int i = 0; i < parent->summary_count; i++)
	{
		const char *value = parent->summary[i].value;
		char	   *end;

		if (strcmp(parent->summary[i].key, key) != 0 || value == NULL)
			continue;
		errno = 0;
		*total = strtoll(value, &end, 10);
		return end != value && *end == '\0' && errno == 0 && *total >= 0;
	}
	return false;
}

/* Appends the table's new totals, except those that cannot be derived from the parent's. */
static void
put_totals(LakeBuffer *pairs, const SnapshotSummary *summary,
		   const SnapshotInfo *parent)
{
	for (int i = 0; i < COUNTER_KINDS; i++)
	{
		const int64_t *change = summary->counters.counts[i];
		int64_t		total;

		if (counters[i].total != NULL &&
			parent_total(parent, counters[i].total, &total) &&
			!ckd_add(&total, total, change[ADDED]) &&
			!ckd_sub(&total, total, change[REMOVED]) &&
			total >= 0)
			put_number(pairs, counters[i].total, total);
	}
}

/*
 * Are the rows of a parent, which may be NULL, known to satisfy the
 * constraints with this digest?
 */
static bool
satisfies_constraints(const SnapshotInfo *parent, const char *digest)
{
	const char *files = parent == NULL ? "0" : snapshot_summary_value(parent, "total-data-files");
	const char *known = parent == NULL ? NULL : snapshot_summary_value(parent, SUMMARY_CONSTRAINTS);

	return (files != NULL && strcmp(files, "0") == 0) ||
		(known != NULL && strcmp(known, digest) == 0);
}

const KeyValue *
summary_pairs(SnapshotSummary *summary, const SnapshotInfo *parent,
			  int64_t partition_limit, const ManifestCounts *manifests,
			  const KeyValue *extra, int extra_count, int *pair_count)
{
	LakeBuffer	pairs;

	buffer_init(&pairs, summary->arena);
	put_counters(&pairs, &summary->counters);
	put_partitions(&pairs, summary, partition_limit);
	put_totals(&pairs, summary, parent);
	put_number(&pairs, "manifests-created", manifests->created);
	put_number(&pairs, "manifests-kept", manifests->kept);
	put_number(&pairs, "manifests-replaced", manifests->replaced);
	put(&pairs, "engine-name", SUMMARY_OWN_ENGINE);
	for (int i = 0; i < extra_count; i++)
	{
		if (strcmp(extra[i].key, SUMMARY_CONSTRAINTS) != 0 ||
			satisfies_constraints(parent, extra[i].value))
			put(&pairs, extra[i].key, extra[i].value);
	}
	*pair_count = (int) (pairs.len / sizeof(KeyValue));
	return (const KeyValue *) (const void *) pairs.data;
}
