/*
 * Reader for Avro container files: parses the header, records the caller's
 * projections in the schema tree, and decompresses blocks for the decoder. See
 * "Object Container Files" in the Avro specification.
 *
 * The file is read sequentially through a buffer, the window, which grows to
 * hold at least one whole block.
 */
#include <string.h>

#include "avro/avro_decode.h"
#include "avro/avro_program.h"
#include "avro/avro_reader.h"
#include "avro/avro_schema.h"
#include "base/bits.h"
#include "base/bytes.h"
#include "codec/codec.h"
#include "io/file.h"
#include "runtime/array.h"

#define MAX_CACHED_SCHEMA	65536	/* bytes */

#define SYNC_SIZE		16
/* normal size of the window, in bytes */
#define WINDOW_SIZE		((size_t) 4 << 20)
#define MAX_HEADER_SIZE	((size_t) 64 << 20)
#define MAX_HEADER_ENTRIES 10000
/* applies both before and after decompression */
#define MAX_BLOCK_SIZE	((size_t) 256 << 20)
/* maximum records per block if their encoded size is zero */
#define MAX_EMPTY_RECORDS 1000000
#define RECORDS_PER_CHECK 1024

typedef struct HeaderEntry
{
	LakeBytes	key;
	LakeBytes	value;
} HeaderEntry;

struct AvroReader
{
	LakeArena  *arena;
	InputFile  *file;
	const char *what;
	const char *activity;		/* "reading <what>", for the error context */

	uint64_t	offset;			/* file offset of the next unconsumed byte */
	LakeBuffer	window;			/* buffered part of the file */
	size_t		window_pos;		/* position of offset within window */

	uint8_t		sync[SYNC_SIZE];
	LAKE_ARRAY(HeaderEntry) header;
	LakeCodec	codec;
	CodecContext *context;
	AvroNode   *top;
	int			slot_count;

	const AvroOp *ops;			/* NULL before the first record */
	AvroDecoder decoder;
	LakeBuffer	block;			/* current block, if it needed decompression */
	const uint8_t *pos;			/* next record */
	uint64_t	records_left;	/* unread records in the current block */
};

[[noreturn]] static void
throw_corrupt(const AvroReader *reader, const char *problem)
{
	lake_throw(LAKE_ERROR_CORRUPT, "%s \"%s\" %s at byte %llu", reader->what,
			   reader->file->location, problem,
			   (unsigned long long) reader->offset);
}

/* Consumes size bytes of the file. The result is valid until the next call. */
static const uint8_t *
take(AvroReader *reader, uint64_t size)
{
	LakeBuffer *window = &reader->window;
	size_t		have = window->len - reader->window_pos;
	const uint8_t *taken;

	if (size > reader->file->size - reader->offset)
		throw_corrupt(reader, "is truncated");
	if (size > have)
	{
		uint64_t	next = reader->offset + have;
		uint64_t	wanted = size > WINDOW_SIZE ? size : WINDOW_SIZE;
		size_t		fresh;

		/* Keep the unconsumed bytes and refill, stopping at end of file. */
		wanted -= have;
		fresh = (size_t) (wanted < reader->file->size - next ?
						  wanted : reader->file->size - next);
		if (have > 0)
			memmove(window->data, window->data + reader->window_pos, have);
		window->len = have;
		reader->window_pos = 0;
		buffer_reserve(window, fresh);
		lake_file_read(reader->file, next, fresh, window->data + have);
		window->len += fresh;
	}
	taken = window->data + reader->window_pos;
	reader->window_pos += (size_t) size;
	reader->offset += size;
	return taken;
}

static int64_t
take_long(AvroReader *reader)
{
	uint64_t	result = 0;

	for (int shift = 0; shift < 70; shift += 7)
	{
		uint8_t		byte = *take(reader, 1);

		result |= (uint64_t) (byte & 0x7f) << shift;
		if (byte < 0x80)
			return bits_zigzag(result);
	}
	throw_corrupt(reader, "has an integer of more than 10 bytes");
}

/* Reads a header key or value, copying it because the window is reused. */
static LakeBytes
take_header_bytes(AvroReader *reader)
{
	int64_t		len = take_long(reader);
	LakeBytes	bytes;

	if (len < 0)
		throw_corrupt(reader, "has a negative length");
	if ((uint64_t) len > MAX_HEADER_SIZE ||
		reader->offset + (uint64_t) len > MAX_HEADER_SIZE)
		lake_throw(LAKE_ERROR_LIMIT,
				   "%s \"%s\" has a header of more than %zu bytes",
				   reader->what, reader->file->location, MAX_HEADER_SIZE);
	bytes.len = (size_t) len;
	bytes.data = (const uint8_t *)
		lake_strndup(reader->arena,
					 (const char *) take(reader, bytes.len), bytes.len);
	return bytes;
}

