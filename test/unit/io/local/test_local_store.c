/*
 * Tests for the local store: reading, listing, caching and deleting files, and
 * denying access outside the allowed directories.
 *
 * Each test gets a temporary directory, in which only the subdirectory "lake"
 * is allowed.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cache.h"
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "local_fixture.h"
#include "memory_file.h"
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

	snprintf(command, sizeof command, "rm -rf '%s'", (char *) arg);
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
	if (mkdir(s->lake, 0700) != 0)
		abort();
	path_rules_allow(arena, &s->rules, s->lake);
	s->store = local_store_create(arena, &s->rules);
	return s;
}

static char *
at(LakeArena *arena, const Scratch *s, const char *name)
{
	return lake_printf(arena, "%s/%s", s->top, name);
}

static char *
write_file(LakeArena *arena, const Scratch *s, const char *name,
		   const char *text)
{
	char	   *path = at(arena, s, name);
	FILE	   *file = fopen(path, "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0)
		abort();
	return path;
}

static char *
make_dir(LakeArena *arena, const Scratch *s, const char *name)
{
	char	   *path = at(arena, s, name);

	if (mkdir(path, 0700) != 0)
		abort();
	return path;
}

static char *
make_link(LakeArena *arena, const Scratch *s, const char *target,
		  const char *name)
{
	char	   *path = at(arena, s, name);

	if (symlink(target, path) != 0)
		abort();
	return path;
}

/* Does the file at location contain exactly this text? */
static bool
reads_as(LakeArena *arena, Scratch *s, const char *location, const char *text)
{
	InputFile  *file = lake_file_open(s->store, arena, location, "test file");
	LakeBytes	bytes = lake_file_read_all(file, arena, 1000);

	return bytes.len == strlen(text) &&
		memcmp(bytes.data, text, bytes.len) == 0;
}

static int
count_descriptors(void)
{
	int			count = 0;

	for (int fd = 0; fd < 256; fd++)
		count += fcntl(fd, F_GETFD) >= 0;
	return count;
}

static void
reads_a_file_by_path_and_uri(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "hello");

	CHECK(reads_as(arena, s, path, "hello"));
	CHECK(reads_as(arena, s, lake_printf(arena, "file:%s", path), "hello"));
	CHECK(reads_as(arena, s, lake_printf(arena, "file://%s", path), "hello"));
	CHECK_INT(s->store->counters.bytes_read, 15);
	CHECK_INT(s->store->counters.requests, 6);
}

static void
file_keeps_its_location_for_messages(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "hello");
	char	   *uri = lake_printf(arena, "file:%s", path);

	CHECK_STRING(lake_file_find(s->store, arena, uri)->location, uri);
}

static void
missing_file_returns_null_or_throws(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = at(arena, s, "lake/none");

	write_file(arena, s, "lake/a", "x");
	CHECK(lake_file_find(s->store, arena, path) == NULL);
	CHECK(lake_file_find(s->store, arena, at(arena, s, "lake/a/b")) == NULL);
	CHECK_THROWS(LAKE_ERROR_MISSING, "data file",
				 lake_file_open(s->store, arena, path, "data file"));
	CHECK_THROWS(LAKE_ERROR_MISSING, path,
				 lake_file_open(s->store, arena, path, "data file"));
}

static void
reading_past_the_end_is_corrupt(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "0123456789");
	InputFile  *file = lake_file_open(s->store, arena, path, "file");
	char		out[16];

	CHECK_THROWS(LAKE_ERROR_CORRUPT, path, lake_file_read(file, 8, 3, out));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "offset 8",
				 lake_file_read(file, 8, 3, out));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "", lake_file_read(file, 11, 0, out));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "",
				 lake_file_read(file, UINT64_MAX, 1, out));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "",
				 lake_file_read(file, 1, SIZE_MAX, out));
}

