/*
 * A manifest as scan planning and conflict detection see it: validated live
 * entries in a compact form, with typed bounds for selected columns.
 *
 * Column metrics make up most of a manifest, so only those that a predicate
 * needs are decoded.
 */
#include <math.h>

#include "avro/avro_reader.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/manifest/manifest_spec.h"
#include "iceberg/metadata/iceberg_table.h"
#include "table/file_name.h"

typedef struct ColumnSlots
{
	int32_t		field_id;
	int			maps[METRIC_COUNT]; /* slot of each metric; -1 if not read */
} ColumnSlots;

struct ManifestReader
{
	EntryIterator *entries;
	const LakePartitionSpec *spec;
	const IcebergEntry *current;
	int64_t		record_count;	/* of the current entry */
	bool		has_deletes;	/* according to the list or the header */
	ColumnSlots path_column;	/* bounds of file_path, if has_deletes */
	int			column_count;
	ColumnSlots *columns;
};

/* ---- opening ---- */

static void
project_metric(ManifestReader *reader, ColumnSlots *column, MetricKind kind)
{
	column->maps[kind] = entry_iterator_project_metric(reader->entries, kind,
													   column->field_id);
}

static void
project_bounds(ManifestReader *reader, ColumnSlots *column, int32_t field_id)
{
	column->field_id = field_id;
	for (int i = 0; i < METRIC_COUNT; i++)
		column->maps[i] = -1;
	project_metric(reader, column, METRIC_LOWER_BOUND);
	project_metric(reader, column, METRIC_UPPER_BOUND);
}

ManifestReader *
manifest_reader_open(LakeArena *arena, LakeArena *spec_arena,
					 const LakeTable *table, ObjectStore *store,
					 const ManifestFile *manifest,
					 const BoundsColumn *columns, int column_count)
{
	ManifestReader *reader = lake_alloc(arena, sizeof *reader);
	AvroReader *avro = avro_field_open(arena, store, manifest->path,
									   manifest->length, AVRO_MANIFEST);
	int			flags = ENTRIES_FILE | ENTRIES_DELETE_SCOPE;

	for (int i = 0; i < column_count; i++)
	{
		if (columns[i].type->kind == LAKE_UUID)
			flags |= ENTRIES_SPLITS;	/* for has_unsigned_bounds() */
	}
	reader->entries = entry_iterator_create(arena, store, avro, manifest, flags);
	reader->spec = entry_iterator_project_partition(reader->entries, arena,
													spec_arena, table);
	reader->column_count = column_count;
	reader->columns = lake_alloc_array(arena, (size_t) column_count,
									   sizeof(ColumnSlots));
	for (int i = 0; i < column_count; i++)
	{
		project_bounds(reader, &reader->columns[i], columns[i].field_id);
		project_metric(reader, &reader->columns[i], METRIC_VALUE_COUNT);
		project_metric(reader, &reader->columns[i], METRIC_NULL_COUNT);
		if (value_form(columns[i].type) == VALUE_FLOAT)
			project_metric(reader, &reader->columns[i], METRIC_NAN_COUNT);
	}
	reader->has_deletes = manifest->has_deletes ||
		manifest_header_has_deletes(avro);
	if (reader->has_deletes)
		project_bounds(reader, &reader->path_column, LAKE_FIELD_DELETE_PATH);
	return reader;
}

const LakePartitionSpec *
manifest_reader_spec(const ManifestReader *reader)
{
	return reader->spec;
}

/* ---- entries ---- */

static int64_t
column_count(const ManifestReader *reader, const ColumnSlots *column,
			 MetricKind kind)
{
	return entry_iterator_count(reader->entries, kind, column->maps[kind]);
}

static LakeBytes
column_bound(const ManifestReader *reader, const ColumnSlots *column,
			 MetricKind kind)
{
	return entry_iterator_bound(reader->entries, kind, column->maps[kind]);
}