static void
read_header(AvroReader *reader)
{
	const uint8_t *magic = reader->file->size < 4 ? NULL : take(reader, 4);
	int64_t		count;

	/*
	 * Iceberg's encrypted files begin with the magic number of an AES GCM
	 * stream.
	 */
	if (magic != NULL && memcmp(magic, "AGS1", 4) == 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "%s \"%s\" is encrypted, which is not supported",
				   reader->what, reader->file->location);
	if (magic == NULL || memcmp(magic, "Obj\x01", 4) != 0)
		lake_throw(LAKE_ERROR_CORRUPT, "%s \"%s\" is not an Avro file",
				   reader->what, reader->file->location);
	while ((count = take_long(reader)) != 0)
	{
		uint64_t	entries = (uint64_t) count;

		if (count < 0)
		{
			entries = -(uint64_t) count;
			take_long(reader);	/* the block's size in bytes */
		}
		for (; entries > 0; entries--)
		{
			HeaderEntry entry;

			if (reader->header.count >= MAX_HEADER_ENTRIES)
				lake_throw(LAKE_ERROR_LIMIT,
						   "%s \"%s\" has a header of more than %d entries",
						   reader->what, reader->file->location,
						   MAX_HEADER_ENTRIES);
			entry.key = take_header_bytes(reader);
			entry.value = take_header_bytes(reader);
			lake_array_append(&reader->header, entry);
		}
		lake_check_interrupts();
	}
	memcpy(reader->sync, take(reader, SYNC_SIZE), SYNC_SIZE);
}

bool
avro_reader_header(const AvroReader *reader, const char *key,
				   LakeBytes *value)
{
	const HeaderEntry *entries = reader->header.items;
	size_t		count = reader->header.count;

	for (size_t i = 0; i < count; i++)
	{
		if (entries[i].key.len == strlen(key) &&
			memcmp(entries[i].key.data, key, entries[i].key.len) == 0)
		{
			*value = entries[i].value;
			return true;
		}
	}
	return false;
}

/* Copies a tree that has not been projected.  The copy borrows its names and JSON. */
static AvroNode *
copy_tree(LakeArena *arena, const AvroNode *node, AvroNode *parent)
{
	AvroNode   *copy = lake_alloc_raw(arena, sizeof *copy);

	*copy = *node;
	copy->parent = parent;
	if (node->child_count == 0)
		return copy;
	copy->children = lake_alloc_array(arena, (size_t) node->child_count, sizeof *copy->children);
	for (int i = 0; i < node->child_count; i++)
		copy->children[i] = copy_tree(arena, node->children[i], copy);
	return copy;
}

/* Small files of one writer share their schema, which takes longer to parse than their rows. */
AvroNode *
avro_reader_parse_schema(LakeArena *arena, LakeCache *cache, LakeBytes text)
{
	static const char kind[] = "Avro schema";
	const char *key;
	AvroNode   *top;

	if (cache == NULL || text.len > MAX_CACHED_SCHEMA || memchr(text.data, '\0', text.len) != NULL)
		return avro_schema_from_json(arena, json_parse(arena, text, kind));
	key = lake_strndup(arena, (const char *) text.data, text.len);
	top = cache_find(cache, arena, kind, key, 0);
	if (top == NULL)
	{
		LakeArena  *entry = lake_arena_create(arena, "lake Avro schema");

		top = avro_schema_from_json(entry, json_parse(entry, text, kind));
		cache_add(cache, arena, kind, key, 0, entry, top);
	}
	return copy_tree(arena, top, NULL);
}

AvroReader *
avro_reader_open(LakeArena *arena, InputFile *file, const char *what, LakeCache *cache)
{
	AvroReader *reader = lake_alloc(arena, sizeof *reader);
	LakeErrorContext error_context;
	LakeBytes	value;

	reader->arena = arena;
	reader->file = file;
	reader->what = what;
	reader->activity = lake_printf(arena, "reading %s", what);
	buffer_init(&reader->window, arena);
	lake_array_init(&reader->header, arena);
	buffer_init(&reader->block, arena);
	reader->context = codec_context_create(arena);
	reader->decoder.arena = arena;
	reader->decoder.what = what;
	lake_context_push(&error_context, reader->activity, file->location);
	read_header(reader);
	if (avro_reader_header(reader, "avro.codec", &value))
		reader->codec = codec_from_avro_name(value);
	if (!avro_reader_header(reader, "avro.schema", &value))
		throw_corrupt(reader, "has no schema");
	reader->top = avro_reader_parse_schema(arena, cache, value);
	lake_context_pop(&error_context);
	return reader;
}