static void
file_that_shrinks_while_open_is_corrupt(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "0123456789");
	InputFile  *file = lake_file_open(s->store, arena, path, "file");
	char		out[16];

	CHECK_INT(truncate(path, 4), 0);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "ends at byte 4",
				 lake_file_read(file, 2, 5, out));
}

static void
reading_all_is_limited(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "0123456789");
	InputFile  *file = lake_file_open(s->store, arena, path, "file");

	CHECK_INT(lake_file_read_all(file, arena, 10).len, 10);
	CHECK_THROWS(LAKE_ERROR_LIMIT, path, lake_file_read_all(file, arena, 9));
}

static void
empty_file_reads_as_no_bytes(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "");

	CHECK(reads_as(arena, s, path, ""));
}

static void
replaced_file_has_a_new_version(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/a", "old");
	InputFile  *old = lake_file_find(s->store, arena, path);
	InputFile  *same = lake_file_find(s->store, arena, path);
	InputFile  *new;

	CHECK(same->version == old->version);
	if (rename(write_file(arena, s, "lake/b", "new"), path) != 0)
		abort();
	new = lake_file_find(s->store, arena, path);
	CHECK_INT(new->size, old->size);
	CHECK(new->version != old->version);
}

static void
stat_agrees_with_open(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/f", "one");
	char	   *link = make_link(arena, s, path, "lake/link");
	char	   *out = make_link(arena, s, "/etc/passwd", "lake/out");
	LakeFileStatus status;

	lake_file_stat(s->store, arena, link, "data file", &status);
	CHECK_STRING(status.path, path);
	CHECK(status.version == lake_file_open(s->store, arena, path,
										   "data file")->version);
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside the allowed",
				 lake_file_stat(s->store, arena, out, "data file",
								&status));
	CHECK_THROWS(LAKE_ERROR_MISSING, "data file \"",
				 lake_file_stat(s->store, arena, at(arena, s, "lake/none"),
								"data file", &status));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "not a regular file",
				 lake_file_stat(s->store, arena, s->lake, "data file",
								&status));
}

/* Caching a resolved directory must not hide later changes to its entries. */
static void
stat_rechecks_each_file(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *one = write_file(arena, s, "lake/1", "one");
	char	   *two = write_file(arena, s, "lake/2", "two");
	char	   *three = write_file(arena, s, "lake/3", "three");
	uint64_t	version;
	LakeFileStatus status;

	lake_file_stat(s->store, arena, one, "data file", &status);
	version = status.version;
	lake_file_stat(s->store, arena, two, "data file", &status);
	CHECK_STRING(status.path, two);
	CHECK(status.version != version);
	if (unlink(two) != 0 || unlink(three) != 0)
		abort();
	make_link(arena, s, "/etc/passwd", "lake/2");
	CHECK_THROWS(LAKE_ERROR_DENIED, "/etc/passwd",
				 lake_file_stat(s->store, arena, two, "data file",
								&status));
	CHECK_THROWS(LAKE_ERROR_MISSING, "",
				 lake_file_stat(s->store, arena, three, "data file",
								&status));
}

static void
stat_resolves_directory_links(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *inside = make_dir(arena, s, "lake/d");
	char	   *outside = make_dir(arena, s, "outside");
	char	   *file = write_file(arena, s, "lake/d/f", "one");
	LakeFileStatus status;

	write_file(arena, s, "outside/f", "two");
	make_link(arena, s, file, "outside/back");
	make_link(arena, s, inside, "lake/in");
	make_link(arena, s, outside, "lake/out");
	lake_file_stat(s->store, arena, at(arena, s, "lake/in/f"), "data file",
				   &status);
	CHECK_STRING(status.path, file);
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside the allowed",
				 lake_file_stat(s->store, arena,
								at(arena, s, "lake/out/f"), "data file",
								&status));
	/* A link that leads back inside is followed, as it is when opening. */
	lake_file_stat(s->store, arena, at(arena, s, "lake/out/back"),
				   "data file", &status);
	CHECK_STRING(status.path, file);
}

