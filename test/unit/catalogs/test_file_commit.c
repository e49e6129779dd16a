/*
 * Commits to the file catalog: who gives a version its name, and what is there
 * when several want to.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utime.h>

#include "base/cache.h"
#include "catalogs/file_catalog.h"
#include "catalogs/file_commit.h"
#include "catalogs/metadata_file.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/partition_spec.h"
#include "io/local/local_store.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "table/catalog.h"
#include "memory_store.h"
#include "table/changes.h"
#include "table/format.h"
#include "types/type.h"
#include "unit.h"

typedef struct Warehouse
{
	LakeArena  *arena;
	char	   *directory;
	char	   *table;			/* below it */
	LakePathRules rules;
	ObjectStore  *store;
} Warehouse;

static void
remove_warehouse(void *arg)
{
	char		command[256];

	snprintf(command, sizeof command, "rm -rf '%s'", (char *) arg);
	if (system(command) != 0)
		abort();
}

static Warehouse *
warehouse(LakeArena *arena)
{
	Warehouse  *w = lake_alloc(arena, sizeof *w);

	w->arena = arena;
	w->directory = lake_strdup(arena, "/tmp/lake_files_XXXXXX");
	if (mkdtemp(w->directory) == NULL)
		abort();
	lake_defer(arena, remove_warehouse, w->directory);
	w->table = lake_printf(arena, "%s/ns/t", w->directory);
	path_rules_allow(arena, &w->rules, w->directory);
	w->store = local_store_create(arena, &w->rules);
	w->store->uncommitted = uncommitted_create(arena);
	return w;
}

/* a writer of its own, with another put set */
static Warehouse *
another(const Warehouse *w)
{
	Warehouse  *copy = lake_alloc(w->arena, sizeof *copy);

	*copy = *w;
	copy->store = local_store_create(w->arena, &w->rules);
	copy->store->uncommitted = uncommitted_create(w->arena);
	return copy;
}

static char *
in_metadata(const Warehouse *w, const char *name)
{
	return lake_printf(w->arena, "%s/metadata/%s", w->table, name);
}

