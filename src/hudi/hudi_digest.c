/*
 * The digest of a Hudi table.
 *
 * Hudi keeps a timeline short by archiving, and file groups few by clustering.  We do neither, so
 * after many of our commits a session would have to open each commit, and each base file to find
 * a key.  The digest has a copy of what it would read there.
 *
 * The digest is only a cache, and other engines ignore it.  It never tells which files exist, and
 * an entry counts only if the listing shows a file with the same name, size, time and ETag.  So
 * the digest can be stale, replaced by a concurrent writer, or deleted at any time.
 *
 * The file consists of MAGIC, which includes the version of the format, the XXH64 of the rest,
 * and three Avro byte strings: the names and types of the keys, the commits and the base files.
 * Numbers are Avro longs.  Text includes its final zero byte, and is empty for NULL.
 */
#include <string.h>

#include "avro/avro_value.h"
#include "avro/avro_writer.h"
#include "base/hash.h"
#include "base/text.h"
#include "hudi/hudi_digest.h"
#include "io/file.h"
#include "io/http/http.h"

#define MAGIC		"lakefdw Hudi digest 1\n"
#define MAGIC_BYTES (sizeof MAGIC - 1)

static const char what[] = "Hudi digest";

struct HudiDigest
{
	LakeBytes	keys;
	LakeBytes	files;
	BytesMap	commits;		/* DigestCommit, by file name */
};

typedef struct DigestCommit
{
	uint64_t	file_version;
	HudiCommit	commit;
} DigestCommit;

/* The argument of read_digest() */
typedef struct DigestRequest
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *location;
	HudiDigest *result;
} DigestRequest;

/* ---- encoding ---- */

static void
put_text(LakeBuffer *out, const char *text)
{
	avro_put_bytes(out, text == NULL ? "" : text, text == NULL ? 0 : strlen(text) + 1);
}

/* Bounds are valid only for keys with the same names and types. */
static LakeBytes
describe_keys(LakeArena *arena, const HudiBoundedKeys *keys)
{
	LakeBuffer	out;

	buffer_init(&out, arena);
	avro_put_long(&out, keys->count);
	for (int i = 0; i < keys->count; i++)
	{
		put_text(&out, keys->fields[i]->name);
		put_text(&out, lake_type_text(arena, keys->fields[i]->type));
	}
	return (LakeBytes) {out.data, out.len};
}

void
hudi_digest_begin(HudiDigestEncoder *encoder, LakeArena *arena, const HudiBoundedKeys *keys)
{
	encoder->keys = keys;
	encoder->schema = NULL;
	buffer_init(&encoder->commits, arena);
	buffer_init(&encoder->files, arena);
	buffer_reserve(&encoder->commits, 1);
	buffer_reserve(&encoder->files, 1);
}

static void
put_write(LakeBuffer *out, const HudiWrite *write)
{
	put_text(out, write->path);
	avro_put_long(out, write->previous);
	avro_put_long(out, write->size);
	avro_put_long(out, write->written_bytes);
	avro_put_long(out, write->log_offset);
	put_text(out, write->base_name);
	avro_put_long(out, write->rows);
	avro_put_long(out, write->inserts);
	avro_put_long(out, write->updates);
	avro_put_long(out, write->deletes);
}

/* Most commits repeat the schema of the previous one, which is then only flagged. */
void
hudi_digest_add_commit(HudiDigestEncoder *encoder, const char *file_name, uint64_t file_version,
					   const HudiCommit *commit)
{
	LakeBuffer *out = &encoder->commits;
	bool		repeats_schema = commit->schema != NULL && encoder->schema != NULL &&
		strcmp(commit->schema, encoder->schema) == 0;

	put_text(out, file_name);
	avro_put_long(out, (int64_t) file_version);
	put_text(out, commit->operation);
	avro_put_long(out, repeats_schema);
	if (!repeats_schema)
	{
		put_text(out, commit->schema);
		encoder->schema = text_copy_or_null(out->arena, commit->schema);
	}
	avro_put_long(out, commit->has_schema_on_read);
	avro_put_long(out, (int64_t) commit->write_count);
	for (size_t i = 0; i < commit->write_count; i++)
		put_write(out, &commit->writes[i]);
	avro_put_long(out, (int64_t) commit->replacement_count);
	for (size_t i = 0; i < commit->replacement_count; i++)
	{
		put_text(out, commit->replacements[i].partition);
		put_text(out, commit->replacements[i].file_id);
		avro_put_long(out, commit->replacements[i].had_extra_slashes);
	}
}

