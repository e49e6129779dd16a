/*
 * The records that a commit adds to the partitions of Hudi's metadata table.
 *
 * Readers merge a record with earlier ones of the same key: lists of files are united, and
 * the statistics of a partition are widened.  Nothing therefore has to be read back.  No
 * record may be left out, because Spark skips a file or partition that lacks the statistics
 * of one column.  Hudi technical specification, "Metadata Table".
 */
#include "avro/avro_writer.h"
#include "base/decimal.h"
#include "base/hash.h"
#include "base/text.h"
#include "hudi/hudi_slice.h"
#include "hudi/write/hudi_column_ranges.h"
#include "hudi/write/hudi_index_records.h"
#include "io/http/digest.h"

#define KEY_SEED			UINT64_C(0xFFFFFFFFDABADABA)

#define STRING				"{\"type\":\"string\",\"avro.java.string\":\"String\"}"
#define FIELD(name, type)	"{\"name\":\"" name "\",\"type\":" type "}"
#define OPTIONAL(name, type) FIELD(name, "[\"null\"," type "]")
#define RECORD(name, fields) \
	"{\"type\":\"record\",\"name\":\"" name "\",\"namespace\":\"org.apache.hudi.avro.model\"," \
	"\"fields\":[" fields "]}"
#define WRAPPER(name, type) RECORD(name "Wrapper", FIELD("value", type))

#define WRAPPER_NAMES \
	"\"BooleanWrapper\",\"IntWrapper\",\"LongWrapper\",\"FloatWrapper\",\"DoubleWrapper\"," \
	"\"BytesWrapper\",\"StringWrapper\",\"DateWrapper\",\"DecimalWrapper\"," \
	"\"TimeMicrosWrapper\",\"TimestampMicrosWrapper\",\"LocalDateWrapper\""

/* Hudi 1.1 adds these to the schema below. */
static const char array_wrapper[] = ","
RECORD("ArrayWrapper", OPTIONAL("wrappedValues",
								"{\"type\":\"array\",\"items\":[\"null\"," WRAPPER_NAMES "]}"));
static const char value_type_field[] =
"," OPTIONAL("valueType", RECORD("HoodieValueTypeInfo",
								 FIELD("typeOrdinal", "\"int\"") ","
								 OPTIONAL("additionalInfo", STRING)));

/* Hudi's Rust reader needs exactly the table's fields and types, even those that we never use. */
static const char schema_format[] =
RECORD("HoodieMetadataRecord",
	   OPTIONAL("_hoodie_commit_time", "\"string\"") ","
	   OPTIONAL("_hoodie_commit_seqno", "\"string\"") ","
	   OPTIONAL("_hoodie_record_key", "\"string\"") ","
	   OPTIONAL("_hoodie_partition_path", "\"string\"") ","
	   OPTIONAL("_hoodie_file_name", "\"string\"") ","
	   FIELD("key", STRING) ","
	   FIELD("type", "\"int\"") ","
	   OPTIONAL("filesystemMetadata", "{\"type\":\"map\",\"avro.java.string\":\"String\","
				"\"values\":"
				RECORD("HoodieMetadataFileInfo",
					   FIELD("size", "\"long\"") ","
					   FIELD("isDeleted", "\"boolean\"")) "}") ","
	   OPTIONAL("BloomFilterMetadata",
				RECORD("HoodieMetadataBloomFilter",
					   FIELD("type", STRING) ","
					   FIELD("timestamp", STRING) ","
					   FIELD("bloomFilter", "\"bytes\"") ","
					   FIELD("isDeleted", "\"boolean\""))) ","
	   OPTIONAL("ColumnStatsMetadata",
				RECORD("HoodieMetadataColumnStats",
					   OPTIONAL("fileName", STRING) ","
					   OPTIONAL("columnName", STRING) ","
					   OPTIONAL("minValue",
								WRAPPER("Boolean", "\"boolean\"") ","
								WRAPPER("Int", "\"int\"") ","
								WRAPPER("Long", "\"long\"") ","
								WRAPPER("Float", "\"float\"") ","
								WRAPPER("Double", "\"double\"") ","
								WRAPPER("Bytes", "\"bytes\"") ","
								WRAPPER("String", STRING) ","
								WRAPPER("Date", "\"int\"") ","
								WRAPPER("Decimal",
										"{\"type\":\"bytes\",\"logicalType\":\"decimal\","
										"\"precision\":30,\"scale\":15}") ","
								WRAPPER("TimeMicros",
										"{\"type\":\"long\",\"logicalType\":\"time-micros\"}") ","
								WRAPPER("TimestampMicros", "\"long\"") ","
								WRAPPER("LocalDate", "\"int\"") "%s") ","
					   OPTIONAL("maxValue", WRAPPER_NAMES "%s") ","
					   OPTIONAL("valueCount", "\"long\"") ","
					   OPTIONAL("nullCount", "\"long\"") ","
					   OPTIONAL("totalSize", "\"long\"") ","
					   OPTIONAL("totalUncompressedSize", "\"long\"") ","
					   FIELD("isDeleted", "\"boolean\"") ","
					   FIELD("isTightBound", "\"boolean\"") "%s")) ","
	   OPTIONAL("recordIndexMetadata",
				RECORD("HoodieRecordIndexInfo",
					   OPTIONAL("partitionName", STRING) ","
					   OPTIONAL("fileIdHighBits", "\"long\"") ","
					   OPTIONAL("fileIdLowBits", "\"long\"") ","
					   OPTIONAL("fileIndex", "\"int\"") ","
					   OPTIONAL("fileId", STRING) ","
					   OPTIONAL("instantTime", "\"long\"") ","
					   FIELD("fileIdEncoding", "\"int\"") ","
					   OPTIONAL("position", "\"long\""))) ","
	   OPTIONAL("SecondaryIndexMetadata",
				RECORD("HoodieSecondaryIndexInfo",
					   FIELD("isDeleted", "\"boolean\""))));

