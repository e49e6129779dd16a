/*
 * Reading the actions in Delta checkpoints.
 *
 * A Parquet checkpoint has one struct column for each kind of action.  Nested
 * values are converted to the JSON that a commit would have, so the rest of the
 * code knows only one representation.  That includes statistics that are stored
 * as a struct.
 *
 * Delta protocol, "Checkpoint Specs" and "Checkpoint Schema".
 */
#include <math.h>

#include "base/bits.h"
#include "base/decimal.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "delta/log/checkpoint_reader.h"
#include "io/file.h"
#include "io/location.h"
#include "parquet/read/footer.h"
#include "parquet/read/parquet_reader.h"
#include "types/batch.h"

#define JULIAN_EPOCH 2440588
#define MICROS_PER_DAY INT64_C(86400000000)

/* A vector and the field that it was read from; both are NULL if the file lacks it. */
typedef struct Column
{
	const ParquetField *field;
	const LakeVector *vector;
} Column;

static Column
child_at(Column parent, int index)
{
	return (Column) {parent.field->children[index], parent.vector->children[index]};
}

static Column
child_named(Column parent, const char *name)
{
	for (int i = 0; i < parent.field->child_count; i++)
	{
		if (strcmp(parent.field->children[i]->name, name) == 0)
			return child_at(parent, i);
	}
	return (Column) {0};
}

static bool
has_value(Column column, uint32_t row)
{
	return column.field != NULL && !vector_is_null(column.vector, row);
}

static LakeBytes
bytes_at(Column column, uint32_t row)
{
	LakeBytes	bytes;

	if (!has_value(column, row) || column.vector->layout != VECTOR_BYTES)
		return (LakeBytes) {0};
	bytes = *(const LakeBytes *) vector_value(column.vector, row);
	return bytes.len == 0 ? text_as_bytes("") : bytes;
}

static int64_t
integer_at(Column column, uint32_t row, int64_t fallback)
{
	if (!has_value(column, row))
		return fallback;
	switch (column.vector->layout)
	{
		case VECTOR_BOOL:
			return *(const uint8_t *) vector_value(column.vector, row);
		case VECTOR_I32:
			return *(const int32_t *) vector_value(column.vector, row);
		case VECTOR_I64:
			return *(const int64_t *) vector_value(column.vector, row);
		default:
			return fallback;
	}
}

/* ---- conversion to JSON ---- */

/* micros is the time of day, or -1 for a date. */
static void
append_datetime(LakeBuffer *out, int64_t days, int64_t micros)
{
	int64_t		year;
	int			month;
	int			day;

	text_civil_from_days(days, &year, &month, &day);
	buffer_printf(out, "\"%04lld-%02d-%02d", (long long) year, month, day);
	if (micros >= 0)
		buffer_printf(out, "T%02d:%02d:%02d.%06dZ", (int) (micros / 3600000000),
					  (int) (micros / 60000000 % 60), (int) (micros / 1000000 % 60),
					  (int) (micros % 1000000));
	buffer_append_byte(out, '"');
}

static void
append_timestamp(LakeBuffer *out, int64_t days, int64_t ticks, int64_t ticks_per_day)
{
	int64_t		rest = ticks % ticks_per_day;

	rest += rest < 0 ? ticks_per_day : 0;
	append_datetime(out, days + bits_floor_div(ticks, ticks_per_day),
					ticks_per_day > MICROS_PER_DAY ? rest / (ticks_per_day / MICROS_PER_DAY) :
					rest * (MICROS_PER_DAY / ticks_per_day));
}

