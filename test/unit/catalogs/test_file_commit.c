/*
 * Tests for commits to the file catalog.  A writer commits by creating
 * vN.metadata.json, and only one writer may succeed for each version.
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
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "local_fixture.h"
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
	char	   *table;			/* table directory */
	LakePathRules rules;
	ObjectStore  *store;
	int			format_version; /* of a new table */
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
	w->format_version = 2;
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

/* Return a second writer that tracks its uncommitted files separately. */
static Warehouse *
new_writer(const Warehouse *w)
{
	Warehouse  *copy = lake_alloc(w->arena, sizeof *copy);

	*copy = *w;
	copy->store = local_store_create(w->arena, &w->rules);
	copy->store->uncommitted = uncommitted_create(w->arena);
	return copy;
}

static char *
metadata_path(const Warehouse *w, const char *name)
{
	return lake_printf(w->arena, "%s/metadata/%s", w->table, name);
}

static void
write_file(const Warehouse *w, const char *name, const char *text)
{
	FILE	   *file = fopen(metadata_path(w, name), "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0)
		abort();
}

static const char *
hint(const Warehouse *w)
{
	char	   *text = lake_alloc(w->arena, 100);
	FILE	   *file = fopen(metadata_path(w, "version-hint.text"), "r");

	if (file == NULL)
		return "none";
	if (fgets(text, 100, file) == NULL)
		text[0] = '\0';
	fclose(file);
	return text;
}

/* Count the files in the metadata directory that match a shell pattern. */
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

/* ---- table helpers ---- */

static CommitResult
create_table(const Warehouse *w, const KeyValue *properties, int count)
{
	static const LakeType type = {.kind = LAKE_INT};
	const FileVersion none = {NULL, 0};
	LakeField	field = {.name = "id", .type = &type};
	LakeSchema	schema = {.field_count = 1, .fields = &field};
	TableCreation creation = {.location = w->table, .format_version = w->format_version,
		.schema = &schema, .property_count = count, .properties = properties};
	TableCommit commit = {.updates = iceberg_format.create(w->arena, &creation)};
	FileVersion current;

	commit.metadata_file = metadata_file_write_hidden(w->arena, w->store, &iceberg_format, NULL,
													  commit.updates);
	uncommitted_sync(w->store, w->store->uncommitted);
	return file_catalog_commit(w->arena, w->store, w->table, &none, &commit,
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

/* Begin a commit that appends one data file, which need not exist. */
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

/*
 * Build the commit on "base" and write its metadata file under a temporary
 * name.  The commit is returned in *result.
 */
static void
prepare(const Warehouse *w, LakeCommit *commit, const FileVersion *base,
		TableCommit **result)
{
	const LakeTable *table = format_open_file(&iceberg_format, w->arena, w->store,
												 base->location);

	*result = lake_alloc(w->arena, sizeof **result);
	(*result)->base_table = table;
	(*result)->updates = iceberg_format.commit_build(commit, table).updates;
	(*result)->metadata_file =
		metadata_file_write_hidden(w->arena, w->store, &iceberg_format, table, (*result)->updates);
	uncommitted_sync(w->store, w->store->uncommitted);
}

/* Append a file to the newest version and return the new metadata location. */
static const char *
append(const Warehouse *w, const char *name)
{
	FileVersion base = newest(w);
	FileVersion current;
	TableCommit *commit;

	prepare(w, begin(w, name), &base, &commit);
	CHECK_INT(file_catalog_commit(w->arena, w->store, w->table, &base, commit,
								&current), CATALOG_OK);
	return current.location;
}

/* ---- tests ---- */

static void
commits_advance_version_and_hint(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);

	CHECK_INT(create_table(w, NULL, 0), CATALOG_OK);
	CHECK_STRING(newest(w).location, metadata_path(w, "v1.metadata.json"));
	CHECK_STRING(hint(w), "none");
	CHECK_STRING(append(w, "a"), metadata_path(w, "v2.metadata.json"));
	CHECK_STRING(append(w, "b"), metadata_path(w, "v3.metadata.json"));
	CHECK_STRING(hint(w), "3");
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);

	/* No temporary file remains. */
	CHECK_INT(count(w, ".*"), 0);
	CHECK_INT(count(w, "*.json"), 3);
}

static void
existing_version_with_any_suffix_fails_commit(LakeArena *arena)
{
	static const char *const names[] = {
		"v2.metadata.json", "v2.gz.metadata.json", "v2.metadata.json.gz"
	};

	for (int i = 0; i < 3; i++)
	{
		Warehouse  *w = warehouse(arena);
		FileVersion base;
		FileVersion current;
		TableCommit *commit;

		create_table(w, NULL, 0);
		w = new_writer(w);
		base = newest(w);
		prepare(w, begin(w, "a"), &base, &commit);
		write_file(w, names[i], "{}");
		CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, commit,
									&current), CATALOG_STALE);
		CHECK_STRING(current.location, metadata_path(w, names[i]));
		CHECK_STRING(hint(w), "none");
		CHECK(!commit->report.may_be_applied);
		CHECK_INT(uncommitted_remove_synced(w->store->uncommitted, 100), 0);
		CHECK_INT(count(w, "*.*"), 2);
	}
}