/* Knowing the real path of one directory must not open its siblings. */
static void
stat_checks_sibling_directories(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakeFileStatus status;

	make_link(arena, s, make_dir(arena, s, "outside"), "lake/out");
	write_file(arena, s, "outside/f", "two");
	make_dir(arena, s, "outside/d");
	write_file(arena, s, "outside/d/f", "three");
	for (int i = 0; i < 2; i++)
	{
		char	   *path = at(arena, s, i == 0 ? "lake/out/f" : "lake/out/d/f");
		char	   *inside;

		make_dir(arena, s, i == 0 ? "lake/a" : "lake/b");
		inside = write_file(arena, s, i == 0 ? "lake/a/f" : "lake/b/f", "one");
		lake_file_stat(s->store, arena, inside, "data file", &status);
		CHECK_STRING(status.path, inside);
		CHECK_THROWS(LAKE_ERROR_DENIED, "outside the allowed",
					 lake_file_stat(s->store, arena, path, "data file", &status));
	}
}

static void
a_deferred_open_reads_only_the_version_it_saw(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/f", "one");
	LakeFileStatus key;
	InputFile  *read = lake_file_open_deferred(s->store, arena, path, FILE_DATA, "data file", &key);
	InputFile  *old = lake_file_open_deferred(s->store, arena, path, FILE_DATA, "data file", &key);
	char		text[4] = "";

	lake_file_read(read, 0, 3, text);
	CHECK_STRING(text, "one");
	if (rename(write_file(arena, s, "lake/g", "two"), path) != 0)
		abort();
	CHECK_THROWS(LAKE_ERROR_IO, "was replaced", lake_file_read(old, 0, 3, text));
	if (unlink(path) != 0)
		abort();
	CHECK_THROWS(LAKE_ERROR_MISSING, "does not exist", lake_file_read(old, 0, 3, text));
}

/*
 * Look up a file in the cache, and insert it on a miss.  Returns 1 for a hit,
 * 2 for a miss and -1 for an error.
 */
static int
probe_cache(LakeArena *arena, Scratch *s, const char *path)
{
	LakeArena  *holder = lake_arena_create(arena, "holder");
	LakeFileStatus status;
	volatile int result = -1;
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		result = 1;
		if (lake_file_cache_lookup(s->store, holder, path, "text", &status) == NULL)
		{
			LakeArena  *entry = lake_arena_create(holder, "entry");

			lake_file_cache_insert(s->store, holder, "text", &status, entry,
								   lake_strdup(entry, path));
			result = 2;
		}
		lake_try_end(&try);
	}
	else
		result = -1;
	lake_arena_destroy(holder);
	return result;
}

static void
cache_entry_is_valid_until_file_changes(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/f", "one");

	CHECK_INT(probe_cache(arena, s, path), 2);
	CHECK_INT(probe_cache(arena, s, path), 2);
	s->store->cache = cache_create(lake_arena_create(arena, "cache"));
	CHECK_INT(probe_cache(arena, s, path), 2);
	CHECK_INT(probe_cache(arena, s, path), 1);
	CHECK_INT(s->store->counters.cache_hits, 1);
	CHECK_INT(probe_cache(arena, s, make_link(arena, s, path, "lake/l")), 1);
	write_file(arena, s, "lake/f", "another");
	CHECK_INT(probe_cache(arena, s, path), 2);
	CHECK_INT(probe_cache(arena, s, path), 1);
	if (unlink(path) != 0)
		abort();
	CHECK_INT(probe_cache(arena, s, path), -1);
}