static void
append_primitive(LakeBuffer *out, Column column, uint32_t row)
{
	static const int64_t ticks_per_day[] = {
		[PARQUET_MILLIS] = MICROS_PER_DAY / 1000,[PARQUET_MICROS] = MICROS_PER_DAY,
		[PARQUET_NANOS] = MICROS_PER_DAY * 1000
	};
	const ParquetField *field = column.field;
	VectorLayout layout = column.vector->layout;
	const void *value = vector_value(column.vector, row);
	LakeBytes	bytes = bytes_at(column, row);
	int64_t		integer = integer_at(column, row, 0);
	double		real = layout == VECTOR_F32 ? (double) *(const float *) value :
		layout == VECTOR_F64 ? *(const double *) value : (double) NAN;
	char		text[48];

	if (field->logical == PARQUET_LOGICAL_DECIMAL && layout != VECTOR_BYTES &&
		field->scale >= 0 && field->scale <= DECIMAL_MAX_PRECISION)
		buffer_append(out, text,
					  decimal_format(layout == VECTOR_I128 ? *(const LakeInt128 *) value : integer,
									 field->scale, text));
	else if (field->physical == PARQUET_INT96 && bytes.len == 12)
		append_timestamp(out, (int64_t) (int32_t) bits_load_u32le(bytes.data + 8) - JULIAN_EPOCH,
						 (int64_t) bits_load_u64le(bytes.data), ticks_per_day[PARQUET_NANOS]);
	else if (layout == VECTOR_I64 && field->logical == PARQUET_LOGICAL_TIMESTAMP)
		append_timestamp(out, 0, integer, ticks_per_day[field->unit]);
	else if (layout == VECTOR_I32 && field->logical == PARQUET_LOGICAL_DATE)
		append_datetime(out, integer, -1);
	else if (layout == VECTOR_BOOL)
		buffer_append_text(out, integer ? "true" : "false");
	else if (layout == VECTOR_I32 || layout == VECTOR_I64)
		buffer_printf(out, "%lld", (long long) integer);
	else if (layout == VECTOR_BYTES)
		buffer_append_quoted(out, bytes);
	else if (isfinite(real))
		buffer_printf(out, "%.17g", real);
	else
		buffer_append_text(out, "null");
}

static bool
is_binary(const ParquetField *field)
{
	return field->shape == PARQUET_PRIMITIVE && field->logical != PARQUET_LOGICAL_STRING &&
		field->logical != PARQUET_LOGICAL_DECIMAL &&
		(field->physical == PARQUET_BYTE_ARRAY || field->physical == PARQUET_FIXED_LEN_BYTE_ARRAY);
}

/*
 * Can a member of stats_parsed be written as JSON?  Bytes have no such form, and the bounds of a
 * variant, which is not always annotated, have one that we do not produce.
 */
static bool
has_json_form(Column column, uint32_t row)
{
	Column		metadata = child_named(column, "metadata");

	return !is_binary(column.field) && (metadata.field == NULL || !is_binary(metadata.field)) &&
		(column.field->logical != PARQUET_LOGICAL_STRING || text_is_valid(bytes_at(column, row)));
}

/* PARQUET_MAX_NESTING bounds the recursion. */
static void
append_value(LakeBuffer *out, Column column, uint32_t row, bool is_statistics)
{
	const ParquetField *field = column.field;
	const char *separator = "";

	if (!has_value(column, row) || (field->shape == PARQUET_MAP && field->child_count < 2))
	{
		buffer_append_text(out, "null");
		return;
	}
	if (field->shape == PARQUET_PRIMITIVE)
	{
		append_primitive(out, column, row);
		return;
	}
	buffer_append_byte(out, field->shape == PARQUET_LIST ? '[' : '{');
	for (int i = 0; field->shape == PARQUET_STRUCT && i < field->child_count; i++)
	{
		if (!has_value(child_at(column, i), row) ||
			(is_statistics && !has_json_form(child_at(column, i), row)))
			continue;
		buffer_append_text(out, separator);
		buffer_append_quoted(out, text_as_bytes(field->children[i]->name));
		buffer_append_byte(out, ':');
		append_value(out, child_at(column, i), row, is_statistics);
		separator = ",";
	}
	for (uint32_t i = field->shape == PARQUET_STRUCT ? 0 : column.vector->offsets[row];
		 field->shape != PARQUET_STRUCT && i < column.vector->offsets[row + 1]; i++)
	{
		buffer_append_text(out, separator);
		if (field->shape == PARQUET_MAP)
		{
			buffer_append_quoted(out, bytes_at(child_at(column, 0), i));
			buffer_append_byte(out, ':');
		}
		append_value(out, child_at(column, field->child_count - 1), i, is_statistics);
		separator = ",";
	}
	buffer_append_byte(out, field->shape == PARQUET_LIST ? ']' : '}');
}

static LakeBytes
json_at(LakeArena *arena, Column column, uint32_t row)
{
	LakeBuffer	out;

	if (!has_value(column, row))
		return (LakeBytes) {0};
	buffer_init(&out, arena);
	append_value(&out, column, row, strcmp(column.field->name, "stats_parsed") == 0);
	return (LakeBytes) {out.data, out.len};
}

