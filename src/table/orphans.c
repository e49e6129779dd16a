/*
 * Finding orphan files: files below a directory that the table does not
 * reference.
 *
 * Orphans are left by crashed transactions and failed jobs, and when metadata
 * files drop out of the metadata log.
 *
 * Files are compared by their actual location, because different URI schemes,
 * path mappings and symbolic links can all name the same file. A reference
 * that does not match a listed path is resolved and compared again.
 */
#include "base/bytes_map.h"
#include "base/hash.h"
#include "base/key_set.h"
#include "base/text.h"
#include "compute/transform.h"
#include "io/backend.h"
#include "io/file.h"
#include "io/location.h"
#include "io/tree_listing.h"
#include "runtime/array.h"
#include "table/cleanup.h"
#include "table/metadata_name.h"
#include "table/orphans.h"
#include "table/table_root.h"

#include <string.h>

struct OrphanSearch
{
	LakeArena  *arena;
	LakeArena  *scratch;		/* reset for each directory or reference */
	ObjectStore *store;
	const LakeTable *table;
	const char *location;		/* the directory as the caller named it */
	const char *root;			/* its store path, no trailing slash */
	const char *real_root;		/* with links resolved; NULL until needed */
	TreeListing *tree;
	LAKE_ARRAY(const char *) directories;	/* to be listed */
	LAKE_ARRAY(OrphanFile *) files;
	BytesMap	by_path;

	/* Hashes of paths; see find_used_files().  NULL without segments. */
	KeySet	   *used;
	bool	   *is_omitted;		/* by number: has a listing left it out? */
	const char *directory;		/* that is being listed */
};

/* ---- files that need not be listed ---- */

/* A collision leaves an orphan, or makes us overlook a link.  128 bits make both negligible. */
typedef struct PathHash
{
	uint64_t	halves[2];
} PathHash;

static PathHash
hash_path(LakeBytes directory, const char *name)
{
	PathHash	hash;

	for (int i = 0; i < 2; i++)
		hash.halves[i] = hash_xxh64(name, strlen(name),
									hash_xxh64(directory.data, directory.len, (uint64_t) i));
	return hash;
}

static PathHash
hash_whole_path(const char *path)
{
	const char *name = location_name(path);

	return hash_path((LakeBytes) {(const uint8_t *) path, (size_t) (name - path) - (name > path)},
					 name);
}

static uint32_t
find_used(const OrphanSearch *search, PathHash hash)
{
	return search->used == NULL ? KEY_SET_NONE :
		key_set_find(search->used, (LakeBytes) {(const uint8_t *) &hash, sizeof hash});
}

/* FileVisitor */
static void
note_used(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	OrphanSearch *search = arg;
	PathHash	hash;

	(void) kind;
	(void) size;
	lake_arena_reset(search->scratch);
	hash = hash_whole_path(lake_store_new_path(search->store, search->scratch, location));
	(void) key_set_add(search->used, (LakeBytes) {(const uint8_t *) &hash, sizeof hash});
}

/*
 * Five days of segments can keep more files than a listing may have.  A file that the table needs
 * before the listing is no orphan, so we leave those out.
 */
static void
find_used_files(OrphanSearch *search)
{
	LakeArena  *holder = lake_arena_create(search->arena, "lake table files");

	if (table_segments(holder, search->table, search->store, INT64_MIN).count > 0)
	{
		search->used = key_set_create(search->arena);
		(void) table_visit_files(holder, search->store, search->table, VISIT_ALL, note_used,
								 search);
		search->is_omitted = lake_alloc_array(search->arena, key_set_count(search->used) + 1,
											  sizeof(bool));
	}
	lake_arena_destroy(holder);
}

/* Implements OmittedFiles.contains. */
static bool
omit_if_used(void *arg, const char *name)
{
	OrphanSearch *search = arg;
	uint32_t	number = find_used(search, hash_path(text_as_bytes(search->directory), name));

	if (number != KEY_SET_NONE)
		search->is_omitted[number] = true;
	return number != KEY_SET_NONE;
}

static bool
was_omitted(const OrphanSearch *search, const char *path)
{
	uint32_t	number = find_used(search, hash_whole_path(path));

	return number != KEY_SET_NONE && search->is_omitted[number];
}

/* ---- listing ---- */