/* A shared cache must not expose a file to a store that may not read it. */
static void
cache_does_not_bypass_access_checks(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	Scratch    *other = scratch(arena);
	char	   *path = write_file(arena, s, "lake/f", "one");
	char	   *link = make_link(arena, other, path, "lake/f");

	s->store->cache = cache_create(lake_arena_create(arena, "cache"));
	other->store->cache = s->store->cache;
	CHECK_INT(probe_cache(arena, s, path), 2);
	CHECK_INT(probe_cache(arena, other, path), -1);
	CHECK_INT(probe_cache(arena, other, link), -1);
	CHECK_INT(probe_cache(arena, s, path), 1);
}

static void
link_out_of_the_lake_is_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *secret = write_file(arena, s, "secret", "s");
	char	   *link = make_link(arena, s, secret, "lake/link");

	CHECK_THROWS(LAKE_ERROR_DENIED, link,
				 lake_file_find(s->store, arena, link));
	CHECK_THROWS(LAKE_ERROR_DENIED, secret,
				 lake_file_find(s->store, arena, link));
	link = make_link(arena, s, "../secret", "lake/relative");
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_file_find(s->store, arena, link));
	link = make_link(arena, s, "relative", "lake/twice");
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_file_find(s->store, arena, link));
}

static void
linked_directory_out_of_the_lake_is_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *dir = make_dir(arena, s, "other");
	LakeListEntry *entries;
	size_t		count;

	write_file(arena, s, "other/a", "x");
	make_link(arena, s, dir, "lake/dir");
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_file_find(s->store, arena, at(arena, s, "lake/dir/a")));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_list(s->store, arena, at(arena, s, "lake/dir"),
								 &entries, &count));
}

static void
link_to_sibling_with_same_prefix_is_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	make_dir(arena, s, "lakeside");
	write_file(arena, s, "lakeside/a", "x");
	make_link(arena, s, "../lakeside", "lake/side");
	CHECK_THROWS(LAKE_ERROR_DENIED, "lakeside",
				 lake_file_find(s->store, arena, at(arena, s, "lake/side/a")));
}

static void
link_within_the_lake_is_followed(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	write_file(arena, s, "lake/a", "x");
	CHECK(reads_as(arena, s, make_link(arena, s, "a", "lake/link"), "x"));
}

static void
prefix_may_be_a_link_itself(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	path_rules_allow(arena, &s->rules, at(arena, s, "alias"));
	make_dir(arena, s, "real");
	write_file(arena, s, "real/a", "x");
	make_link(arena, s, "real", "alias");
	CHECK(reads_as(arena, s, at(arena, s, "alias/a"), "x"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 reads_as(arena, s, at(arena, s, "real/a"), "x"));
}

static void
prefix_may_appear_or_move_later(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *alias = at(arena, s, "alias");

	path_rules_allow(arena, &s->rules, alias);
	write_file(arena, s, "lake/a", "x");
	CHECK(reads_as(arena, s, at(arena, s, "lake/a"), "x"));
	make_dir(arena, s, "one");
	make_dir(arena, s, "two");
	write_file(arena, s, "one/a", "1");
	write_file(arena, s, "two/a", "2");
	make_link(arena, s, "one", "alias");
	CHECK(reads_as(arena, s, at(arena, s, "alias/a"), "1"));
	CHECK_INT(unlink(alias), 0);
	make_link(arena, s, "two", "alias");
	CHECK(reads_as(arena, s, at(arena, s, "alias/a"), "2"));
}

static void
path_traversal_is_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	write_file(arena, s, "secret", "s");
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_file_find(s->store, arena,
								at(arena, s, "lake/../secret")));
	CHECK(lake_file_find(s->store, arena, at(arena, s, "lake/%2e%2e/secret")) == NULL);
	CHECK(lake_file_find(s->store, arena,
						 lake_printf(arena, "file://%s/%%2E%%2e/secret", s->lake)) == NULL);
}