static void
stale_commit_is_retried_on_new_version(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	Warehouse  *other;
	LakeCommit *commit;
	FileVersion base;
	FileVersion current;
	TableCommit *next;

	create_table(w, NULL, 0);
	other = new_writer(w);
	base = newest(w);
	commit = begin(w, "slow");
	prepare(w, commit, &base, &next);
	append(other, "fast");
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_STALE);
	CHECK_STRING(current.location, metadata_path(w, "v2.metadata.json"));
	base = current;
	uncommitted_discard(w->store->uncommitted, next->metadata_file);
	prepare(w, commit, &base, &next);
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_OK);
	CHECK_STRING(current.location, metadata_path(w, "v3.metadata.json"));
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);
	CHECK_STRING(hint(w), "3");
	CHECK_INT(count(w, ".*"), 0);
}

/* ---- concurrent activity while the version file is created ---- */

static void (*before_put) (void);
static void (*after_put) (void);
static void (*before_hint) (void);	/* runs only once */
static const Warehouse *hook_warehouse;
static const Warehouse *hook_writer;
static const CommitReport *hook_report;

static PutResult
put_with_hooks(StoreBackend *backend, const char *path, LakeBytes bytes,
			   bool if_absent, StoreError *error)
{
	PutResult	result;

	if (if_absent && before_put != NULL)
		before_put();
	if (!if_absent && before_hint != NULL)
	{
		void		(*hook) (void) = before_hint;

		before_hint = NULL;
		hook();
	}
	result = local_store_ops.put(backend, path, bytes, if_absent, error);
	if (if_absent && after_put != NULL)
		after_put();
	return result;
}

/*
 * Create a table and try to commit version 2.  The hooks, if not NULL, run
 * just before and after the version file is created.
 */
static CommitResult
commit_with_hooks(const Warehouse *w, void (*before) (void), void (*after) (void),
			FileVersion *current)
{
	ObjectStoreOps *ops = lake_alloc(w->arena, sizeof *ops);
	FileVersion base;
	TableCommit *commit;

	hook_warehouse = w;
	create_table(w, NULL, 0);
	w = hook_writer = new_writer(w);
	base = newest(w);
	prepare(w, begin(w, "ours"), &base, &commit);
	hook_report = &commit->report;
	before_put = before;
	after_put = after;
	*ops = local_store_ops;
	ops->put = put_with_hooks;
	w->store->backends->ops = ops;
	return file_catalog_commit(w->arena, w->store, w->table, &base, commit,
							 current);
}

static void
check_unknown(const char *reason, CommitResult result)
{
	CHECK_INT(result, CATALOG_UNKNOWN);
	CHECK(hook_report->may_be_applied);
	CHECK_THROWS(LAKE_ERROR_UNKNOWN_OUTCOME, reason, store_error_throw(&hook_report->error));
}

static void
write_gzip_version(void)
{
	write_file(hook_warehouse, "v2.gz.metadata.json", "{}");
}

/* A third writer may have read our version, and commit a successor later. */
static void
concurrent_version_with_other_suffix_keeps_files(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	check_unknown("different compression",
				  commit_with_hooks(w, write_gzip_version, NULL, &current));
	CHECK_STRING(newest(w).location, metadata_path(w, "v2.gz.metadata.json"));
}