static void
put_bound(LakeBuffer *out, const LakeType *type, bool is_known, const LakeValue *value)
{
	avro_put_long(out, is_known);
	if (is_known)
	{
		LakeBytes	bytes = lake_value_to_bound(out->arena, type, value);

		avro_put_bytes(out, bytes.data, bytes.len);
	}
}

void
hudi_digest_add_file(HudiDigestEncoder *encoder, const HudiGroup *group, const HudiFile *file,
					 const LakeBounds *key_bounds)
{
	LakeBuffer *out = &encoder->files;
	LakeBytes	key = hudi_group_key(out->arena, text_as_bytes(group->partition),
									 text_as_bytes(group->file_id));

	avro_put_bytes(out, key.data, key.len);
	put_text(out, file->name);
	avro_put_long(out, (int64_t) file->listed_version);
	for (int i = 0; i < encoder->keys->count; i++)
	{
		const LakeType *type = encoder->keys->fields[i]->type;

		put_bound(out, type, key_bounds[i].has_lower, &key_bounds[i].lower);
		put_bound(out, type, key_bounds[i].has_upper, &key_bounds[i].upper);
	}
}

LakeBytes
hudi_digest_finish(const HudiDigestEncoder *encoder)
{
	LakeArena  *arena = encoder->commits.arena;
	LakeBytes	keys = describe_keys(arena, encoder->keys);
	LakeBuffer	body;
	LakeBuffer	out;

	buffer_init(&body, arena);
	avro_put_bytes(&body, keys.data, keys.len);
	avro_put_bytes(&body, encoder->commits.data, encoder->commits.len);
	avro_put_bytes(&body, encoder->files.data, encoder->files.len);
	buffer_init(&out, arena);
	buffer_append_text(&out, MAGIC);
	avro_put_long(&out, (int64_t) hash_xxh64(body.data, body.len, 0));
	buffer_append(&out, body.data, body.len);
	return (LakeBytes) {out.data, out.len};
}

/* ---- decoding ---- */

/* The result borrows from the input. */
static const char *
read_optional_text(ByteCursor *input)
{
	LakeBytes	bytes = avro_read_bytes(input);

	if (bytes.len > 0 && bytes.data[bytes.len - 1] != '\0')
		lake_throw(LAKE_ERROR_CORRUPT, "%s has an unterminated string", what);
	return bytes.len == 0 ? NULL : (const char *) bytes.data;
}

static const char *
read_text(ByteCursor *input)
{
	const char *text = read_optional_text(input);

	if (text == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "%s lacks a name", what);
	return text;
}

static int64_t
read_count(ByteCursor *input)
{
	int64_t		count = avro_read_long(input);

	if (count < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "%s has a negative count", what);
	return count;
}

/* Reads the length of an array, each of whose elements takes at least a byte. */
static size_t
read_length(ByteCursor *input)
{
	uint64_t	length = (uint64_t) read_count(input);

	if (length > cursor_left(input))
		cursor_throw_truncated(input);
	return (size_t) length;
}

static void
read_write(ByteCursor *input, HudiWrite *write)
{
	write->path = read_text(input);
	write->previous = avro_read_long(input);
	write->size = read_count(input);
	write->written_bytes = read_count(input);
	write->log_offset = read_count(input);
	write->base_name = read_optional_text(input);
	write->rows = read_count(input);
	write->inserts = read_count(input);
	write->updates = read_count(input);
	write->deletes = read_count(input);
}

static void
read_commit(LakeArena *arena, ByteCursor *input, const char *previous_schema, HudiCommit *commit)
{
	HudiWrite  *writes;
	HudiReplacement *replacements;

	commit->operation = read_optional_text(input);
	commit->schema = avro_read_long(input) != 0 ? previous_schema : read_optional_text(input);
	commit->has_schema_on_read = avro_read_long(input) != 0;
	commit->write_count = read_length(input);
	commit->writes = writes = lake_alloc_array(arena, commit->write_count, sizeof *writes);
	for (size_t i = 0; i < commit->write_count; i++)
		read_write(input, &writes[i]);
	commit->replacement_count = read_length(input);
	commit->replacements = replacements = lake_alloc_array(arena, commit->replacement_count,
														   sizeof *replacements);
	for (size_t i = 0; i < commit->replacement_count; i++)
	{
		replacements[i].partition = read_text(input);
		replacements[i].file_id = read_text(input);
		replacements[i].had_extra_slashes = avro_read_long(input) != 0;
	}
}

