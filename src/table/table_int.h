/*
 * Internal declarations of the table layer: mapping Parquet columns to table
 * fields, type conversion, row group pruning, reading delete files, and
 * helpers for writers.
 */
#ifndef LAKE_TABLE_INT_H
#define LAKE_TABLE_INT_H

#include "io/store.h"
#include "parquet/format/parquet.h"
#include "table/changes.h"
#include "data/read/deletes.h"
#include "table/table.h"

/* ---- name_mapping.c ---- */

typedef struct MappedName
{
	const char *name;
	int32_t		field_id;		/* -1 if the name maps to no field */
	const NameMapping *children;	/* never NULL */
} MappedName;

/* One nesting level of a name mapping, sorted by name. */
struct NameMapping
{
	int			count;
	MappedName *names;
};

/* Look up name in one level. Returns a pointer into mapping, or NULL. */
extern const MappedName *name_mapping_find(const NameMapping *mapping,
										   const char *name);

/* ---- schema.c ---- */

/* How the field IDs of a file are determined. */
typedef enum FileIds
{
	FILE_IDS_STORED,			/* stored in the file */
	FILE_IDS_MAPPED,			/* by a name mapping */
	FILE_IDS_POSITION			/* by position at top level, by name below */
} FileIds;

/* The ID of a top-level field and its position in the file. */
typedef struct FileFieldId
{
	int32_t		id;
	int			position;
} FileFieldId;

/* An open Parquet file and the IDs of its fields. */
typedef struct FileSchema
{
	const char *what;			/* for messages, such as "data file" */
	LakeFile   *file;
	ParquetFile *parquet;
	FileIds		ids;
	const NameMapping *mapping; /* FILE_IDS_MAPPED */
	int			field_count;
	const ParquetField *const *fields;	/* top level, in file order */
	int			index_count;
	FileFieldId *index;			/* sorted by id */
} FileSchema;

/*
 * Open a Parquet file and read its footer. The result lives in arena. what
 * describes the file in messages. mapping, which may be NULL, is used only if
 * the file has no field IDs; both are borrowed. If keep is true, the footer
 * is cached in the store.
 *
 * Throws MISSING if the file does not exist, and UNSUPPORTED if it is an ORC
 * or Avro file.
 */
extern FileSchema *file_schema_open(LakeArena *arena, LakeStore *store,
									const char *path, const char *what,
									const NameMapping *mapping, bool keep);

/*
 * Describes how to read a requested field from a file. If source is NULL,
 * every row has one value: NULL, constant, or a struct built from children.
 */
typedef struct ColumnMap ColumnMap;
struct ColumnMap
{
	const LakeField *field;
	const ParquetField *source; /* NULL: not in the file */
	bool		is_null;		/* no source: every row is NULL */
	bool		is_raw;			/* return the stored values unconverted */
	LakeValue	constant;		/* value of a primitive without a source */
	int			child_count;	/* nested fields, in requested order */
	ColumnMap  *children;
	int			position;		/* index of source in its parent, or -1 */
};

/*
 * Map a top-level field to its column in the file, allocating in arena and
 * borrowing field. Returns false, leaving map unchanged, if the file lacks
 * the field. Throws CORRUPT if the nesting differs. Missing struct members
 * are handled by column_map_absent(). Iceberg spec, "Column Projection".
 */
extern bool column_map_resolve(ColumnMap *map, LakeArena *arena,
							   const FileSchema *schema,
							   const LakeField *field);

/*
 * Map a field that the file lacks to its initial default, or else to NULL.
 * Allocates in arena. Throws CORRUPT if the default is invalid or a required
 * field has none, and UNSUPPORTED for the default of a list or map. Iceberg
 * spec, "Default values".
 */
extern void column_map_absent(ColumnMap *map, LakeArena *arena,
							  const LakeField *field);

/*
 * Map a primitive field to a constant. field and the value's bytes are
 * borrowed.
 */
extern void column_map_constant(ColumnMap *map, const LakeField *field,
								const LakeValue *value);

/* ---- conversion.c ---- */

/* Reasons why a value cannot be converted; usable as a bit mask. */
typedef enum Misfit
{
	FITS = 0,
	MISFIT_RANGE = 1,			/* out of range for the requested type */
	MISFIT_NANOSECONDS = 2,		/* would lose sub-microsecond digits */
	MISFIT_LENGTH = 4			/* bytes of the wrong length */
} Misfit;