/* Commit a table property as the next version. */
static void
set_property(const Warehouse *w, const char *key, const char *value)
{
	const KeyValue property[] = {{key, value}};
	CommitOptions options = {.store = w->store, .property_count = 1,
	.properties = property, .file_prefix = "log"};
	FileVersion base = newest(w);
	FileVersion current;
	TableCommit *next;

	prepare(w, iceberg_format.commit_create(w->arena, &options), &base, &next);
	CHECK_INT(file_catalog_commit(w->arena, w->store, w->table, &base, next, &current),
			  CATALOG_OK);
}

static void
change_codec(void)
{
	set_property(new_writer(hook_warehouse), "write.metadata.compression-codec", "gzip");
}

static void
concurrent_change_of_codec_is_an_ordinary_conflict(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, change_codec, NULL, &current), CATALOG_STALE);
	CHECK_INT(count(w, "v2.*"), 1);
}

/* Delete the files of versions first to last. */
static void
delete_versions(const Warehouse *w, int first, int last)
{
	for (int i = first; i <= last; i++)
	{
		if (unlink(metadata_path(w, lake_printf(w->arena, "v%d.metadata.json", i))) != 0)
			abort();
	}
}

/* Commit enough appends to push every earlier version out of the metadata log. */
static void
append_many(void)
{
	for (int i = 0; i < 12; i++)
		append(new_writer(hook_warehouse), lake_printf(hook_warehouse->arena, "theirs%d", i));
}

static void
append_many_and_delete_old_versions(void)
{
	append_many();
	delete_versions(hook_warehouse, 1, 3);
}

static void
reusing_a_deleted_version_fails_commit(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, append_many_and_delete_old_versions, NULL, &current),
			  CATALOG_STALE);
	CHECK_STRING(current.location, metadata_path(w, "v13.metadata.json"));
	CHECK_INT(count(w, "v2.metadata.json"), 0);
}

/* The writer is delayed between creating its version and checking it. */
static void
commit_succeeds_despite_many_successors(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, NULL, append_many, &current), CATALOG_OK);
	CHECK_INT(count(w, "v*.metadata.json"), 14);
	CHECK_INT(head(w)->current_snapshot->total_data_files, 13);
	CHECK_STRING(hint(w), "14");

	w = warehouse(arena);
	CHECK_INT(commit_with_hooks(w, NULL, append_many_and_delete_old_versions, &current),
			  CATALOG_OK);
	CHECK_INT(head(w)->current_snapshot->total_data_files, 13);
}

/* Commit versions 2 to 13 without a snapshot, then delete versions 1 to 3. */
static void
set_properties_and_delete_old_versions(void)
{
	const Warehouse *other = new_writer(hook_warehouse);

	for (int i = 0; i < 12; i++)
		set_property(other, "counter", lake_printf(other->arena, "%d", i));
	delete_versions(other, 1, 3);
}

/*
 * Without sequence numbers, the table would look the same if our snapshot had been rolled
 * back and expired.
 */
static void
unknown_outcome_keeps_files(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, set_properties_and_delete_old_versions, NULL, &current),
			  CATALOG_STALE);
	w = warehouse(arena);
	w->format_version = 1;
	check_unknown("too many other commits",
				  commit_with_hooks(w, set_properties_and_delete_old_versions, NULL, &current));
	CHECK_STRING(newest(w).location, metadata_path(w, "v13.metadata.json"));
}

static void
append_and_write_gzip_version(void)
{
	append(new_writer(hook_warehouse), "theirs");
	write_gzip_version();
}

static void
version_with_successor_wins_over_other_suffix(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, NULL, append_and_write_gzip_version, &current), CATALOG_OK);
	CHECK_INT(count(w, "v2.metadata.json"), 1);
}

/*
 * A delayed writer has set the hint back to a file that has not been deleted yet.
 * Nor has its predecessor, as happens if an idle database has queued both.
 */
static void
outdated_hint_does_not_fork_table(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion base;
	FileVersion current;
	TableCommit *next;

	create_table(w, NULL, 0);
	append(w, "first");
	base = newest(w);
	prepare(w, begin(w, "ours"), &base, &next);
	hook_warehouse = w;
	append_many();
	delete_versions(w, 3, 4);
	write_file(w, "version-hint.text", "2");
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next, &current),
			  CATALOG_STALE);
	CHECK_STRING(current.location, metadata_path(w, "v14.metadata.json"));
	CHECK_INT(count(w, "v3.*"), 0);
}