/* Values of the field "type" */
enum
{
	RECORD_PARTITIONS = 1,
	RECORD_FILES,
	RECORD_COLUMN_STATS,
	RECORD_PARTITION_STATS = 6
};

typedef struct RecordBuilder
{
	LakeArena  *arena;
	ObjectStore *store;
	const HudiTable *head;
	const bool *is_enabled;
	HudiCells  *records;
	IndexedColumns columns;
	LakeBuffer	value;			/* of the record being built */
} RecordBuilder;

/* ---- records ---- */

static const char *
short_hash(LakeArena *arena, const char *text)
{
	uint64_t	hash = __builtin_bswap64(hash_xxh64(text, strlen(text), KEY_SEED));

	return digest_to_base64(arena, (LakeBytes) {(const uint8_t *) &hash, sizeof hash});
}

static void
begin_record(RecordBuilder *builder, int type)
{
	builder->value.len = 0;
	buffer_append(&builder->value, "\0\0\0\0", 5);	/* the meta fields are
													 * NULL */
	avro_put_text(&builder->value, ""); /* readers take it from the HFile */
	avro_put_long(&builder->value, type);
}

static void
end_record(RecordBuilder *builder, HudiIndex index, const char *key)
{
	LakeBytes	value;

	buffer_append(&builder->value, "\0", 2);	/* no record or secondary
												 * index */
	value.len = builder->value.len;
	value.data = memcpy(lake_alloc(builder->arena, value.len), builder->value.data, value.len);
	lake_array_append(&builder->records[index], (HudiCell) {key, value});
}

static void
put_bound(LakeBuffer *out, const IndexedColumn *column, const LakeValue *bound)
{
	const LakeType *type = column->field->type;
	uint8_t		digits[16];

	avro_put_long(out, bound->is_null ? WRAP_NULL : column->wrapper);
	if (bound->is_null)
		return;
	if (type->kind == LAKE_DECIMAL)
	{
		int			shift = column->wrapper == WRAP_DECIMAL ? HUDI_WRAPPED_SCALE - type->scale : 0;

		avro_put_bytes(out, digits,
					   decimal_to_bytes(bound->decimal * decimal_power10(shift), digits));
	}
	else if (lake_type_has_bytes(type))
		avro_put_bytes(out, bound->bytes.data, bound->bytes.len);
	else if (type->kind == LAKE_FLOAT)
		buffer_append(out, &(float) {(float) bound->d}, sizeof(float));
	else if (type->kind == LAKE_DOUBLE)
		buffer_append(out, &bound->d, sizeof bound->d);
	else if (type->kind == LAKE_BOOLEAN)
		buffer_append_byte(out, (uint8_t) bound->i);
	else
		avro_put_long(out, bound->i);
}

