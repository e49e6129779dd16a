/*
 * Writes Hudi log files.
 *
 * A data block holds Avro records, each preceded by its length, and its header has
 * their schema.  Hudi technical specification, "Log File Format", and Avro
 * specification, "Binary Encoding".
 */
#include <math.h>

#include "avro/avro_schema.h"
#include "avro/avro_writer.h"
#include "base/decimal.h"
#include "base/text.h"
#include "data/write/file_metrics.h"
#include "hudi/hudi_schema.h"
#include "hudi/write/hudi_log_writer.h"
#include "io/uncommitted_files.h"

#define BLOCK_BYTES			((size_t) 8 << 20)
#define MAGIC				"#HUDI#"
#define LOG_VERSION			1
#define CONTENT_VERSION		3
#define HEADER_INSTANT		0
#define HEADER_SCHEMA		2

/* The branch of a deletion's ordering value that holds an int */
#define ORDERING_INT		2

/* How to encode a field at any depth, and the metrics of its values. */
typedef struct Encoder
{
	const LakeField *field;
	const AvroNode *node;		/* without the enclosing union */
	int			null_branch;	/* -1 if the union has none, or there is none */
	int			value_branch;
	struct Encoder *children;

	const ColumnWriteOptions *options;	/* NULL if it needs no metrics */
	int64_t		value_count;	/* without NULLs */
	int64_t		nan_count;
	LakeValue	bounds[2];
	LakeBuffer	bound_bytes[2];
} Encoder;

struct HudiLogWriter
{
	LakeArena  *arena;
	OutputFile *output;
	int64_t		instant;
	const char *schema;
	const WriteOptions *write;
	int			column_count;
	Encoder    *columns;		/* in the order of the Avro schema */
	Encoder   **measured;		/* for each of write->columns, or NULL */
	int64_t		row_count;

	/* The contents of the next blocks, and their numbers of entries */
	LakeBuffer	rows;
	uint32_t	buffered_rows;
	LakeBuffer	deletes;
	uint32_t	buffered_deletes;
	LakeBuffer	block;
};

/* ---- blocks ---- */

static void
append_header_entry(LakeBuffer *out, unsigned key, const char *value)
{
	buffer_append_big_endian(out, key, 4);
	buffer_append_big_endian(out, strlen(value), 4);
	buffer_append_text(out, value);
}

/* Overwrites width bytes at offset with a number. */
static void
patch_length(LakeBuffer *out, size_t offset, uint64_t value, size_t width)
{
	size_t		len = out->len;

	out->len = offset;
	buffer_append_big_endian(out, value, width);
	out->len = len;
}

void
hudi_log_append_block(LakeBuffer *out, HudiBlockType type, int64_t instant,
					  const char *avro_schema, LakeBytes content)
{
	size_t		start = out->len;
	size_t		body = start + strlen(MAGIC) + 8;

	/* Java's arrays have 32-bit lengths. */
	if (content.len > HUDI_MAX_LOG_ITEM_BYTES)
		lake_throw(LAKE_ERROR_LIMIT, "Hudi log block is too large");
	buffer_append_text(out, MAGIC);
	buffer_append_big_endian(out, 0, 8);
	buffer_append_big_endian(out, LOG_VERSION, 4);
	buffer_append_big_endian(out, type, 4);
	buffer_append_big_endian(out, 2, 4);
	append_header_entry(out, HEADER_INSTANT, lake_printf(out->arena, "%lld", (long long) instant));
	append_header_entry(out, HEADER_SCHEMA, avro_schema);
	buffer_append_big_endian(out, content.len, 8);
	buffer_append(out, content.data, content.len);
	buffer_append_big_endian(out, 0, 4);	/* an empty footer */
	buffer_append_big_endian(out, out->len - start, 8);
	patch_length(out, body - 8, out->len - body, 8);
}

static void
write_block(HudiLogWriter *writer, HudiBlockType type, LakeBuffer *content)
{
	writer->block.len = 0;
	hudi_log_append_block(&writer->block, type, writer->instant, writer->schema,
						  (LakeBytes) {content->data, content->len});
	lake_output_write(writer->output, writer->block.data, writer->block.len);
}

