/*
 * The file groups of a Hudi table.
 *
 * Base files are named fileId_token_instant.format, and log files
 * .fileId_instant.log.version_token.  The metadata table could replace the
 * listing, but it is optional and a listing is always valid.  Hudi technical
 * specification, "Storage Layout".
 */
#include <stdlib.h>
#include <string.h>

#include "base/sort.h"
#include "base/text.h"
#include "hudi/hudi_files.h"
#include "hudi/hudi_timeline.h"
#include "io/tree_listing.h"
#include "runtime/array.h"

#define MAX_DEPTH			32
#define PARTITION_MARKER	".hoodie_partition_metadata"
#define TOKEN_CHARACTERS	"0123456789-"

/* Searching this many files of a group is faster than indexing them. */
#define FEW_FILES			32

/* ---- names ---- */

/* Returns the last underscore before end, or NULL. */
static const char *
last_underscore(const char *name, const char *end)
{
	while (end != NULL && end > name)
	{
		if (*--end == '_')
			return end;
	}
	return NULL;
}

static bool
parse_log_name(const char *name, HudiFile *file, LakeBytes *id)
{
	const char *suffix = strstr(name, ".log.");
	const char *instant = last_underscore(name, suffix);
	char	   *end;

	if (instant == NULL)
		return false;
	file->is_log = true;
	file->instant = hudi_instant_parse(instant + 1, (size_t) (suffix - instant - 1));
	file->version = strtoll(suffix + strlen(".log."), &end, 10);
	file->token = end + (*end == '_');
	*id = (LakeBytes) {(const uint8_t *) name + 1, (size_t) (instant - name - 1)};

	/* This excludes checksums and the logs for change data capture. */
	return file->token[strspn(file->token, TOKEN_CHARACTERS)] == '\0';
}

static bool
parse_base_name(const char *name, HudiFile *file, LakeBytes *id)
{
	const char *suffix = strrchr(name, '.');
	const char *instant = last_underscore(name, suffix);
	const char *token = last_underscore(name, instant);

	if (token == NULL)
		return false;
	file->instant = hudi_instant_parse(instant + 1, (size_t) (suffix - instant - 1));
	file->token = token + 1;
	*id = (LakeBytes) {(const uint8_t *) name, (size_t) (token - name)};
	return file->token + strspn(file->token, TOKEN_CHARACTERS) == instant;
}

/* Sets *file and *id, which borrow name.  Returns false for other files. */
static bool
parse_name(const char *name, HudiFile *file, LakeBytes *id)
{
	*file = (HudiFile) {.name = name, .size = -1, .recorded_at = HUDI_NEVER};
	return (name[0] == '.' ? parse_log_name(name, file, id) : parse_base_name(name, file, id)) &&
		file->instant != HUDI_NO_INSTANT;
}

bool
hudi_path_parse(const char *text, HudiPath *path)
{
	const char *slash = strrchr(text, '/');

	path->partition = (LakeBytes) {(const uint8_t *) text,
								   slash == NULL ? 0 : (size_t) (slash - text)};
	return parse_name(slash == NULL ? text : slash + 1, &path->file, &path->file_id);
}

const char *
hudi_file_location(LakeArena *arena, const char *location, const HudiGroup *group,
				   const HudiFile *file)
{
	return lake_printf(arena, "%s/%s%s%s", location, group->partition,
					   group->partition[0] == '\0' ? "" : "/",
					   file->name);
}

/* ---- groups ---- */

/* Each part of the key is followed by a zero byte, so that it can be used as a C string. */
LakeBytes
hudi_group_key(LakeArena *arena, LakeBytes partition, LakeBytes file_id)
{
	size_t		len = partition.len + 1 + file_id.len;
	uint8_t    *key = lake_alloc(arena, len + 1);

	memcpy(key, partition.data, partition.len);
	memcpy(key + partition.len + 1, file_id.data, file_id.len);
	return (LakeBytes) {key, len};
}

/* Returns a group, which is added if it is new. */
static HudiGroup *
enter_group(HudiFiles *files, LakeBytes partition, LakeBytes id)
{
	LakeBytes	name = hudi_group_key(files->arena, partition, id);
	char	   *key = (char *) name.data;
	HudiGroup  *group = bytes_map_find(&files->by_name, name);

	if (group != NULL)
	{
		lake_free(files->arena, key);
		return group;
	}
	group = lake_alloc(files->arena, sizeof *group);
	*group = (HudiGroup) {.partition = key, .file_id = key + partition.len + 1,
						  .replaced_at = HUDI_NEVER};
	bytes_map_add(&files->by_name, name, group);
	return group;
}

