/*
 * What the files of this folder share: the table behind a LakeTable, and the
 * readers of manifest lists and manifests that planning is made of.
 */
#ifndef LAKE_ICEBERG_INT_H
#define LAKE_ICEBERG_INT_H

#include "avro/avro.h"
#include "base/bytes.h"
#include "iceberg/iceberg.h"

typedef struct IcebergProperty
{
	LakeBytes	raw_key;		/* as it is written, for messages */
	const char *key;			/* NULL: it has a NUL character */
	const char *value;			/* NULL: null */
	const char *fault;			/* NULL, or why the value cannot be used */
} IcebergProperty;

struct IcebergTable
{
	LakeTable	table;			/* first: a LakeTable of ours is cast to this */
	/* JSON, borrowed from the metadata text; empty if absent */
	LakeBytes	snapshots;
	LakeBytes	current_snapshot;	/* the one among them */
	LakeBytes	snapshot_log;
	LakeBytes	metadata_log;
	LakeBytes	statistics[2];	/* of columns, of partitions */
	LakeBytes	refs;
	int64_t		last_updated_ms;
	int64_t		last_sequence_number;	/* 0 in v1 */
	int64_t		next_row_id;	/* v3; 0 when the file has none */
	int32_t		default_spec_id;
	int32_t		default_sort_order_id;	/* 0: unsorted */
	int			spec_count;
	LakePartitionSpec *specs;
	int			property_count;
	IcebergProperty *properties;
};

/* every LakeSnapshot of ours is one of these */
typedef struct IcebergSnapshot
{
	LakeSnapshot snapshot;		/* first: the two are cast to each other */
	const char *manifest_list;	/* NULL: manifests say it */
	int			manifest_count;
	const char **manifests;		/* locations, inline in v1 */
} IcebergSnapshot;

static inline const IcebergTable *
iceberg_table(const LakeTable *table)
{
	return (const IcebergTable *) table;
}

/* ---- metadata.c ---- */

/* LakeFormat.open */
extern LakeTable *iceberg_metadata_read(LakeArena *arena, LakeStore *store,
										const char *metadata_location);

/* ---- properties.c ---- */

/* text: a JSON object, which must live as long as the table */
extern void properties_parse(LakeArena *arena, LakeBytes text,
							 IcebergTable *table);

/* Like iceberg_property, but returns NULL for a value that is not a string. */
extern const char *properties_get_if_valid(const LakeTable *table, const char *key);

/*
 * Does the property have this value (NULL for unset)?  A malformed value equals
 * nothing and is not an error, so that it can be replaced.
 */
extern bool properties_have_value(const LakeTable *table, const char *key,
								  const char *value);

/* ---- resolve.c ---- */

/* LakeFormat.resolve */
extern LakeVersion iceberg_resolve(LakeArena *arena, const LakeTable *table,
								   const LakeSelector *selector);

/* UNDEFINED, naming the nearest one that there is */
extern _Noreturn void resolve_throw_no_snapshot(LakeArena *arena,
												const LakeTable *table,
												int64_t id);

/* ---- table_history.c ---- */

/* a snapshot with its summary out of its JSON, in arena */
extern const IcebergSnapshotInfo *snapshot_info_read(LakeArena *arena,
													 LakeBytes text);

/* ---- snapshot.c ---- */

/* the JSON of a snapshot; len 0: the table has none such */
extern LakeBytes snapshot_find_text(const LakeTable *table,
									int64_t snapshot_id);

/*
 * A snapshot id; false when it is none.  There are writers of ids above
 * INT64_MAX (DuckDB's tests have one): they wrap around.
 */
extern bool snapshot_parse_id(LakeBytes value, int64_t *id);

/* ids of snapshots, of int64_t: has one, once they are sorted */
extern void snapshot_ids_sort(LakeBuffer *ids);
extern bool snapshot_ids_have(const LakeBuffer *ids, int64_t id);

/*
 * The two members of a snapshot's JSON that checks over all snapshots need;
 * stops when both are found.  sequence_number may be NULL, for who does not
 * need it, and is 0 when it is absent.
 */
extern void snapshot_scan(LakeBytes text, int64_t *id,
						  int64_t *sequence_number);

/* a whole snapshot, whose id has been found to be that */
extern IcebergSnapshot *snapshot_parse(LakeArena *arena, LakeBytes text,
									   int64_t id);

/* ---- partition_spec.c ---- */

/*
 * A spec from its JSON array of fields.  Types are those of the table's
 * current schema; of a dropped column, those of the newest schema that has it.
 */
extern void partition_spec_parse(LakeArena *arena, LakeJson *fields,
								 int32_t id, const LakeTable *table,
								 LakePartitionSpec *spec);