/* ---- Parquet files ---- */

static bool
wants(const ActionVisitor *visitor, ActionKind kind)
{
	return (visitor->kinds & ACTION_BIT(kind)) != 0;
}

static void
visit_files(LakeArena *scratch, ActionKind kind, Column parent, ActionVisitor *visitor)
{
	Column		path = child_named(parent, "path");
	Column		size = child_named(parent, "size");
	Column		time = child_named(parent,
								   kind == ACTION_ADD ? "modificationTime" : "deletionTimestamp");
	Column		partition = child_named(parent, "partitionValues");
	Column		stats = child_named(parent, "stats");
	Column		parsed = child_named(parent, "stats_parsed");
	Column		vector = child_named(parent, "deletionVector");
	Column		tags = child_named(parent, "tags");
	Column		clustering = child_named(parent, "clusteringProvider");
	Column		base_id = child_named(parent, "baseRowId");
	Column		row_version = child_named(parent, "defaultRowCommitVersion");

	for (uint32_t row = 0; row < parent.vector->count; row++)
	{
		DeltaAction action = {.kind = kind};
		LakeBytes	uri;

		if (!has_value(parent, row))
			continue;
		uri = bytes_at(path, row);
		if (uri.len == 0 || memchr(uri.data, '\0', uri.len) != NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" action has no valid path", action_names[kind]);
		action.uri = lake_strndup(scratch, (const char *) uri.data, uri.len);
		action.size = integer_at(size, row, -1);
		action.time_ms = integer_at(time, row, 0);
		action.partition = json_at(scratch, partition, row);
		action.stats = has_value(stats, row) ? bytes_at(stats, row) : json_at(scratch, parsed, row);
		action.tags = json_at(scratch, tags, row);
		action.clustering = json_at(scratch, clustering, row);
		action.row_ids = (RowIds) {has_value(base_id, row), integer_at(base_id, row, 0),
								   integer_at(row_version, row, -1)};
		/* Some writers store a struct of empty values instead of NULL. */
		if (has_value(vector, row) && bytes_at(child_named(vector, "storageType"), row).len > 0)
			action.vector = json_at(scratch, vector, row);
		visitor->visit(visitor, scratch, &action);
		lake_arena_reset(scratch);
	}
}

static void
visit_batch(LakeArena *scratch, ActionKind kind, Column column, ActionVisitor *visitor)
{
	if (kind == ACTION_ADD || kind == ACTION_REMOVE)
	{
		visit_files(scratch, kind, column, visitor);
		return;
	}
	for (uint32_t row = 0; row < column.vector->count; row++)
	{
		DeltaAction action = {.kind = kind};

		if (!has_value(column, row))
			continue;
		action.body = json_at(scratch, column, row);
		visitor->visit(visitor, scratch, &action);
		lake_arena_reset(scratch);
	}
}

/*
 * Returns a mandatory member of a rare kind of action, or NULL.  Searching it is much
 * faster than assembling the whole struct for each of a million rows.
 */
static const ParquetField *
find_marker(const ParquetField *field, ActionKind kind)
{
	static const char *const names[ACTION_KINDS] = {
		[ACTION_METADATA] = "id",[ACTION_PROTOCOL] = "minReaderVersion",
		[ACTION_DOMAIN] = "domain"
	};

	for (int i = 0; names[kind] != NULL && i < field->child_count; i++)
	{
		if (field->children[i]->shape == PARQUET_PRIMITIVE &&
			strcmp(field->children[i]->name, names[kind]) == 0)
			return field->children[i];
	}
	return NULL;
}

static bool
is_all_null(const LakeVector *vector)
{
	return vector->nulls != NULL && memchr(vector->nulls, 0, vector->count) == NULL;
}

