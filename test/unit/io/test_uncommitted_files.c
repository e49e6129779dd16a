/*
 * Tests for writing, syncing and discarding a transaction's uncommitted files.
 *
 * Each test gets a temporary directory, in which only the subdirectory "lake"
 * is allowed.
 */
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "local_fixture.h"
#include "memory_store.h"
#include "unit.h"

typedef struct Scratch
{
	char	   *top;			/* the test's directory */
	char	   *lake;			/* top/lake, the allowed directory */
	LakePathRules rules;
	ObjectStore *store;
} Scratch;

static void
remove_scratch(void *arg)
{
	char		command[256];

	snprintf(command, sizeof command, "chmod -R u+w '%s'; rm -rf '%s'",
			 (char *) arg, (char *) arg);
	if (system(command) != 0)
		abort();
}

static Scratch *
scratch(LakeArena *arena)
{
	Scratch    *s = lake_alloc(arena, sizeof *s);
	const char *tmp = getenv("TMPDIR");

	s->top = lake_printf(arena, "%s/lake_unit_XXXXXX",
						 tmp == NULL ? "/tmp" : tmp);
	if (mkdtemp(s->top) == NULL)
		abort();
	lake_defer(arena, remove_scratch, s->top);
	s->lake = lake_printf(arena, "%s/lake", s->top);
	if (mkdir(s->lake, 0750) != 0)
		abort();
	path_rules_allow(arena, &s->rules, s->lake);
	s->store = local_store_create(arena, &s->rules);
	s->store->durable = true;
	s->store->uncommitted = uncommitted_create(arena);
	return s;
}

static char *
at(LakeArena *arena, const Scratch *s, const char *name)
{
	return lake_printf(arena, "%s/%s", s->lake, name);
}

static LakeBytes
bytes(const char *text)
{
	LakeBytes	result = {(const uint8_t *) text, strlen(text)};

	return result;
}

static bool
exists(const char *path)
{
	return access(path, F_OK) == 0;
}

static int
count_entries(const char *path)
{
	DIR		   *dir = opendir(path);
	int			count = 0;

	while (dir != NULL && readdir(dir) != NULL)
		count++;
	if (dir != NULL)
		closedir(dir);
	return count - 2;
}

static bool
reads_as(LakeArena *arena, ObjectStore *store, const char *location,
		 const char *text)
{
	InputFile  *file = lake_file_open(store, arena, location, "file");
	LakeBytes	found = lake_file_read_all(file, arena, 1 << 20);

	return found.len == strlen(text) &&
		memcmp(found.data, text, found.len) == 0;
}

static void
file_becomes_visible_after_sync(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = at(arena, s, "a/b/c.parquet");

	lake_store_put(s->store, path, bytes("hello"));
	CHECK(!exists(path));
	CHECK(reads_as(arena, s->store, path, "hello"));
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK(exists(path));
	CHECK_INT(count_entries(at(arena, s, "a/b")), 1);
	CHECK(reads_as(arena, s->store, path, "hello"));
}

static void
writes_of_any_size_are_concatenated(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = at(arena, s, "big");
	OutputFile *output = lake_output_create(s->store, path);
	size_t		size = 0;
	LakeBytes	all;

	for (size_t chunk = 1; chunk < 600000; chunk = chunk * 3 + 1)
	{
		uint8_t    *data = lake_alloc(arena, chunk);

		for (size_t i = 0; i < chunk; i++)
			data[i] = (uint8_t) ((size + i) * 7);
		lake_output_write(output, data, chunk);
		size += chunk;
		CHECK_INT(lake_output_size(output), size);
	}
	lake_output_finish(output);
	uncommitted_sync(s->store, s->store->uncommitted);
	all = lake_file_read_all(lake_file_open(s->store, arena, path, "file"),
							 arena, 1 << 24);
	CHECK_INT(all.len, size);
	for (size_t i = 0; i < all.len && i < size; i++)
	{
		if (all.data[i] != (uint8_t) (i * 7))
		{
			CHECK_INT(all.data[i], (uint8_t) (i * 7));
			break;
		}
	}
}