/* Is name a partition directory? "_part=7" must not count as hidden. */
static bool
is_partition(const LakeTable *table, const char *name)
{
	lake_check_interrupts();
	for (int i = 0; i < table->spec_count; i++)
	{
		const LakePartitionSpec *spec = &table->specs[i];

		for (int j = 0; j < spec->field_count; j++)
		{
			size_t		len = strlen(spec->fields[j].name);

			if (strncmp(name, spec->fields[j].name, len) == 0 &&
				name[len] == '=')
				return true;
		}
	}
	return false;
}

/* Is it an incomplete write, or metadata that a file catalog has yet to commit? */
static bool
is_temporary(const LakeListEntry *entry)
{
	return entry->is_temporary ||
		(entry->name[0] == '.' && !entry->is_directory &&
		 name_has_suffix(entry->name, ".metadata.json"));
}

static bool
is_hidden(const OrphanSearch *search, const LakeListEntry *entry)
{
	const char *data = search->table->format->cleanup->hidden_data_directory;

	return (entry->name[0] == '.' || entry->name[0] == '_') &&
		(data == NULL || strcmp(entry->name, data) != 0) &&
		!is_temporary(entry) &&
		!(entry->is_directory && is_partition(search->table, entry->name));
}

/* Returns the non-Iceberg format whose marker is in entries, or NULL. */
static const OtherFormat *
find_format(const LakeListEntry *entries, size_t count)
{
	for (size_t i = 0; i < count; i++)
	{
		for (int j = 0; j < OTHER_FORMATS; j++)
		{
			if (entries[i].is_directory &&
				strcmp(entries[i].name, other_formats[j].mark) == 0)
				return &other_formats[j];
		}
	}
	return NULL;
}

/* Is there a "metadata" subdirectory with Iceberg metadata files? */
static bool
has_metadata(const OrphanSearch *search, const char *directory,
			 const LakeListEntry *entries, size_t count)
{
	for (size_t i = 0; i < count; i++)
	{
		LakeListEntry *inner;
		size_t		inner_count;

		if (!entries[i].is_directory || strcmp(entries[i].name, "metadata") != 0 ||
			!tree_listing_get(search->tree, search->scratch,
							  location_join(search->scratch, directory,
											entries[i].name), &inner,
							  &inner_count))
			continue;
		for (size_t j = 0; j < inner_count; j++)
		{
			if (has_metadata_name(inner[j].name))
				return true;
		}
	}
	return false;
}

/* Does the directory with these entries hold another table? */
static bool
is_other_table(const OrphanSearch *search, const char *directory,
			   const LakeListEntry *entries, size_t count)
{
	return strcmp(directory, search->root) != 0 &&
		(find_format(entries, count) != NULL ||
		 has_metadata(search, directory, entries, count));
}

static void
add_entry(OrphanSearch *search, const char *directory,
		  const LakeListEntry *entry)
{
	const char *path;
	OrphanFile *file;
	LakeBytes	key;

	if (entry->is_link || is_hidden(search, entry) ||
		strcmp(entry->name, "version-hint.text") == 0)
		return;
	path = lake_printf(search->arena, "%s/%s", directory, entry->name);
	if (entry->is_directory)
	{
		lake_array_append(&search->directories, path);
		return;
	}
	file = lake_alloc(search->arena, sizeof *file);
	file->path = path;
	file->location = location_join(search->arena, search->location,
								   path + strlen(search->root));
	file->name = strrchr(path, '/') + 1;
	file->is_temporary = is_temporary(entry);
	file->modified_ms = entry->modified_ms;
	file->size = (int64_t) entry->size;
	lake_array_append(&search->files, file);
	key.data = (const uint8_t *) path;
	key.len = strlen(path);
	bytes_map_add(&search->by_path, key, file);
}

/* Records a directory's entries. Returns false if it does not exist. */
static bool
list_directory(OrphanSearch *search, const char *directory)
{
	const OmittedFiles used = {omit_if_used, search};
	LakeListEntry *entries;
	size_t		count;

	lake_arena_reset(search->scratch);
	search->directory = directory;
	if (!tree_listing_get_without(search->tree, search->scratch, directory,
								  search->used == NULL ? NULL : &used, &entries, &count))
		return false;
	if (is_other_table(search, directory, entries, count))
		return true;
	for (size_t i = 0; i < count; i++)
		add_entry(search, directory, &entries[i]);
	return true;
}

