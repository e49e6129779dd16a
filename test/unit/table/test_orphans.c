/*
 * Tests for finding orphan files, which lie in a table's directory but are
 * not referenced by its metadata.  The tables are built by real commits.
 */
#include "table/orphans.h"
#include "io/file.h"
#include "io/location.h"
#include "table/format.h"

#include "commit_fixture.h"

#include <sys/stat.h>

static void
run(const Lake *lake, const char *command)
{
	const char *text = lake_printf(lake->arena, "cd '%s' && %s",
								   lake->directory, command);

	CHECK(system(text) == 0);
}

/* Create an empty file and append it to the table. */
static void
append(Lake *lake, const char *path)
{
	run(lake, lake_printf(lake->arena, "mkdir -p \"$(dirname '%s')\" && touch '%s'",
						  path, path));
	(void) lake_append(lake, lake_data(lake, lake_printf(lake->arena, "%s/%s",
														 lake->directory, path),
									   10, -1, 1, 10));
}

static int
compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

/*
 * Return the sorted relative paths of the orphans under "location", or under
 * the table's directory if that is NULL.
 */
static const char *
orphans(const Lake *lake, const char *location)
{
	const LakeTable *head = lake_head(lake);
	OrphanSearch *search = orphans_list(lake->arena, lake->store, head,
										location == NULL ? lake->directory :
										location);
	const char *names[64];
	const char *text = "";
	size_t		position = 0;
	size_t		count = 0;
	const OrphanFile *file;

	orphans_match(search, head);
	while ((file = orphans_next(search, &position)) != NULL)
	{
		CHECK(file->modified_ms > 1500000000000);
		CHECK_STRING(strrchr(file->path, '/') + 1, file->name);
		CHECK_STRING(lake_store_path(lake->store, lake->arena, file->location),
					 file->path);
		CHECK(count < 64);
		names[count++] = file->path + strlen(location == NULL ?
											 lake->directory : location) + 1;
	}
	qsort(names, count, sizeof *names, compare);
	for (size_t i = 0; i < count; i++)
		text = lake_printf(lake->arena, "%s%s%s", text, i > 0 ? " " : "",
						   names[i]);
	return text;
}

static void
referenced_files_are_not_orphans(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	append(lake, "data/a");
	append(lake, "data/b");
	append(lake, "elsewhere/c");
	CHECK_STRING(orphans(lake, NULL), "");
	run(lake, "touch data/x elsewhere/y metadata/z.avro metadata/version-hint.text");
	CHECK_STRING(orphans(lake, NULL), "data/x elsewhere/y metadata/z.avro");
	/* A removed file is still referenced by older snapshots. */
	(void) lake_commit(lake, lake_drop(lake_changes(lake),
									   lake_printf(arena, "%s/data/a",
												   lake->directory)));
	CHECK_STRING(orphans(lake, NULL), "data/x elsewhere/y metadata/z.avro");
}

static void
hidden_files_are_skipped(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	append(lake, "data/a");
	run(lake,
		"mkdir -p _tmp .cache data/part=1 && touch _tmp/x .cache/x _SUCCESS .a.crc data/part=1/x");
	CHECK_STRING(orphans(lake, NULL), "data/part=1/x");
	/* Temporary files left behind by a writer are orphans, although hidden. */
	run(lake, "touch data/.a.parquet.0123456789abcdef.tmp metadata/.x.metadata.json");
	CHECK_STRING(orphans(lake, NULL),
				 "data/.a.parquet.0123456789abcdef.tmp data/part=1/x "
				 "metadata/.x.metadata.json");
}

static void
partition_directories_with_underscore_are_searched(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	lake_edit(lake, "\"name\":\"part\",\"transform\"",
			  "\"name\":\"_part\",\"transform\"");
	run(lake,
		"rm metadata/00000-a.metadata.json && mkdir -p data/_part=1 data/_parts=1 data/_part && touch data/_part=1/x data/_parts=1/x data/_part/x");
	CHECK_STRING(orphans(lake, NULL), "data/_part=1/x");
}