static void
existing_file_is_not_overwritten(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	Scratch    *other = lake_alloc(arena, sizeof *other);
	char	   *path = at(arena, s, "v2.metadata.json");
	char	   *second = at(arena, s, "another");

	*other = *s;
	other->store = local_store_create(arena, &s->rules);
	other->store->uncommitted = uncommitted_create(arena);
	lake_store_put(s->store, path, bytes("first"));
	lake_store_put(other->store, second, bytes("x"));
	lake_store_put(other->store, path, bytes("second"));
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK_THROWS(LAKE_ERROR_IO, "already exists",
				 uncommitted_sync(other->store, other->store->uncommitted));
	CHECK(reads_as(arena, s->store, path, "first"));
}

static void
destroying_the_arena_deletes_unsynced_files(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakeArena  *transaction = lake_arena_create(arena, "transaction");
	OutputFile *open_output;

	s->store->uncommitted = uncommitted_create(transaction);
	lake_store_put(s->store, at(arena, s, "kept"), bytes("1"));
	uncommitted_sync(s->store, s->store->uncommitted);
	lake_store_put(s->store, at(arena, s, "finished"), bytes("2"));
	open_output = lake_output_create(s->store, at(arena, s, "open"));
	lake_output_write(open_output, "3", 1);
	CHECK_INT(count_entries(s->lake), 3);
	lake_arena_destroy(transaction);
	s->store->uncommitted = NULL;
	CHECK_INT(count_entries(s->lake), 1);
	CHECK(exists(at(arena, s, "kept")));
}

static void
synced_files_can_be_removed(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	lake_store_put(s->store, at(arena, s, "a"), bytes("1"));
	lake_store_put(s->store, at(arena, s, "b"), bytes("1"));
	lake_store_put(s->store, at(arena, s, "c"), bytes("1"));
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK_INT(uncommitted_remove_synced(s->store->uncommitted, 2), 1);
	CHECK_INT(count_entries(s->lake), 1);
	CHECK(exists(at(arena, s, "a")));
	CHECK_INT(uncommitted_remove_synced(s->store->uncommitted, 2), 0);
	CHECK_INT(count_entries(s->lake), 0);
}

static void
discard_works_before_and_after_sync(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = at(arena, s, "a");

	lake_store_put(s->store, path, bytes("1"));
	uncommitted_discard(s->store->uncommitted, path);
	CHECK_INT(count_entries(s->lake), 0);
	lake_store_put(s->store, path, bytes("2"));
	uncommitted_sync(s->store, s->store->uncommitted);
	uncommitted_discard(s->store->uncommitted, path);
	CHECK_INT(count_entries(s->lake), 0);
	uncommitted_discard(s->store->uncommitted, path);
}

static void
location_is_written_once(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = at(arena, s, "a");

	lake_store_put(s->store, path, bytes("1"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "twice",
				 lake_store_put(s->store, path, bytes("2")));
}

static void
writes_outside_the_lake_are_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *outside = lake_printf(arena, "%s/outside", s->top);

	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_put(s->store, outside, bytes("1")));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_put(s->store, at(arena, s, "../outside"),
								bytes("1")));
	CHECK(!exists(outside));
}

static void
links_out_of_the_lake_are_not_followed(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *outside = lake_printf(arena, "%s/outside", s->top);

	if (mkdir(outside, 0700) != 0 ||
		symlink(outside, at(arena, s, "link")) != 0)
		abort();
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_put(s->store, at(arena, s, "link/a"),
								bytes("1")));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_put(s->store, at(arena, s, "link/new/a"),
								bytes("1")));
	CHECK_INT(count_entries(outside), 0);
}

static void
permissions_follow_the_directory(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	struct stat status;

	if (chmod(s->lake, 0755) != 0)
		abort();
	lake_store_put(s->store, at(arena, s, "new/a"), bytes("1"));
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK(stat(at(arena, s, "new/a"), &status) == 0);
	CHECK_INT(status.st_mode & 0777, 0640);
	CHECK(stat(at(arena, s, "new"), &status) == 0);
	CHECK_INT(status.st_mode & 0777, 0750);
	if (chmod(s->lake, 0700) != 0)
		abort();
	lake_store_put(s->store, at(arena, s, "b"), bytes("1"));
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK(stat(at(arena, s, "b"), &status) == 0);
	CHECK_INT(status.st_mode & 0777, 0600);

	/* Only root can give the directory to a group that it is not in. */
	if (chown(s->lake, (uid_t) - 1, getegid() + 1) != 0)
		return;
	CHECK(chmod(s->lake, 0777) == 0);
	lake_store_put(s->store, at(arena, s, "private"), bytes("1"));
	CHECK(chmod(s->lake, 02777) == 0);
	lake_store_put(s->store, at(arena, s, "shared/c"), bytes("1"));
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK(stat(at(arena, s, "private"), &status) == 0);
	CHECK_INT(status.st_mode & 0777, 0600);
	CHECK(stat(at(arena, s, "shared/c"), &status) == 0);
	CHECK_INT(status.st_mode & 0777, 0660);
	CHECK_INT(status.st_gid, getegid() + 1);
}

