/*
 * The metadata of completed Hudi commits and cleans.
 *
 * A commit is JSON before table version 8, and an Avro file with the same structure
 * from then on.  A commit can describe very many files, so the text is scanned,
 * and only single strings are parsed.  Hudi technical specification, "Actions".
 */
#include <string.h>

#include "avro/avro_json.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "hudi/hudi_commit.h"
#include "hudi/hudi_timeline.h"
#include "io/file.h"
#include "io/file_slice.h"

#define FILE_FIELDS \
	"partitionToWriteStats", "partitionToReplaceFileIds", "path", "prevCommit", "fileSizeInBytes", \
	"totalWriteBytes", "logOffset", "baseFile", "numWrites", "numInserts", "numDeletes"

static const char what[] = "Hudi commit";

/* The fields that are converted from Avro */
static const char *const active_fields[] = {FILE_FIELDS, "numUpdateWrites", "extraMetadata",
"operationType", NULL};
static const char *const archived_fields[] = {
	FILE_FIELDS, "commitTime", "actionType", "actionState", "hoodieCommitMetadata",
	"hoodieReplaceCommitMetadata", NULL
};
static const char *const clean_fields[] = {"partitionMetadata", "deletePathPatterns", NULL};

/* Decodes the text between the quotes of a string. */
static const char *
decode_string(LakeArena *arena, LakeBytes text)
{
	LakeArena  *scratch;
	const char *result;

	if (memchr(text.data, '\\', text.len) == NULL)
		return lake_strndup(arena, (const char *) text.data, text.len);
	scratch = lake_arena_create(arena, "Hudi string");
	text = json_string(json_parse(scratch, (LakeBytes) {text.data - 1, text.len + 2}, what), what);
	result = lake_strndup(arena, (const char *) text.data, text.len);
	lake_arena_destroy(scratch);
	return result;
}

/* Returns NULL for null. */
static const char *
string_value(LakeArena *arena, LakeBytes value)
{
	if (json_scan_is_null(value))
		return NULL;
	if (value.len < 2 || value.data[0] != '"')
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi commit has a value that is not a string");
	return decode_string(arena, (LakeBytes) {value.data + 1, value.len - 2});
}

static int64_t
count_value(LakeBytes value)
{
	int64_t		count;

	return json_scan_int64(value, &count) && count > 0 ? count : 0;
}

static int64_t
instant_value(LakeBytes value)
{
	if (value.len < 2 || value.data[0] != '"')
		return HUDI_NO_INSTANT;
	return hudi_instant_parse((const char *) value.data + 1, value.len - 2);
}

/*
 * A partition's name comes from the rows, and can have leading, trailing or repeated
 * slashes.  The paths of its files do not.
 */
static const char *
partition_directory(LakeArena *arena, const char *partition)
{
	char	   *directory = lake_alloc(arena, strlen(partition) + 1);
	size_t		len = 0;

	for (const char *next = partition; *next != '\0'; next++)
	{
		if (*next != '/' || (len > 0 && next[1] != '/' && next[1] != '\0'))
			directory[len++] = *next;
	}
	return directory;
}

static void
add_write(LakeBuffer *writes, const char *partition, LakeBytes element)
{
	HudiWrite	write = {.previous = HUDI_NO_INSTANT, .log_offset = -1};
	LakeBytes	key;
	LakeBytes	value;
	JsonScan	scan;

	(void) partition;
	for (json_scan_begin_object(&scan, element); json_scan_next_member(&scan, &key, &value);)
	{
		if (token_is(key, "path"))
			write.path = string_value(writes->arena, value);
		else if (token_is(key, "prevCommit"))
			write.previous = instant_value(value);
		else if (token_is(key, "fileSizeInBytes"))
			write.size = count_value(value);
		else if (token_is(key, "totalWriteBytes"))
			write.written_bytes = count_value(value);
		else if (token_is(key, "logOffset") && !json_scan_is_null(value))
			write.log_offset = count_value(value);
		else if (token_is(key, "baseFile"))
			write.base_name = string_value(writes->arena, value);
		else if (token_is(key, "numWrites"))
			write.rows = count_value(value);
		else if (token_is(key, "numInserts"))
			write.inserts = count_value(value);
		else if (token_is(key, "numUpdateWrites"))
			write.updates = count_value(value);
		else if (token_is(key, "numDeletes"))
			write.deletes = count_value(value);
	}
	/* The archives of Hudi 0.x omit the offset. */
	if (write.log_offset < 0)
		write.log_offset = write.size > write.written_bytes ? write.size - write.written_bytes : 0;

	/* A task that had nothing to write records no path. */
	if (write.path != NULL && write.path[0] != '\0')
		buffer_append(writes, &write, sizeof write);
}