static void
flush_rows(HudiLogWriter *writer)
{
	if (writer->buffered_rows == 0)
		return;
	patch_length(&writer->rows, 4, writer->buffered_rows, 4);
	write_block(writer, HUDI_BLOCK_AVRO, &writer->rows);
	writer->rows.len = 8;
	writer->buffered_rows = 0;
}

static void
flush_deletes(HudiLogWriter *writer)
{
	LakeBuffer	content;

	if (writer->buffered_deletes == 0)
		return;
	buffer_init(&content, writer->arena);
	buffer_append_big_endian(&content, (uint64_t) CONTENT_VERSION << 32, 8);
	avro_put_long(&content, writer->buffered_deletes);
	buffer_append(&content, writer->deletes.data, writer->deletes.len);
	avro_put_long(&content, 0);
	patch_length(&content, 4, content.len - 8, 4);
	write_block(writer, HUDI_BLOCK_DELETE, &content);
	lake_free(writer->arena, content.data);
	writer->deletes.len = 0;
	writer->buffered_deletes = 0;
}

/* ---- schemas ---- */

/* Returns the schema with the meta fields at the front, where Hudi expects them. */
static const char *
add_meta_fields(LakeArena *arena, const char *text, const LakeSchema *schema)
{
	LakeJson   *json = json_parse(arena, text_as_bytes(text), "Avro schema");
	LakeJson   *fields = json_get(json, "fields");
	LakeBuffer	out;

	buffer_init(&out, arena);
	buffer_printf(&out, "{\"type\":\"record\",\"name\":%s,", json_text(json_get(json, "name")));
	if (json_find(json, "namespace") != NULL)
		buffer_printf(&out, "\"namespace\":%s,", json_text(json_get(json, "namespace")));
	for (int i = 0; i < HUDI_META_COUNT; i++)
		buffer_printf(&out, "%s{\"name\":\"%s\",\"type\":[\"null\",\"string\"],\"default\":null}",
					  i == 0 ? "\"fields\":[" : ",", schema->fields[i].name);
	for (size_t i = 0; i < json_array_count(fields, "Avro fields"); i++)
	{
		LakeJson   *field = json_array_at(fields, i);
		const LakeField *known = lake_schema_find_name(schema, json_get_string(field, "name"));

		if (known == NULL || known - schema->fields >= HUDI_META_COUNT)
			buffer_printf(&out, ",%s", json_text(field));
	}
	buffer_append_text(&out, "]}");
	return buffer_cstring(&out);
}

static void
unwrap_union(Encoder *encoder, const AvroNode *node)
{
	for (int i = 0; i < node->child_count; i++)
	{
		if (node->children[i]->type == AVRO_TYPE_NULL)
			encoder->null_branch = i;
		else
			encoder->value_branch = i;
	}
	encoder->node = node->children[encoder->value_branch < 0 ? 0 : encoder->value_branch];
}

/* AVRO_MAX_DEPTH bounds the recursion. */
static void
init_encoder(HudiLogWriter *writer, Encoder *encoder, const LakeField *field, const AvroNode *node,
			 bool is_repeated)
{
	static const AvroNode map_key = {.type = AVRO_TYPE_STRING};
	const LakeType *type = field->type;

	*encoder = (Encoder) {.field = field, .node = node, .null_branch = -1, .value_branch = -1};
	if (node->type == AVRO_TYPE_UNION)
		unwrap_union(encoder, node);
	node = encoder->node;
	encoder->children = lake_alloc_array(writer->arena, (size_t) type->field_count,
										 sizeof(Encoder));
	for (int i = 0; i < type->field_count; i++)
		init_encoder(writer, &encoder->children[i], &type->fields[i],
					 type->kind != LAKE_MAP ? node->children[i] :
					 i == 0 ? &map_key : node->children[0],
					 is_repeated || type->kind != LAKE_STRUCT);
	if (!is_repeated && value_form(type) != VALUE_NONE)
		encoder->options = write_options_column(writer->write, field->id);
	if (encoder->options != NULL)
		writer->measured[encoder->options - writer->write->columns] = encoder;
	for (int i = 0; i < 2; i++)
		buffer_init(&encoder->bound_bytes[i], writer->arena);
}

