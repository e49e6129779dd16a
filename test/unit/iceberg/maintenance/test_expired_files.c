/*
 * Tests for finding the files that only expired snapshots reference.  The
 * tables are built by real commits.
 */
#include "commit_fixture.h"

#include "base/json_scan.h"
#include "iceberg/maintenance/expired_files.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "table/changes.h"
#include "table/format.h"

static const char *
path_of(const Lake *lake, const char *name)
{
	return lake_printf(lake->arena, "%s/data/%s", lake->directory, name);
}

static const WrittenFile *
data(Lake *lake, const char *name)
{
	return lake_data(lake, path_of(lake, name), 10, -1, 1, 10);
}

static int64_t
append(Lake *lake, const char *name)
{
	return lake_append(lake, data(lake, name));
}

/* Remove a data file from main and return the new snapshot ID. */
static int64_t
drop(Lake *lake, const char *name)
{
	return lake_commit(lake, lake_drop(lake_changes(lake),
									   path_of(lake, name)));
}

typedef struct Found
{
	const char *names[64];		/* of data and delete files */
	size_t		count;
	int			counts[TABLE_FILE_KINDS];
} Found;

static void
note_file(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	Found	   *found = arg;

	(void) size;
	found->counts[kind]++;
	if (kind <= TABLE_FILE_EQUALITY_DELETES)
		found->names[found->count++] = strrchr(location, '/') + 1;
}

/* The number of errors that guard() still expects */
static int	expected_errors;

static bool
guard(bool (*read) (void *state), void *state)
{
	for (; expected_errors > 0; expected_errors--)
		CHECK_THROWS(LAKE_ERROR_CORRUPT, "", while (read(state)));
	return read(state);
}

static Found *
collect(Lake *lake, const int64_t *expired, int count)
{
	Found	   *found = lake_alloc(lake->arena, sizeof *found);
	const Expiry expiry = {.snapshot_count = count, .snapshots = expired};

	iceberg_visit_expired(lake->arena, lake->store, lake_head(lake), &expiry, guard, note_file,
						  found);
	return found;
}

static int
compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

/* Overwrite a file, or delete it if "contents" is NULL. */
static void
damage(const char *path, const char *contents)
{
	FILE	   *file;

	CHECK(remove(path) == 0);
	if (contents == NULL)
		return;
	file = fopen(path, "w");
	CHECK(file != NULL && fputs(contents, file) >= 0 && fclose(file) == 0);
}

/* Return the location of a snapshot's manifest list. */
static const char *
list_of(const Lake *lake, int64_t id)
{
	const LakeSnapshot *snapshot = iceberg_find_snapshot(lake->arena,
														 lake_head(lake), id);

	return ((const IcebergSnapshot *) snapshot)->manifest_list;
}

static const char *
manifest_of(const Lake *lake, int64_t id)
{
	size_t		count;

	return manifest_list_read(lake->arena, lake->store,
							  iceberg_find_snapshot(lake->arena,
													lake_head(lake), id),
							  &count)[0].path;
}

/*
 * Describe the result, as in "a b | 2 0 0 2 1 0": the names of data and
 * delete files, then the count for each TableFileKind but metadata files.
 */
static const char *
describe(const Lake *lake, Found *found)
{
	const char *text = "";

	qsort(found->names, found->count, sizeof *found->names, compare);
	for (size_t i = 0; i < found->count; i++)
		text = lake_printf(lake->arena, "%s%s ", text, found->names[i]);
	text = lake_printf(lake->arena, "%s|", text);
	for (int i = 0; i <= TABLE_FILE_STATISTICS; i++)
	{
		if (i != TABLE_FILE_METADATA)
			text = lake_printf(lake->arena, "%s %d", text, found->counts[i]);
	}
	return text;
}

/* ---- reachability ---- */

static void
files_of_retained_snapshots_are_kept(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	int64_t		ids[4];

	ids[0] = append(lake, "a");
	ids[1] = append(lake, "b");
	ids[2] = drop(lake, "a");
	ids[3] = append(lake, "c");
	/* The first two snapshots share the manifest that lists file a. */
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 0 1 0");
	CHECK_STRING(describe(lake, collect(lake, ids + 1, 1)),
				 "| 0 0 0 0 1 0");
	/* File a is live only in those two snapshots. */
	CHECK_STRING(describe(lake, collect(lake, ids, 2)), "a | 1 0 0 1 2 0");
	/* The manifest that records its deletion expires with the third. */
	CHECK_STRING(describe(lake, collect(lake, ids, 3)), "a | 1 0 0 2 3 0");
	CHECK_STRING(describe(lake, collect(lake, ids, 0)), "| 0 0 0 0 0 0");
	/* An unknown snapshot ID is ignored. */
	ids[0] = 42;
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 0 0 0");
}