static void
add_replacement(LakeBuffer *replacements, const char *partition, LakeBytes element)
{
	const char *directory = partition_directory(replacements->arena, partition);
	HudiReplacement replacement = {directory, string_value(replacements->arena, element),
	strcmp(directory, partition) != 0};

	if (replacement.file_id == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi commit replaces a file group without an id");
	buffer_append(replacements, &replacement, sizeof replacement);
}

/* Calls add for each element of a map from partitions to arrays. */
static void
scan_partitions(LakeBuffer *out, LakeBytes map, void (*add) (LakeBuffer *, const char *, LakeBytes))
{
	LakeBytes	key;
	LakeBytes	value;
	JsonScan	partitions;

	for (json_scan_begin_object(&partitions, map); json_scan_next_member(&partitions, &key,
																		 &value);)
	{
		const char *partition = decode_string(out->arena, key);
		JsonScan	elements;

		for (json_scan_begin(&elements, value); json_scan_next(&elements, &value);)
		{
			lake_check_interrupts();
			add(out, partition, value);
		}
	}
}

static void
read_extra_metadata(LakeArena *arena, HudiCommit *commit, LakeBytes map)
{
	LakeBytes	value;

	if (json_scan_member(map, "schema", &value) && value.len > 2)
		commit->schema = string_value(arena, value);

	/*
	 * An operation without rows, such as dropping a partition, can record
	 * this.
	 */
	if (commit->schema != NULL && strcmp(commit->schema, "\"null\"") == 0)
		commit->schema = NULL;
	commit->has_schema_on_read = json_scan_member(map, "latest_schema", &value) && value.len > 4;
}

static const HudiCommit *
parse_commit(LakeArena *arena, LakeBytes text)
{
	HudiCommit *commit = lake_alloc(arena, sizeof *commit);
	bool		has_writes = false;
	LakeBuffer	writes;
	LakeBuffer	replacements;
	LakeBytes	key;
	LakeBytes	value;
	JsonScan	scan;

	buffer_init(&writes, arena);
	buffer_init(&replacements, arena);
	for (json_scan_begin_object(&scan, text); json_scan_next_member(&scan, &key, &value);)
	{
		has_writes |= token_is(key, "partitionToWriteStats");
		if (json_scan_is_null(value))
			continue;
		if (token_is(key, "partitionToWriteStats"))
			scan_partitions(&writes, value, add_write);
		else if (token_is(key, "partitionToReplaceFileIds"))
			scan_partitions(&replacements, value, add_replacement);
		else if (token_is(key, "extraMetadata"))
			read_extra_metadata(arena, commit, value);
		else if (token_is(key, "operationType"))
			commit->operation = string_value(arena, value);
	}
	if (!has_writes)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi commit lacks \"partitionToWriteStats\"");
	commit->writes = (const HudiWrite *) (void *) writes.data;
	commit->write_count = writes.len / sizeof(HudiWrite);
	commit->replacements = (const HudiReplacement *) (void *) replacements.data;
	commit->replacement_count = replacements.len / sizeof(HudiReplacement);
	return commit;
}

const HudiCommit *
hudi_commit_read(LakeArena *arena, LakeArena *scratch, InputFile *file, LakeCache *cache)
{
	const HudiCommit *commit;
	LakeErrorContext context;
	LakeBytes	text;

	if (file->size == 0)
		return NULL;
	lake_context_push(&context, "reading Hudi commit", file->location);
	text = lake_file_read_all(file, scratch, HUDI_MAX_COMMIT_BYTES);
	if (text.data[0] == 'O')
		text = avro_file_to_json(scratch, file_slice_of_bytes(scratch, text, file->location),
								 active_fields, what, HUDI_MAX_COMMIT_BYTES, cache);
	commit = parse_commit(arena, text);
	lake_context_pop(&context);
	return commit;
}