static void
literal_name_is_tried_before_decoded_name(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *uri;

	write_file(arena, s, "lake/d=a%20b", "as it stands");
	write_file(arena, s, "lake/d=a b", "decoded");
	uri = lake_printf(arena, "file://%s/d=a%%20b", s->lake);
	CHECK(reads_as(arena, s, uri, "as it stands"));
	CHECK_INT(unlink(at(arena, s, "lake/d=a%20b")), 0);
	CHECK(reads_as(arena, s, uri, "decoded"));
	/* A plain path is never percent-decoded. */
	CHECK(lake_file_find(s->store, arena,
						 at(arena, s, "lake/d=a%20b")) == NULL);
}

static void
names_can_contain_reserved_uri_characters(LakeArena *arena)
{
	static const char *const names[] = {"lake/da#a=1", "lake/x?y=2", "lake/m;n"};
	Scratch    *s = scratch(arena);

	write_file(arena, s, "lake/da", "cut at the mark");
	write_file(arena, s, "lake/x", "cut at the mark");
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
	{
		char	   *path = write_file(arena, s, names[i], names[i]);

		CHECK(reads_as(arena, s, path, names[i]));
		CHECK(reads_as(arena, s, lake_printf(arena, "file://%s", path),
					   names[i]));
	}
	CHECK(reads_as(arena, s, lake_printf(arena, "file://%s/da%%23a%%3D1",
										 s->lake), names[0]));
}

static void
fifo_is_rejected_without_blocking(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = at(arena, s, "lake/pipe");

	CHECK_INT(mkfifo(path, 0600), 0);
	alarm(UNIT_TIMEOUT_S);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "not a regular file",
				 lake_file_find(s->store, arena, path));
	alarm(0);
}

static void
sockets_directories_and_devices_are_rejected(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int			fd = socket(AF_UNIX, SOCK_STREAM, 0);
	char	   *path = at(arena, s, "lake/socket");

	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	CHECK_INT(bind(fd, (struct sockaddr *) &address, sizeof address), 0);
	close(fd);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "not a regular file",
				 lake_file_find(s->store, arena, path));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "not a regular file",
				 lake_file_find(s->store, arena, s->lake));
	path_rules_allow(arena, &s->rules, "/dev");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "not a regular file",
				 lake_file_find(s->store, arena, "/dev/zero"));
}

static void
link_to_a_device_is_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *link = make_link(arena, s, "/dev/zero", "lake/zero");

	CHECK_THROWS(LAKE_ERROR_DENIED, "/dev/zero",
				 lake_file_find(s->store, arena, link));
}

static void
symlink_loop_is_an_error(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = make_link(arena, s, "loop", "lake/loop");

	CHECK_THROWS(LAKE_ERROR_IO, path, lake_file_find(s->store, arena, path));
}

static void
mapped_location_is_found(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakePathRules rules = {0};

	write_file(arena, s, "lake/a", "x");
	path_rules_add_map(arena, &rules,
					   lake_printf(arena, "s3://b/wh=%s,data/t=%s",
								   s->lake, s->lake));
	s->store = local_store_create(arena, &rules);
	CHECK(reads_as(arena, s, "s3://b/wh/a", "x"));
	CHECK(reads_as(arena, s, "data/t/a", "x"));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "\"s3\"",
				 reads_as(arena, s, "s3://b/other/a", "x"));
}

static void
listing_is_sorted_and_includes_directories(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakeListEntry *entries;
	size_t		count;

	write_file(arena, s, "lake/b", "12345");
	write_file(arena, s, "lake/a", "");
	make_dir(arena, s, "lake/c");
	make_link(arena, s, "c", "lake/d");
	make_link(arena, s, "nowhere", "lake/dangling");
	CHECK_INT(mkfifo(at(arena, s, "lake/pipe"), 0600), 0);
	CHECK(lake_store_list(s->store, arena, s->lake, &entries, &count));
	CHECK_INT(count, 4);
	CHECK_STRING(entries[0].name, "a");
	CHECK_STRING(entries[1].name, "b");
	CHECK_INT(entries[1].size, 5);
	CHECK(!entries[1].is_directory);
	CHECK_STRING(entries[2].name, "c");
	CHECK(entries[2].is_directory);
	CHECK_STRING(entries[3].name, "d");
	CHECK(entries[3].is_directory);
}

