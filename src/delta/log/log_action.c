/*
 * Parsing and formatting the actions of a Delta log.
 */
#include "base/bits.h"
#include "base/hash.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "delta/log/file_stats.h"
#include "delta/log/log_action.h"
#include "delta/log/log_listing.h"
#include "io/file.h"
#include "io/location.h"
#include "runtime/array.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

/* A UUID takes this many characters in Z85. */
#define ENCODED_UUID_LENGTH 20

const char *const action_names[ACTION_KINDS] = {
	"add", "remove", "metaData", "protocol", "txn", "domainMetadata", "sidecar", "commitInfo", "cdc"
};

/* ---- parsing ---- */

static void
parse_file_action(LakeArena *arena, LakeBytes text, DeltaAction *action)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	action->size = action->row_ids.version = -1;
	action->changes_data = true;
	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (json_scan_is_null(value))
			continue;
		key = token_unescape(arena, key);
		if (token_is(key, "path"))
			action->uri = token_cstring(arena, value, "path");
		else if (token_is(key, "size"))
			action->size = token_int64(value, "size");
		else if (token_is(key, "modificationTime") || token_is(key, "deletionTimestamp"))
			(void) json_scan_int64(value, &action->time_ms);
		else if (token_is(key, "dataChange"))
			action->changes_data = !token_is(value, "false");
		else if (token_is(key, "partitionValues"))
			action->partition = value;
		else if (token_is(key, "stats") && token_is_string(value))
			action->stats = token_string(arena, value, "stats");
		else if (token_is(key, "deletionVector"))
			action->vector = value;
		else if (token_is(key, "tags"))
			action->tags = value;
		else if (token_is(key, "clusteringProvider"))
			action->clustering = value;
		else if (token_is(key, "baseRowId"))
			action->row_ids.is_assigned = json_scan_int64(value, &action->row_ids.base);
		else if (token_is(key, "defaultRowCommitVersion"))
			(void) json_scan_int64(value, &action->row_ids.version);
	}
	if (action->uri == NULL || action->uri[0] == '\0')
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" action has no path", action_names[action->kind]);
}

static void
parse_line(LakeArena *scratch, LakeBytes line, ActionVisitor *visitor)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	json_scan_begin_object(&scan, line);
	while (json_scan_next_member(&scan, &key, &value))
	{
		DeltaAction action = {0};

		key = token_unescape(scratch, key);
		while (action.kind < ACTION_KINDS && !token_is(key, action_names[action.kind]))
			action.kind++;
		if ((visitor->kinds & ACTION_BIT(action.kind)) == 0 || json_scan_is_null(value))
			continue;
		if (action.kind == ACTION_ADD || action.kind == ACTION_REMOVE)
			parse_file_action(scratch, value, &action);
		else
			action.body = value;
		visitor->visit(visitor, scratch, &action);
	}
}

static bool
is_blank(LakeBytes line)
{
	for (size_t i = 0; i < line.len; i++)
	{
		if (line.data[i] != ' ' && line.data[i] != '\t' && line.data[i] != '\r')
			return false;
	}
	return true;
}

void
actions_parse(LakeArena *arena, LakeBytes text, ActionVisitor *visitor)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta action");
	LAKE_ARRAY(LakeBytes) lines;

	lake_array_init(&lines, arena);
	for (size_t start = 0; start < text.len;)
	{
		const uint8_t *newline = memchr(text.data + start, '\n', text.len - start);
		LakeBytes	line = {text.data + start, text.len - start};

		if (newline != NULL)
			line.len = (size_t) (newline - line.data);
		if (!is_blank(line))
			lake_array_append(&lines, line);
		start += line.len + 1;
	}
	if (lines.count == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Delta log file has no actions");
	for (size_t i = lines.count; i > 0; i--)
	{
		lake_check_interrupts();
		parse_line(scratch, lines.items[i - 1], visitor);
		lake_arena_reset(scratch);
	}
	lake_free(arena, lines.items);
	lake_arena_destroy(scratch);
}