static void
state_decides_what_is_deleted(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	UncommittedFiles *set = s->store->uncommitted;
	struct stat status;

	lake_store_put(s->store, at(arena, s, "a"), bytes("1"));
	uncommitted_sync(s->store, set);
	uncommitted_set_state(set, FILES_IN_DOUBT);
	(void) uncommitted_remove_synced(set, 10);
	CHECK(stat(at(arena, s, "a"), &status) == 0);
	uncommitted_set_state(set, FILES_DISPOSABLE);
	(void) uncommitted_remove_synced(set, 10);
	CHECK(stat(at(arena, s, "a"), &status) != 0);

	/* A retry that fails must not release the files of an earlier attempt. */
	lake_store_put(s->store, at(arena, s, "b"), bytes("1"));
	uncommitted_sync(s->store, set);
	uncommitted_set_state(set, FILES_PERMANENT);
	uncommitted_set_state(set, FILES_DISPOSABLE);
	uncommitted_discard(set, at(arena, s, "b"));
	(void) uncommitted_remove_synced(set, 10);
	CHECK(stat(at(arena, s, "b"), &status) == 0);
}

static void
many_files_are_found_by_their_locations(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	for (int i = 0; i < 300; i++)
	{
		const char *location = at(arena, s, lake_printf(arena, "%d", i % 100));

		/* The location of a discarded file can be reused. */
		uncommitted_discard(s->store->uncommitted, location);
		lake_store_put(s->store, location,
					   bytes(lake_printf(arena, "%d", i)));
	}
	CHECK_INT(count_entries(s->lake), 100);
	for (int i = 0; i < 100; i++)
		CHECK(reads_as(arena, s->store,
					   at(arena, s, lake_printf(arena, "%d", i)),
					   lake_printf(arena, "%d", i + 200)));
	CHECK(uncommitted_path(s->store->uncommitted, at(arena, s, "100")) == NULL);
}

static void
store_without_a_set_is_read_only(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	s->store->uncommitted = NULL;
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "read-only",
				 lake_store_put(s->store, at(arena, s, "a"), bytes("1")));
}

static void
only_unique_names_are_deleted_late(LakeArena *arena)
{
	const char *unique = "/lake/01234567-89ab-cdef-0123-456789abcdef.avro";
	MemoryStore *memory = memory_store_create(arena);
	UncommittedFiles *set = memory->store.uncommitted = uncommitted_create(arena);

	uncommitted_postpone_discards(set);
	lake_store_put(&memory->store, unique, bytes("1"));
	lake_store_put(&memory->store, "/lake/reused", bytes("1"));
	uncommitted_sync(&memory->store, set);
	uncommitted_discard_since(set, 0);
	lake_store_put(&memory->store, "/lake/reused", bytes("2"));
	CHECK(memory_store_find(memory, unique) >= 0);
	uncommitted_resume_discards(set);
	CHECK(memory_store_find(memory, unique) < 0);
	CHECK(memory_store_find(memory, "/lake/reused") >= 0);
}

static const UnitTest tests[] = {
	UNIT(file_becomes_visible_after_sync),
	UNIT(writes_of_any_size_are_concatenated),
	UNIT(existing_file_is_not_overwritten),
	UNIT(destroying_the_arena_deletes_unsynced_files),
	UNIT(synced_files_can_be_removed),
	UNIT(discard_works_before_and_after_sync),
	UNIT(only_unique_names_are_deleted_late),
	UNIT(location_is_written_once),
	UNIT(writes_outside_the_lake_are_denied),
	UNIT(links_out_of_the_lake_are_not_followed),
	UNIT(permissions_follow_the_directory),
	UNIT(state_decides_what_is_deleted),
	UNIT(many_files_are_found_by_their_locations),
	UNIT(store_without_a_set_is_read_only),
};

UNIT_MAIN(tests)