/* Throws CORRUPT for an entry that a scan could not use correctly. */
static void
check_entry(const ManifestReader *reader, const IcebergEntry *entry)
{
	/* The opposite, a delete file in a data manifest, is accepted. */
	if (entry->content == CONTENT_DATA && reader->has_deletes)
		entry_throw(entry, "content", "is data in a delete manifest");
	if (entry->format.data == NULL)
		entry_throw(entry, "file_format", "is missing");
	if (entry->size < 0)
		entry_throw(entry, "file_size_in_bytes", "is missing or negative");
	if (entry->content != CONTENT_EQUALITY_DELETES)
		return;
	if (entry->equality_ids.count == 0)
		entry_throw(entry, "equality_ids", "is missing");
	if (entry->equality_ids.count > LAKE_MAX_SCHEMA_FIELDS)
		entry_throw(entry, "equality_ids", "has too many ids");
}

/* Scan tasks use -1 for an absent value. */
static int64_t
or_unknown(int64_t value)
{
	return value == ICEBERG_NONE ? -1 : value;
}

bool
manifest_reader_next(ManifestReader *reader, ManifestEntry *entry)
{
	static const LakeBytes none = {NULL, 0};
	const IcebergEntry *from = entry_iterator_next(reader->entries);

	if (from == NULL)
		return false;
	check_entry(reader, from);
	reader->current = from;
	/* Imports of old tables wrote negative counts to mean unknown. */
	reader->record_count = from->record_count < 0 ? -1 : from->record_count;

	entry->content = from->content;
	entry->path = from->path;
	entry->format = from->format;
	entry->snapshot_id = or_unknown(from->snapshot_id);
	entry->sequence_number = or_unknown(from->sequence_number);
	entry->first_row_id = from->content != CONTENT_DATA ? -1 :
		or_unknown(from->first_row_id);
	entry->record_count = reader->record_count;
	entry->size = from->size;
	entry->referenced_file = from->referenced_file;
	entry->content_offset = or_unknown(from->content_offset);
	entry->content_size = or_unknown(from->content_size);
	entry->equality_count = from->content != CONTENT_EQUALITY_DELETES ? 0 :
		(int) from->equality_ids.count;
	entry->equality_ids = from->equality_ids.values;
	entry->lower_path = !reader->has_deletes ? none :
		column_bound(reader, &reader->path_column, METRIC_LOWER_BOUND);
	entry->upper_path = !reader->has_deletes ? none :
		column_bound(reader, &reader->path_column, METRIC_UPPER_BOUND);
	return true;
}

/* ---- partition tuples ---- */

void
manifest_reader_partition_key(const ManifestReader *reader, LakeBuffer *key)
{
	buffer_append(key, &reader->spec->id, sizeof reader->spec->id);
	entry_iterator_partition_key(reader->entries, key);
}

LakeValue *
manifest_reader_partition(const ManifestReader *reader, LakeArena *arena)
{
	return entry_iterator_partition(reader->entries, arena);
}

/* ---- bounds ---- */

static bool
read_bound(const LakeType *type, LakeBytes bytes, LakeValue *value)
{
	return bytes.data != NULL && lake_value_from_bound(type, bytes, value);
}

static bool
is_nan(const LakeType *type, const LakeValue *value)
{
	return (type->kind == LAKE_FLOAT || type->kind == LAKE_DOUBLE) &&
		isnan(value->d);
}

void
bounds_set(LakeBounds *bounds, const LakeType *type, LakeBytes lower,
		   LakeBytes upper)
{
	bounds->has_lower = read_bound(type, lower, &bounds->lower);
	bounds->has_upper = read_bound(type, upper, &bounds->upper);
	/* NaN or reversed bounds indicate a faulty writer, so trust neither. */
	if ((bounds->has_lower && is_nan(type, &bounds->lower)) ||
		(bounds->has_upper && is_nan(type, &bounds->upper)) ||
		(bounds->has_lower && bounds->has_upper &&
		 lake_value_compare(type, &bounds->lower, &bounds->upper) > 0))
	{
		bounds->has_lower = false;
		bounds->has_upper = false;
	}
}