bool
actions_read(LakeArena *parent, ObjectStore *store, const char *location, ActionVisitor *visitor)
{
	LakeArena  *arena = lake_arena_create(parent, "Delta log file");
	LakeErrorContext context;
	InputFile  *file;

	lake_context_push(&context, "reading Delta log file", location);
	file = log_find_file(arena, store, location);
	if (file != NULL)
		actions_parse(arena, lake_file_read_all(file, arena, DELTA_MAX_COMMIT_BYTES), visitor);
	lake_context_pop(&context);
	lake_arena_destroy(arena);
	return file != NULL;
}

static LakeBytes
copy_json(BytesPool *pool, LakeBytes json)
{
	return json.data == NULL ? json : bytes_pool_copy(pool, json);
}

DeltaAction
action_copy(BytesPool *pool, const DeltaAction *action)
{
	DeltaAction copy = *action;

	if (action->uri != NULL)
		copy.uri = (const char *) bytes_pool_copy(pool, text_as_bytes(action->uri)).data;
	copy.body = copy_json(pool, action->body);
	copy.partition = copy_json(pool, action->partition);
	copy.stats = copy_json(pool, action->stats);
	copy.vector = copy_json(pool, action->vector);
	copy.tags = copy_json(pool, action->tags);
	copy.clustering = copy_json(pool, action->clustering);
	return copy;
}

/* ---- formatting ---- */

static void
append_member(LakeBuffer *out, const char *key, LakeBytes json)
{
	if (json.data == NULL)
		return;
	buffer_printf(out, ",\"%s\":", key);
	buffer_append(out, json.data, json.len);
}

/* Of statistics that are not valid UTF-8, which other engines reject, only the row count stays. */
static void
append_stats(LakeBuffer *out, LakeBytes stats)
{
	if (text_is_valid(stats))
	{
		buffer_append_text(out, ",\"stats\":");
		buffer_append_quoted(out, stats);
	}
	else if (stats_row_count(stats) >= 0)
		buffer_printf(out, ",\"stats\":\"{\\\"numRecords\\\":%lld}\"",
					  (long long) stats_row_count(stats));
}

void
action_append_body(LakeBuffer *out, const DeltaAction *action)
{
	bool		is_add = action->kind == ACTION_ADD;

	if (action->uri == NULL)
	{
		buffer_append(out, action->body.data, action->body.len);
		return;
	}
	buffer_append_text(out, "{\"path\":");
	buffer_append_quoted(out, text_as_bytes(action->uri));
	append_member(out, "partitionValues",
				  is_add && action->partition.data == NULL ? text_as_bytes("{}") :
				  action->partition);
	if (action->size >= 0)
		buffer_printf(out, ",\"size\":%lld", (long long) action->size);
	buffer_printf(out, ",\"%s\":%lld,\"dataChange\":%s",
				  is_add ? "modificationTime" : "deletionTimestamp",
				  (long long) action->time_ms, action->changes_data ? "true" : "false");
	if (!is_add && action->size >= 0 && action->partition.data != NULL)
		buffer_append_text(out, ",\"extendedFileMetadata\":true");
	if (action->stats.data != NULL)
		append_stats(out, action->stats);
	append_member(out, "deletionVector", action->vector);
	append_member(out, "tags", action->tags);
	append_member(out, "clusteringProvider", action->clustering);
	if (action->row_ids.is_assigned)
		buffer_printf(out, ",\"baseRowId\":%lld", (long long) action->row_ids.base);
	if (action->row_ids.is_assigned && action->row_ids.version >= 0)
		buffer_printf(out, ",\"defaultRowCommitVersion\":%lld",
					  (long long) action->row_ids.version);
	buffer_append_byte(out, '}');
}

void
action_append(LakeBuffer *out, const DeltaAction *action)
{
	buffer_printf(out, "{\"%s\":", action_names[action->kind]);
	action_append_body(out, action);
	buffer_append_text(out, "}\n");
}

/* ---- paths ---- */