static void
write_file(const Warehouse *w, const char *name, const char *text)
{
	FILE	   *file = fopen(in_metadata(w, name), "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0)
		abort();
}

static const char *
hint(const Warehouse *w)
{
	char	   *text = lake_alloc(w->arena, 100);
	FILE	   *file = fopen(in_metadata(w, "version-hint.text"), "r");

	if (file == NULL)
		return "none";
	if (fgets(text, 100, file) == NULL)
		text[0] = '\0';
	fclose(file);
	return text;
}

/* names in the metadata directory that match */
static int
count(const Warehouse *w, const char *pattern)
{
	char		command[512];
	FILE	   *pipe;
	int			result = -1;

	snprintf(command, sizeof command,
			 "find '%s/metadata' -name '%s' | wc -l", w->table, pattern);
	pipe = popen(command, "r");
	if (pipe == NULL || fscanf(pipe, "%d", &result) != 1)
		abort();
	pclose(pipe);
	return result;
}

/* ---- a table ---- */

static CommitResult
create_table(const Warehouse *w, const char *const *properties, int count)
{
	static const LakeType type = {.kind = LAKE_INT};
	const FileVersion none = {NULL, 0};
	LakeField	field = {.name = "id", .type = &type};
	LakeSchema	schema = {.field_count = 1, .fields = &field};
	TableCreation creation = {.location = w->table, .format_version = 2,
		.schema = &schema, .property_count = count, .properties = properties};
	const char *commit;
	FileVersion current;

	commit = metadata_file_write_hidden(w->arena, w->store, &iceberg_format, NULL,
										iceberg_format.create(w->arena, &creation));
	uncommitted_sync(w->store, w->store->uncommitted);
	return file_catalog_commit(w->arena, w->store, w->table, &none, commit,
							 &current);
}

static FileVersion
newest(const Warehouse *w)
{
	FileVersion version = {NULL, 0};

	CHECK(file_catalog_newest(w->arena, w->store, w->table, &version));
	return version;
}

static const LakeTable *
head(const Warehouse *w)
{
	return format_open_file(&iceberg_format, w->arena, w->store, newest(w).location);
}

/* a file that a commit will add; only its name is looked at */
static LakeCommit *
begin(const Warehouse *w, const char *name)
{
	WrittenFile *file = lake_alloc(w->arena, sizeof *file);
	const WrittenFile **added = lake_alloc(w->arena, sizeof *added);
	ChangeSet  *changes = lake_alloc(w->arena, sizeof *changes);
	CommitOptions *options = lake_alloc(w->arena, sizeof *options);

	file->path = name;
	file->spec = iceberg_find_spec(head(w), 0);
	file->record_count = 1;
	file->size = 100;
	file->sort_order_id = -1;
	file->content_offset = -1;
	added[0] = file;
	changes->added_count = 1;
	changes->added = added;
	changes->base_snapshot_id = -1;
	options->store = w->store;
	options->changes = changes;
	options->file_prefix = name;
	return iceberg_format.commit_create(w->arena, options);
}

/* builds on a version and writes all, up to the name */
static void
prepare(const Warehouse *w, LakeCommit *commit, const FileVersion *base,
		const char **result)
{
	const LakeTable *table = format_open_file(&iceberg_format, w->arena, w->store,
												 base->location);

	*result =
		metadata_file_write_hidden(w->arena, w->store, &iceberg_format, table,
								   iceberg_format.commit_build(commit, table).updates);
	uncommitted_sync(w->store, w->store->uncommitted);
}

/* on the newest version; returns the location that it has then */
static const char *
append(const Warehouse *w, const char *name)
{
	FileVersion base = newest(w);
	FileVersion current;
	const char *commit;

	prepare(w, begin(w, name), &base, &commit);
	CHECK_INT(file_catalog_commit(w->arena, w->store, w->table, &base, commit,
								&current), CATALOG_OK);
	return current.location;
}

/* ---- tests ---- */

static void
versions_follow_each_other_and_the_hint_them(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);

	CHECK_INT(create_table(w, NULL, 0), CATALOG_OK);
	CHECK_STRING(newest(w).location, in_metadata(w, "v1.metadata.json"));
	CHECK_STRING(hint(w), "none");
	CHECK_STRING(append(w, "a"), in_metadata(w, "v2.metadata.json"));
	CHECK_STRING(append(w, "b"), in_metadata(w, "v3.metadata.json"));
	CHECK_STRING(hint(w), "3");
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);
	/* nothing else is left, and what is there is nobody's to remove */
	CHECK_INT(count(w, ".*"), 0);
	CHECK(uncommitted_is_kept(w->store->uncommitted));
	CHECK_INT(uncommitted_remove_synced(w->store->uncommitted, 100), 0);
	CHECK_INT(count(w, "*.json"), 3);
}

static void
a_name_that_is_taken_in_any_spelling_is_a_lost_race(LakeArena *arena)
{
	static const char *const names[] = {
		"v2.metadata.json", "v2.gz.metadata.json", "v2.metadata.json.gz"
	};

	for (int i = 0; i < 3; i++)
	{
		Warehouse  *w = warehouse(arena);
		FileVersion base;
		FileVersion current;
		const char *commit;

		create_table(w, NULL, 0);
		w = another(w);
		base = newest(w);
		prepare(w, begin(w, "a"), &base, &commit);
		write_file(w, names[i], "{}");
		CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, commit,
									&current), CATALOG_STALE);
		CHECK_STRING(current.location, in_metadata(w, names[i]));
		CHECK_STRING(hint(w), "none");
		CHECK(!uncommitted_is_kept(w->store->uncommitted));
		CHECK_INT(uncommitted_remove_synced(w->store->uncommitted, 100), 0);
		CHECK_INT(count(w, "*.*"), 2);
	}
}