void
bounds_set_value(LakeBounds *bounds, const LakeType *type,
				 const LakeValue *value)
{
	bool		is_number = !value->is_null && !is_nan(type, value);

	bounds->value_count = 1;
	bounds->null_count = value->is_null;
	bounds->nan_count = !value->is_null && !is_number;
	bounds->has_lower = is_number;
	bounds->has_upper = is_number;
	bounds->lower = *value;
	bounds->upper = *value;
}

/*
 * Counts may be used for pruning only if they cover every row of the file and
 * leave room for the values that the bounds describe.
 */
static bool
counts_are_consistent(const LakeBounds *bounds, int64_t record_count)
{
	int64_t		others = bounds->value_count;

	if (others < 0)
		return true;
	if (others < record_count || bounds->null_count > others)
		return false;
	if (bounds->null_count > 0)
		others -= bounds->null_count;
	if (bounds->nan_count > 0)
		others -= bounds->nan_count;
	return others >= (bounds->has_lower || bounds->has_upper ? 1 : 0);
}

bool
manifest_reader_recorded_bounds(const ManifestReader *reader, int32_t field_id,
								const LakeType *type, LakeBounds *bounds)
{
	const ColumnSlots *column = reader->columns;

	for (int i = 0; i < reader->column_count; i++, column++)
	{
		if (column->field_id != field_id)
			continue;
		/* Metrics cover stored values only, but a NULL here is inherited. */
		if (field_id == LAKE_FIELD_ROW_ID || field_id == LAKE_FIELD_SEQUENCE)
		{
			*bounds = (LakeBounds) {.value_count = -1, .null_count = -1};
			return true;
		}
		bounds->value_count = column_count(reader, column, METRIC_VALUE_COUNT);
		bounds->null_count = column_count(reader, column, METRIC_NULL_COUNT);
		bounds->nan_count = column->maps[METRIC_NAN_COUNT] < 0 ? 0 :
			column_count(reader, column, METRIC_NAN_COUNT);
		bounds_set(bounds, type,
				   column_bound(reader, column, METRIC_LOWER_BOUND),
				   column_bound(reader, column, METRIC_UPPER_BOUND));
		if (!counts_are_consistent(bounds, reader->record_count))
		{
			bounds->value_count = -1;
			bounds->null_count = -1;
			if (column->maps[METRIC_NAN_COUNT] >= 0)
				bounds->nan_count = -1;
		}
		return true;
	}
	return false;
}

/*
 * Are the entry's UUID bounds known to be in the order of their bytes?
 *
 * Iceberg's Java library merges the bounds of row groups as pairs of signed integers.  For row
 * groups from 10... to 90... and from 20... to 30..., it records 10... to 30..., which looks valid
 * and is wrong in either order.  So we use only the bounds that we have computed.
 *
 * The evidence must be in the entry, which other engines copy unchanged when they rewrite
 * manifests.  The file's name shows who wrote it, and their compaction chooses new names.  Java's
 * add_files and migrate keep the name and compute the bounds again, but record no split offsets.
 */
static bool
has_unsigned_bounds(const IcebergEntry *entry)
{
	return file_name_is_ours(entry->path) && entry->split_offsets.count > 0;
}

bool
manifest_reader_bounds(void *arg, int32_t field_id, const LakeType *type,
					   LakeBounds *bounds)
{
	const ManifestReader *reader = arg;

	if (!manifest_reader_recorded_bounds(reader, field_id, type, bounds))
		return false;
	if (type->kind == LAKE_UUID && !has_unsigned_bounds(reader->current))
		bounds->has_lower = bounds->has_upper = false;
	return true;
}