typedef struct Conversion Conversion;

/*
 * Convert count values from in to out; the output for NULL rows is undefined.
 * Returns count on success. Otherwise sets conversion->misfit and returns the
 * index of the first value that cannot be converted.
 */
typedef uint32_t (*ConvertFunction) (Conversion *conversion, const void *in,
									 const uint8_t *nulls, uint32_t count,
									 void *out);

struct Conversion
{
	ConvertFunction convert;	/* NULL if no conversion is needed */
	bool		checks_only;	/* convert writes nothing */
	bool		truncate;		/* set by caller: round nanoseconds down */
	int64_t		factor;			/* unit ratio, or the required length */
	Misfit		misfit;
};

/*
 * Choose the conversion from the primitive column source to type, setting
 * every member except truncate. Throws CORRUPT if the types are incompatible.
 */
extern void conversion_find(Conversion *conversion, LakeArena *arena,
							const ParquetField *source, const LakeType *type);

/* Throw the error that corresponds to conversion->misfit. */
extern _Noreturn void conversion_throw(const Conversion *conversion,
									   LakeArena *arena,
									   const ParquetField *source,
									   const LakeType *type);

/* ---- vector_convert.c ---- */

/* Aligned storage for one value of any scalar layout. */
typedef union ScalarSlot
{
	LakeInt128	align;
	uint8_t		bytes[sizeof(LakeInt128)];
} ScalarSlot;

/* Return the vector layout that batch.h defines for a type. */
extern VectorLayout lake_type_layout(const LakeType *type);

/* Converts the vectors of a Parquet column to the requested type. */
typedef struct VectorConverter VectorConverter;

/*
 * Create a converter in arena; map is borrowed. truncate_nanoseconds allows
 * rounding down to microseconds. Throws CORRUPT if the file's type cannot be
 * read as the requested type.
 */
extern VectorConverter *vector_converter_create(LakeArena *arena,
												const ColumnMap *map,
												bool truncate_nanoseconds);

/*
 * Convert count rows. vector holds the values of map->source, or is NULL if
 * there is no source. The result may borrow from vector and is valid until
 * the next call. Throws OUT_OF_RANGE or DATETIME if a value does not fit.
 */
extern const LakeVector *vector_converter_apply(VectorConverter *converter,
												const LakeVector *vector,
												uint32_t count);

/*
 * Like vector_converter_apply(), but leave values that do not fit undefined.
 * Call vector_converter_check() before using any row. A value of the wrong
 * length still throws at once.
 */
extern const LakeVector *vector_converter_load(VectorConverter *converter,
											   const LakeVector *vector,
											   uint32_t count);

/*
 * Throw OUT_OF_RANGE or DATETIME if one of count selected rows of the last
 * loaded vector does not fit. A NULL selection means the first count rows.
 */
extern void vector_converter_check(VectorConverter *converter,
								   const uint32_t *selection, uint32_t count);

/*
 * Convert one non-NULL row of a primitive source vector to *value, which
 * borrows any bytes from vector. Returns false if the value does not fit.
 */
extern bool vector_converter_value(VectorConverter *converter,
								   const LakeVector *vector, uint32_t row,
								   LakeValue *value);

/*
 * Read *value from a vector element in the scalar layout of type. Bytes are
 * borrowed.
 */
extern void lake_value_from_slot(const LakeType *type, const void *slot,
								 LakeValue *value);

/* ---- value.c ---- */

/* the member of LakeValue that holds a type's values */
typedef enum ValueForm
{
	VALUE_NONE,					/* not representable as a LakeValue */
	VALUE_INTEGER,				/* i */
	VALUE_FLOAT,				/* d */
	VALUE_DECIMAL,				/* decimal */
	VALUE_BYTES					/* bytes */
} ValueForm;

/* Return which member of LakeValue holds values of type. */
extern ValueForm value_form(const LakeType *type);

/* Compare as unsigned bytes, like memcmp(). A prefix sorts first. */
extern int	value_compare_bytes(LakeBytes a, LakeBytes b);

/* ---- reader_column.c ---- */

