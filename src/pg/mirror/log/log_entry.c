/*
 * The stored form of the history of ordinary tables.
 *
 * Values are stored as their images in the heap.  Those are exact for every type, cost no call of
 * a function, and stay valid through pg_upgrade for the same reasons as the table itself.
 */
#include "postgres.h"

#include "fmgr.h"
#include "mb/pg_wchar.h"
#include "port/pg_bitutils.h"
#include "utils/builtins.h"

#include "base/text.h"
#include "pg/mirror/log/log_entry.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "types/value.h"

/*
 * The first byte of a cell.  An integer has TAG_ZERO plus the number of the big-endian bytes that
 * follow, or TAG_MINUS_ONE less that number.  A reference has its length and its bytes.
 */
#define TAG_NULL		0x00
#define TAG_MINUS_ONE	0x7F
#define TAG_ZERO		0x80
#define TAG_REFERENCE	0xF0

const LakeBytes null_cell = {(const uint8 *) "", 1};

LakeBuffer
log_buffer(void)
{
	LakeBuffer	buffer;

	buffer_init(&buffer, lake_current_arena());
	return buffer;
}

void
log_append_bytes(LakeBuffer *out, LakeBytes bytes)
{
	buffer_append_varint(out, bytes.len);
	if (bytes.len > 0)
		buffer_append(out, bytes.data, bytes.len);
}

LakeBytes
log_read_bytes(ByteCursor *cursor)
{
	uint64		length = cursor_varint(cursor);

	return (LakeBytes) {cursor_take(cursor, length), length};
}

void
log_extend_bound(LakeBuffer *bound, LakeBytes key, int direction)
{
	if (key.len == 0 ||
		(bound->len > 0 && value_compare_bytes(key, buffer_bytes(bound)) * direction <= 0))
		return;
	bound->len = 0;
	buffer_append(bound, key.data, key.len);
}

void
log_throw_corrupt(void)
{
	ereport(ERROR,
			errcode(ERRCODE_DATA_CORRUPTED),
			errmsg("history of an ordinary table has an invalid entry"),
			errhint("End the history with lake.keep_history() and a period of zero, and begin it again."));
}

char *
log_text(LakeBytes bytes)
{
	(void) pg_verifymbstr((const char *) bytes.data, bytes.len, false);
	return pnstrdup((const char *) bytes.data, bytes.len);
}

/* ---- cells ---- */

static void
append_integer(LakeBuffer *out, int64 value)
{
	uint64		magnitude = value < 0 ? ~value : value;
	int			width = magnitude == 0 ? 0 : pg_leftmost_one_pos64(magnitude) / 8 + 1;

	buffer_append_byte(out, value < 0 ? TAG_MINUS_ONE - width : TAG_ZERO + width);
	if (width > 0)
		buffer_append_big_endian(out, value, width);
}

/* Returns the bits of a value that is passed by value, as a signed integer. */
static int64
widen(Datum value, int length)
{
	if (length == sizeof(int8))
		return (int8) DatumGetChar(value);
	if (length == sizeof(int16))
		return DatumGetInt16(value);
	return length == sizeof(int32) ? DatumGetInt32(value) : DatumGetInt64(value);
}

void
cell_append(LakeBuffer *out, Datum value, bool is_null, Form_pg_attribute column)
{
	struct varlena *flat;

	if (is_null)
	{
		buffer_append_byte(out, TAG_NULL);
		return;
	}
	if (column->attbyval)
	{
		append_integer(out, widen(value, column->attlen));
		return;
	}
	buffer_append_byte(out, TAG_REFERENCE);
	if (column->attlen > 0)
	{
		log_append_bytes(out, (LakeBytes) {(const uint8 *) DatumGetPointer(value), column->attlen});
		return;
	}
	flat = PG_DETOAST_DATUM_PACKED(value);
	log_append_bytes(out, (LakeBytes) {(const uint8 *) VARDATA_ANY(flat), VARSIZE_ANY_EXHDR(flat)});
	if (PointerGetDatum(flat) != value)
		pfree(flat);
}

LakeBytes
cell_read(ByteCursor *cursor)
{
	const uint8 *start = cursor->pos;
	int			tag = cursor_u8(cursor);
	int			width = tag >= TAG_ZERO ? tag - TAG_ZERO : TAG_MINUS_ONE - tag;

	if (tag == TAG_REFERENCE)
		(void) log_read_bytes(cursor);
	else if (width <= sizeof(int64))
		(void) cursor_take(cursor, width);
	else if (tag != TAG_NULL)
		log_throw_corrupt();
	return (LakeBytes) {start, cursor->pos - start};
}

/* Returns a palloc'd copy of the value in a cell with TAG_REFERENCE. */
static Datum
reference_value(LakeBytes cell, int length)
{
	ByteCursor	cursor = log_cursor((LakeBytes) {cell.data + 1, cell.len - 1});
	LakeBytes	image = log_read_bytes(&cursor);

	if (length < 0)
		return PointerGetDatum(cstring_to_text_with_len((const char *) image.data, image.len));
	if (image.len != length)
		log_throw_corrupt();
	return PointerGetDatum(memcpy(palloc(length), image.data, length));
}