/* A branch may still need a file that was removed from main. */
static void
files_of_all_refs_are_kept(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	int64_t		ids[3];
	const char *before;

	ids[0] = append(lake, "a");
	before = lake_printf(arena, "\"refs\":{\"main\":{\"snapshot-id\":%lld,",
						 (long long) ids[0]);
	/* Create a snapshot that is reachable only from branch dev. */
	ids[1] = append(lake, "b");
	lake_roll_back(lake, ids[0]);
	lake_edit(lake, before,
			  lake_printf(arena, "\"refs\":{\"dev\":{\"snapshot-id\":%lld,"
						  "\"type\":\"branch\"},\"main\":{\"snapshot-id\":%lld,",
						  (long long) ids[1], (long long) ids[0]));
	drop(lake, "a");
	append(lake, "c");
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 0 1 0");
	CHECK_STRING(describe(lake, collect(lake, ids, 2)),
				 "a b | 2 0 0 2 2 0");
}

static void
puffin_file_is_kept_while_any_vector_is_live(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 3, 0, "");
	const char *vectors = path_of(lake, "vectors");
	const char *a = path_of(lake, "a");
	const char *b = path_of(lake, "b");
	LakeChanges *changes;
	int64_t		ids[4];

	append(lake, "a");
	append(lake, "b");
	changes = lake_changes(lake);
	lake_add(changes, lake_vector(lake, vectors, 2, -1, a, 4));
	lake_add(changes, lake_vector(lake, vectors, 2, -1, b, 44));
	ids[0] = lake_commit(lake, changes);
	/* One of the two deletion vectors is removed with its data file. */
	ids[1] = lake_commit(lake, lake_drop(lake_changes(lake), a));
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 1 1 0");
	ids[2] = lake_commit(lake, lake_drop(lake_changes(lake), b));
	append(lake, "c");
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 1 1 0");
	CHECK_STRING(describe(lake, collect(lake, ids, 2)),
				 "vectors | 0 1 0 3 2 0");
}

static void
delete_files_are_counted_separately(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	const char *a = path_of(lake, "a");
	int64_t		ids[2];

	ids[0] = append(lake, "a");
	ids[1] = lake_commit(lake,
						 lake_add(lake_changes(lake),
								  lake_positions(lake, path_of(lake, "d"), 1,
												 -1, a)));
	lake_commit(lake, lake_drop_deletes(lake_drop(lake_changes(lake), a),
										path_of(lake, "d"), -1));
	CHECK_STRING(describe(lake, collect(lake, ids, 2)), "a d | 1 1 0 2 2 0");
}

/* ---- files that may still be in use ---- */

static void
paths_are_compared_without_scheme(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	const char *a = path_of(lake, "a");
	int64_t		id = append(lake, "a");
	const char *uri = lake_printf(arena, "s3://bucket%s//data/./a",
								  lake->directory);

	drop(lake, "a");
	/* Another writer adds the same file under a different spelling. */
	lake_append(lake, lake_data(lake, uri, 10, -1, 1, 10));
	CHECK_STRING(describe(lake, collect(lake, &id, 1)), "| 0 0 0 1 1 0");
	lake_commit(lake, lake_drop(lake_changes(lake), uri));
	CHECK_STRING(describe(lake, collect(lake, &id, 1)), "| 0 0 0 1 1 0");
	CHECK(strcmp(a, uri) != 0);
}

/* ---- missing and corrupt files ---- */

static void
unreadable_retained_snapshot_is_an_error(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	int64_t		ids[3];
	const char *list;

	ids[0] = append(lake, "a");
	ids[1] = drop(lake, "a");
	ids[2] = append(lake, "b");
	damage(manifest_of(lake, ids[2]), NULL);
	CHECK_THROWS(LAKE_ERROR_MISSING, "manifest \"", collect(lake, ids, 1));
	list = list_of(lake, ids[2]);
	damage(list, "Obj");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "", collect(lake, ids, 2));
	damage(list, NULL);
	CHECK_THROWS(LAKE_ERROR_MISSING, "manifest list", collect(lake, ids, 2));
}