HudiLogWriter *
hudi_log_writer_create(LakeArena *arena, OutputFile *output, int64_t instant,
					   const char *avro_schema, const WriteOptions *write)
{
	HudiLogWriter *writer = lake_alloc(arena, sizeof *writer);
	const AvroNode *record;

	*writer = (HudiLogWriter) {.arena = arena, .output = output, .instant = instant,
							   .write = write};
	writer->schema = add_meta_fields(arena, avro_schema, write->schema);
	record = avro_schema_parse(arena, text_as_bytes(writer->schema));
	writer->column_count = record->child_count;
	writer->columns = lake_alloc_array(arena, (size_t) record->child_count, sizeof(Encoder));
	writer->measured = lake_alloc_array(arena, (size_t) write->column_count, sizeof(Encoder *));
	for (int i = 0; i < record->child_count; i++)
	{
		const LakeField *field = &write->schema->fields[i];

		if (i >= write->schema->field_count || strcmp(field->name, record->children[i]->name) != 0)
			lake_throw(LAKE_ERROR_CORRUPT, "Hudi schema has a misplaced field \"%s\"",
					   record->children[i]->name);
		init_encoder(writer, &writer->columns[i], field, record->children[i], false);
	}
	buffer_init(&writer->rows, arena);
	buffer_init(&writer->deletes, arena);
	buffer_init(&writer->block, arena);
	buffer_append_big_endian(&writer->rows, (uint64_t) CONTENT_VERSION << 32, 8);
	return writer;
}

/* ---- values ---- */

[[noreturn]] static void
throw_unfit(const Encoder *encoder, const char *what)
{
	lake_throw(LAKE_ERROR_INVALID, "field \"%s\" of the Hudi table cannot hold %s",
			   encoder->field->name, what);
}

static void
measure(Encoder *encoder, const LakeValue *value)
{
	const LakeType *type = encoder->field->type;
	bool		is_first = encoder->value_count++ == encoder->nan_count;

	if (value_form(type) == VALUE_FLOAT && isnan(value->d))
	{
		encoder->nan_count++;
		return;
	}
	for (int i = 0; i < 2; i++)
	{
		LakeBuffer *copy = &encoder->bound_bytes[i];
		int			order = is_first ? 0 : lake_value_compare(type, value, &encoder->bounds[i]);

		if (!is_first && (i == 0 ? order >= 0 : order <= 0))
			continue;
		encoder->bounds[i] = *value;
		if (!lake_type_has_bytes(type))
			continue;
		copy->len = 0;
		buffer_append(copy, value->bytes.data, value->bytes.len);
		encoder->bounds[i].bytes.data = (const uint8_t *) buffer_cstring(copy);
	}
}

static void
encode_bytes(LakeBuffer *out, const Encoder *encoder, const LakeValue *value)
{
	const AvroNode *node = encoder->node;
	LakeBytes	bytes = value->bytes;
	uint8_t		digits[16];

	if (encoder->field->type->kind == LAKE_DECIMAL)
	{
		bytes = (LakeBytes) {digits, decimal_to_bytes(value->decimal, digits)};
		for (size_t i = bytes.len; node->type == AVRO_TYPE_FIXED && i < node->fixed_size; i++)
			buffer_append_byte(out, value->decimal < 0 ? 0xff : 0);
	}
	if (node->type != AVRO_TYPE_FIXED)
		avro_put_long(out, (int64_t) bytes.len);
	else if (bytes.len > node->fixed_size)
		throw_unfit(encoder, "a value of this length");
	buffer_append(out, bytes.data, bytes.len);
}

