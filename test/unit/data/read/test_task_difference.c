/*
 * Tests for finding the rows of a data file that are live under one set of
 * delete files but deleted under another.
 */
#include "unit.h"

#include <limits.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "data/read/read_options.h"
#include "data/read/task_difference.h"
#include "data/read/task_reader.h"
#include "io/location.h"
#include "io/store.h"
#include "local_fixture.h"
#include "table/task.h"
#include "types/batch.h"
#include "types/type.h"

static const int32_t id_key[] = {1};
static const int32_t name_key[] = {2};

/*
 * Deletes for groups.parquet, whose ids 0 to 299 equal their positions.  The
 * trailing comments list what each file deletes.
 */
static const DeleteFile positions = {.kind = DELETE_POSITION,
.path = "/srv/lake/positions.parquet"};	/* 150, 299 */
static const DeleteFile plain = {.kind = DELETE_POSITION,
.path = "/srv/lake/positions_plain.parquet"};	/* 7, 9 */
static const DeleteFile vector = {.kind = DELETE_VECTOR,
	.path = "/srv/lake/vector.bin", .content_size = 50,
.record_count = 5};				/* 1, 3, 5, 7, 9 */

/* Deletes for keys.parquet, which holds (1,a), (2,b), (3,c) and (NULL,d). */
static const DeleteFile eq_id = {.kind = DELETE_EQUALITY,
	.path = "/srv/lake/eq_id.parquet", .equality_count = 1,
.equality_ids = id_key};		/* 1 */
static const DeleteFile eq_null = {.kind = DELETE_EQUALITY,
	.path = "/srv/lake/eq_null.parquet", .equality_count = 1,
.equality_ids = id_key};		/* NULL */
static const DeleteFile eq_name = {.kind = DELETE_EQUALITY,
	.path = "/srv/lake/eq_name.parquet", .equality_count = 1,
.equality_ids = name_key};		/* b */

typedef struct Deletes
{
	int			count;
	const DeleteFile *files[4];
} Deletes;

static ObjectStore *
open_store(LakeArena *arena)
{
	LakePathRules *rules = lake_alloc(arena, sizeof(LakePathRules));
	char		path[PATH_MAX];

	if (realpath("test/data/reader", path) == NULL)
		lake_throw(LAKE_ERROR_MISSING, "run this from the top of the tree");
	path_rules_add_map(arena, rules,
					   lake_printf(arena, "/srv/lake=%s", path));
	return local_store_create(arena, rules);
}

static ScanTask
task_of(const char *path, const Deletes *deletes)
{
	return (ScanTask)
	{
		.path = path, .record_count = -1, .first_row_id = -1,
			.delete_count = deletes->count, .deletes = deletes->files
	};
}

/*
 * List the positions that are live under "before" and deleted under "after".
 */
static const char *
lost(LakeArena *arena, const char *path, Deletes before, Deletes after)
{
	static const LakeType long_type = {.kind = LAKE_LONG};
	static const LakeType text_type = {.kind = LAKE_STRING};
	static LakeField fields[] = {
		{.id = 1, .name = "id", .type = &long_type},
		{.id = 2, .name = "name", .type = &text_type}
	};
	static const LakeSchema schema = {.field_count = 2, .fields = fields};
	TaskReaderOptions options = {.store = open_store(arena),
	.schema = &schema};
	TaskReader *reader = task_reader_create(arena, &options);
	TaskDifference *difference = task_difference_create(arena, &options);
	ScanTask	task = task_of(path, &before);
	ScanTask	other = task_of(path, &after);
	LakeBuffer	out;
	LakeBatch	batch;

	buffer_init(&out, arena);
	task_reader_begin(reader, &task);
	task_difference_apply(difference, reader, &task, &other);
	while (task_reader_next(reader, &batch))
		for (uint32_t i = 0; i < batch.selected_count; i++)
			buffer_printf(&out, "%s%lld", out.len == 0 ? "" : " ",
						  (long long) batch.first_position +
						  batch.selection[i]);
	buffer_append_byte(&out, '\0');
	return (const char *) out.data;
}

#define GROUPS "/srv/lake/groups.parquet"
#define KEYS "/srv/lake/keys.parquet"

static void
previously_deleted_positions_are_excluded(LakeArena *arena)
{
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {0},
					  (Deletes) {1, {&positions}}), "150 299");
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {1, {&positions}},
					  (Deletes) {2, {&positions, &plain}}), "7 9");
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {1, {&plain}},
					  (Deletes) {1, {&vector}}), "1 3 5");
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {2, {&positions, &plain}},
					  (Deletes) {1, {&plain}}), "");
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {1, {&positions}},
					  (Deletes) {0}), "");
}

static void
previously_deleted_keys_are_excluded(LakeArena *arena)
{
	CHECK_STRING(lost(arena, KEYS, (Deletes) {0},
					  (Deletes) {3, {&eq_id, &eq_null, &eq_name}}), "0 1 3");
	CHECK_STRING(lost(arena, KEYS, (Deletes) {1, {&eq_id}},
					  (Deletes) {2, {&eq_id, &eq_name}}), "1");
	/* The order of the delete files does not matter. */
	CHECK_STRING(lost(arena, KEYS, (Deletes) {2, {&eq_id, &eq_name}},
					  (Deletes) {2, {&eq_name, &eq_id}}), "");
	CHECK_STRING(lost(arena, KEYS, (Deletes) {2, {&eq_id, &eq_name}},
					  (Deletes) {1, {&eq_null}}), "3");
}

static void
position_and_equality_deletes_combine(LakeArena *arena)
{
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {1, {&eq_id}},
					  (Deletes) {2, {&plain, &eq_id}}), "7 9");
	/* eq_id had already deleted the row with id 1. */
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {1, {&eq_id}},
					  (Deletes) {2, {&vector, &eq_id}}), "3 5 7 9");
	/* A row that both files delete is reported once. */
	CHECK_STRING(lost(arena, GROUPS, (Deletes) {0},
					  (Deletes) {2, {&vector, &eq_id}}), "1 3 5 7 9");
}

static const UnitTest tests[] = {
	UNIT(previously_deleted_positions_are_excluded),
	UNIT(previously_deleted_keys_are_excluded),
	UNIT(position_and_equality_deletes_combine),
};

UNIT_MAIN(tests)