/* Some writers leave the colons of relative paths unescaped, as in "t=12:00/a". */
static bool
is_absolute(const char *uri)
{
	const char *colon = strchr(uri, ':');

	return uri[0] == '/' ||
		(colon != NULL && colon[1] == '/' && colon > uri &&
		 uri + strspn(uri, LETTERS DIGITS "+-.") == colon);
}

char *
action_location(LakeArena *arena, const char *table_location, const char *uri)
{
	const char *path = strchr(uri, '%') == NULL ? uri : text_percent_decode(arena, uri);
	size_t		prefix = is_absolute(uri) ? 0 : strlen(table_location) + 1;
	size_t		size = strlen(path) + 1;
	char	   *location = lake_alloc_raw(arena, prefix + size);

	if (prefix > 0)
	{
		memcpy(location, table_location, prefix - 1);
		location[prefix - 1] = '/';
	}
	memcpy(location + prefix, path, size);
	return location;
}

char *
action_uri(LakeArena *arena, const char *table_location, const char *location)
{
	LakeBuffer	uri;

	if (!path_is_below(location, table_location) || location[strlen(table_location)] == '\0')
		lake_throw(LAKE_ERROR_INTERNAL, "file \"%s\" is outside of its Delta table", location);
	buffer_init(&uri, arena);
	for (const char *c = location + strlen(table_location) + 1; *c != '\0'; c++)
	{
		if (strchr(LETTERS DIGITS "-._~/=", *c) != NULL)
			buffer_append_byte(&uri, (uint8_t) *c);
		else
			buffer_printf(&uri, "%%%02X", (uint8_t) *c);
	}
	return buffer_cstring(&uri);
}

/* ---- deletion vectors ---- */

typedef struct VectorDescriptor
{
	const char *storage;		/* "u", "i" or "p" */
	const char *text;			/* pathOrInlineDv */
	int64_t		offset;			/* these are -1 if absent */
	int64_t		size;
	int64_t		cardinality;
} VectorDescriptor;

static VectorDescriptor
parse_descriptor(LakeArena *arena, LakeBytes vector)
{
	VectorDescriptor descriptor = {NULL, NULL, -1, -1, -1};
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	json_scan_begin_object(&scan, vector);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (json_scan_is_null(value))
			continue;
		if (token_is(key, "storageType"))
			descriptor.storage = token_cstring(arena, value, "storageType");
		else if (token_is(key, "pathOrInlineDv"))
			descriptor.text = token_cstring(arena, value, "pathOrInlineDv");
		else if (token_is(key, "offset"))
			descriptor.offset = token_int64(value, "offset");
		else if (token_is(key, "sizeInBytes"))
			descriptor.size = token_int64(value, "sizeInBytes");
		else if (token_is(key, "cardinality"))
			descriptor.cardinality = token_int64(value, "cardinality");
	}
	if (descriptor.storage == NULL || descriptor.text == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "deletion vector descriptor is incomplete");
	return descriptor;
}

LakeBytes
logical_file_key(LakeArena *arena, const char *location, LakeBytes vector)
{
	const char *path = location_comparable(arena, location);
	VectorDescriptor descriptor;
	LakeBuffer	key;

	if (vector.data == NULL)
		return text_as_bytes(path);
	descriptor = parse_descriptor(arena, vector);
	buffer_init(&key, arena);
	buffer_append(&key, path, strlen(path) + 1);
	buffer_printf(&key, "%s%s@%lld", descriptor.storage, descriptor.text,
				  (long long) descriptor.offset);
	return (LakeBytes) {key.data, key.len};
}

LakeBytes
action_key(LakeArena *arena, const char *table_location, const DeltaAction *action)
{
	return logical_file_key(arena, action_location(arena, table_location, action->uri),
							action->vector);
}

static const char alphabet[] = DIGITS LETTERS ".-:+=^!/*?&<>()[]{}@%$#";