static void
read_commits(LakeArena *arena, LakeBytes bytes, BytesMap *commits)
{
	const char *schema = NULL;
	ByteCursor	input;

	bytes_map_init(commits, arena);
	for (cursor_init(&input, bytes.data, bytes.len, what); cursor_left(&input) > 0;)
	{
		LakeBytes	name = text_as_bytes(read_text(&input));
		DigestCommit *entry = lake_alloc(arena, sizeof *entry);

		entry->file_version = (uint64_t) avro_read_long(&input);
		read_commit(arena, &input, schema, &entry->commit);
		schema = entry->commit.schema;
		if (bytes_map_find(commits, name) == NULL)
			bytes_map_add(commits, name, entry);
	}
}

static void
read_digest(LakeArena *scratch, void *arg)
{
	DigestRequest *request = arg;
	InputFile  *file = lake_file_find(request->store, scratch,
									  location_join(scratch, request->location, HUDI_DIGEST_PATH));
	HudiDigest *digest;
	LakeBytes	bytes;
	ByteCursor	input;
	uint64_t	checksum;
	size_t		left;

	if (file == NULL || file->size < MAGIC_BYTES)
		return;
	bytes = lake_file_read_all(file, request->arena, HUDI_MAX_DIGEST_BYTES);
	if (memcmp(bytes.data, MAGIC, MAGIC_BYTES) != 0)
		return;
	cursor_init(&input, bytes.data + MAGIC_BYTES, bytes.len - MAGIC_BYTES, what);
	checksum = (uint64_t) avro_read_long(&input);
	left = cursor_left(&input);
	if (checksum != hash_xxh64(bytes.data + bytes.len - left, left, 0))
		return;
	digest = lake_alloc(request->arena, sizeof *digest);
	digest->keys = avro_read_bytes(&input);
	read_commits(request->arena, avro_read_bytes(&input), &digest->commits);
	digest->files = avro_read_bytes(&input);
	request->result = digest;
}

/* Reading can fail merely because a writer replaces the file meanwhile. */
const HudiDigest *
hudi_digest_read(LakeArena *arena, ObjectStore *store, const char *location)
{
	DigestRequest request = {lake_arena_create(arena, "Hudi digest"), store, location, NULL};
	StoreError	error;

	if (!http_run_guarded(read_digest, &request, 0, &error))
		lake_log(LAKE_LOG_DEBUG, "could not read the digest of Hudi table \"%s\": %s", location,
				 error.message);
	if (request.result == NULL)
		lake_arena_destroy(request.arena);
	lake_check_interrupts();
	return request.result;
}

const HudiCommit *
hudi_digest_find(const HudiDigest *digest, const char *file_name, uint64_t file_version)
{
	const DigestCommit *entry = digest == NULL ? NULL :
		bytes_map_find(&digest->commits, text_as_bytes(file_name));

	return entry != NULL && entry->file_version == file_version ? &entry->commit : NULL;
}

/* Returns false if the bound is unknown. */
static bool
read_bound(LakeArena *arena, ByteCursor *input, const LakeType *type, LakeValue *value)
{
	if (avro_read_long(input) == 0 || !lake_value_from_bound(type, avro_read_bytes(input), value))
		return false;
	if (lake_type_has_bytes(type))
		value->bytes = bytes_copy(arena, value->bytes);
	return true;
}

static const LakeBounds *
read_bounds(LakeArena *arena, ByteCursor *input, const HudiBoundedKeys *keys)
{
	LakeBounds *bounds = lake_alloc_array(arena, (size_t) keys->count, sizeof *bounds);

	for (int i = 0; i < keys->count; i++)
	{
		bounds[i].value_count = bounds[i].null_count = -1;
		bounds[i].has_lower = read_bound(arena, input, keys->fields[i]->type, &bounds[i].lower);
		bounds[i].has_upper = read_bound(arena, input, keys->fields[i]->type, &bounds[i].upper);
	}
	return bounds;
}

void
hudi_digest_set_bounds(const HudiDigest *digest, const HudiBoundedKeys *keys, HudiFiles *files)
{
	ByteCursor	input;

	if (value_compare_bytes(digest->keys, describe_keys(files->arena, keys)) != 0)
		return;
	for (cursor_init(&input, digest->files.data, digest->files.len, what); cursor_left(&input) > 0;)
	{
		const HudiGroup *group = bytes_map_find(&files->by_name, avro_read_bytes(&input));
		const char *name = read_text(&input);
		uint64_t	version = (uint64_t) avro_read_long(&input);
		const LakeBounds *bounds = read_bounds(files->arena, &input, keys);

		lake_check_interrupts();
		for (HudiFile *file = group == NULL ? NULL : group->files; file != NULL; file = file->next)
		{
			if (file->size >= 0 && file->listed_version == version && strcmp(file->name, name) == 0)
				file->key_bounds = bounds;
		}
	}
}