/* Unwraps a union of null and one type; returns other nodes unchanged. */
static AvroNode *
non_null(AvroNode *node)
{
	if (node->type == AVRO_TYPE_UNION && node->child_count == 2)
	{
		if (node->children[0]->type == AVRO_TYPE_NULL)
			return node->children[1];
		if (node->children[1]->type == AVRO_TYPE_NULL)
			return node->children[0];
	}
	return node;
}

void
avro_reader_map_names(AvroReader *reader, const AvroFieldName *names)
{
	avro_schema_map_names(reader->top, names);
}

[[noreturn]] static void
throw_unsupported(const AvroReader *reader, AvroNode *node,
				  const char *expected)
{
	lake_throw(LAKE_ERROR_UNSUPPORTED,
			   "%s \"%s\" has field %d (\"%s\") of Avro type %s instead of %s",
			   reader->what, reader->file->location, node->field_id,
			   node->name == NULL ? "" : node->name,
			   avro_type_name(non_null(node)->type), expected);
}

/* Returns the field at path (the top-level record for depth 0), or NULL. */
static AvroNode *
find_path(const AvroReader *reader, const int32_t *path, int depth)
{
	AvroNode   *node = reader->top;

	for (int i = 0; i < depth; i++)
	{
		AvroNode   *record = non_null(node);

		if (record->type != AVRO_TYPE_RECORD)
			throw_unsupported(reader, node, "record");
		node = avro_find_field(record, path[i]);
		if (node == NULL)
			return NULL;
	}
	return node;
}

static void
mark_wanted(AvroNode *node)
{
	for (; node != NULL && !node->wanted; node = node->parent)
		node->wanted = true;
}

/*
 * Assigns slot to a scalar node, or to every branch of a union of scalars.
 * field is used only in error messages.
 */
static void
project_scalar(const AvroReader *reader, AvroNode *field, AvroNode *node, int slot)
{
	if (node->type == AVRO_TYPE_UNION)
	{
		for (int i = 0; i < node->child_count; i++)
			project_scalar(reader, field, node->children[i], slot);
		return;
	}
	if (node->type >= AVRO_TYPE_RECORD)
		throw_unsupported(reader, field, "a scalar type");
	node->slot = slot;
	mark_wanted(node);
}

/*
 * Rejects an array that is already projected as a list. Call this before
 * assigning item slots, which would overwrite the earlier projection.
 */
static void
check_not_list(const AvroNode *field, const AvroNode *array)
{
	if (array->width > 0)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "Avro array of field %d is projected in two ways",
				   field->field_id);
}

/* Checks that an array can be projected as a list. */
static void
check_list(const AvroReader *reader, AvroNode *field, const AvroNode *array)
{
	check_not_list(field, array);
	if (array->key_count > 0)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "Avro array of field %d is projected in two ways",
				   field->field_id);
	/* Zero-length items would let a tiny file produce huge lists. */
	if (array->children[0]->min_size == 0)
		throw_unsupported(reader, field, "an array of nonempty items");
}

/* Projects an array into slot as a list with width slots per item. */
static void
project_list(AvroNode *array, int width, int slot)
{
	array->width = width;
	array->slot = slot;
	mark_wanted(array);
}

/*
 * Projects a scalar or an array of scalars. A missing (NULL) field gets a slot
 * that is never filled.
 */
static int
project_node(AvroReader *reader, AvroNode *field)
{
	AvroNode   *node;

	if (field == NULL)
		return reader->slot_count++;
	node = non_null(field);
	if (field->slot >= 0)
		return field->slot;
	if (node->type == AVRO_TYPE_ARRAY)
	{
		check_list(reader, field, node);
		project_scalar(reader, field, node->children[0], 0);
		project_list(node, 1, reader->slot_count);
	}
	else
		project_scalar(reader, field, node, reader->slot_count);
	field->slot = reader->slot_count;
	return reader->slot_count++;
}

static void
check_not_started(const AvroReader *reader)
{
	if (reader->ops != NULL)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "cannot project Avro fields after the first record has been read");
}

int
avro_reader_project(AvroReader *reader, const int32_t *path, int depth)
{
	check_not_started(reader);
	return project_node(reader, find_path(reader, path, depth));
}