static void
listing_a_missing_directory_returns_false(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakeListEntry *entries;
	size_t		count;

	CHECK(!lake_store_list(s->store, arena, at(arena, s, "lake/none"),
						   &entries, &count));
	write_file(arena, s, "lake/a", "x");
	CHECK(!lake_store_list(s->store, arena, at(arena, s, "lake/a"),
						   &entries, &count));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_list(s->store, arena, s->top, &entries, &count));
	CHECK(lake_store_list(s->store, arena, at(arena, s, "lake"),
						  &entries, &count));
	CHECK_INT(count, 1);
}

static void
file_is_removed_by_resolved_path(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/day=a%2Fb", "x");
	char	   *decoded = write_file(arena, s, "lake/a b", "x");
	char	   *uri = lake_printf(arena, "file://%s/a%%20b", s->lake);

	CHECK_STRING(lake_store_path(s->store, arena,
								 lake_printf(arena, "file://%s", path)), path);
	CHECK_STRING(lake_store_path(s->store, arena, uri), decoded);
	lake_store_remove(s->store, arena, path);
	lake_store_remove(s->store, arena, decoded);
	CHECK(access(path, F_OK) != 0);
	CHECK(access(decoded, F_OK) != 0);
	/* A missing file or directory is not an error. */
	lake_store_remove(s->store, arena, path);
	lake_store_remove(s->store, arena, at(arena, s, "lake/none/a"));
	/* If neither name exists, the undecoded one is returned. */
	CHECK_STRING(lake_store_path(s->store, arena, uri),
				 at(arena, s, "lake/a%20b"));
}

static void
newer_file_with_same_name_is_kept(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *path = write_file(arena, s, "lake/v1", "x");
	LakeFileStatus status;

	lake_file_stat(s->store, arena, path, "file", &status);
	CHECK(status.modified_ms > 0);
	lake_store_remove_old(s->store, arena, path, status.modified_ms - 1);
	CHECK(access(path, F_OK) == 0);
	lake_store_remove_old(s->store, arena, path, status.modified_ms);
	CHECK(access(path, F_OK) != 0);
	lake_store_remove_old(s->store, arena, path, 0);
}

static void
resolved_path_is_not_mapped_again(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *first;
	char	   *second;

	make_dir(arena, s, "lake/first");
	make_dir(arena, s, "lake/second");
	first = write_file(arena, s, "lake/first/f", "x");
	second = write_file(arena, s, "lake/second/f", "x");
	path_rules_add_map(arena, &s->rules,
					   lake_printf(arena, "/old=%s/first,%s/first=%s/second",
								   s->lake, s->lake, s->lake));
	CHECK_STRING(lake_store_path(s->store, arena, "/old/f"), first);
	lake_store_remove(s->store, arena, first);
	CHECK(access(first, F_OK) != 0);
	CHECK_INT(access(second, F_OK), 0);
}

static void
only_allowed_files_are_removed(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *outside = write_file(arena, s, "precious", "x");
	char	   *link = make_link(arena, s, outside, "lake/link");
	char	   *directory = make_link(arena, s, s->top, "lake/out");

	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_remove(s->store, arena, outside));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 lake_store_remove(s->store, arena,
								   at(arena, s, "lake/../precious")));
	CHECK_THROWS(LAKE_ERROR_DENIED, "could not remove",
				 lake_store_remove(s->store, arena,
								   lake_printf(arena, "%s/precious",
											   directory)));
	CHECK_THROWS(LAKE_ERROR_IO, "could not remove",
				 lake_store_remove(s->store, arena,
								   make_dir(arena, s, "lake/directory")));
	/* Removing a symbolic link does not remove its target. */
	lake_store_remove(s->store, arena, link);
	CHECK(access(link, F_OK) != 0);
	CHECK_INT(access(outside, F_OK), 0);
}

