/*
 * The table properties that give old snapshots the values of rewritten fields.
 *
 * "lakefdw.backfill.FIELD_ID" has a field's value.  A snapshot is older than the
 * backfill if its schema lacks the field.  For a snapshot that cherry-picks such
 * a one, "lakefdw.backfill.snapshot.ID" has the schema id to use instead of its own.
 *
 * A newer file can lack the field too, if it comes from another engine or from
 * lake.add_files().  Its rows are null.  A cherry-pick has both kinds of files, and
 * a comparison of snapshots reads both, so the snapshot that added a file decides.
 */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "table/backfill.h"
#include "table/history.h"

#define SNAPSHOT_INFIX	"snapshot."

struct Backfills
{
	LakeArena  *arena;
	const LakeTable *table;
	int			count;
	KeyValue   *pairs;			/* keys without the prefix, and values */
};

struct BackfillScope
{
	const Backfills *backfills;
	bool		covers_expired; /* are files of expired snapshots old? */
};

const char *
backfill_key(LakeArena *arena, int32_t field_id)
{
	return lake_printf(arena, BACKFILL_PREFIX "%d", (int) field_id);
}

const Backfills *
backfills_load(LakeArena *arena, const LakeTable *table)
{
	int			count;
	const KeyValue *pairs = table->format->properties->list(arena, table, &count);
	Backfills  *backfills = lake_alloc(arena, sizeof *backfills);

	backfills->arena = arena;
	backfills->table = table;
	backfills->pairs = lake_alloc_array(arena, 2 * (size_t) count + 1, sizeof *pairs);
	for (int i = 0; i < count; i++)
	{
		if (strncmp(pairs[i].key, BACKFILL_PREFIX, strlen(BACKFILL_PREFIX)) != 0)
			continue;
		backfills->pairs[backfills->count].key = pairs[i].key + strlen(BACKFILL_PREFIX);
		backfills->pairs[backfills->count++].value = pairs[i].value;
	}
	return backfills->count == 0 ? NULL : backfills;
}

static const char *
find_key(const Backfills *backfills, const char *key)
{
	lake_check_interrupts();
	for (int i = 0; backfills != NULL && i < backfills->count; i++)
	{
		if (strcmp(backfills->pairs[i].key, key) == 0)
			return backfills->pairs[i].value;
	}
	return NULL;
}

static const char *
find_value(const Backfills *backfills, const char *infix, int64_t id)
{
	char		key[40];

	snprintf(key, sizeof key, "%s%lld", infix, (long long) id);
	return find_key(backfills, key);
}

bool
backfills_regenerated(const Backfills *backfills)
{
	return find_key(backfills, &BACKFILL_REGENERATED[strlen(BACKFILL_PREFIX)]) != NULL;
}

bool
backfills_contain(const Backfills *backfills, int32_t field_id)
{
	return find_value(backfills, "", field_id) != NULL;
}

/* Returns the id of the schema that a snapshot's files conform to, or -1. */
static int64_t
files_schema_id(const Backfills *backfills, const LakeSnapshot *snapshot)
{
	const char *linked = find_value(backfills, SNAPSHOT_INFIX, snapshot->id);
	int64_t		id;

	return linked != NULL && snapshot_parse_id(text_as_bytes(linked), &id) ?
		id : snapshot->schema_id;
}

void
backfill_link_snapshot(const Backfills *backfills, LakeArena *arena, int64_t snapshot_id,
					   const LakeSnapshot *source, KeyValue *pair)
{
	pair->key = lake_printf(arena, BACKFILL_PREFIX SNAPSHOT_INFIX "%lld", (long long) snapshot_id);
	pair->value = lake_printf(arena, "%lld", (long long) files_schema_id(backfills, source));
}

/* A schema that is unknown or has been removed counts as old. */
static bool
schema_lacks(const LakeTable *table, int64_t schema_id, int32_t field_id)
{
	for (int i = 0; i < table->schema_count; i++)
	{
		if (table->schemas[i]->id == schema_id)
			return lake_schema_find_id(table->schemas[i], field_id) == NULL;
	}
	return true;
}