static HudiFile *
add_file(HudiFiles *files, HudiGroup *group, const HudiFile *parsed)
{
	HudiFile   *file = lake_alloc(files->arena, sizeof *file);

	*file = *parsed;
	file->name = lake_strdup(files->arena, parsed->name);
	file->token = file->name + (parsed->token - parsed->name);
	file->next = group->files;
	group->files = file;
	if (group->by_name != NULL)
		bytes_map_add(group->by_name, text_as_bytes(file->name), file);
	return file;
}

/* ---- the listing ---- */

static void
list_directory(HudiFiles *files, const TreeListing *tree, const char *root, const char *partition,
			   int depth)
{
	LakeArena  *scratch = lake_arena_create(files->arena, "Hudi partition");
	const char *prefix = depth == 0 ? "" : lake_printf(scratch, "%s/", partition);
	bool		is_partition = depth == 0;
	LakeListEntry *entries;
	size_t		count;

	lake_check_interrupts();
	if (depth > MAX_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT, "Hudi table has more than %d levels of directories",
				   MAX_DEPTH);
	if (!tree_listing_get(tree, scratch,
						  depth == 0 ? root : lake_printf(scratch, "%s/%s", root, partition),
						  &entries, &count))
		count = 0;
	for (size_t i = 0; i < count; i++)
	{
		is_partition |= strncmp(entries[i].name, PARTITION_MARKER, strlen(PARTITION_MARKER)) == 0;
		if (depth > 0 && strcmp(entries[i].name, ".hoodie") == 0)
			count = 0;			/* it is another table */
	}
	for (size_t i = 0; i < count; i++)
	{
		const char *name = entries[i].name;
		HudiFile	file;
		LakeBytes	id;

		if (entries[i].is_directory && strcmp(name, ".hoodie") != 0)
			list_directory(files, tree, root, lake_printf(scratch, "%s%s", prefix, name),
						   depth + 1);
		else if (is_partition && !entries[i].is_directory && parse_name(name, &file, &id))
		{
			file.size = (int64_t) (entries[i].size & INT64_MAX);
			file.etag = text_copy_or_null(files->arena, entries[i].etag);
			file.listed_version = hudi_entry_version(&entries[i]);
			(void) add_file(files, enter_group(files, text_as_bytes(partition), id), &file);
		}
	}
	lake_arena_destroy(scratch);
}

void
hudi_files_list(HudiFiles *files, LakeArena *arena, ObjectStore *store, const char *location)
{
	LakeArena  *scratch = lake_arena_create(arena, "Hudi listing");

	files->arena = arena;
	bytes_map_init(&files->by_name, arena);
	list_directory(files, tree_listing_create(scratch, store, location), location, "", 0);
	lake_arena_destroy(scratch);
}

/* ---- commits ---- */

static HudiFile *
find_file(LakeArena *arena, HudiGroup *group, const char *name)
{
	if (group->by_name == NULL)
	{
		HudiFile   *file = group->files;

		for (int i = 0; i < FEW_FILES; i++, file = file->next)
		{
			if (file == NULL || strcmp(file->name, name) == 0)
				return file;
		}
		group->by_name = lake_alloc(arena, sizeof *group->by_name);
		bytes_map_init(group->by_name, arena);
		for (file = group->files; file != NULL; file = file->next)
			bytes_map_add(group->by_name, text_as_bytes(file->name), file);
	}
	return bytes_map_find(group->by_name, text_as_bytes(name));
}

/* Returns a file of a group, which is added if the listing lacks it. */
static HudiFile *
enter_file(HudiFiles *files, HudiGroup *group, const HudiFile *parsed)
{
	HudiFile   *file = find_file(files->arena, group, parsed->name);

	lake_check_interrupts();
	return file != NULL ? file : add_file(files, group, parsed);
}

/*
 * Notes the blocks that a commit appended, and the base file that they follow, whose
 * own commit may be archived.  Commits also list the logs of their failed tasks, but
 * without counts of records.
 */
static void
add_log_write(HudiFiles *files, HudiGroup *group, HudiFile *log, const HudiWrite *write, int order)
{
	HudiFile	base;
	LakeBytes	id;

	if (write->rows == 0 && write->deletes == 0)
		return;
	if (write->base_name != NULL && strchr(write->base_name, '/') == NULL &&
		parse_name(write->base_name, &base, &id) && !base.is_log)
		(void) enter_file(files, group, &base);
	if (write->size - write->written_bytes == write->log_offset)
	{
		HudiAppend *append = lake_alloc(files->arena, sizeof *append);

		*append = (HudiAppend) {log->appends, order, (uint64_t) write->log_offset,
								(uint64_t) write->size};
		log->appends = append;
	}
}

