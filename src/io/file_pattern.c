/*
 * Finding the files that a file name, directory or glob pattern denotes.
 *
 * The walk carries the set of pattern components that can match the next name,
 * so it visits each directory once, however many "**" the pattern has.
 */
#include <fnmatch.h>
#include <string.h>

#include "base/sort.h"
#include "base/text.h"
#include "io/file.h"
#include "io/file_pattern.h"
#include "io/tree_listing.h"
#include "runtime/array.h"

#define SPECIAL_CHARACTERS "*?[\\"
#define MAX_LEVELS 60

/* Bit i stands for component i, and bit "count" for a complete match. */
typedef uint64_t Positions;

#define POSITION(i) (UINT64_C(1) << (i))

typedef struct PatternWalk
{
	LakeArena  *arena;
	ObjectStore *store;
	const TreeListing *tree;	/* NULL to list one directory at a time */
	int			count;
	const char *components[MAX_LEVELS];
	LAKE_ARRAY(MatchedFile) files;
	bool		keeps_empty;
	EntryObserver observe;
	void	   *arg;
} PatternWalk;

char *
file_pattern_root(LakeArena *arena, const char *pattern)
{
	size_t		len = strcspn(pattern, SPECIAL_CHARACTERS);

	while (len > 0 && pattern[len] != '\0' && pattern[len] != '/')
		len--;
	while (len > 0 && pattern[len - 1] == '/')
		len--;
	return lake_strndup(arena, pattern, len);
}

static void
split_components(PatternWalk *walk, const char *text)
{
	for (text += strspn(text, "/"); *text != '\0'; text += strspn(text, "/"))
	{
		size_t		len = strcspn(text, "/");

		if (walk->count == MAX_LEVELS)
			lake_throw(LAKE_ERROR_LIMIT, "pattern has more than %d levels", MAX_LEVELS);
		walk->components[walk->count++] = lake_strndup(walk->arena, text, len);
		text += len;
	}
}

static bool
is_recursive(const PatternWalk *walk, int position)
{
	return position == walk->count || strcmp(walk->components[position], "**") == 0;
}

/* The name of a partition column can begin with an underscore. */
static bool
is_hidden(const LakeListEntry *entry)
{
	return entry->name[0] == '.' ||
		(entry->name[0] == '_' && !(entry->is_directory && strchr(entry->name, '=') != NULL));
}

/* An archive of no data still has a header, so its reader must get to report an empty one. */
static bool
may_have_data(const PatternWalk *walk, const LakeListEntry *entry)
{
	return entry->size > 0 || walk->keeps_empty || fnmatch("*.[gG][zZ]", entry->name, 0) == 0 ||
		fnmatch("*.[zZ][sS][tT]", entry->name, 0) == 0;
}

/*
 * Returns the components that are the exact name of an entry.  Those are not patterns in that
 * directory, or report[1].csv would stand for report1.csv.
 */
static Positions
find_literals(const PatternWalk *walk, const LakeListEntry *entries, size_t count)
{
	Positions	literals = 0;

	for (int i = 0; i < walk->count; i++)
	{
		if (strchr(walk->components[i], '*') != NULL)
			continue;
		for (size_t j = 0; j < count; j++)
		{
			if (strcmp(walk->components[i], entries[j].name) == 0)
				literals |= POSITION(i);
		}
	}
	return literals;
}

/* Returns the positions that are reached by matching one more name. */
static Positions
advance(const PatternWalk *walk, Positions positions, Positions literals,
		const LakeListEntry *entry)
{
	Positions	next = 0;

	for (int i = 0; i <= walk->count; i++)
	{
		if ((positions & POSITION(i)) == 0)
			continue;
		if (is_recursive(walk, i))
		{
			positions |= POSITION(i + 1);
			if (!is_hidden(entry) && !(entry->is_directory && entry->is_link))
				next |= POSITION(i);
		}
		else if ((!is_hidden(entry) || walk->components[i][0] == entry->name[0]) &&
				 ((literals & POSITION(i)) != 0 ? strcmp(walk->components[i], entry->name) :
				  fnmatch(walk->components[i], entry->name, 0)) == 0)
			next |= POSITION(i + 1);
	}
	return next;
}