static void
the_loser_of_a_race_goes_on_from_the_winner(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	Warehouse  *other;
	LakeCommit *commit;
	FileVersion base;
	FileVersion current;
	const char *next;

	create_table(w, NULL, 0);
	other = another(w);
	base = newest(w);
	commit = begin(w, "slow");
	prepare(w, commit, &base, &next);
	append(other, "fast");
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_STALE);
	CHECK_STRING(current.location, in_metadata(w, "v2.metadata.json"));
	base = current;
	uncommitted_discard(w->store->uncommitted, next);
	prepare(w, commit, &base, &next);
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_OK);
	CHECK_STRING(current.location, in_metadata(w, "v3.metadata.json"));
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);
	CHECK_STRING(hint(w), "3");
	CHECK_INT(count(w, ".*"), 0);
}

/* ---- what happens while a version gets its name ---- */

static void (*before_put) (void);
static void (*after_put) (void);
static const Warehouse *linking;

static PutResult
put_with_hooks(StoreBackend *backend, const char *path, LakeBytes bytes,
			   bool if_absent, StoreError *error)
{
	PutResult	result;

	if (if_absent && before_put != NULL)
		before_put();
	result = local_store_ops.put(backend, path, bytes, if_absent, error);
	if (if_absent && after_put != NULL)
		after_put();
	return result;
}

/* a commit to a table of one version, beside what before and after do */
static CommitResult
swap_beside(const Warehouse *w, void (*before) (void), void (*after) (void),
			FileVersion *current)
{
	ObjectStoreOps *ops = lake_alloc(w->arena, sizeof *ops);
	FileVersion base;
	const char *commit;

	linking = w;
	create_table(w, NULL, 0);
	w = another(w);
	base = newest(w);
	prepare(w, begin(w, "ours"), &base, &commit);
	before_put = before;
	after_put = after;
	*ops = local_store_ops;
	ops->put = put_with_hooks;
	w->store->backends->ops = ops;
	return file_catalog_commit(w->arena, w->store, w->table, &base, commit,
							 current);
}

static void
name_with_another_suffix(void)
{
	write_file(linking, "v2.gz.metadata.json", "{}");
}

static void
two_suffixes_are_not_two_winners(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(swap_beside(w, name_with_another_suffix, NULL, &current),
			  CATALOG_STALE);
	CHECK_STRING(current.location, in_metadata(w, "v2.gz.metadata.json"));
	CHECK_INT(count(w, "v2.metadata.json"), 0);
}

/* the versions from 2 on are made, and all but the last forgotten again */
static void
go_on_and_forget(void)
{
	const char *const forgotten[] = {
		"v1.metadata.json", "v2.metadata.json", "v3.metadata.json"
	};
	const Warehouse *other = another(linking);
	CommitOptions options = {.store = other->store,
		.property_count = 1,
	.file_prefix = "log"};

	for (int i = 0; i < 4; i++)
	{
		FileVersion base = newest(linking);
		FileVersion current;
		const char *next;

		/* a property that changes each time */
		options.properties = (const char *const[])
		{
			"write.metadata.previous-versions-max", i % 2 == 0 ? "1" : "01"
		};
		prepare(other, iceberg_format.commit_create(other->arena, &options), &base,
				&next);
		CHECK_INT(file_catalog_commit(linking->arena, options.store,
									linking->table, &base, next, &current),
				  CATALOG_OK);
	}
	for (int i = 0; i < 3; i++)
	{
		if (unlink(in_metadata(linking, forgotten[i])) != 0)
			abort();
	}
}

static void
a_name_that_is_free_again_is_no_commit(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(swap_beside(w, go_on_and_forget, NULL, &current), CATALOG_STALE);
	CHECK_STRING(current.location, in_metadata(w, "v5.metadata.json"));
	CHECK_INT(count(w, "v2.metadata.json"), 0);
}

static void
commit_more(void)
{
	append(another(linking), "theirs");
}

static void
a_commit_on_top_of_it_does_not_hide_a_commit(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(swap_beside(w, NULL, commit_more, &current), CATALOG_OK);
	CHECK_STRING(current.location, in_metadata(w, "v2.metadata.json"));
	CHECK_STRING(newest(w).location, in_metadata(w, "v3.metadata.json"));
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);
}

/* ---- processes ---- */