Datum
cell_value(LakeBytes cell, Form_pg_attribute column, bool *is_null)
{
	uint64		bits = cell.data[0] >= TAG_ZERO ? 0 : PG_UINT64_MAX;

	*is_null = cell.data[0] == TAG_NULL;
	if (*is_null)
		return 0;
	if (column->attbyval == (cell.data[0] == TAG_REFERENCE))
		log_throw_corrupt();
	if (!column->attbyval)
		return reference_value(cell, column->attlen);
	for (size_t i = 1; i < cell.len; i++)
		bits = bits << 8 | cell.data[i];
	return Int64GetDatum(widen(Int64GetDatum(bits), column->attlen));
}

void
cell_append_column(LakeBuffer *out, AttrNumber attnum, LakeBytes cell)
{
	buffer_append_varint(out, attnum);
	buffer_append(out, cell.data, cell.len);
}

void
cell_read_columns(ByteCursor *cursor, LakeBytes *cells, int count)
{
	while (cursor_left(cursor) > 0)
	{
		uint64		attnum = cursor_varint(cursor);

		if (attnum < 1 || attnum > count)
			log_throw_corrupt();
		cells[attnum - 1] = cell_read(cursor);
	}
}

bool
entry_needs_signature(const LogEntry *entry)
{
	ByteCursor	key = log_cursor(entry->key);
	ByteCursor	data = entry_cursor(entry);
	bool		has_reference = entry->key.len == 0;

	while (!has_reference && cursor_left(&key) > 0)
		has_reference = cell_read(&key).data[0] == TAG_REFERENCE;
	if (!has_reference && entry_kind(entry) != ENTRY_UPDATE && cursor_left(&data) > 0)
		(void) cursor_varint(&data);
	while (!has_reference && cursor_left(&data) > 0)
	{
		(void) cursor_varint(&data);
		has_reference = cell_read(&data).data[0] == TAG_REFERENCE;
	}
	return has_reference;
}

/* ---- events and transactions ---- */

static void
append_bounds(LakeBuffer *out, const bytea *bounds)
{
	LakeBytes	bytes = {0};

	if (bounds != NULL)
		bytes = (LakeBytes) {(const uint8 *) VARDATA(bounds), VARSIZE(bounds) - VARHDRSZ};
	log_append_bytes(out, bytes);
}

static bytea *
read_bounds(ByteCursor *cursor)
{
	LakeBytes	bytes = log_read_bytes(cursor);

	return bytes.len == 0 ? NULL : cstring_to_text_with_len((const char *) bytes.data, bytes.len);
}

void
removed_version_append(LakeBuffer *out, const RemovedVersion *version)
{
	buffer_append_varint(out, version->column_count);
	buffer_append_varint(out, version->refresh);
	buffer_append_varint(out, version->snapshot_id);
	buffer_append_varint(out, version->boundary);
	buffer_append_byte(out, version->all_are_stale);
	append_bounds(out, version->bounds);
	foreach_ptr(const bytea, bounds, version->stale_bounds)
		append_bounds(out, bounds);
}

RemovedVersion
removed_version_read(ByteCursor *cursor)
{
	RemovedVersion version = {0};

	version.column_count = cursor_varint(cursor);
	version.refresh = cursor_varint(cursor);
	version.snapshot_id = cursor_varint(cursor);
	version.boundary = cursor_varint(cursor);
	version.all_are_stale = cursor_u8(cursor) != 0;
	version.bounds = read_bounds(cursor);
	while (cursor_left(cursor) > 0)
		version.stale_bounds = lappend(version.stale_bounds, read_bounds(cursor));
	return version;
}

/* The OIDs must ascend.  Each is stored as its distance from the previous one. */
void
transaction_details_append(LakeBuffer *out, const TransactionDetails *details)
{
	Oid			previous = InvalidOid;

	log_append_bytes(out, text_as_bytes(details->application));
	log_append_bytes(out, text_as_bytes(details->message));
	buffer_append_varint(out, details->lake_time_ms);
	buffer_append_byte(out, details->knows_tables);
	foreach_oid(relid, details->tables)
	{
		buffer_append_varint(out, relid - previous);
		previous = relid;
	}
}

TransactionDetails
transaction_details_read(LakeBytes bytes)
{
	ByteCursor	cursor = log_cursor(bytes);
	TransactionDetails details = {0};
	Oid			relid = InvalidOid;

	details.application = log_text(log_read_bytes(&cursor));
	details.message = log_text(log_read_bytes(&cursor));
	details.lake_time_ms = cursor_varint(&cursor);
	details.knows_tables = cursor_u8(&cursor) != 0;
	while (cursor_left(&cursor) > 0)
	{
		relid += cursor_varint(&cursor);
		details.tables = lappend_oid(details.tables, relid);
	}
	return details;
}