OrphanSearch *
orphans_list(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			 const char *location)
{
	OrphanSearch *search = lake_alloc(arena, sizeof *search);

	search->arena = arena;
	search->scratch = lake_arena_create(arena, "lake orphans");
	search->store = store;
	search->table = table;
	search->location = lake_strdup(arena, location);
	lake_array_init(&search->directories, arena);
	lake_array_init(&search->files, arena);
	bytes_map_init(&search->by_path, arena);
	search->root = lake_store_new_path(store, arena, location);
	find_used_files(search);
	search->tree = tree_listing_create(arena, store, search->root);
	if (!list_directory(search, search->root))
		lake_throw(LAKE_ERROR_MISSING, "directory \"%s\" does not exist",
				   search->root);
	while (search->directories.count > 0)
	{
		const char *directory = search->directories.items[--search->directories.count];

		lake_check_interrupts();
		/* It may have been removed concurrently. */
		(void) list_directory(search, directory);
	}
	return search;
}

OrphanFile *
orphans_next(const OrphanSearch *search, size_t *position)
{
	OrphanFile *const *files = search->files.items;

	while (*position < search->files.count)
	{
		OrphanFile *file = files[(*position)++];

		if (!file->is_needed)
			return file;
	}
	return NULL;
}

/* ---- marking referenced files ---- */

/* Marks a listed file as needed. Returns false if it was not listed. */
static bool
mark_path(const OrphanSearch *search, const char *path)
{
	LakeBytes	key = text_as_bytes(path);
	OrphanFile *file = bytes_map_find(&search->by_path, key);

	if (file != NULL)
		file->is_needed = true;
	return file != NULL;
}

void
orphans_mark_needed(const OrphanSearch *search, const char *path)
{
	(void) mark_path(search, path);
}

/* Returns a file's path with links resolved, or NULL if it is missing. */
static const char *
real_path(const OrphanSearch *search, const char *path)
{
	LakeFileStatus status;

	if (lake_file_find(search->store, search->scratch, path) == NULL)
		return NULL;
	lake_file_stat(search->store, search->scratch, path, "file", &status);
	return status.path;
}

/*
 * Sets search->real_root. The listing followed no links below the root, so it
 * can be derived from the resolved path of any listed file.
 */
static void
find_real_root(OrphanSearch *search)
{
	size_t		position = 0;
	const OrphanFile *file;

	while (search->real_root == NULL &&
		   (file = orphans_next(search, &position)) != NULL)
	{
		const char *real = real_path(search, file->path);
		size_t		rest = strlen(file->path) - strlen(search->root);

		if (real != NULL && strlen(real) >= rest)
			search->real_root = lake_strndup(search->arena, real,
											 strlen(real) - rest);
	}
}

/* Resolves links in a reference, and marks the file that it points to. */
static void
mark_resolved(OrphanSearch *search, const char *path)
{
	const char *real = real_path(search, path);

	if (real == NULL)
		return;
	find_real_root(search);
	if (search->real_root != NULL && path_is_below(real, search->real_root))
		(void) mark_path(search,
						 lake_printf(search->scratch, "%s%s", search->root,
									 real + strlen(search->real_root)));
}

void
orphans_mark_location(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	OrphanSearch *search = arg;
	const char *log = search->table->format->cleanup->metadata_subdirectory;
	const char *path;

	(void) size;

	/*
	 * A hidden directory was not listed, and resolving its files would take a
	 * request each.
	 */
	if (kind == TABLE_FILE_METADATA && log[0] == '_' &&
		strcmp(search->location, search->table->location) == 0)
		return;
	lake_arena_reset(search->scratch);
	path = lake_store_new_path(search->store, search->scratch, location);
	if (!mark_path(search, path) && !was_omitted(search, path))
		mark_resolved(search, location);
}

bool
orphans_have_contents(const OrphanSearch *search)
{
	size_t		position = 0;
	const OrphanFile *file;

	while ((file = orphans_next(search, &position)) != NULL)
	{
		if (!file->is_temporary && !has_metadata_name(file->name))
			return true;
	}
	return false;
}

void
orphans_match(OrphanSearch *search, const LakeTable *table)
{
	size_t		missing = table_visit_files(search->arena, search->store, table,
											VISIT_ALL, orphans_mark_location, search);

	if (missing > 0)
		lake_throw(LAKE_ERROR_MISSING,
				   "cannot identify orphan files because %zu manifests or manifest lists of the table are missing",
				   missing);
}