/* the member "partition-specs" */
extern LakePartitionSpec *partition_specs_parse(LakeArena *arena,
												LakeJson *specs,
												const LakeTable *table,
												int *count);

/* appends the JSON array of a spec's fields */
extern void partition_spec_to_json(LakeBuffer *out,
								   const LakePartitionSpec *spec);

/* ---- bytes_map.c ---- */

typedef struct BytesMapEntry
{
	LakeBytes	key;			/* the caller's, as long as the map lives */
	uint64_t	hash;
	void	   *value;			/* NULL: the place is free */
} BytesMapEntry;

typedef struct BytesMap
{
	LakeArena  *arena;
	size_t		count;
	size_t		capacity;		/* a power of two */
	BytesMapEntry *entries;
} BytesMap;

extern void bytes_map_init(BytesMap *map, LakeArena *arena);

/* NULL when the key is absent */
extern void *bytes_map_find(const BytesMap *map, LakeBytes key);

/* adds a key that is absent */
extern void bytes_map_add(BytesMap *map, LakeBytes key, void *value);

/* ---- bytes_pool.c ---- */

typedef struct BytesPool
{
	LakeArena  *arena;
	uint8_t    *next;			/* in the newest piece */
	size_t		left;
} BytesPool;

extern void bytes_pool_init(BytesPool *pool, LakeArena *arena);

/* a copy in the pool's arena, with a NUL behind it */
extern LakeBytes bytes_pool_copy(BytesPool *pool, LakeBytes bytes);

/* ---- packed_bounds.c: one column's bounds in the files of a manifest ---- */

typedef struct PackedBounds PackedBounds;

/* files of a block, one bit each */
#define PACKED_BLOCK 64

/* of a scalar type, which is copied */
extern PackedBounds *packed_bounds_create(LakeArena *arena, int32_t field_id,
										  const LakeType *type);

/* the next file's, of the type; bytes are copied */
extern void packed_bounds_add(PackedBounds *packed, const LakeBounds *bounds);

/* after the last file: merges them by blocks */
extern void packed_bounds_finish(PackedBounds *packed);

/* a file's, for estimates: counts are rounded */
extern void packed_bounds_get(const PackedBounds *packed, size_t i,
							  LakeBounds *bounds);
extern bool packed_bounds_is_of(const PackedBounds *packed, int32_t field_id,
								const LakeType *type);

/*
 * Which of a block's files may match the (normalised) predicate, as
 * predicate_may_match() would say of each.  files: those to look at; nothing is
 * known of columns that are not among the given ones.
 */
extern uint64_t packed_bounds_match(const Predicate *predicate,
									const PackedBounds *const *columns,
									int column_count, size_t block,
									uint64_t files);

/* ---- avro_field.c: fields of Avro records, checked ---- */

typedef enum AvroFileKind
{
	AVRO_MANIFEST,
	AVRO_MANIFEST_LIST
} AvroFileKind;

/*
 * Opens a manifest list or manifest.  The file is closed with arena.
 * Throws MISSING, UNSUPPORTED when the file is encrypted.
 */
extern AvroReader *avro_field_open(LakeArena *arena, LakeStore *store,
								   const char *path, AvroFileKind kind);

/* the same, but NULL when there is no such file */
extern AvroReader *avro_field_find(LakeArena *arena, LakeStore *store,
								   const char *path, AvroFileKind kind);

/* name: the spec's word for the field; CORRUPT when it is no integer */
extern int64_t avro_field_int64(const AvroSlot *slot, const char *name,
								int64_t if_null);

/* data is NULL when the field is; CORRUPT when it has other than bytes */
extern LakeBytes avro_field_bytes(const AvroSlot *slot, const char *name);

/* is it that word (given in lower case) in any case? */
extern bool avro_field_is_word(LakeBytes bytes, const char *word);

/* a required location: CORRUPT when it is NULL, empty or has a NUL */
extern LakeBytes avro_field_location(const AvroSlot *slot, const char *name);

/* ---- manifest_schema.c: Avro schemas, written ---- */

/*
 * Appends a record's field, with a comma behind another one.  type is JSON.
 * Names that Avro does not take are replaced as Java does.
 */
extern void avro_schema_field(LakeBuffer *schema, const char *name,
							  int32_t id, const char *type,
							  bool is_optional);

/* the record type of a spec's tuples; throws UNSUPPORTED, naming the field */
extern const char *avro_schema_partition(LakeArena *arena,
										 const LakePartitionSpec *spec);

/* bytes of a decimal in it */
extern size_t avro_decimal_size(int precision);

/* ---- partition_tuple.c; slot: NULL when the value is NULL ---- */