/* each process adds files, and none may be missing */
static void
processes_that_race_lose_nothing(LakeArena *arena)
{
	enum
	{
		PROCESSES = 4, FILES = 12
	};
	Warehouse  *w = warehouse(arena);

	create_table(w, NULL, 0);
	for (int p = 0; p < PROCESSES; p++)
	{
		if (fork() != 0)
			continue;
		for (int i = 0; i < FILES; i++)
		{
			Warehouse  *own = another(w);
			LakeCommit *commit = begin(own, lake_printf(arena, "p%d-%d", p, i));
			const char *next = NULL;
			FileVersion base;
			FileVersion current;

			do
			{
				if (next != NULL)
					uncommitted_discard(own->store->uncommitted, next);
				base = newest(own);
				prepare(own, commit, &base, &next);
			} while (file_catalog_commit(arena, own->store, w->table, &base,
									   next, &current) == CATALOG_STALE);
		}
		_exit(unit_failed);
	}
	for (int p = 0; p < PROCESSES; p++)
	{
		int			status;

		CHECK(wait(&status) > 0);
		CHECK_INT(status, 0);
	}
	CHECK_STRING(newest(w).location,
				 in_metadata(w, lake_printf(arena, "v%d.metadata.json",
											1 + PROCESSES * FILES)));
	CHECK_INT(head(w)->current_snapshot->total_data_files, PROCESSES * FILES);
	CHECK_INT(count(w, "v*.metadata.json"), 1 + PROCESSES * FILES);
	CHECK_INT(count(w, ".*"), 0);
}

static void
a_table_made_anew_is_another_one(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	Warehouse  *other;
	FileVersion base;
	FileVersion current;
	const char *next;

	create_table(w, NULL, 0);
	other = another(w);
	w = another(w);
	base = newest(w);
	prepare(w, begin(w, "a"), &base, &next);
	if (rename(in_metadata(w, "v1.metadata.json"),
			   in_metadata(w, "old")) != 0)
		abort();
	CHECK_INT(create_table(other, NULL, 0), CATALOG_OK);
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_GONE);
	if (unlink(in_metadata(w, "v1.metadata.json")) != 0)
		abort();
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_GONE);
	CHECK(!uncommitted_is_kept(w->store->uncommitted));
}

static void
one_of_two_makes_a_table(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	Warehouse  *other = another(w);

	CHECK_INT(create_table(w, NULL, 0), CATALOG_OK);
	CHECK_INT(create_table(other, NULL, 0), CATALOG_STALE);
	CHECK_INT(uncommitted_remove_synced(other->store->uncommitted, 100), 0);
	CHECK_INT(count(w, "*.*"), 1);
}

static void
a_gap_in_the_versions_is_refused(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion base;
	FileVersion current;
	const char *next;

	create_table(w, NULL, 0);
	write_file(w, "version-hint.text", "1");
	write_file(w, "v3.metadata.json", "{}");
	w = another(w);
	base = newest(w);
	prepare(w, begin(w, "a"), &base, &next);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "v3.metadata.json",
				 file_catalog_commit(arena, w->store, w->table, &base, next,
								   &current));
	CHECK(!uncommitted_is_kept(w->store->uncommitted));
	CHECK_INT(count(w, "v2.*"), 0);
}

static void
compressed_metadata_is_named_so(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	const char *const gzip[] = {"write.metadata.compression-codec", "gzip"};

	create_table(w, gzip, 1);
	CHECK_STRING(append(w, "a"), in_metadata(w, "v2.gz.metadata.json"));
	CHECK_INT(head(w)->current_snapshot->total_data_files, 1);
}

/* Hadoop's local file system would believe them */
static void
old_checksums_go(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);

	create_table(w, NULL, 0);
	write_file(w, ".version-hint.text.crc", "crc");
	write_file(w, ".v2.metadata.json.crc", "crc");
	write_file(w, ".v1.metadata.json.crc", "crc");
	append(w, "a");
	CHECK_INT(count(w, ".*"), 1);
}

static void
tables_without_version_names_are_refused(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);

	create_table(w, NULL, 0);
	file_catalog_check_commit(arena, w->store, head(w));
	if (rename(in_metadata(w, "v1.metadata.json"),
			   in_metadata(w, "00001-a.metadata.json")) != 0)
		abort();
	CHECK_THROWS_HINT(LAKE_ERROR_UNSUPPORTED, "00001-a.metadata.json",
					  "lake.register_table",
					  file_catalog_check_commit(arena, w->store, head(w)));
}