static bool
predates(const Backfills *backfills, const LakeSnapshot *snapshot, int32_t field_id)
{
	if (snapshot->schema != NULL)
		return lake_schema_find_id(snapshot->schema, field_id) == NULL;
	return schema_lacks(backfills->table, files_schema_id(backfills, snapshot), field_id);
}

bool
backfills_apply(const Backfills *backfills, const LakeSnapshot *snapshot, LakeField *field)
{
	const char *value = find_value(backfills, "", field->id);
	struct BackfillScope *scope;

	if (value == NULL)
		return false;
	field->initial_default = NULL;
	field->has_unknown_default = false;
	field->default_scope = NULL;
	if (snapshot == NULL || !predates(backfills, snapshot, field->id))
		return false;
	if (strcmp(value, BACKFILL_UNKNOWN) == 0)
		field->has_unknown_default = true;
	else
		field->initial_default = json_parse(backfills->arena, text_as_bytes(value),
											backfill_key(backfills->arena, field->id));
	scope = lake_alloc(backfills->arena, sizeof *scope);
	scope->backfills = backfills;
	scope->covers_expired = snapshot->schema != NULL ||
		schema_lacks(backfills->table, snapshot->schema_id, field->id);
	field->default_scope = scope;
	return true;
}

const LakeField *
backfill_field_in_file(LakeArena *arena, const LakeField *field, const ScanTask *task)
{
	const struct BackfillScope *scope = field->default_scope;
	const LakeSnapshot *origin;
	LakeField  *copy;

	if (scope == NULL)
		return field;
	/* A format that sets snapshot_id finds snapshots without a store. */
	origin = task->snapshot_id == 0 ? NULL :
		table_find_snapshot(arena, scope->backfills->table, NULL, task->snapshot_id);
	if (origin == NULL ? scope->covers_expired : predates(scope->backfills, origin, field->id))
		return field;
	copy = lake_alloc(arena, sizeof *copy);
	*copy = *field;
	copy->initial_default = NULL;
	copy->has_unknown_default = false;
	return copy;
}

/* Is the field in the current schema, or in that of a snapshot that is kept? */
static bool
is_field_kept(const LakeTable *table, const SnapshotIndex *index, const bool *is_expired,
			  int32_t field_id)
{
	int32_t		checked = -1;

	if (lake_schema_find_id(table->schema, field_id) != NULL)
		return true;
	for (size_t i = 0; i < index->count; i++)
	{
		if (is_expired[i] || index->snapshots[i].schema_id == checked)
			continue;
		checked = index->snapshots[i].schema_id;
		if (!schema_lacks(table, checked, field_id))
			return true;
	}
	return false;
}

/* key has no prefix.  One that we do not recognize is needed. */
static bool
is_needed(const LakeTable *table, const SnapshotIndex *index, const bool *is_expired,
		  const char *key)
{
	bool		is_link = strncmp(key, SNAPSHOT_INFIX, strlen(SNAPSHOT_INFIX)) == 0;
	const SnapshotInfo *info;
	int64_t		id;

	if (!snapshot_parse_id(text_as_bytes(is_link ? key + strlen(SNAPSHOT_INFIX) : key), &id))
		return true;
	if (!is_link)
		return id != (int32_t) id || is_field_kept(table, index, is_expired, (int32_t) id);
	info = snapshot_index_find(index, id);
	return info != NULL && !is_expired[info - index->snapshots];
}

const KeyValue *
backfills_expire(const Backfills *backfills, const SnapshotIndex *index,
				 const int64_t *expired, int expired_count, int *count)
{
	LakeArena  *arena = backfills->arena;
	bool	   *is_expired = lake_alloc_array(arena, index->count + 1, sizeof *is_expired);
	KeyValue   *pairs = lake_alloc_array(arena, (size_t) backfills->count, sizeof *pairs);

	for (int i = 0; i < expired_count; i++)
	{
		const SnapshotInfo *info = snapshot_index_find(index, expired[i]);

		if (info != NULL)
			is_expired[info - index->snapshots] = true;
	}
	*count = 0;
	for (int i = 0; i < backfills->count; i++)
	{
		const char *key = backfills->pairs[i].key;

		lake_check_interrupts();
		if (!is_needed(backfills->table, index, is_expired, key))
			pairs[(*count)++].key = lake_printf(arena, BACKFILL_PREFIX "%s", key);
	}
	return pairs;
}