static void
delete_old_versions_and_set_hint_back(void)
{
	append_many();
	delete_versions(hook_warehouse, 2, 3);
	write_file(hook_warehouse, "version-hint.text", "2");
}

/* The writer of the real version 2 is delayed as well, just before it sets the hint. */
static void
outdated_hint_does_not_confirm_commit(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, delete_old_versions_and_set_hint_back, NULL, &current),
			  CATALOG_STALE);
	CHECK_STRING(current.location, metadata_path(w, "v13.metadata.json"));
	CHECK_INT(count(w, "v2.metadata.json"), 0);
}

static void
append_many_and_delete_successor(void)
{
	append_many();
	delete_versions(hook_warehouse, 3, 3);
}

static void
delayed_writer_corrects_its_hint(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	before_hint = append_many_and_delete_successor;
	CHECK_INT(commit_with_hooks(w, NULL, NULL, &current), CATALOG_OK);
	CHECK_STRING(hint(w), "14");
}

/* Misses version 2, which is deleted meanwhile, and the versions that replace it. */
static ListPage
list_slowly(StoreBackend *backend, LakeArena *arena, const ListRequest *request)
{
	ListPage	page = local_store_ops.list(backend, arena, request);

	backend->ops = &local_store_ops;
	append_many();
	delete_versions(hook_warehouse, 2, 3);
	page.count = 1;
	page.entries[0].name = "v1.metadata.json";
	return page;
}

static void
listing_that_misses_the_newest_version_is_repeated(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	ObjectStoreOps ops = local_store_ops;

	create_table(w, NULL, 0);
	append(w, "a");
	hook_warehouse = w;
	ops.list = list_slowly;
	w->store->backends->ops = &ops;
	CHECK_STRING(file_catalog_find(arena, w->store, w->directory, "ns", "t"),
				 metadata_path(w, "v14.metadata.json"));
}

static void
commit_more(void)
{
	append(new_writer(hook_warehouse), "theirs");
}

static void
commit_succeeds_despite_immediate_successor(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	CHECK_INT(commit_with_hooks(w, NULL, commit_more, &current), CATALOG_OK);
	CHECK_STRING(current.location, metadata_path(w, "v2.metadata.json"));
	CHECK_STRING(newest(w).location, metadata_path(w, "v3.metadata.json"));
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);
}

/* The hint always lags behind when a commit lists the versions. */
static void
files_below_the_hint_are_not_read(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);

	create_table(w, NULL, 0);
	hook_warehouse = w;
	append_many();
	delete_versions(w, 2, 2);
	write_file(w, "v1.metadata.json", "{\"table-uuid\":\"dropped\"}");
	CHECK_STRING(append(w, "a"), metadata_path(w, "v14.metadata.json"));
	CHECK_STRING(hint(w), "14");
}

static void
recreate_table(void)
{
	delete_versions(hook_warehouse, 1, 1);
	create_table(new_writer(hook_warehouse), NULL, 0);
}

static void
recreate_table_and_append(void)
{
	delete_versions(hook_warehouse, 2, 2);
	recreate_table();
	append(new_writer(hook_warehouse), "theirs");
}

static void
version_is_not_left_in_recreated_table(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	FileVersion current;

	check_unknown("recreated",
				  commit_with_hooks(w, recreate_table, NULL, &current));
	CHECK_STRING(newest(w).location, metadata_path(w, "v1.metadata.json"));

	/* The new table's own version 2 must survive. */
	w = warehouse(arena);
	check_unknown("recreated",
				  commit_with_hooks(w, NULL, recreate_table_and_append, &current));
	CHECK_STRING(newest(w).location, metadata_path(w, "v2.metadata.json"));
}

static int	opens_left;

/* At the chosen call, let another writer commit and delete all earlier versions. */
static InputFile *
open_after_delay(StoreBackend *backend, LakeArena *arena, const char *path, int64_t size)
{
	if (--opens_left == 0)
	{
		append(new_writer(hook_warehouse), "later");
		delete_versions(hook_warehouse, 1, 3);
	}
	return local_store_ops.open(backend, arena, path, size);
}