static void
encode_scalar(LakeBuffer *out, Encoder *encoder, const void *slot)
{
	LakeValue	value = {0};

	lake_value_from_slot(encoder->field->type, slot, &value);
	if (encoder->options != NULL)
		measure(encoder, &value);
	switch (encoder->node->type)
	{
		case AVRO_TYPE_BOOLEAN:
			buffer_append_byte(out, (uint8_t) value.i);
			break;
		case AVRO_TYPE_INT:
		case AVRO_TYPE_LONG:
			avro_put_long(out, value.i);
			break;
		case AVRO_TYPE_FLOAT:
		case AVRO_TYPE_DOUBLE:
			buffer_append(out, slot, encoder->node->type == AVRO_TYPE_FLOAT ? 4 : 8);
			break;
		default:
			encode_bytes(out, encoder, &value);
	}
}

static void
encode(LakeBuffer *out, Encoder *encoder, const LakeVector *vector, uint32_t row)
{
	const LakeType *type = encoder->field->type;

	if (vector_is_null(vector, row))
	{
		if (encoder->null_branch < 0)
			throw_unfit(encoder, "NULL");
		avro_put_long(out, encoder->null_branch);
		return;
	}
	if (encoder->value_branch >= 0)
		avro_put_long(out, encoder->value_branch);
	if (type->kind == LAKE_STRUCT)
	{
		for (int i = 0; i < type->field_count; i++)
			encode(out, &encoder->children[i], vector->children[i], row);
	}
	else if (lake_type_is_nested(type))
	{
		if (vector->offsets[row + 1] > vector->offsets[row])
			avro_put_long(out, vector->offsets[row + 1] - vector->offsets[row]);
		for (uint32_t item = vector->offsets[row]; item < vector->offsets[row + 1]; item++)
		{
			for (int i = 0; i < type->field_count; i++)
				encode(out, &encoder->children[i], vector->children[i], item);
		}
		avro_put_long(out, 0);
	}
	else
		encode_scalar(out, encoder, vector_value(vector, row));
}

void
hudi_log_write_rows(HudiLogWriter *writer, const LakeVector *const *columns,
					const uint32_t *selection, uint32_t count)
{
	LakeBuffer *out = &writer->rows;

	for (uint32_t i = 0; i < count; i++)
	{
		size_t		start = out->len;

		lake_check_interrupts();
		buffer_append_big_endian(out, 0, 4);
		for (int j = 0; j < writer->column_count; j++)
			encode(out, &writer->columns[j], columns[j], selection == NULL ? i : selection[i]);
		patch_length(out, start, out->len - start - 4, 4);
		writer->row_count++;
		writer->buffered_rows++;
		if (out->len >= BLOCK_BYTES)
			flush_rows(writer);
	}
}

void
hudi_log_write_delete(HudiLogWriter *writer, LakeBytes key, const char *partition)
{
	LakeBuffer *out = &writer->deletes;

	avro_put_long(out, 1);
	avro_put_bytes(out, key.data, key.len);
	avro_put_long(out, 1);
	avro_put_text(out, partition);
	avro_put_long(out, ORDERING_INT);
	avro_put_long(out, 0);
	writer->buffered_deletes++;
	if (out->len >= BLOCK_BYTES)
		flush_deletes(writer);
}

void
hudi_log_writer_finish(HudiLogWriter *writer, LakeArena *arena, WrittenFile *file)
{
	int			count = writer->write->column_count;
	ColumnMetrics *metrics = lake_alloc_array(arena, (size_t) count, sizeof *metrics);

	flush_rows(writer);
	flush_deletes(writer);
	file->size = (int64_t) lake_output_size(writer->output);
	lake_output_finish(writer->output);
	file->record_count = writer->row_count;
	file->metrics = metrics;
	file->metric_count = 0;
	for (int i = 0; i < count; i++)
	{
		const Encoder *encoder = writer->measured[i];
		ColumnMetrics *column = &metrics[file->metric_count];

		if (encoder == NULL)
			continue;
		file->metric_count++;
		column->field_id = encoder->field->id;
		column->value_count = writer->row_count;
		column->null_count = writer->row_count - encoder->value_count;
		column->nan_count = encoder->nan_count;
		if (encoder->value_count > encoder->nan_count)
			file_metrics_set_bounds(arena, column, encoder->field->type, encoder->options,
									encoder->bounds[0], encoder->bounds[1]);
	}
}