/* A column of a task reader. All members but field depend on the task. */
typedef struct ReaderColumn
{
	const LakeField *field;
	ColumnMap	map;
	VectorConverter *converter;
	int			parquet_column; /* index in the Parquet reader, or -1 */

	/*
	 * If is_numbered is set, a row's value is first_number + position * step,
	 * unless the file stores a non-NULL value for it.
	 */
	bool		is_numbered;
	int			step;			/* 0 or 1 */
	int64_t		first_number;
	int64_t    *numbers;		/* BATCH_MAX_ROWS entries */
	LakeVector	synthesised;
	/* Values of the current batch, or NULL if not loaded yet. */
	const LakeVector *vector;
} ReaderColumn;

/*
 * Prepare to read column->field from the task's file, allocating in arena.
 * The other members must be zero on entry. If map.source is set afterwards,
 * the caller must assign parquet_column. Throws CORRUPT if the file is
 * incompatible with the field. Iceberg spec, "Column Projection".
 */
extern void reader_column_begin(ReaderColumn *column, LakeArena *arena,
								const FileSchema *schema, const ScanTask *task,
								bool truncate_nanoseconds);

/* Initialize bounds for a column of which only the row count is known. */
extern void reader_bounds_unknown(const LakeType *type, int64_t rows,
								  LakeBounds *bounds);

/*
 * Fill in bounds for a range of rows within row_group, starting at file
 * position first_row. The caller must first pass the length of the range to
 * reader_bounds_unknown(). May allocate in arena. Returns false if nothing
 * more is known.
 */
extern bool reader_column_bounds(const ReaderColumn *column, LakeArena *arena,
								 const FileSchema *schema, int row_group,
								 int64_t first_row, LakeBounds *bounds);

/*
 * Convert Parquet statistics into initialized bounds, borrowing their bytes.
 * A bound that does not fit the column's type stays unknown.
 */
extern void reader_bounds_take(const ReaderColumn *column,
							   const ParquetStatistics *statistics,
							   LakeBounds *bounds);

/*
 * Load count rows into column->vector, from row start of the row group that
 * begins at file position group_first. The vector is valid until the next
 * load. Check rows with vector_converter_check() before using them.
 */
extern void reader_column_load(ReaderColumn *column, ParquetReader *parquet,
							   int64_t group_first, int64_t start,
							   uint32_t count);

/* ---- physical_value.c ---- */

typedef enum PhysicalForm
{
	PHYSICAL_KNOWN,				/* the value has exactly one encoding */
	PHYSICAL_ABSENT,			/* the column cannot hold the value */
	PHYSICAL_UNKNOWN			/* the value may have several encodings */
} PhysicalForm;

/* Storage for the result of physical_value_encode(). */
typedef struct PhysicalValue
{
	uint8_t		bytes[32];
	size_t		len;
	LakeBytes	borrowed;
} PhysicalValue;

/*
 * Compute the PLAIN encoding that a value of type would have in the
 * compatible column source, for probing a bloom filter. On PHYSICAL_KNOWN,
 * *bytes is set and borrows from value or out.
 */
extern PhysicalForm physical_value_encode(const ParquetField *source,
										  const LakeType *type,
										  const LakeValue *value,
										  PhysicalValue *out,
										  LakeBytes *bytes);

/* ---- row_group_filter.c ---- */

typedef enum RowGroupVerdict
{
	ROW_GROUP_WANTED,
	ROW_GROUP_SKIPPED,
	ROW_GROUP_SKIPPED_BY_BLOOM
} RowGroupVerdict;

typedef struct RowGroupFilter RowGroupFilter;

/*
 * Create a filter in arena for a normalized predicate, which is borrowed.
 * fields lists the reader's columns and must include every field of the
 * predicate.
 */
extern RowGroupFilter *row_group_filter_create(LakeArena *arena,
											   const Predicate *predicate,
											   const LakeField *const *fields);

/*
 * Start filtering a file. columns must be in the order of the fields given at
 * creation. schema and columns are borrowed until the next call.
 */
extern void row_group_filter_begin(RowGroupFilter *filter,
								   const FileSchema *schema,
								   const ReaderColumn *columns);

/*
 * Decide whether a row group may contain matching rows. On ROW_GROUP_WANTED,
 * *ranges holds *count row ranges relative to the row group, valid until the
 * next call. A count of 0 means the whole row group.
 */
extern RowGroupVerdict row_group_filter_apply(RowGroupFilter *filter,
											  int row_group,
											  const ParquetRows **ranges,
											  int *count);