/* Adds the statistics of a file or partition, whose key follows the column's hash. */
static void
add_statistics(RecordBuilder *builder, HudiIndex index, const char *key, const char *name,
			   const IndexedColumn *column, const ColumnRange *range)
{
	const LakeType *type = column->field->type;
	const int64_t counts[] = {range->value_count, range->null_count, range->size, range->size};
	LakeBuffer *out = &builder->value;

	begin_record(builder, index == HUDI_INDEX_COLUMN_STATS ? RECORD_COLUMN_STATS :
				 RECORD_PARTITION_STATS);
	buffer_append(out, "\0", 2);	/* no list of files or Bloom filter */
	avro_put_long(out, 1);
	for (int i = 0; i < 2; i++)
	{
		avro_put_long(out, 1);
		avro_put_text(out, i == 0 ? name : column->name);
	}
	for (int i = 0; i < 2; i++)
		put_bound(out, column, &range->bounds[i]);
	for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++)
	{
		avro_put_long(out, 1);
		avro_put_long(out, counts[i]);
	}
	buffer_append_byte(out, false); /* not deleted */
	buffer_append_byte(out, range->is_tight);
	if (builder->columns.has_new_schema)
		avro_put_long(out, builder->columns.has_value_types);
	if (builder->columns.has_value_types)
	{
		avro_put_long(out, column->ordinal);
		avro_put_long(out, type->kind == LAKE_DECIMAL);
		if (type->kind == LAKE_DECIMAL)
			avro_put_text(out, lake_printf(builder->arena, "%d,%d", type->precision, type->scale));
	}
	end_record(builder, index,
			   lake_printf(builder->arena, "%s%s", short_hash(builder->arena, column->name), key));
}

/* Appends an entry of the map "filesystemMetadata", as a block of its own. */
static void
put_list_entry(LakeBuffer *out, const char *name, int64_t size)
{
	avro_put_long(out, 1);
	avro_put_text(out, name);
	avro_put_long(out, size);
	buffer_append_byte(out, false); /* not deleted */
}

static void
add_list(RecordBuilder *builder, int type, const char *key, const LakeBuffer *entries)
{
	begin_record(builder, type);
	avro_put_long(&builder->value, 1);
	buffer_append(&builder->value, entries->data, entries->len);
	avro_put_long(&builder->value, 0);
	buffer_append(&builder->value, "\0", 2);	/* no Bloom filter or
												 * statistics */
	end_record(builder, HUDI_INDEX_FILES, key);
}

/* ---- partitions ---- */

/* The files that a commit wrote to one partition. */
typedef struct WrittenPartition
{
	const char *name;			/* "." for the table's own directory */
	LAKE_ARRAY(const HudiWrittenFile *) files;
	HudiSlice	newest;			/* has its newest earlier base file, if any */
} WrittenPartition;

/* Adds the records of one file, and widens the partition's ranges. */
static void
add_file_statistics(RecordBuilder *builder, const char *partition_hash,
					const HudiWrittenFile *file, ColumnRange *totals)
{
	LakeArena  *arena = builder->arena;
	HudiCells  *records = &builder->records[HUDI_INDEX_COLUMN_STATS];
	size_t		first = records->count;
	const char *key = lake_printf(arena, "%s%s", partition_hash,
								  digest_to_base64(arena,
												   digest_md5(arena, text_as_bytes(file->name))));

	for (size_t i = 0; i < builder->columns.list.count; i++)
	{
		const IndexedColumn *column = &builder->columns.list.items[i];
		ColumnRange range;

		/*
		 * A file without any records is never skipped, but its partition can
		 * be.
		 */
		if (!hudi_range_of_file(arena, file, column, &range))
		{
			if (builder->is_enabled[HUDI_INDEX_PARTITION_STATS])
				lake_throw(LAKE_ERROR_UNSUPPORTED,
						   "Hudi's metadata table cannot hold the bounds of column \"%s\"",
						   column->name);
			records->count = first;
			return;
		}
		if (builder->is_enabled[HUDI_INDEX_COLUMN_STATS])
			add_statistics(builder, HUDI_INDEX_COLUMN_STATS, key, file->name, column, &range);
		hudi_range_widen(column->field->type, &totals[i], &range);
	}
}