int
avro_reader_project_position(AvroReader *reader, const int32_t *path,
							 int depth, int position)
{
	AvroNode   *field = find_path(reader, path, depth);

	check_not_started(reader);
	if (field != NULL)
		field = non_null(field);
	if (field == NULL || field->type != AVRO_TYPE_RECORD ||
		position < 0 || position >= field->child_count)
		return reader->slot_count++;
	return project_node(reader, field->children[position]);
}

static AvroNode *
find_record(const AvroReader *reader, const int32_t *path, int depth)
{
	AvroNode   *field = find_path(reader, path, depth);
	AvroNode   *record;

	if (field == NULL)
		return NULL;
	record = non_null(field);
	if (record->type != AVRO_TYPE_RECORD)
		throw_unsupported(reader, field, "record");
	return record;
}

int
avro_reader_record_fields(AvroReader *reader, const int32_t *path, int depth)
{
	const AvroNode *record = find_record(reader, path, depth);

	return record == NULL ? 0 : record->child_count;
}

int32_t
avro_reader_record_field_id(AvroReader *reader, const int32_t *path, int depth,
							int position)
{
	const AvroNode *record = find_record(reader, path, depth);

	if (record == NULL || position < 0 || position >= record->child_count)
		return -1;
	return record->children[position]->field_id;
}

bool
avro_reader_record_field_is_int(AvroReader *reader, const int32_t *path,
								int depth, int position)
{
	const AvroNode *record = find_record(reader, path, depth);

	return record != NULL && position >= 0 && position < record->child_count &&
		non_null(record->children[position])->type == AVRO_TYPE_INT;
}

/* Returns the item type of an array of records; throws for other fields. */
static AvroNode *
find_item_record(const AvroReader *reader, AvroNode *field)
{
	AvroNode   *array = non_null(field);
	AvroNode   *item;

	if (array->type != AVRO_TYPE_ARRAY)
		throw_unsupported(reader, field, "array");
	item = non_null(array->children[0]);
	if (item->type != AVRO_TYPE_RECORD)
		throw_unsupported(reader, field, "an array of records");
	return item;
}

/*
 * Projects a map entry's key and value into item slots 0 and 1. We accept
 * optional entries, keys and values because BigQuery declares them that way.
 */
static void
project_map(const AvroReader *reader, AvroNode *field, AvroNode *array)
{
	AvroNode   *item = find_item_record(reader, field);
	AvroNode   *key = NULL;
	AvroNode   *value = NULL;
	AvroType	key_type = AVRO_TYPE_NULL;

	for (int i = 0; i < item->child_count; i++)
	{
		if (strcmp(item->children[i]->name, "key") == 0)
			key = item->children[i];
		else if (strcmp(item->children[i]->name, "value") == 0)
			value = item->children[i];
	}
	if (key != NULL)
		key_type = non_null(key)->type;
	if (value == NULL ||
		(key_type != AVRO_TYPE_INT && key_type != AVRO_TYPE_LONG))
		throw_unsupported(reader, field, "a map with int keys");
	project_scalar(reader, field, key, 0);
	project_scalar(reader, field, value, 1);
	mark_wanted(array);
}

int
avro_reader_project_map_entry(AvroReader *reader, const int32_t *path,
							  int depth, int32_t key)
{
	AvroNode   *field = find_path(reader, path, depth);
	AvroNode   *array;
	size_t		size;

	check_not_started(reader);
	if (field == NULL)
		return reader->slot_count++;
	array = non_null(field);
	check_not_list(field, array);
	if (array->key_count == 0)
		project_map(reader, field, array);
	for (int i = 0; i < array->key_count; i++)
	{
		if (array->keys[i].key == key)
			return array->keys[i].slot;
	}
	size = (size_t) array->key_count * sizeof(AvroMapKey);
	array->keys = lake_realloc(reader->arena, array->keys, size,
							   size + sizeof(AvroMapKey));
	array->keys[array->key_count].key = key;
	array->keys[array->key_count].slot = reader->slot_count;
	array->key_count++;
	return reader->slot_count++;
}

int
avro_reader_project_map(AvroReader *reader, const int32_t *path, int depth)
{
	AvroNode   *field = find_path(reader, path, depth);

	check_not_started(reader);
	if (field == NULL)
		return reader->slot_count++;
	find_item_record(reader, field);
	check_list(reader, field, non_null(field));
	project_map(reader, field, non_null(field));
	project_list(non_null(field), 2, reader->slot_count);
	return reader->slot_count++;
}