void
hudi_files_add_write(HudiFiles *files, const HudiWrite *write, int order)
{
	HudiSuccessor *successor = lake_alloc(files->arena, sizeof *successor);
	HudiGroup  *group;
	HudiFile   *file;
	HudiPath	path;

	if (!hudi_path_parse(write->path, &path))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Hudi commit refers to the external file \"%s\", which is not supported",
				   path.file.name);
	group = enter_group(files, path.partition, path.file_id);
	*successor = (HudiSuccessor) {group->successors, order, write->previous};
	group->successors = successor;
	file = enter_file(files, group, &path.file);
	if (file->is_log)
		add_log_write(files, group, file, write, order);
	if (order < file->recorded_at)
	{
		file->recorded_at = order;
		file->recorded_size = write->size;
		file->rows = file->is_log ? write->inserts : write->rows;
	}
}

void
hudi_files_add_commit(HudiFiles *files, const HudiCommit *commit, int order)
{
	for (size_t i = 0; i < commit->write_count; i++)
	{
		lake_check_interrupts();
		hudi_files_add_write(files, &commit->writes[i], order);
	}
	for (size_t i = 0; i < commit->replacement_count; i++)
	{
		const HudiReplacement *replaced = &commit->replacements[i];
		HudiGroup  *group = enter_group(files, text_as_bytes(replaced->partition),
										text_as_bytes(replaced->file_id));

		if (replaced->had_extra_slashes)
		{
			HudiOverlooked *overlooked = lake_alloc(files->arena, sizeof *overlooked);

			*overlooked = (HudiOverlooked) {files->overlooked, group, order};
			files->overlooked = overlooked;
		}
		else if (order < group->replaced_at)
			group->replaced_at = order;
	}
}

void
hudi_files_apply_cleans(HudiFiles *files, LakeArena *scratch, const BytesMap *cleaned)
{
	for (const HudiOverlooked *replaced = files->overlooked; replaced != NULL;
		 replaced = replaced->next)
	{
		HudiGroup  *group = replaced->group;
		const HudiFile *newest = group->files;
		const char *path;

		lake_check_interrupts();
		if (newest == NULL || replaced->order >= group->replaced_at)
			continue;
		for (const HudiFile *file = newest->next; file != NULL; file = file->next)
			newest = file->instant > newest->instant ? file : newest;
		path = hudi_file_location(scratch, "", group, newest) + strlen("/");
		if (bytes_map_find(cleaned, text_as_bytes(path)) != NULL)
			group->replaced_at = replaced->order;
	}
}

static int
compare_groups(const void *left, const void *right)
{
	const HudiGroup *a = *(const HudiGroup *const *) left;
	const HudiGroup *b = *(const HudiGroup *const *) right;
	int			result = strcmp(a->partition, b->partition);

	return result != 0 ? result : strcmp(a->file_id, b->file_id);
}

void
hudi_files_sort(HudiFiles *files)
{
	files->groups = lake_alloc_array(files->arena, files->by_name.count + 1, sizeof *files->groups);
	for (size_t i = 0; i < files->by_name.capacity; i++)
	{
		if (files->by_name.entries[i].value != NULL)
			files->groups[files->count++] = files->by_name.entries[i].value;
	}
	lake_sort(files->groups, files->count, sizeof *files->groups, compare_groups);
}

const ObjectVersion *
hudi_files_versions(const HudiFiles *files, const char *location, size_t *count)
{
	LAKE_ARRAY(ObjectVersion) versions;

	lake_array_init(&versions, files->arena);
	for (size_t i = 0; i < files->count; i++)
	{
		lake_check_interrupts();
		for (const HudiFile *file = files->groups[i]->files; file != NULL; file = file->next)
		{
			ObjectVersion version = {.size = file->size, .etag = file->etag};

			/* In Azure, a log that is not yet committed can still grow. */
			if (file->etag == NULL || (file->is_log && file->recorded_at == HUDI_NEVER))
				continue;
			version.location = hudi_file_location(files->arena, location, files->groups[i], file);
			lake_array_append(&versions, version);
		}
	}
	*count = versions.count;
	return versions.items;
}