/* appends bytes that are equal exactly for equal values of the field */
extern void partition_value_key(const PartitionField *field,
								const AvroSlot *slot, LakeBuffer *key);

/* bytes are copied to arena; CORRUPT when the slot is no such value */
extern void partition_value_read(LakeArena *arena, const PartitionField *field,
								 const AvroSlot *slot, LakeValue *value);

/* as avro_schema_partition has the field */
extern void partition_value_write(AvroWriter *avro,
								  const PartitionField *field,
								  const LakeValue *value);

/* ---- manifest_spec.c: whose spec a manifest is of, and its tuples ---- */

typedef struct ManifestSpec
{
	const LakePartitionSpec *spec;
	LakeJson   *header_fields;	/* the header's "partition-spec", or NULL */
	int		   *slots;			/* of the spec's fields; -1: not in the file */
} ManifestSpec;

/*
 * The spec by the list's or the header's id.  One that the table metadata lacks
 * is taken from the header and lives in spec_arena; CORRUPT when that has none.
 */
extern void manifest_spec_find(ManifestSpec *spec, LakeArena *arena,
							   LakeArena *spec_arena, const LakeTable *table,
							   const ManifestFile *manifest,
							   const AvroReader *avro);

/* asks for the values of all fields; CORRUPT when the tuples lack one */
extern void manifest_spec_project(ManifestSpec *spec, LakeArena *arena,
								  AvroReader *avro);

/* a partition value of the record in slots; NULL when it is NULL or void */
extern const AvroSlot *manifest_spec_slot(const ManifestSpec *spec,
										  const AvroSlot *slots, int field);

/* the spec's id by the header; 0 if it is silent */
extern int32_t manifest_spec_header_id(const AvroReader *avro);

/* does the header say "content": "deletes"? */
extern bool manifest_spec_says_deletes(const AvroReader *avro);

/* ---- manifest.c ---- */

typedef struct ManifestReader ManifestReader;

/* a live entry; bytes are borrowed until the reader's next call */
typedef struct ManifestEntry
{
	FileContent content;
	LakeBytes	path;
	LakeBytes	format;			/* "PARQUET", in any case */
	int64_t		snapshot_id;	/* that added the file */
	/* data sequence number; -1: missing, though it must not be */
	int64_t		sequence_number;
	int64_t		first_row_id;	/* -1 none */
	int64_t		record_count;	/* -1 unknown */
	int64_t		size;			/* bytes */
	/* of delete files */
	LakeBytes	referenced_file;	/* data NULL: none */
	int64_t		content_offset; /* -1 none */
	int64_t		content_size;
	LakeBytes	lower_path;		/* bounds of file_path, data NULL: unknown */
	LakeBytes	upper_path;
	int			equality_count;
	const AvroSlot *equality_ids;	/* integers, checked */
} ManifestEntry;

/* a column whose bounds a predicate asks for */
typedef struct BoundsColumn
{
	int32_t		field_id;
	const LakeType *type;
} BoundsColumn;

/*
 * Opens a manifest for reading in arena.  A spec that the table metadata lacks
 * is taken from the manifest's header and lives in spec_arena.
 */
extern ManifestReader *manifest_reader_open(LakeArena *arena,
											LakeArena *spec_arena,
											const LakeTable *table,
											LakeStore *store,
											const ManifestFile *manifest,
											const BoundsColumn *columns,
											int column_count);
extern const LakePartitionSpec *manifest_reader_spec(
													 const ManifestReader *reader);

/* the next entry that is not DELETED; false at the end */
extern bool manifest_reader_next(ManifestReader *reader,
								 ManifestEntry *entry);

/* appends bytes that are equal exactly for equal (spec id, partition tuple) */
extern void manifest_reader_partition_key(const ManifestReader *reader,
										  LakeBuffer *key);

/* the current entry's partition tuple, one value a field, in arena */
extern LakeValue *manifest_reader_partition(const ManifestReader *reader,
											LakeArena *arena);

/* a BoundsLookup for the current entry; arg is the reader */
extern bool manifest_reader_bounds(void *arg, int32_t field_id,
								   const LakeType *type, LakeBounds *bounds);

/* sets the bounds of a column from their bytes, if they can be believed */
extern void bounds_set(LakeBounds *bounds, const LakeType *type,
					   LakeBytes lower, LakeBytes upper);

/* bounds of a column that has that value only */
extern void bounds_set_value(LakeBounds *bounds, const LakeType *type,
							 const LakeValue *value);

/* ---- manifest_contents.c: what planning needs of a whole manifest ---- */

/* a partition tuple that occurs in a manifest */
typedef struct ManifestTuple
{
	uint32_t	index;			/* among the manifest's tuples */
	LakeBytes	key;			/* see manifest_reader_partition_key */
	const LakeValue *values;
} ManifestTuple;