static void
commit_more_and_delay_open(void)
{
	commit_more();
	write_file(hook_warehouse, "version-hint.text", "1");
	((ObjectStoreOps *) hook_writer->store->backends->ops)->open = open_after_delay;
}

static void
commit_succeeds_despite_deletions_during_check(LakeArena *arena)
{
	for (int delayed = 1; opens_left <= 0; delayed++)
	{
		Warehouse  *w = warehouse(arena);
		FileVersion current;

		opens_left = delayed;
		CHECK_INT(commit_with_hooks(w, NULL, commit_more_and_delay_open, &current), CATALOG_OK);
	}
}

/* ---- concurrent processes ---- */

/* Several processes append files concurrently; no append may be lost. */
static void
concurrent_appends_are_not_lost(LakeArena *arena)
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
			Warehouse  *writer = new_writer(w);
			LakeCommit *commit = begin(writer, lake_printf(arena, "p%d-%d", p, i));
			TableCommit *next = NULL;
			FileVersion base;
			FileVersion current;

			do
			{
				if (next != NULL)
					uncommitted_discard(writer->store->uncommitted, next->metadata_file);
				base = newest(writer);
				prepare(writer, commit, &base, &next);
			} while (file_catalog_commit(arena, writer->store, w->table, &base,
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
				 metadata_path(w, lake_printf(arena, "v%d.metadata.json",
											1 + PROCESSES * FILES)));
	CHECK_INT(head(w)->current_snapshot->total_data_files, PROCESSES * FILES);
	CHECK_INT(count(w, "v*.metadata.json"), 1 + PROCESSES * FILES);
	CHECK_INT(count(w, ".*"), 0);
}

static void
commit_to_recreated_or_dropped_table_fails(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	Warehouse  *other;
	FileVersion base;
	FileVersion current;
	TableCommit *next;

	create_table(w, NULL, 0);
	other = new_writer(w);
	w = new_writer(w);
	base = newest(w);
	prepare(w, begin(w, "a"), &base, &next);
	if (rename(metadata_path(w, "v1.metadata.json"),
			   metadata_path(w, "old")) != 0)
		abort();
	CHECK_INT(create_table(other, NULL, 0), CATALOG_OK);
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_GONE);
	if (unlink(metadata_path(w, "v1.metadata.json")) != 0)
		abort();
	CHECK_INT(file_catalog_commit(arena, w->store, w->table, &base, next,
								&current), CATALOG_GONE);
	CHECK(!next->report.may_be_applied);
}

static void
only_one_creation_succeeds(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	Warehouse  *other = new_writer(w);

	CHECK_INT(create_table(w, NULL, 0), CATALOG_OK);
	CHECK_INT(create_table(other, NULL, 0), CATALOG_STALE);
	CHECK_INT(uncommitted_remove_synced(other->store->uncommitted, 100), 0);
	CHECK_INT(count(w, "*.*"), 1);
}

static bool
is_gzip(const Warehouse *w, const char *name)
{
	InputFile  *file = lake_file_open(w->store, w->arena, metadata_path(w, name), "file");

	return lake_file_read_all(file, w->arena, SIZE_MAX).data[0] == 0x1f;
}

static void
codec_applies_from_the_following_version(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	const KeyValue gzip[] = {{"write.metadata.compression-codec", "gzip"}};

	create_table(w, gzip, 1);
	CHECK(!is_gzip(w, "v1.metadata.json"));
	append(w, "a");
	CHECK(is_gzip(w, "v2.gz.metadata.json"));
	set_property(w, gzip->key, "none");
	CHECK(is_gzip(w, "v3.gz.metadata.json"));
	append(w, "b");
	CHECK(!is_gzip(w, "v4.metadata.json"));
	CHECK_INT(head(w)->current_snapshot->total_data_files, 2);
}

/*
 * Hadoop's local file system would verify new files against stale checksums.
 */