static void
add_file(PatternWalk *walk, const char *location, uint64_t size, int64_t modified_ms,
		 const char *etag)
{
	MatchedFile file = {location, (int64_t) size, modified_ms,
	text_copy_or_null(walk->arena, etag)};

	if (walk->files.count == LAKE_MAX_LIST_ENTRIES)
		lake_throw(LAKE_ERROR_LIMIT, "location has more than %d files", LAKE_MAX_LIST_ENTRIES);
	lake_array_append(&walk->files, file);
}

/* Returns false if there is no such directory. */
static bool
walk_directory(PatternWalk *walk, const char *directory, Positions positions, int depth)
{
	LakeArena  *scratch = lake_arena_create(walk->arena, "lake directory");
	LakeListEntry *entries;
	size_t		count;
	bool		exists;
	Positions	literals;

	if (depth > MAX_LEVELS)
		lake_throw(LAKE_ERROR_LIMIT, "directory \"%s\" is more than %d levels deep",
				   directory, MAX_LEVELS);
	exists = walk->tree != NULL ?
		tree_listing_get(walk->tree, scratch, directory, &entries, &count) :
		lake_store_list(walk->store, scratch, directory, &entries, &count);
	literals = exists ? find_literals(walk, entries, count) : 0;
	for (size_t i = 0; exists && i < count; i++)
	{
		const LakeListEntry *entry = &entries[i];
		Positions	next = advance(walk, positions, literals, entry);

		lake_check_interrupts();
		walk->observe(walk->arg, directory, entry);
		if (entry->is_directory && next != 0)
			walk_directory(walk, location_join(scratch, directory, entry->name), next, depth + 1);
		else if ((next & POSITION(walk->count)) != 0 && may_have_data(walk, entry) &&
				 !entry->is_temporary)
			add_file(walk, location_join(walk->arena, directory, entry->name), entry->size,
					 entry->modified_ms, entry->etag);
	}
	lake_arena_destroy(scratch);
	return exists;
}

static bool
add_single_file(PatternWalk *walk, LakeArena *scratch, const char *location)
{
	LakeFileStatus status;

	if (!lake_file_find_status(walk->store, scratch, location, &status) || status.size == 0)
		return false;
	add_file(walk, location, status.size, status.modified_ms, status.etag);
	return true;
}

COMPARE_BY_STRING(compare_files, MatchedFile, location);

FileList
file_pattern_list(LakeArena *arena, ObjectStore *store, const char *pattern, bool keeps_empty,
				  EntryObserver observe, void *arg)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake file pattern");
	PatternWalk walk = {
		.arena = arena, .store = store, .keeps_empty = keeps_empty, .observe = observe, .arg = arg
	};
	const char *root = file_pattern_root(arena, pattern);
	bool		may_be_file = strcmp(root, pattern) == 0 &&
		strlen(location_path(scratch, root)) > 1;
	FileList	list;

	/* Reading one object must not require the privilege to list its bucket. */
	bool		file_first = may_be_file && strchr(location_name(root), '.') != NULL &&
		!lake_store_maps_to_local(store, scratch, root);

	lake_array_init(&walk.files, arena);
	split_components(&walk, pattern + strlen(root));
	if (!file_first || !add_single_file(&walk, scratch, root))
	{
		if (walk.count > 1 || is_recursive(&walk, 0))
			walk.tree = tree_listing_create(scratch, store, root);
		if (!walk_directory(&walk, root, POSITION(0), 0) && may_be_file && !file_first)
			add_single_file(&walk, scratch, root);
	}
	lake_arena_destroy(scratch);
	list.files = walk.files.items;
	list.count = (int) walk.files.count;
	lake_sort(list.files, (size_t) list.count, sizeof *list.files, compare_files);
	return list;
}