typedef struct ManifestDataFile
{
	const char *path;
	const char *format;			/* NULL: Parquet */
	/* as in ManifestEntry */
	int64_t		record_count;
	int64_t		size;
	int64_t		sequence_number;
	int64_t		first_row_id;
	const ManifestTuple *tuple;
} ManifestDataFile;

typedef struct ManifestDeleteFile
{
	ManifestEntry entry;
	const ManifestTuple *tuple;
} ManifestDeleteFile;

/* live entries; shared, and unchanged but for bounds that are added */
typedef struct ManifestContents
{
	LakeArena  *arena;			/* owns all of it */
	ManifestFile listed;		/* what the entries inherited */
	LakePartitionSpec spec;		/* a copy, for comparison */
	size_t		file_count;
	const ManifestDataFile *files;
	size_t		delete_count;	/* entries that are deletes */
	const ManifestDeleteFile *deletes;
	size_t		tuple_count;
	/* the data files' values of the spec's fields of known types */
	int			tuple_bounds_count;
	const PackedBounds **tuple_bounds;
	struct ManifestColumn *columns; /* bounds of columns, so far */
} ManifestContents;

/*
 * The manifest's contents, parsed now or before, held for holder; its spec as
 * manifest_reader_open finds it.  They have the bounds of the columns given.
 */
extern const ManifestContents *manifest_contents_get(LakeArena *holder,
													 LakeArena *spec_arena,
													 const LakeTable *table,
													 LakeStore *store,
													 const ManifestFile *manifest,
													 const BoundsColumn *columns,
													 int column_count,
													 const LakePartitionSpec **spec);

/* of a column that the contents were asked for with */
extern const PackedBounds *manifest_contents_bounds(
													const ManifestContents *contents,
													const BoundsColumn *column);

/* ---- scan_plan.c: files of manifests, predicates on them ---- */

/* LakeFormat.plan of those manifests, which end with planning */
extern const ScanPlan *plan_manifest_files(LakeArena *arena,
										   const LakeTable *table,
										   LakeStore *store,
										   const ManifestFile *manifests,
										   size_t count,
										   const Predicate *predicate);

/* appends the columns of the predicate's leaves, of BoundsColumn, each once */
extern void plan_collect_columns(LakeBuffer *columns,
								 const Predicate *predicate);

/* what a tuple's bounds are told from */
typedef struct TupleLookup
{
	const LakePartitionSpec *spec;
	const LakeValue *values;
} TupleLookup;

/* a BoundsLookup for a projected predicate; arg is a TupleLookup */
extern bool plan_tuple_bounds(void *arg, int32_t field_id,
							  const LakeType *type, LakeBounds *bounds);

/* ---- column_bounds.c ---- */

/* LakeFormat.estimate */
extern void iceberg_estimate(LakeArena *arena, const LakeTable *table,
							 LakeStore *store, const LakeSnapshot *snapshot,
							 const LakeField *const *fields, int count,
							 ColumnEstimate *estimates);

/* ---- delete_index.c ---- */

typedef struct DeleteEntry DeleteEntry;

/* delete files in order of their sequence numbers, once sorted */
typedef struct DeleteList
{
	LakeBuffer	entries;		/* of DeleteEntry * */
	bool		is_sorted;
	const DeleteFile **files;	/* of the sorted entries; the plan's */
	size_t		counted_from;	/* entries from here on are in its numbers */
} DeleteList;

/* a partition that has deletes, or is asked for them */
typedef struct Partition
{
	const LakePartitionSpec *spec;
	LakeBytes	key;			/* see manifest_reader_partition_key */
	bool		may_match;		/* the predicate's projection */
	DeleteList	position_deletes;
	DeleteList	equality_deletes;	/* unless they are global */
} Partition;

typedef struct DeleteIndex DeleteIndex;

/*
 * DeleteFile objects are made in arena, everything else in scratch, which ends
 * with planning.
 */
extern DeleteIndex *delete_index_create(LakeArena *arena, LakeArena *scratch);
extern void delete_list_init(DeleteList *list, LakeArena *scratch);
extern void delete_index_add(DeleteIndex *index, const ManifestEntry *entry,
							 Partition *partition);
extern bool delete_index_is_empty(const DeleteIndex *index);

/*
 * When all deletes are in: sets task's, and counts them in plan.  A task's
 * sequence number may be -1, unknown: position deletes apply then.
 */
extern void delete_index_attach(DeleteIndex *index, ScanTask *task,
								Partition *partition, ScanPlan *plan);

#endif							/* LAKE_ICEBERG_INT_H */