const char *
vector_encode_uuid(LakeArena *arena, const uint8_t uuid[16])
{
	char	   *text = lake_alloc(arena, ENCODED_UUID_LENGTH + 1);

	for (int i = 0; i < 4; i++)
	{
		uint32_t	value = 0;

		for (int j = 0; j < 4; j++)
			value = value << 8 | uuid[4 * i + j];
		for (int j = 4; j >= 0; j--, value /= 85)
			text[5 * i + j] = alphabet[value % 85];
	}
	return text;
}

/* Decodes groups of five characters into four bytes each (ZeroMQ RFC 32). */
static void
decode_z85(const char *text, size_t groups, uint8_t *out)
{
	for (size_t i = 0; i < groups; i++)
	{
		uint64_t	value = 0;

		for (int j = 0; j < 5; j++)
		{
			const char *digit = memchr(alphabet, *text++, sizeof alphabet - 1);

			if (digit == NULL || (value = value * 85 + (uint64_t) (digit - alphabet)) > UINT32_MAX)
				lake_throw(LAKE_ERROR_CORRUPT, "deletion vector descriptor is not valid Z85");
		}
		bits_store_u32be(out + 4 * i, (uint32_t) value);
	}
}

/* Gives an inline bitmap the length and checksum that it would have in a file. */
static void
frame_inline_vector(LakeArena *arena, const VectorDescriptor *descriptor, DeleteFile *file)
{
	size_t		len = strlen(descriptor->text);
	size_t		size = (size_t) descriptor->size;
	uint8_t    *blob;

	if (len % 5 != 0 || size > len / 5 * 4)
		lake_throw(LAKE_ERROR_CORRUPT, "inline deletion vector has the wrong length");
	blob = lake_alloc(arena, len / 5 * 4 + 8);
	bits_store_u32be(blob, (uint32_t) size);
	decode_z85(descriptor->text, len / 5, blob + 4);
	bits_store_u32be(blob + 4 + size, hash_crc32(0, blob + 4, size));
	file->inline_blob = blob;
	file->content_offset = 0;
	file->path = lake_printf(arena, "inline:%016llx",
							 (unsigned long long) hash_xxh64(blob, size + 4, 0));
}

/* The text is an optional subdirectory, followed by the UUID in the file's name. */
static const char *
vector_location(LakeArena *arena, const char *table_location, const char *text)
{
	size_t		len = strlen(text);
	uint8_t		uuid[16];
	char		name[37];

	if (len < ENCODED_UUID_LENGTH)
		lake_throw(LAKE_ERROR_CORRUPT, "deletion vector descriptor has no UUID");
	len -= ENCODED_UUID_LENGTH;
	decode_z85(text + len, ENCODED_UUID_LENGTH / 5, uuid);
	text_format_uuid(uuid, name);
	return lake_printf(arena, "%s/%.*s%sdeletion_vector_%s.bin", table_location, (int) len, text,
					   len > 0 ? "/" : "", name);
}

DeleteFile *
vector_descriptor_parse(LakeArena *arena, const char *table_location, LakeBytes vector)
{
	VectorDescriptor descriptor = parse_descriptor(arena, vector);
	DeleteFile *file = lake_alloc(arena, sizeof *file);

	if (descriptor.size < 4 || descriptor.size > INT32_MAX || descriptor.cardinality < 0)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector descriptor has an invalid size or cardinality");
	file->kind = DELETE_VECTOR;
	file->record_count = descriptor.cardinality;
	file->content_size = descriptor.size + 8;
	/* The first byte of a file is its format version. */
	file->content_offset = descriptor.offset < 0 ? 1 : descriptor.offset;
	if (strcmp(descriptor.storage, "u") == 0)
		file->path = vector_location(arena, table_location, descriptor.text);
	else if (strcmp(descriptor.storage, "p") == 0)
		file->path = action_location(arena, table_location, descriptor.text);
	else if (strcmp(descriptor.storage, "i") == 0)
		frame_inline_vector(arena, &descriptor, file);
	else
		lake_throw(LAKE_ERROR_CORRUPT, "deletion vector has an unknown storage type");
	return file;
}