static void
read_column(LakeArena *parent, const ParquetFile *file, const ParquetField *field, ActionKind kind,
			ActionVisitor *visitor)
{
	LakeArena  *arena = lake_arena_create(parent, "Delta checkpoint column");
	LakeArena  *scratch = lake_arena_create(arena, "Delta action");
	const ParquetField *columns[] = {field, find_marker(field, kind)};
	ParquetReader *reader = parquet_reader_create(arena, file, columns, columns[1] == NULL ? 1 : 2);

	if (field->shape != PARQUET_STRUCT)
		lake_throw(LAKE_ERROR_CORRUPT, "checkpoint column \"%s\" is not a struct", field->name);
	for (int group = 0; group < parquet_file_row_groups(file) && wants(visitor, kind); group++)
	{
		parquet_reader_begin(reader, group);
		for (int64_t left = parquet_row_group_rows(file, group); left > 0 && wants(visitor, kind);
			 left -= BATCH_MAX_ROWS)
		{
			uint32_t	count = left < BATCH_MAX_ROWS ? (uint32_t) left : BATCH_MAX_ROWS;

			lake_check_interrupts();
			if (columns[1] != NULL && is_all_null(parquet_reader_read(reader, 1, count)))
				parquet_reader_skip(reader, 0, count);
			else
				visit_batch(scratch, kind, (Column) {field, parquet_reader_read(reader, 0, count)},
							visitor);
		}
	}
	lake_arena_destroy(arena);
}

static void
read_file(LakeArena *parent, ObjectStore *store, const char *location, ActionVisitor *visitor)
{
	const char *suffix = strrchr(location, '.');
	LakeArena  *arena = lake_arena_create(parent, "Delta checkpoint");
	InputFile  *input;
	const ParquetFile *file;
	const ParquetField *const *fields;
	int			count;
	LakeErrorContext context;

	lake_context_push(&context, "reading Delta checkpoint", location);
	log_declare_file(arena, store, location);
	input = lake_file_open_sized(store, arena, location, LAKE_SIZE_UNKNOWN,
								 FILE_METADATA, "checkpoint file");
	if (suffix != NULL && strcmp(suffix, ".json") == 0)
		actions_parse(arena, lake_file_read_all(input, arena, DELTA_MAX_COMMIT_BYTES), visitor);
	else
	{
		file = parquet_file_open(arena, input);
		count = parquet_file_fields(file, &fields);
		for (int i = 0; i < count; i++)
		{
			for (ActionKind kind = 0; kind < ACTION_KINDS; kind++)
			{
				if (wants(visitor, kind) && strcmp(fields[i]->name, action_names[kind]) == 0)
					read_column(arena, file, fields[i], kind, visitor);
			}
		}
	}
	lake_context_pop(&context);
	lake_arena_destroy(arena);
}

/* ---- sidecars ---- */

/* Passes actions on to the caller's visitor, except for references to sidecars. */
typedef struct SidecarFinder
{
	ActionVisitor base;
	ActionVisitor *next;
	const char *directory;
	LakeBuffer	locations;
} SidecarFinder;

static void
find_sidecar(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	SidecarFinder *finder = (SidecarFinder *) visitor;
	LakeBytes	path = {0};
	const char *location;

	if (wants(finder->next, action->kind) || action->kind != ACTION_SIDECAR)
	{
		finder->next->visit(finder->next, scratch, action);
		visitor->kinds &= finder->next->kinds | ACTION_BIT(ACTION_SIDECAR);
		return;
	}
	(void) json_scan_member(action->body, "path", &path);
	/* A sidecar is always in this directory, even if its path says otherwise. */
	location = action_location(finder->locations.arena, finder->directory,
							   location_name(token_cstring(scratch, path, "path")));
	buffer_append(&finder->locations, &location, sizeof location);
}

void
checkpoint_read(LakeArena *parent, ObjectStore *store, const char *table_location,
				const LogCheckpoint *checkpoint, ActionVisitor *visitor)
{
	LakeArena  *arena = lake_arena_create(parent, "Delta sidecars");
	SidecarFinder finder = {.base = {visitor->kinds, find_sidecar}, .next = visitor};

	finder.directory = log_file_location(arena, table_location, "_sidecars");
	buffer_init(&finder.locations, arena);
	if ((visitor->kinds & FILE_ACTIONS) != 0)
		finder.base.kinds |= ACTION_BIT(ACTION_SIDECAR);
	for (int i = 0; i < checkpoint->part_count && finder.base.kinds != 0; i++)
		read_file(arena, store, checkpoint->parts[i], &finder.base);
	finder.base.kinds &= FILE_ACTIONS;
	for (size_t i = 0; i < finder.locations.len / sizeof(char *); i++)
		read_file(arena, store, ((const char **) (void *) finder.locations.data)[i], &finder.base);
	lake_arena_destroy(arena);
}