static void
add_partition_statistics(RecordBuilder *builder, const WrittenPartition *partition)
{
	const char *hash = short_hash(builder->arena, partition->name);
	const HudiSlice *slice = &partition->newest;
	LakeArena  *scratch = lake_arena_create(builder->arena, "Hudi partition statistics");
	ColumnRange *totals = lake_alloc_array(scratch, builder->columns.list.count, sizeof *totals);
	const FileSchema *stored = NULL;

	for (size_t i = 0; i < builder->columns.list.count; i++)
		totals[i].bounds[0].is_null = totals[i].bounds[1].is_null = true;
	for (size_t i = 0; i < partition->files.count; i++)
		add_file_statistics(builder, hash, partition->files.items[i], totals);
	if (slice->base != NULL)
		stored = file_schema_open(scratch, builder->store,
								  hudi_slice_location(scratch, slice, slice->base),
								  slice->base->size, "data file", NULL, true);
	for (size_t i = 0;
		 builder->is_enabled[HUDI_INDEX_PARTITION_STATS] && i < builder->columns.list.count; i++)
	{
		const IndexedColumn *column = &builder->columns.list.items[i];

		if (stored != NULL)
			hudi_range_allow_for_evolution(column, stored, &totals[i]);
		add_statistics(builder, HUDI_INDEX_PARTITION_STATS, hash, partition->name, column,
					   &totals[i]);
	}
	lake_arena_destroy(scratch);
}

static void
find_newest_files(RecordBuilder *builder, const BytesMap *partitions)
{
	const HudiTable *head = builder->head;

	for (size_t i = 0; head->base.current_snapshot != NULL && i < head->files.count; i++)
	{
		const HudiGroup *group = head->files.groups[i];
		WrittenPartition *partition = bytes_map_find(partitions, text_as_bytes(group->partition));
		HudiSlice	slice;

		if (partition != NULL &&
			hudi_slice_find(builder->arena, head,
							(const HudiSnapshot *) head->base.current_snapshot, group, &slice) &&
			slice.base != NULL && slice.base->size > 0 &&
			(partition->newest.base == NULL ||
			 partition->newest.base->instant < slice.base->instant))
			partition->newest = slice;
	}
}

static void
add_partitions(RecordBuilder *builder, const HudiUpdates *updates)
{
	WrittenPartition *partitions = lake_alloc_array(builder->arena, updates->file_count,
													sizeof *partitions);
	BytesMap	by_path;
	LakeBuffer	names;
	LakeBuffer	files;

	bytes_map_init(&by_path, builder->arena);
	buffer_init(&names, builder->arena);
	buffer_init(&files, builder->arena);
	for (size_t i = 0; i < updates->file_count; i++)
	{
		const char *path = updates->files[i].partition;
		WrittenPartition *partition = bytes_map_find(&by_path, text_as_bytes(path));

		if (partition == NULL)
		{
			partition = &partitions[by_path.count];
			partition->name = path[0] == '\0' ? "." : path;
			lake_array_init(&partition->files, builder->arena);
			bytes_map_add(&by_path, text_as_bytes(path), partition);
			put_list_entry(&names, partition->name, 0);
		}
		lake_array_append(&partition->files, &updates->files[i]);
	}
	add_list(builder, RECORD_PARTITIONS, "__all_partitions__", &names);
	if (builder->is_enabled[HUDI_INDEX_PARTITION_STATS])
		find_newest_files(builder, &by_path);
	for (size_t i = 0; i < by_path.count; i++)
	{
		files.len = 0;
		for (size_t j = 0; j < partitions[i].files.count; j++)
			put_list_entry(&files, partitions[i].files.items[j]->name,
						   partitions[i].files.items[j]->size);
		add_list(builder, RECORD_FILES, partitions[i].name, &files);
		add_partition_statistics(builder, &partitions[i]);
	}
}

const char *
hudi_index_records(LakeArena *arena, ObjectStore *store, const HudiTable *head,
				   const HudiUpdates *updates, const bool *is_enabled, HudiCells *records)
{
	RecordBuilder builder = {.arena = arena, .store = store, .head = head,
	.is_enabled = is_enabled, .records = records};

	builder.columns.has_new_schema = head->config->version >= 9;
	buffer_init(&builder.value, arena);
	for (int i = 0; i < HUDI_INDEX_COUNT; i++)
		lake_array_init(&records[i], arena);
	if (is_enabled[HUDI_INDEX_COLUMN_STATS] || is_enabled[HUDI_INDEX_PARTITION_STATS])
		builder.columns = hudi_indexed_columns(arena, store, head, updates);
	add_partitions(&builder, updates);
	if (!builder.columns.has_new_schema)
		return lake_printf(arena, schema_format, "", "", "");
	return lake_printf(arena, schema_format, array_wrapper, ",\"ArrayWrapper\"", value_type_field);
}