int
avro_reader_project_records(AvroReader *reader, const int32_t *path, int depth,
							const int32_t *element_ids, int count)
{
	AvroNode   *field = find_path(reader, path, depth);
	AvroNode   *item;

	check_not_started(reader);
	if (field == NULL)
		return reader->slot_count++;
	item = find_item_record(reader, field);
	check_list(reader, field, non_null(field));
	for (int i = 0; i < count; i++)
	{
		AvroNode   *part = avro_find_field(item, element_ids[i]);

		if (part != NULL)
			project_scalar(reader, part, part, i);
	}
	project_list(non_null(field), count, reader->slot_count);
	return reader->slot_count++;
}

/* Allocates the slots and compile the program, which ends projection. */
static void
start(AvroReader *reader)
{
	size_t		count = (size_t) reader->slot_count;

	reader->decoder.slots = lake_alloc_array(reader->arena, count + 1,
											 sizeof(AvroSlot));
	reader->decoder.list_starts = lake_alloc_array(reader->arena, count + 1,
												   sizeof(size_t));
	reader->ops = avro_program_compile(reader->arena, reader->top);
}

/* Rejects a record count that is implausible for a block of size bytes. */
static void
check_record_count(AvroReader *reader, int64_t count, size_t size)
{
	uint64_t	record_size = reader->top->min_size;

	if (count < 0 ||
		(record_size > 0 && (uint64_t) count > size / record_size))
		throw_corrupt(reader,
					  "has an invalid record count in the block ending");
	if (record_size == 0 && count > MAX_EMPTY_RECORDS)
		lake_throw(LAKE_ERROR_LIMIT,
				   "%s \"%s\" has a block of more than %d empty records",
				   reader->what, reader->file->location, MAX_EMPTY_RECORDS);
}

const AvroNode *
avro_reader_schema(const AvroReader *reader)
{
	return reader->top;
}

bool
avro_reader_next_block(AvroReader *reader, LakeBytes *data, uint64_t *records)
{
	int64_t		count;
	int64_t		size;
	LakeBytes	bytes;

	lake_check_interrupts();
	if (reader->offset == reader->file->size)
		return false;
	count = take_long(reader);
	size = take_long(reader);
	if (size < 0)
		throw_corrupt(reader, "has a block of negative size");
	if ((uint64_t) size > MAX_BLOCK_SIZE)
		lake_throw(LAKE_ERROR_LIMIT,
				   "%s \"%s\" has a block of more than %zu bytes",
				   reader->what, reader->file->location, MAX_BLOCK_SIZE);
	/* Include the sync marker, since another take could move the window. */
	bytes.data = take(reader, (uint64_t) size + SYNC_SIZE);
	bytes.len = (size_t) size;
	if (memcmp(bytes.data + size, reader->sync, SYNC_SIZE) != 0)
		throw_corrupt(reader,
					  "has an invalid sync marker in the block ending");
	if (reader->codec != CODEC_NONE)
	{
		reader->block.len = 0;
		codec_decompress_append(reader->context, reader->codec, bytes.data,
								bytes.len, &reader->block, MAX_BLOCK_SIZE);
		bytes.data = reader->block.data;
		bytes.len = reader->block.len;
	}
	check_record_count(reader, count, bytes.len);
	*data = bytes;
	*records = (uint64_t) count;
	return true;
}

/* Points the decoder at the next block; returns false at end of file. */
static bool
next_block(AvroReader *reader)
{
	LakeBytes	bytes;

	if (reader->ops == NULL)
		start(reader);
	if (reader->pos != reader->decoder.end)
		throw_corrupt(reader,
					  "has extra data after the records in the block ending");
	if (!avro_reader_next_block(reader, &bytes, &reader->records_left))
		return false;
	reader->pos = bytes.data;
	reader->decoder.end = bytes.len == 0 ?
		bytes.data : bytes.data + bytes.len;
	return true;
}

const AvroSlot *
avro_reader_next(AvroReader *reader)
{
	AvroDecoder *decoder = &reader->decoder;
	size_t		count = (size_t) reader->slot_count;
	LakeErrorContext error_context;

	lake_context_push(&error_context, reader->activity, reader->file->location);
	while (reader->records_left == 0)
	{
		if (!next_block(reader))
		{
			lake_context_pop(&error_context);
			return NULL;
		}
	}
	if (reader->records_left % RECORDS_PER_CHECK == 0)
		lake_check_interrupts();
	memset(decoder->slots, 0, count * sizeof(AvroSlot));
	reader->pos = avro_decode_record(decoder, reader->ops, reader->pos);
	reader->records_left--;
	lake_context_pop(&error_context);
	if (decoder->item_count > 0)
	{
		for (size_t i = 0; i < count; i++)
		{
			if (decoder->slots[i].kind == AVRO_LIST)
				decoder->slots[i].list.items =
					decoder->items + decoder->list_starts[i];
		}
	}
	return decoder->slots;
}