static void
a_copy_is_not_taken_for_its_original(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	char		command[512];

	create_table(w, NULL, 0);
	snprintf(command, sizeof command, "cp -r '%s' '%s/ns/copy'", w->table,
			 w->directory);
	if (system(command) != 0)
		abort();
	w->table = lake_printf(arena, "%s/ns/copy", w->directory);
	CHECK_THROWS_HINT(LAKE_ERROR_UNSUPPORTED, "/ns/t", "path_map",
					  file_catalog_check_commit(arena, w->store, head(w)));
	/* nor where the original is gone */
	snprintf(command, sizeof command, "rm -r '%s/ns/t'", w->directory);
	if (system(command) != 0)
		abort();
	CHECK_THROWS_HINT(LAKE_ERROR_UNSUPPORTED, "/ns/t", "path_map",
					  file_catalog_check_commit(arena, w->store, head(w)));
	path_rules_add_map(arena, &w->rules,
					   lake_printf(arena, "%s/ns/t=%s/ns/copy", w->directory,
								   w->directory));
	w = another(w);
	file_catalog_check_commit(arena, w->store, head(w));
}

static uint64_t
lookup_requests(const Warehouse *w)
{
	w->store->counters.requests = 0;
	(void) file_catalog_find(w->arena, w->store, w->directory, "ns", "t");
	return w->store->counters.requests;
}

static void
a_stale_hint_does_not_hide_a_successor(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	const struct utimbuf long_ago = {1, 1};
	uint64_t	with_listing;

	create_table(w, NULL, 0);
	write_file(w, "version-hint.text", "1");
	w->store->cache = cache_create(lake_arena_create(arena, "cache"));
	CHECK(utime(in_metadata(w, ""), &long_ago) == 0);
	with_listing = lookup_requests(w);
	CHECK_INT(lookup_requests(w), with_listing - 1);

	write_file(w, "00000-b.metadata.json", "");
	CHECK(utime(in_metadata(w, ""), &(struct utimbuf) {2, 2}) == 0);
	CHECK_INT(lookup_requests(w), with_listing);
	write_file(w, "00000-b.metadata.json", "{\"table-uuid\":\"b\"}");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "different table UUIDs", lookup_requests(w));
}

static void
commits_work_on_an_object_store(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);
	Warehouse	w = {.arena = arena, .table = "mem://b/ns/t", .store = &memory->store};

	path_rules_allow(arena, &memory->rules, "mem://b");
	w.store->uncommitted = uncommitted_create(arena);
	CHECK_INT(create_table(&w, NULL, 0), CATALOG_OK);
	append(&w, "a");
	append(&w, "b");
	CHECK_STRING(file_catalog_find(arena, w.store, "mem://b", "ns", "t"),
				 "mem://b/ns/t/metadata/v3.metadata.json");
	CHECK_INT(head(&w)->current_snapshot->total_data_files, 2);
	CHECK_INT(create_table(&w, NULL, 0), CATALOG_STALE);
}

static const UnitTest tests[] = {
	UNIT(commits_work_on_an_object_store),
	UNIT(a_stale_hint_does_not_hide_a_successor),
	UNIT(versions_follow_each_other_and_the_hint_them),
	UNIT(a_name_that_is_taken_in_any_spelling_is_a_lost_race),
	UNIT(the_loser_of_a_race_goes_on_from_the_winner),
	UNIT(two_suffixes_are_not_two_winners),
	UNIT(a_name_that_is_free_again_is_no_commit),
	UNIT(a_commit_on_top_of_it_does_not_hide_a_commit),
	UNIT(processes_that_race_lose_nothing),
	UNIT(a_table_made_anew_is_another_one),
	UNIT(one_of_two_makes_a_table),
	UNIT(a_gap_in_the_versions_is_refused),
	UNIT(compressed_metadata_is_named_so),
	UNIT(old_checksums_go),
	UNIT(tables_without_version_names_are_refused),
	UNIT(a_copy_is_not_taken_for_its_original),
};

UNIT_MAIN(tests)
