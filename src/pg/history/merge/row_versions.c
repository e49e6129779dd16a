/*
 * Bringing the versions of rows together by their key.
 *
 * Unlike row_groups.c, this sorts the values themselves, since a merged row takes its columns
 * from several files.  Each file is then read only once.
 *
 * A cell is a packed value.  Where equal values can have different bytes, as NaNs and maps do after
 * another engine has copied them, it is followed by a digest, which is compared instead.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/pg_bswap.h"

#include "compute/row_digest.h"
#include "data/sort/packed_row.h"
#include "pg/config/guc.h"
#include "pg/history/merge/row_versions.h"
#include "pg/stats/progress.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

#define MAX_SORT_BYTES	((Size) 64 << 20)

/* The start of a record in the sorter.  The cells follow it. */
typedef struct VersionHeader
{
	uint64		position;
	int32		file;
	int32		width;			/* number of cells */
} VersionHeader;

/* How the cells of one column are compared */
typedef struct VersionColumn
{
	RowDigester *digester;		/* NULL if the bytes are compared */
	RowDigest  *digests;		/* of the selected rows of the batch */
} VersionColumn;

/* The sorter, with the state for filling it and for reading it back */
struct RowVersions
{
	LakeArena  *arena;
	RowChange  *change;
	RecordSorter *sorter;
	LAKE_ARRAY(RowVersion) files;		/* the members that their rows share */
	LakeBuffer	buffer;

	/* Reading; the reader's count is the number of cells in a row. */
	RowReader	reader;
	VersionColumn *columns;
	const LakeVector **vectors;
	uint32		selection[BATCH_MAX_ROWS];

	KeyFields	key;
	int		   *key_columns;
	const LakeVector **key_vectors;
	LakeValue  *key_values;
	LakeBuffer	encoded_key;
	RowDigester *key_digester;
	RowDigest	key_digests[BATCH_MAX_ROWS];
	DigestFilter known_keys;

	/* The current group, and the first record of the next */
	LAKE_ARRAY(RowVersion) group;
	LakeBuffer	records;
	LakeBuffer	cells;
	bool		has_next;
	LakeBytes	next_key;
	LakeBytes	next_record;
};

/*
 * Creates a digester for each column whose equal values can have different bytes, and finds the
 * columns of the key.
 */
static void
prepare_columns(RowVersions *versions)
{
	LakeArena  *arena = versions->arena;
	int			count = versions->reader.count;

	versions->columns = lake_alloc_array(arena, count, sizeof(VersionColumn));
	versions->vectors = lake_alloc_array(arena, count, sizeof(LakeVector *));
	for (int i = 0; i < count; i++)
	{
		const LakeField *field = versions->reader.fields[i];
		LakeTypeKind kind = field->type->kind;
		bool		needs_digest = lake_type_is_nested(field->type) || kind == LAKE_VARIANT ||
			kind == LAKE_FLOAT || kind == LAKE_DOUBLE;

		if (needs_digest)
		{
			versions->columns[i].digester =
				row_digester_create(arena, &versions->reader.fields[i], 1);
			versions->columns[i].digests = lake_alloc_array(arena, BATCH_MAX_ROWS,
															sizeof(RowDigest));
		}
		for (int j = 0; j < versions->key.count; j++)
		{
			if (versions->key.fields[j] == field)
				versions->key_columns[j] = i;
		}
	}
}

RowVersions *
row_versions_create(RowChange *change, RowKey key, int64 key_count)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake row versions");
	RowVersions *versions = lake_alloc(arena, sizeof *versions);
	Size		memory = Min((Size) lake_write_memory_kb * 1024, MAX_SORT_BYTES);
	int			count = change->columns.count + change->keeps_ids;

	change->merged = (MergedRows) {record_sorter_create(lake_current_arena(), memory / 2), count};
	versions->arena = arena;
	versions->change = change;
	versions->sorter = record_sorter_create(arena, memory);
	versions->reader = (RowReader) {arena, change->columns.fields, count, true};
	versions->key = (KeyFields) {key.count, key.fields};
	versions->key_columns = lake_alloc_array(arena, key.count, sizeof(int));
	versions->key_vectors = lake_alloc_array(arena, key.count, sizeof(LakeVector *));
	versions->key_values = lake_alloc_array(arena, key.count, sizeof(LakeValue));
	versions->key_digester = row_digester_create(arena, key.fields, key.count);
	versions->known_keys = digest_filter_create(arena, key_count);
	lake_array_init(&versions->files, arena);
	lake_array_init(&versions->group, arena);
	buffer_init(&versions->buffer, arena);
	buffer_init(&versions->encoded_key, arena);
	buffer_init(&versions->records, arena);
	buffer_init(&versions->cells, arena);
	prepare_columns(versions);
	return versions;
}

