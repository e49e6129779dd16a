/*
 * Conversion of Avro records to JSON.
 */
#include <string.h>

#include "avro/avro_json.h"
#include "avro/avro_value.h"
#include "base/text.h"

typedef struct Converter
{
	ByteCursor	input;
	LakeBuffer	out;
	size_t		limit;
} Converter;

static void write_value(Converter *converter, const AvroNode *node);

static void
write_string(LakeBuffer *out, LakeBytes text)
{
	size_t		start = 0;

	buffer_append_byte(out, '"');
	for (size_t i = 0; i < text.len; i++)
	{
		if (text.data[i] >= ' ' && text.data[i] != '"' && text.data[i] != '\\')
			continue;
		buffer_append(out, text.data + start, i - start);
		if (text.data[i] < ' ')
			buffer_printf(out, "\\u%04x", text.data[i]);
		else
			buffer_append(out, (uint8_t[]) {'\\', text.data[i]}, 2);
		start = i + 1;
	}
	buffer_append(out, text.data + start, text.len - start);
	buffer_append_byte(out, '"');
}

static void
write_member(Converter *converter, LakeBytes name, const AvroNode *node)
{
	write_string(&converter->out, name);
	buffer_append_byte(&converter->out, ':');
	write_value(converter, node);
}

static void
write_nested(Converter *converter, const AvroNode *node)
{
	uint64_t	left = 0;
	bool		is_first = true;

	buffer_append_byte(&converter->out, node->type == AVRO_TYPE_ARRAY ? '[' : '{');
	for (int i = 0;
		 node->type == AVRO_TYPE_RECORD ? i < node->child_count :
		 avro_read_item(&converter->input, &left);
		 i++)
	{
		if (node->type == AVRO_TYPE_RECORD && !node->children[i]->wanted)
		{
			avro_skip_value(&converter->input, node->children[i]);
			continue;
		}
		if (!is_first)
			buffer_append_byte(&converter->out, ',');
		is_first = false;
		if (node->type == AVRO_TYPE_RECORD)
			write_member(converter, text_as_bytes(node->children[i]->name), node->children[i]);
		else if (node->type == AVRO_TYPE_MAP)
			write_member(converter, avro_read_bytes(&converter->input), node->children[0]);
		else
			write_value(converter, node->children[0]);
	}
	buffer_append_byte(&converter->out, node->type == AVRO_TYPE_ARRAY ? ']' : '}');
}

/* AVRO_MAX_DEPTH bounds the recursion. */
static void
write_value(Converter *converter, const AvroNode *node)
{
	ByteCursor *input = &converter->input;
	LakeBuffer *out = &converter->out;

	if (out->len > converter->limit)
		lake_throw(LAKE_ERROR_LIMIT, "%s is larger than the limit of %zu bytes", input->what,
				   converter->limit);
	node = avro_read_branch(input, node);
	if (node->type >= AVRO_TYPE_RECORD)
		write_nested(converter, node);
	else if (node->type == AVRO_TYPE_BOOLEAN)
		buffer_append_text(out, cursor_u8(input) ? "true" : "false");
	else if (node->type == AVRO_TYPE_INT || node->type == AVRO_TYPE_LONG)
		buffer_printf(out, "%lld", (long long) avro_read_long(input));
	else if (node->type == AVRO_TYPE_STRING)
		write_string(out, avro_read_bytes(input));
	else if (node->type == AVRO_TYPE_ENUM)
		write_string(out, avro_read_symbol(input, node));
	else
	{
		avro_skip_value(input, node);
		buffer_append_text(out, "null");
	}
}

void
avro_json_select(const AvroNode *schema, const char *const *names)
{
	for (int i = 0; i < schema->child_count; i++)
	{
		AvroNode   *child = schema->children[i];

		child->wanted = schema->type != AVRO_TYPE_RECORD;
		for (const char *const *name = names; !child->wanted && *name != NULL; name++)
			child->wanted = strcmp(child->name, *name) == 0;
		if (child->wanted)
			avro_json_select(child, names);
	}
}

LakeBytes
avro_record_to_json(LakeArena *arena, const AvroNode *schema, LakeBytes record, const char *what,
					size_t limit)
{
	Converter	converter = {.limit = limit};

	cursor_init(&converter.input, record.len == 0 ? (const void *) "" : record.data, record.len,
				what);
	buffer_init(&converter.out, arena);
	write_value(&converter, schema);
	return (LakeBytes) {converter.out.data, converter.out.len};
}

LakeBytes
avro_file_to_json(LakeArena *arena, InputFile *file, const char *const *names, const char *what,
				  size_t limit, LakeCache *cache)
{
	AvroReader *reader = avro_reader_open(arena, file, what, cache);
	LakeBytes	block;
	uint64_t	count = 0;

	while (count == 0)
	{
		if (!avro_reader_next_block(reader, &block, &count))
			return text_as_bytes("");
	}
	avro_json_select(avro_reader_schema(reader), names);
	return avro_record_to_json(arena, avro_reader_schema(reader), block, what, limit);
}