static void
damaged_snapshots_can_expire(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	int64_t		ids[4];
	LakeChanges *changes;

	for (int i = 0; i < 4; i++)
		ids[i] = append(lake, lake_printf(arena, "%c", 'a' + i));
	changes = lake_changes(lake);
	for (int i = 0; i < 4; i++)
		lake_drop(changes, path_of(lake, lake_printf(arena, "%c", 'a' + i)));
	lake_commit(lake, changes);
	CHECK_STRING(describe(lake, collect(lake, ids, 4)),
				 "a b c d | 4 0 0 4 4 0");
	/* Missing files are skipped. */
	damage(manifest_of(lake, ids[0]), NULL);
	damage(list_of(lake, ids[2]), NULL);
	CHECK_STRING(describe(lake, collect(lake, ids, 4)),
				 "b c d | 3 0 0 3 3 0");
	/* Each corrupt file raises one error, after which reading can resume. */
	damage(manifest_of(lake, ids[1]), "Obj");
	damage(list_of(lake, ids[0]), "Obj");
	expected_errors = 2;
	CHECK_STRING(describe(lake, collect(lake, ids, 4)), "c d | 2 0 0 2 2 0");
}

/* ---- statistics files and inline manifests ---- */

static void
statistics_expire_with_their_snapshot(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	int64_t		ids[2];

	ids[0] = append(lake, "a");
	ids[1] = append(lake, "b");
	append(lake, "c");
	lake_edit(lake, "\"metadata-log\":",
			  lake_printf(arena, "\"statistics\":["
						  "{\"snapshot-id\":%lld,\"statistics-path\":\"%s\"},"
						  "{\"snapshot-id\":%lld,\"statistics-path\":\"%s\"},"
						  "{\"snapshot-id\":42,\"statistics-path\":\"%s\"}],"
						  "\"partition-statistics\":["
						  "{\"snapshot-id\":%lld,\"statistics-path\":\"%s\"}],"
						  "\"metadata-log\":",
						  (long long) ids[0], path_of(lake, "s1"),
						  (long long) ids[1], path_of(lake, "s2"),
						  path_of(lake, "s3"),
						  (long long) ids[0], path_of(lake, "p1")));
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 0 1 2");
	/* Two snapshots share one statistics file. */
	lake_edit(lake, path_of(lake, "s2"), path_of(lake, "s1"));
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 0 1 1");
	CHECK_STRING(describe(lake, collect(lake, ids, 2)), "| 0 0 0 0 2 2");
	lake_edit(lake, "\"statistics-path\"", "\"path\"");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "statistics-path",
				 collect(lake, ids, 1));
}

static void
v1_inline_manifests_are_followed(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 1, 0, "");
	int64_t		ids[2];

	ids[0] = append(lake, "a");
	ids[1] = append(lake, "b");
	for (int i = 0; i < 2; i++)
	{
		size_t		count;
		const ManifestFile *manifests =
			manifest_list_read(arena, lake->store,
						   iceberg_find_snapshot(arena, lake_head(lake),
												 ids[i]), &count);
		const char *inlined = lake_printf(arena, "\"manifests\":[\"%s\"",
										  manifests[0].path);

		if (count > 1)
			inlined = lake_printf(arena, "%s,\"%s\"", inlined,
								  manifests[1].path);
		lake_edit(lake, lake_printf(arena, "\"manifest-list\":\"%s\"",
									list_of(lake, ids[i])),
				  lake_printf(arena, "%s]", inlined));
	}
	CHECK_STRING(describe(lake, collect(lake, ids, 1)), "| 0 0 0 0 0 0");
	lake_roll_back(lake, ids[0]);
	CHECK_STRING(describe(lake, collect(lake, ids + 1, 1)),
				 "b | 1 0 0 1 0 0");
}

static const UnitTest tests[] = {
	UNIT(files_of_retained_snapshots_are_kept),
	UNIT(files_of_all_refs_are_kept),
	UNIT(puffin_file_is_kept_while_any_vector_is_live),
	UNIT(delete_files_are_counted_separately),
	UNIT(paths_are_compared_without_scheme),
	UNIT(unreadable_retained_snapshot_is_an_error),
	UNIT(damaged_snapshots_can_expire),
	UNIT(statistics_expire_with_their_snapshot),
	UNIT(v1_inline_manifests_are_followed),
};

UNIT_MAIN(tests)