static void
stale_checksums_are_deleted(LakeArena *arena)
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
commit_requires_versioned_file_names(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);

	create_table(w, NULL, 0);
	file_catalog_check_commit(arena, w->store, head(w));
	if (rename(metadata_path(w, "v1.metadata.json"),
			   metadata_path(w, "00001-a.metadata.json")) != 0)
		abort();
	CHECK_THROWS_HINT(LAKE_ERROR_UNSUPPORTED, "00001-a.metadata.json",
					  "lake.register_table",
					  file_catalog_check_commit(arena, w->store, head(w)));
}

static void
commit_to_copied_table_requires_path_map(LakeArena *arena)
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
	/* The copy is also rejected after the original has been deleted. */
	snprintf(command, sizeof command, "rm -r '%s/ns/t'", w->directory);
	if (system(command) != 0)
		abort();
	CHECK_THROWS_HINT(LAKE_ERROR_UNSUPPORTED, "/ns/t", "path_map",
					  file_catalog_check_commit(arena, w->store, head(w)));
	path_rules_add_map(arena, &w->rules,
					   lake_printf(arena, "%s/ns/t=%s/ns/copy", w->directory,
								   w->directory));
	w = new_writer(w);
	file_catalog_check_commit(arena, w->store, head(w));
}

static int	listings;

static ListPage
list_and_count(StoreBackend *backend, LakeArena *arena, const ListRequest *request)
{
	listings++;
	return local_store_ops.list(backend, arena, request);
}

/* Look up the table, and return the number of listings that this takes. */
static int
lookup_listings(const Warehouse *w)
{
	ObjectStoreOps *ops = lake_alloc(w->arena, sizeof *ops);

	*ops = local_store_ops;
	ops->list = list_and_count;
	w->store->backends->ops = ops;
	listings = 0;
	(void) file_catalog_find(w->arena, w->store, w->directory, "ns", "t");
	return listings;
}

static void
stale_hint_does_not_hide_a_successor(LakeArena *arena)
{
	Warehouse  *w = warehouse(arena);
	const struct utimbuf long_ago = {1, 1};

	create_table(w, NULL, 0);
	write_file(w, "version-hint.text", "1");
	w->store->cache = cache_create(lake_arena_create(arena, "cache"));
	CHECK(utime(metadata_path(w, ""), &long_ago) == 0);
	CHECK_INT(lookup_listings(w), 1);
	CHECK_INT(lookup_listings(w), 0);

	write_file(w, "00000-b.metadata.json", "");
	CHECK(utime(metadata_path(w, ""), &(struct utimbuf) {2, 2}) == 0);
	CHECK_INT(lookup_listings(w), 1);
	write_file(w, "00000-b.metadata.json", "{\"table-uuid\":\"b\"}");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "different table UUIDs", lookup_listings(w));
}

static void
commits_work_on_an_object_store(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);
	Warehouse	w = {.arena = arena, .table = "mem://b/ns/t", .store = &memory->store,
	.format_version = 2};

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
	UNIT(stale_hint_does_not_hide_a_successor),
	UNIT(commits_advance_version_and_hint),
	UNIT(existing_version_with_any_suffix_fails_commit),
	UNIT(stale_commit_is_retried_on_new_version),
	UNIT(concurrent_version_with_other_suffix_keeps_files),
	UNIT(concurrent_change_of_codec_is_an_ordinary_conflict),
	UNIT(reusing_a_deleted_version_fails_commit),
	UNIT(commit_succeeds_despite_many_successors),
	UNIT(unknown_outcome_keeps_files),
	UNIT(version_with_successor_wins_over_other_suffix),
	UNIT(outdated_hint_does_not_fork_table),
	UNIT(outdated_hint_does_not_confirm_commit),
	UNIT(delayed_writer_corrects_its_hint),
	UNIT(commit_succeeds_despite_immediate_successor),
	UNIT(files_below_the_hint_are_not_read),
	UNIT(version_is_not_left_in_recreated_table),
	UNIT(commit_succeeds_despite_deletions_during_check),
	UNIT(concurrent_appends_are_not_lost),
	UNIT(commit_to_recreated_or_dropped_table_fails),
	UNIT(only_one_creation_succeeds),
	UNIT(listing_that_misses_the_newest_version_is_repeated),
	UNIT(codec_applies_from_the_following_version),
	UNIT(stale_checksums_are_deleted),
	UNIT(commit_requires_versioned_file_names),
	UNIT(commit_to_copied_table_requires_path_map),
};

UNIT_MAIN(tests)
