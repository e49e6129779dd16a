/*
 * Giving the files of a Delta table new deletion vectors.
 *
 * A logical file is a data file together with its vector, so the old one is removed and a new
 * one is added.  The new action must keep the statistics, tags and row ids of the old one.  A
 * loaded version lacks most of those, so the action is read from the log again.
 */
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/random.h"
#include "base/text.h"
#include "delta/log/file_stats.h"
#include "delta/write/delta_vectors.h"
#include "io/location.h"

#define NAME_PREFIX "deletion_vector_"

/* Visits add actions, and replaces those of the files that have a new vector. */
typedef struct VectorWriter
{
	ActionVisitor base;
	DeltaUpdates *updates;
	BytesPool	pool;
	BytesMap	by_path;		/* data file to an element of vectors */
	const WrittenFile **vectors;	/* NULL once it has been added */
	int			missing;
} VectorWriter;

const char *
delta_locate_vectors(LakeArena *arena, const WriteOptions *options)
{
	char		uuid[37];

	random_uuid(uuid);
	return lake_printf(arena, "%s/" NAME_PREFIX "%s.bin", options->table_location, uuid);
}

/* The size excludes the length before the vector and the checksum after it. */
static LakeBytes
describe_vector(LakeArena *arena, const WrittenFile *vector)
{
	uint8_t		uuid[16];

	if (!text_parse_uuid(location_name(vector->path) + strlen(NAME_PREFIX), 36, uuid))
		lake_throw(LAKE_ERROR_INTERNAL, "deletion vector file has no UUID");
	if (vector->content_offset > INT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "deletion vectors of one commit exceed 2 GB");
	return text_as_bytes(lake_printf(arena,
									 "{\"storageType\":\"u\",\"pathOrInlineDv\":\"%s\",\"offset\":%lld,\"sizeInBytes\":%lld,\"cardinality\":%lld}",
									 vector_encode_uuid(arena, uuid),
									 (long long) vector->content_offset,
									 (long long) vector->content_size - 8,
									 (long long) vector->record_count));
}

/* Otherwise readers would answer min() and max() with the values of deleted rows. */
static LakeBytes
loosen_stats(LakeArena *arena, LakeBytes stats)
{
	LakeBuffer	out;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	if (stats_row_count(stats) < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Delta file with a deletion vector has no row count");
	buffer_init(&out, arena);
	buffer_append_byte(&out, '{');
	for (json_scan_begin_object(&scan, stats); json_scan_next_member(&scan, &key, &value);)
	{
		if (!token_is(key, "tightBounds"))
			buffer_printf(&out, "\"%.*s\":%.*s,", (int) key.len, key.data, (int) value.len,
						  value.data);
	}
	buffer_append_text(&out, "\"tightBounds\":false}");
	return (LakeBytes) {out.data, out.len};
}

static void
replace_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *old)
{
	VectorWriter *writer = (VectorWriter *) visitor;
	DeltaUpdates *updates = writer->updates;
	const char *location = action_location(scratch, updates->location, old->uri);
	const WrittenFile **vector = bytes_map_find(&writer->by_path, text_as_bytes(location));
	DeltaAction added;
	DeltaAction removed;

	if (vector == NULL || *vector == NULL)
		return;
	removed = added = action_copy(&writer->pool, old);
	removed.kind = ACTION_REMOVE;
	removed.time_ms = updates->time_ms;
	removed.clustering = (LakeBytes) {0};
	added.vector = describe_vector(updates->arena, *vector);
	added.stats = loosen_stats(updates->arena, added.stats);
	delta_updates_add(updates, removed);
	delta_updates_add(updates, added);
	*vector = NULL;
	writer->missing--;
}

/* Searches the commits, and the checkpoint only if that is still necessary. */
static void
search_log(VectorWriter *writer, LakeArena *scratch, ObjectStore *store, const DeltaTable *head)
{
	const LogCheckpoint *checkpoint;
	LogReplay	replay;

	replay_init(&replay, scratch, store, &head->log, ACTION_BIT(ACTION_ADD));
	replay.protocol = head->definition->protocol_json;
	replay.metadata = head->definition->metadata_json;
	replay_load(&replay, delta_committed_version(head));
	checkpoint = replay.checkpoint;
	replay.checkpoint = NULL;
	replay_visit(&replay, &writer->base);
	replay.checkpoint = checkpoint;
	if (writer->missing > 0)
		replay_visit(&replay, &writer->base);
}

const char *
delta_add_vectors(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head,
				  const ChangeSet *changes)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta deletion vectors");
	VectorWriter writer = {.base = {ACTION_BIT(ACTION_ADD), replace_action}, .updates = updates};
	const char *missing = NULL;

	bytes_pool_init(&writer.pool, updates->arena);
	bytes_map_init(&writer.by_path, scratch);
	writer.vectors = lake_alloc_array(scratch, (size_t) changes->added_count,
									  sizeof *writer.vectors);
	for (int i = 0; i < changes->added_count; i++)
	{
		if (changes->added[i]->kind != WRITTEN_DELETION_VECTOR)
			continue;
		writer.vectors[i] = changes->added[i];
		bytes_map_add(&writer.by_path, text_as_bytes(writer.vectors[i]->referenced_file),
					  &writer.vectors[i]);
		writer.missing++;
	}

	/*
	 * What this transaction has added comes first, because it supersedes the
	 * log.
	 */
	for (size_t i = 0, count = updates->actions.count; writer.missing > 0 && i < count; i++)
	{
		DeltaAction action = *updates->actions.items[i];

		if (action.uri != NULL && action.kind == ACTION_ADD)
			replace_action(&writer.base, scratch, &action);
	}
	if (writer.missing > 0)
		search_log(&writer, scratch, store, head);
	for (int i = 0; i < changes->added_count; i++)
	{
		if (writer.vectors[i] != NULL)
			missing = writer.vectors[i]->referenced_file;
	}
	lake_arena_destroy(scratch);
	return missing;
}