/* ---- reading ---- */

/*
 * Fills versions->selection with the rows to sort, and returns their number.  With adds_keys, those
 * are all rows, and their keys become known.  Otherwise they are the rows whose keys may be known.
 */
static uint32
select_rows(RowVersions *versions, const LakeBatch *batch, bool adds_keys)
{
	DigestFilter filter = versions->known_keys;
	uint32		count = 0;

	for (int i = 0; i < versions->key.count; i++)
		versions->key_vectors[i] = task_reader_column(versions->reader.task_reader,
													  versions->key_columns[i]);
	row_digester_apply(versions->key_digester, versions->key_vectors, batch->selection,
					   batch->selected_count, versions->key_digests);
	for (uint32 i = 0; i < batch->selected_count; i++)
	{
		if (adds_keys)
			digest_filter_add(filter, versions->key_digests[i]);
		if (digest_filter_may_have(filter, versions->key_digests[i]))
			versions->selection[count++] = batch->selection[i];
	}
	return count;
}

/*
 * Returns a row's sort key, which is valid until the next call.  A key with a null equals no other,
 * so it is replaced by the row's address, after a byte that begins no other key.
 */
static LakeBytes
encode_key(RowVersions *versions, uint32 row, const VersionHeader *header)
{
	LakeBuffer *out = &versions->encoded_key;

	if (key_from_vectors(versions->key, versions->key_vectors, row, versions->key_values))
		return key_encode(versions->key, versions->key_values, out);
	out->len = 0;
	buffer_append_byte(out, UINT8_MAX);
	buffer_append(out, header, sizeof *header);
	return (LakeBytes) {out->data, out->len};
}

/* Adds a record to the sorter for each wanted row of a batch.  See row_versions_add() for flags. */
static void
sort_batch(RowVersions *versions, const LakeBatch *batch, int flags)
{
	uint32		count = select_rows(versions, batch, (flags & VERSIONS_KNOWN_KEYS) == 0);
	bool		reads_values = count > 0 && (flags & VERSIONS_NO_VALUES) == 0;
	int			width = reads_values ? versions->reader.count : 0;
	const VersionColumn *columns = versions->columns;
	LakeBuffer *out = &versions->buffer;

	for (int j = 0; j < width; j++)
	{
		versions->vectors[j] = task_reader_column_rows(versions->reader.task_reader, j,
													   versions->selection, count);
		if (columns[j].digester != NULL)
			row_digester_apply(columns[j].digester, &versions->vectors[j], versions->selection,
							   count, columns[j].digests);
	}
	buffer_reserve(out, sizeof(VersionHeader));
	for (uint32 i = 0; i < count; i++)
	{
		uint32		row = versions->selection[i];
		VersionHeader *header = (VersionHeader *) out->data;
		int			packed = 0;
		LakeBytes	key;

		*header = (VersionHeader) {batch->first_position + row, versions->files.count - 1, width};
		key = encode_key(versions, row, header);
		out->len = sizeof *header;
		for (int j = 0; j < width; j++)
		{
			if (columns[j].digester == NULL)
				continue;
			row_pack(out, &versions->vectors[packed], j + 1 - packed, row);
			buffer_append(out, &columns[j].digests[i], sizeof(RowDigest));
			packed = j + 1;
		}
		row_pack(out, &versions->vectors[packed], width - packed, row);
		record_sorter_add(versions->sorter, key, (LakeBytes) {out->data, out->len});
	}
}

void
row_versions_add(RowVersions *versions, int set, const RowSet *rows, int flags)
{
	Assert(versions->files.count == 0 ||
		   versions->files.items[versions->files.count - 1].set < set);
	for (const FileRows *file = rows->files; file != NULL; file = file->next)
	{
		RowVersion	shared = {.set = set, .file = versions->files.count, .rows = file};
		TaskReader *reader;
		LakeBatch	batch;

		if (file->count == 0)
			continue;
		reader = row_reader_begin(&versions->reader, file);
		shared.missing = computed_columns_missing(versions->change->computed, reader);
		lake_array_append(&versions->files, shared);
		while (task_reader_next(reader, &batch))
		{
			sort_batch(versions, &batch, flags);
			progress_advance(PROGRESS_ROWS, batch.selected_count);
		}
	}
}

/* ---- groups ---- */

/* Returns the number of bytes that follow the packed value in a column's cells. */
static inline size_t
digest_size(const RowVersions *versions, int column)
{
	return versions->columns[column].digester != NULL ? sizeof(RowDigest) : 0;
}

