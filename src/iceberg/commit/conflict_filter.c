/*
 * Matching files of concurrent commits against the filters of our statements.
 */
#include <string.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "compute/predicate_project.h"
#include "compute/transform.h"
#include "iceberg/commit/conflict_filter.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/scan/scan_plan.h"
#include "table/changes.h"
#include "types/type.h"

const char *
conflict_filter_text(const ConflictCheck *check, const ChangeRead *read)
{
	const char *command = read->is_update ? "UPDATE" :
		read->is_truncate ? "TRUNCATE" : "DELETE";
	const char *text;

	if (read->filter == NULL || read->filter->op == PREDICATE_TRUE)
		return lake_printf(check->arena, "that this transaction's %s should "
						   "have seen", command);
	text = predicate_text(check->scratch, read->filter, check->head->schema);
	return lake_printf(check->arena, text[0] == '(' ?
					   "that match %s, the filter of this transaction's %s" :
					   "that match (%s), the filter of this transaction's %s", text, command);
}

typedef struct EntryLookup
{
	ManifestReader *reader;
	const ManifestEntry *entry;
} EntryLookup;

/* An equality delete removes rows whatever its non-key columns contain. */
static bool
entry_bounds(void *arg, int32_t field_id, const LakeType *type,
			 LakeBounds *bounds)
{
	const EntryLookup *file = arg;
	bool		applies = file->entry->content != CONTENT_EQUALITY_DELETES;

	for (int i = 0; !applies && i < file->entry->equality_count; i++)
		applies = file->entry->equality_ids[i] == field_id;
	return applies &&
		manifest_reader_bounds(file->reader, field_id, type, bounds);
}

/* Tests a filter against the entry's partition and column bounds. */
static bool
may_match(const Predicate *filter, LakeArena *arena, ManifestReader *reader,
		  const ManifestEntry *entry)
{
	EntryLookup file = {reader, entry};
	const LakePartitionSpec *spec = manifest_reader_spec(reader);
	TupleLookup lookup = {spec, manifest_reader_partition(reader, arena)};

	return filter == NULL ||
		(predicate_may_match(predicate_project(arena, filter, spec),
							 plan_tuple_bounds, &lookup) &&
		 predicate_may_match(filter, entry_bounds, &file));
}

const ChangeRead *
conflict_match(const ConflictCheck *check, ReadTest test, LakeArena *arena,
			   ManifestReader *reader, const ManifestEntry *entry)
{
	const ChangeSet *changes = check->changes;

	for (int i = 0; i < changes->read_count; i++)
	{
		const ChangeRead *read = &changes->reads[i];

		if (test(read) && may_match(read->filter, arena, reader, entry))
			return read;
	}
	return NULL;
}