/* ---- cleans ---- */

/* A deleted file is recorded by its name or, in old versions, by its location. */
static void
parse_clean(LakeBytes text, LakeBuffer *paths)
{
	LakeBytes	key;
	LakeBytes	value;
	JsonScan	partitions;
	JsonScan	names;

	if (!json_scan_member(text, "partitionMetadata", &value) || json_scan_is_null(value))
		return;
	for (json_scan_begin_object(&partitions, value); json_scan_next_member(&partitions, &key,
																		   &value);)
	{
		const char *partition = partition_directory(paths->arena, decode_string(paths->arena, key));

		if (!json_scan_member(value, "deletePathPatterns", &value) || json_scan_is_null(value))
			continue;
		for (json_scan_begin(&names, value); json_scan_next(&names, &value);)
		{
			const char *name = string_value(paths->arena, value);
			const char *path;

			lake_check_interrupts();
			if (name == NULL)
				continue;
			path = lake_printf(paths->arena, "%s%s%s", partition, partition[0] == '\0' ? "" : "/",
							   strchr(name, '/') == NULL ? name : strrchr(name, '/') + 1);
			buffer_append(paths, &path, sizeof path);
		}
	}
}

void
hudi_clean_read(LakeArena *arena, InputFile *file, LakeBuffer *paths)
{
	LakeErrorContext context;
	LakeBytes	text = {0};
	char		first = '\0';

	lake_context_push(&context, "reading Hudi clean", file->location);
	if (file->size > 0)
		lake_file_read(file, 0, 1, &first);
	if (first == 'O')
		text = avro_file_to_json(arena, file, clean_fields, "Hudi clean", HUDI_MAX_COMMIT_BYTES,
								 NULL);
	if (text.len > 0)
		parse_clean(text, paths);
	lake_context_pop(&context);
}

/* ---- archived actions ---- */

/* The upgrade to table version 8 can store an Avro record without its schema. */
const HudiCommit *
hudi_commit_read_archived(LakeArena *arena, LakeBytes metadata)
{
	if (metadata.len > 0 && metadata.data[0] == 'O')
		metadata = avro_file_to_json(arena, file_slice_of_bytes(arena, metadata, "metadata"),
									 archived_fields, what,
									 HUDI_MAX_COMMIT_BYTES, NULL);
	return metadata.len > 0 && metadata.data[0] == '{' ? parse_commit(arena, metadata) : NULL;
}

const AvroNode *
hudi_archive_entry_schema(LakeArena *arena, LakeBytes text)
{
	const AvroNode *schema = avro_schema_parse(arena, text);

	avro_json_select(schema, archived_fields);
	return schema;
}

HudiArchiveEntry
hudi_archive_entry_decode(LakeArena *arena, const AvroNode *schema, LakeBytes record)
{
	HudiArchiveEntry entry = {.instant = HUDI_NO_INSTANT};
	LakeBytes	metadata = {0};
	bool		is_completed = false;
	LakeBytes	key;
	LakeBytes	value;
	JsonScan	scan;

	json_scan_begin_object(&scan,
						   avro_record_to_json(arena, schema, record, what, HUDI_MAX_COMMIT_BYTES));
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (json_scan_is_null(value))
			continue;
		if (token_is(key, "commitTime"))
			entry.instant = instant_value(value);
		else if (token_is(key, "actionType"))
			entry.kind = string_value(arena, value);
		else if (token_is(key, "actionState"))
			is_completed = token_is(value, "\"COMPLETED\"");
		else if (token_is(key, "hoodieCommitMetadata") ||
				 token_is(key, "hoodieReplaceCommitMetadata"))
			metadata = value;
	}
	if (!is_completed)
		entry.kind = NULL;
	else if (metadata.len > 0)
		entry.commit = parse_commit(arena, metadata);
	return entry;
}