/*
 * Appends bytes like buffer_append(), but inline.  Most cells and keys have a few bytes, for which
 * a call costs more than the work.
 */
static inline void
append_short(LakeBuffer *out, const void *data, size_t length)
{
	if (out->capacity - out->len <= length)
		buffer_reserve(out, length);
	short_copy(out->data + out->len, data, length);
	out->len += length;
}

/* Are two byte strings equal?  Compares short ones without a call. */
static inline bool
equals_short(LakeBytes a, LakeBytes b)
{
	if (a.len != b.len || a.len > 8)
		return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
	for (size_t i = 0; i < a.len; i++)
	{
		if (a.data[i] != b.data[i])
			return false;
	}
	return true;
}

/*
 * Adds a record to the current group.  If that has a row of the same set already, only marks that
 * row as ambiguous.  Keeping only one row of each set bounds the memory for a key that millions of
 * rows have.
 */
static void
add_to_group(RowVersions *versions, LakeBytes record)
{
	size_t		count = versions->group.count;
	VersionHeader header;

	memcpy(&header, record.data, sizeof header);
	if (count > 0 && versions->group.items[count - 1].set == versions->files.items[header.file].set)
	{
		versions->group.items[count - 1].is_ambiguous = true;
		return;
	}
	lake_array_append(&versions->group, versions->files.items[header.file]);
	versions->group.items[count].position = header.position;
	versions->group.items[count].is_ambiguous = versions->next_key.data[0] == UINT8_MAX;
	append_short(&versions->records, record.data, record.len);
}

/* Finds the cells in the records of the current group, and points its versions at them. */
static void
split_records(RowVersions *versions)
{
	const uint8 *next = versions->records.data;
	int			width = versions->reader.count;

	buffer_reserve(&versions->cells, versions->group.count * width * sizeof(LakeBytes));
	for (size_t i = 0; i < versions->group.count; i++)
	{
		LakeBytes  *cells = (LakeBytes *) versions->cells.data + i * width;
		VersionHeader header;

		memcpy(&header, next, sizeof header);
		next += sizeof header;
		for (int j = 0; j < header.width; j++)
		{
			cells[j] = (LakeBytes) {next, packed_value_end(next) + digest_size(versions, j) - next};
			next += cells[j].len;
		}
		versions->group.items[i].cells = cells;
	}
}

/* Reads the sorter's next record into next_key and next_record.  Returns false at the end. */
static bool
fetch_record(RowVersions *versions)
{
	versions->has_next = record_sorter_next(versions->sorter, &versions->next_key,
											&versions->next_record);
	return versions->has_next;
}

int
row_versions_next(RowVersions *versions, const RowVersion **group)
{
	LakeBuffer *key = &versions->encoded_key;

	if (!versions->has_next && !fetch_record(versions))
	{
		lake_arena_destroy(versions->arena);
		return 0;
	}
	versions->group.count = versions->records.len = key->len = 0;
	append_short(key, versions->next_key.data, versions->next_key.len);
	do
	{
		CHECK_FOR_INTERRUPTS();
		add_to_group(versions, versions->next_record);
	} while (fetch_record(versions) &&
			 equals_short(versions->next_key, (LakeBytes) {key->data, key->len}));
	split_records(versions);
	*group = versions->group.items;
	return versions->group.count;
}

bool
row_versions_equal(const RowVersions *versions, int column, LakeBytes a, LakeBytes b)
{
	size_t		size = digest_size(versions, column);

	if (size > 0)
		return memcmp(a.data + a.len - size, b.data + b.len - size, size) == 0;
	return equals_short(a, b);
}

/*
 * Adds a merged row to the change, sorted by the file and position of its origin.  The order of a
 * random key would scatter rows that the table keeps together.
 */
void
row_versions_emit(RowVersions *versions, const LakeBytes *cells, const RowVersion *origin)
{
	MergedRows *merged = &versions->change->merged;
	uint64		order = pg_hton64((uint64) origin->file << 40 | origin->position);
	LakeBuffer *out = &versions->buffer;

	out->len = 0;
	append_short(out, &origin->missing, sizeof(Bitmapset *));
	for (int i = 0; i < merged->width; i++)
	{
		if (cells[i].len == 0)
			buffer_append_byte(out, PACKED_NULL);
		else
			append_short(out, cells[i].data, cells[i].len - digest_size(versions, i));
	}
	record_sorter_add(merged->rows, (LakeBytes) {(const uint8 *) &order, sizeof order},
					  (LakeBytes) {out->data, out->len});
	merged->count++;
}