static void
equivalent_paths_match(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");
	static const char *const names[] = {"data/a", "data/b", "data/c c", "data/d"};
	const char *link = lake_printf(arena, "%s_link", lake->directory);

	for (int i = 0; i < 4; i++)
		append(lake, names[i]);
	/* Other engines may refer to files by URI or through a symbolic link. */
	path_rules_allow(arena, &lake->rules, link);
	CHECK(symlink(lake->directory, link) == 0);
	(void) lake_append(lake, lake_data(lake, lake_printf(arena, "file://%s//data/./e",
														 lake->directory), 1, -1,
									   1, 1));
	(void) lake_append(lake, lake_data(lake, lake_printf(arena, "file:%s/data/f%%20f",
														 lake->directory), 1, -1,
									   1, 1));
	(void) lake_append(lake, lake_data(lake, lake_printf(arena, "%s/data/g", link),
									   1, -1, 1, 1));
	run(lake, "touch data/e 'data/f f' data/g data/x");
	CHECK_STRING(orphans(lake, NULL), "data/x");
	CHECK_STRING(orphans(lake, link), "data/x");
	CHECK(unlink(link) == 0);
}

static void
paths_are_compared_after_mapping(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	path_rules_add_map(arena, &lake->rules,
					   lake_printf(arena, "s3://bucket/t=%s", lake->directory));
	(void) lake_append(lake, lake_data(lake, "s3a://bucket/t/data/a", 1, -1, 1, 1));
	run(lake, "mkdir -p data && touch data/a data/x");
	CHECK_STRING(orphans(lake, NULL), "data/x");
}

static void
nested_tables_are_skipped(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	append(lake, "data/a");
	run(lake, "mkdir -p inner/metadata inner/data other/deep otherwise && "
		"touch inner/metadata/v1.metadata.json inner/data/x other/deep/x otherwise/x");
	CHECK_STRING(orphans(lake, NULL), "other/deep/x otherwise/x");
}

/*
 * Recognize nested Delta and Hudi tables, and Iceberg tables that use the
 * legacy suffix for compressed metadata.
 */
static void
nested_tables_of_other_formats_are_skipped(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	append(lake, "data/a");
	run(lake, "mkdir -p gzip/metadata delta/_delta_log delta/p=1 hudi/.hoodie && "
		"touch gzip/metadata/v1.metadata.json.gz gzip/x delta/p=1/x hudi/x x");
	CHECK_STRING(orphans(lake, NULL), "x");
}

static void
links_are_not_followed(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	run(lake, "mkdir -p data && touch data/x && ln -s . loop && ln -s data more && ln -s data/x y");
	CHECK_STRING(orphans(lake, NULL), "data/x");
}

static void
damaged_table_is_an_error(LakeArena *arena)
{
	Lake	   *lake = lake_create(arena, 2, 0, "");

	append(lake, "data/a");
	CHECK_THROWS(LAKE_ERROR_MISSING, "does not exist",
				 orphans(lake, lake_printf(arena, "%s/none", lake->directory)));
	run(lake, "rm metadata/snap-*");
	CHECK_THROWS(LAKE_ERROR_MISSING, "1 manifests or manifest lists",
				 orphans(lake, NULL));
}

static const UnitTest tests[] = {
	UNIT(referenced_files_are_not_orphans),
	UNIT(hidden_files_are_skipped),
	UNIT(partition_directories_with_underscore_are_searched),
	UNIT(equivalent_paths_match),
	UNIT(paths_are_compared_after_mapping),
	UNIT(nested_tables_are_skipped),
	UNIT(nested_tables_of_other_formats_are_skipped),
	UNIT(links_are_not_followed),
	UNIT(damaged_table_is_an_error),
};

UNIT_MAIN(tests)