static void
no_descriptor_outlives_its_arena(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakeArena  *inner = lake_arena_create(arena, "files");
	int			before = count_descriptors();
	LakeListEntry *entries;
	size_t		count;
	char	   *path = write_file(arena, s, "lake/a", "x");
	char	   *link = make_link(arena, s, "/dev/zero", "lake/zero");

	CHECK(lake_file_find(s->store, inner, path) != NULL);
	CHECK_INT(count_descriptors(), before + 1);
	CHECK(lake_store_list(s->store, inner, s->lake, &entries, &count));
	CHECK(lake_file_find(s->store, inner, at(arena, s, "lake/none")) == NULL);
	CHECK_INT(count_descriptors(), before + 1);
	CHECK_THROWS(LAKE_ERROR_DENIED, "", lake_file_find(s->store, inner, link));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "",
				 lake_file_find(s->store, inner, s->lake));
	lake_arena_destroy(inner);
	CHECK_INT(count_descriptors(), before);
}

static void
in_memory_file_is_readable(LakeArena *arena)
{
	LakeBytes	bytes = {(const uint8_t *) "0123456789", 10};
	InputFile  *file = lake_file_from_memory(arena, "memory", bytes);
	char		out[4] = {0};

	CHECK_INT(file->size, 10);
	lake_file_read(file, 2, 3, out);
	CHECK_STRING(out, "234");
	CHECK_INT(lake_file_read_all(file, arena, 10).len, 10);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "\"memory\"",
				 lake_file_read(file, 8, 3, out));
}

static const UnitTest tests[] = {
	UNIT(reads_a_file_by_path_and_uri),
	UNIT(file_keeps_its_location_for_messages),
	UNIT(missing_file_returns_null_or_throws),
	UNIT(reading_past_the_end_is_corrupt),
	UNIT(file_that_shrinks_while_open_is_corrupt),
	UNIT(reading_all_is_limited),
	UNIT(empty_file_reads_as_no_bytes),
	UNIT(replaced_file_has_a_new_version),
	UNIT(stat_agrees_with_open),
	UNIT(stat_rechecks_each_file),
	UNIT(stat_resolves_directory_links),
	UNIT(stat_checks_sibling_directories),
	UNIT(a_deferred_open_reads_only_the_version_it_saw),
	UNIT(cache_entry_is_valid_until_file_changes),
	UNIT(cache_does_not_bypass_access_checks),
	UNIT(link_out_of_the_lake_is_denied),
	UNIT(linked_directory_out_of_the_lake_is_denied),
	UNIT(link_to_sibling_with_same_prefix_is_denied),
	UNIT(link_within_the_lake_is_followed),
	UNIT(prefix_may_be_a_link_itself),
	UNIT(prefix_may_appear_or_move_later),
	UNIT(path_traversal_is_denied),
	UNIT(literal_name_is_tried_before_decoded_name),
	UNIT(names_can_contain_reserved_uri_characters),
	UNIT(fifo_is_rejected_without_blocking),
	UNIT(sockets_directories_and_devices_are_rejected),
	UNIT(link_to_a_device_is_denied),
	UNIT(symlink_loop_is_an_error),
	UNIT(mapped_location_is_found),
	UNIT(listing_is_sorted_and_includes_directories),
	UNIT(listing_a_missing_directory_returns_false),
	UNIT(file_is_removed_by_resolved_path),
	UNIT(newer_file_with_same_name_is_kept),
	UNIT(resolved_path_is_not_mapped_again),
	UNIT(only_allowed_files_are_removed),
	UNIT(no_descriptor_outlives_its_arena),
	UNIT(in_memory_file_is_readable),
};

UNIT_MAIN(tests)
