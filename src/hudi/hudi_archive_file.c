/*
 * The two formats of the files of Hudi's archived timeline.
 *
 * Before table version 8, they are log files with an Avro record for each state of
 * an action.  From then on, they are Parquet files with a row for each completed
 * action.  Hudi technical specification, "LSM Timeline History".
 */
#include <string.h>

#include "base/text.h"
#include "data/read/delete_scan.h"
#include "hudi/hudi_archive_file.h"
#include "hudi/hudi_log.h"
#include "io/file_slice.h"
#include "parquet/read/footer.h"

static bool
equals(LakeBytes bytes, const char *text)
{
	return bytes.len == strlen(text) && memcmp(bytes.data, text, bytes.len) == 0;
}

static bool
is_replace(LakeBytes kind)
{
	return equals(kind, "replacecommit") || equals(kind, "clustering");
}

static bool
is_commit(LakeBytes kind)
{
	return equals(kind, "commit") || equals(kind, "deltacommit") || is_replace(kind);
}

/* ---- log files ---- */

static void
add_entry(void *arg, LakeBytes record)
{
	HudiArchiveReader *reader = arg;
	HudiArchiveEntry entry = hudi_archive_entry_decode(reader->action_arena, reader->schema, record);

	if (entry.kind != NULL && entry.instant != HUDI_NO_INSTANT && is_commit(text_as_bytes(entry.kind)))
		hudi_replay_add(reader->replay, entry.instant, is_replace(text_as_bytes(entry.kind)), entry.commit);
	for (size_t i = 0; entry.kind != NULL && i < entry.rolled_back.len / sizeof(int64_t); i++)
		hudi_replay_add_rollback(reader->replay, ((const int64_t *) (const void *) entry.rolled_back.data)[i]);
	hudi_replay_add_clean(reader->replay, &entry.cleaned);
	lake_arena_reset(reader->action_arena);
}

static void
set_schema(HudiArchiveReader *reader, LakeBytes text)
{
	if (reader->schema != NULL && equals(text, reader->schema_text))
		return;
	if (reader->schema_arena != NULL)
		lake_arena_destroy(reader->schema_arena);
	reader->schema_arena = lake_arena_create(reader->arena, "Hudi archive schema");
	reader->schema_text = lake_strndup(reader->schema_arena, (const char *) text.data, text.len);
	reader->schema = hudi_archive_entry_schema(reader->schema_arena, text_as_bytes(reader->schema_text));
}

void
hudi_archive_read_log(HudiArchiveReader *reader, LakeArena *arena, InputFile *file)
{
	LakeArena  *scratch = lake_arena_create(arena, "Hudi archive block");
	HudiBlock	block;

	reader->action_arena = lake_arena_create(arena, "Hudi archived action");
	for (uint64_t next = 0; hudi_log_next(scratch, file, &next, &block); lake_arena_reset(scratch))
	{
		lake_check_interrupts();
		if (block.type != HUDI_BLOCK_AVRO || block.schema.data == NULL)
		{
			hudi_replay_add_gap(reader->replay, HUDI_NO_INSTANT);
			continue;
		}
		set_schema(reader, block.schema);
		hudi_log_read_records(scratch, file, &block, add_entry, reader);
	}
}

/* ---- Parquet files ---- */

/* The metadata of one commit can take megabytes. */
#define METADATA_BATCH_ROWS 4

enum
{
	COLUMN_INSTANT,
	COLUMN_COMPLETION,
	COLUMN_ACTION,
	COLUMN_METADATA,
	COLUMN_COUNT
};

typedef struct HistoryReader
{
	HudiReplay *replay;
	LakeArena  *row_arena;
	bool		reads_metadata;
	bool		has_new_actions;
	size_t		action_count;
} HistoryReader;

static LakeBytes
bytes_at(const LakeVector *vector, uint32_t row)
{
	return vector_is_null(vector, row) ? text_as_bytes("") : *(const LakeBytes *) vector_value(vector, row);
}

static int64_t
instant_at(const LakeVector *vector, uint32_t row)
{
	LakeBytes	text = bytes_at(vector, row);

	return hudi_instant_parse((const char *) text.data, text.len);
}

static void
add_row(HistoryReader *reader, int64_t instant, LakeBytes kind, LakeBytes metadata)
{
	LakeArena  *arena = reader->row_arena;
	LakeBuffer	cleaned;

	hudi_replay_add(reader->replay, instant, is_replace(kind),
					is_commit(kind) ? hudi_commit_read_archived(arena, metadata) : NULL);
	if (!is_commit(kind))
	{
		buffer_init(&cleaned, arena);
		hudi_clean_read(arena, file_slice_of_bytes(arena, metadata, "metadata"), &cleaned);
		hudi_replay_add_clean(reader->replay, &cleaned);
	}
	lake_arena_reset(arena);
}

static void
add_rows(void *arg, const LakeVector *const *columns, uint32_t count)
{
	HistoryReader *reader = arg;

	for (uint32_t i = 0; i < count; i++)
	{
		int64_t		instant = instant_at(columns[COLUMN_INSTANT], i);
		LakeBytes	kind = bytes_at(columns[COLUMN_ACTION], i);

		lake_check_interrupts();
		if (instant == HUDI_NO_INSTANT || !(is_commit(kind) || equals(kind, "clean")))
			continue;
		reader->action_count += !reader->reads_metadata;
		if (!hudi_replay_complete(reader->replay, instant, instant_at(columns[COLUMN_COMPLETION], i)))
			continue;
		reader->has_new_actions = true;
		if (reader->reads_metadata)
			add_row(reader, instant, kind, bytes_at(columns[COLUMN_METADATA], i));
	}
}

/* A file that merges earlier ones has no new actions, so its metadata is not read. */
size_t
hudi_archive_read_parquet(HudiArchiveReader *archive, LakeArena *arena, InputFile *file)
{
	static const LakeType string_type = {.kind = LAKE_STRING};
	static const LakeType binary_type = {.kind = LAKE_BINARY};
	static const LakeField fields[COLUMN_COUNT] = {
		{.id = 1, .name = "instantTime", .type = &string_type},
		{.id = 2, .name = "completionTime", .type = &string_type},
		{.id = 3, .name = "action", .type = &string_type},
		{.id = 4, .name = "metadata", .type = &binary_type}
	};
	const LakeField *const columns[COLUMN_COUNT] = {&fields[0], &fields[1], &fields[2], &fields[3]};
	HistoryReader reader = {.replay = archive->replay, .row_arena = lake_arena_create(arena, "Hudi archived action")};
	FileSchema *schema = lake_alloc(arena, sizeof *schema);
	DeleteScan	scan = {.arena = arena, .schema = schema};

	*schema = (FileSchema) {.what = "Hudi archive file", .file = file, .parquet = parquet_file_open(arena, file)};
	file_schema_init(schema, arena, name_mapping_create(arena, fields, COLUMN_COUNT));
	delete_scan_begin(&scan, columns, COLUMN_METADATA);
	delete_scan_all(&scan, add_rows, &reader);
	if (!reader.has_new_actions)
		return reader.action_count;
	reader.reads_metadata = true;
	scan = (DeleteScan) {.arena = arena, .schema = schema, .batch_rows = METADATA_BATCH_ROWS};
	delete_scan_begin(&scan, columns, COLUMN_COUNT);
	delete_scan_all(&scan, add_rows, &reader);
	return reader.action_count;
}