/* ---- delete_scan.c ---- */

/* a delete file being read */
struct DeleteScan
{
	LakeArena  *arena;			/* must last while the file is read */
	bool		truncate;		/* nanoseconds, as in TaskReaderOptions */
	FileSchema *schema;
	int			column_count;
	ColumnMap  *maps;
	VectorConverter **converters;
	ParquetReader *reader;
	const LakeVector **vectors; /* columns of the current batch */
};

/* Callback that receives a batch of at most BATCH_MAX_ROWS rows. */
typedef void (*RowsFunction) (void *arg, const LakeVector *const *columns,
							  uint32_t count);

/*
 * Open a delete file and initialize scan, allocating in arena. See
 * file_schema_open() for mapping and for the errors.
 */
extern void delete_scan_open(DeleteScan *scan, LakeArena *arena,
							 const TaskReaderOptions *options,
							 const char *path, const NameMapping *mapping);

/* Select the count fields to read. Throws CORRUPT if the file lacks one. */
extern void delete_scan_begin(DeleteScan *scan,
							  const LakeField *const *fields, int count);

/*
 * Read a row group and pass each batch to take, along with arg. The vectors
 * are valid only during the callback.
 */
extern void delete_scan_row_group(DeleteScan *scan, int row_group,
								  RowsFunction take, void *arg);

/* ---- parquet_fields.c ---- */

/*
 * Returns a group, allocated in arena, whose children are the Parquet columns
 * for the fields of the struct type row, and counts their leaves.  Throws
 * UNSUPPORTED, naming the column, for types that cannot be written.
 */
extern const ParquetField *parquet_fields_make(LakeArena *arena,
											   const LakeType *row,
											   int *leaf_count);

/*
 * Return the index of the leaf column with field_id, or -1 if there is none.
 */
extern int	parquet_fields_leaf(const ParquetField *const *fields, int count,
								int32_t field_id);

/*
 * Converts vectors, one per field of type in the layouts of batch.h, to one per
 * child of the group that was made for type.  The result borrows from vectors
 * and is allocated in arena.
 */
extern const LakeVector **parquet_fields_narrow(LakeArena *arena,
												const LakeType *type,
												const ParquetField *group,
												const LakeVector *const *vectors);

/* ---- file_metrics.c ---- */

/*
 * Record the row count, size and row groups of a finished file, allocating in
 * arena.
 */
extern void file_totals_set(LakeArena *arena, WrittenFile *file,
							const ParquetTotals *totals);

/*
 * Record the totals of a finished file and the column metrics that the write
 * options request, allocating in arena.
 */
extern void file_metrics_set(LakeArena *arena, WrittenFile *file,
							 const WriteOptions *write,
							 const ParquetTotals *totals);

/* ---- partition_values.c ---- */

/*
 * Append to key a byte string that identifies a partition: keys are equal
 * when both the spec and the tuple are equal.
 */
extern void partition_values_key(const LakePartitionSpec *spec,
								 const LakeValue *values, LakeBuffer *key);

/*
 * Return a deep copy of a partition tuple in arena, with NaNs canonicalized.
 */
extern const LakeValue *partition_values_copy(LakeArena *arena,
											  const LakePartitionSpec *spec,
											  const LakeValue *values);

/* Computes the partition tuples of batches of rows. */
typedef struct PartitionRows PartitionRows;

/*
 * Prepare, in arena, to partition rows of schema by spec; both are borrowed.
 * Throws UNSUPPORTED if a source column is missing from schema.
 */
extern PartitionRows *partition_rows_create(LakeArena *arena,
											const LakeSchema *schema,
											const LakePartitionSpec *spec);

/*
 * Compute the keys, as defined by partition_values_key(), of count rows (at
 * most BATCH_MAX_ROWS). The rows are those in selection or, if that is NULL,
 * consecutive rows starting at first. The result is valid until the next
 * call.
 */
extern KeyRows partition_rows_keys(PartitionRows *rows,
								   const LakeVector *const *columns,
								   const uint32_t *selection, uint32_t first,
								   uint32_t count);

/*
 * Return the tuple of one row of the last partition_rows_keys() call. The
 * values may borrow from the columns.
 */
extern const LakeValue *partition_rows_tuple(PartitionRows *rows,
											 uint32_t row);

#endif							/* LAKE_TABLE_INT_H */
