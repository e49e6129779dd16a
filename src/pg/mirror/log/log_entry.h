/*
 * The stored form of the history of ordinary tables.  ../undo/README.md describes the format.
 *
 * The functions that read it raise XX001 for malformed bytes.
 */
#ifndef LAKE_LOG_ENTRY_H
#define LAKE_LOG_ENTRY_H

#include "access/tupdesc.h"
#include "datatype/timestamp.h"

#include "base/bytes.h"

/* The version of the format, which each row of lake_private.histories records */
#define LOG_FORMAT 1

/* The first byte of an entry's data.  These values are stored. */
typedef enum EntryKind
{
	ENTRY_INVALID = 0,			/* never stored */

	/* These have the key of a row. */
	ENTRY_INSERT = 'I',
	ENTRY_ATTACH = 'J',			/* an insertion; has the attached partition */
	ENTRY_UPDATE = 'U',			/* has the old values of the changed columns */
	ENTRY_DELETE = 'D',			/* has the number of columns, and the values */
	ENTRY_LOSS = 'L',			/* the change has destroyed an omitted value */
	ENTRY_REMOVAL = 'R',		/* like ENTRY_DELETE, but can be repeated */
	ENTRY_OUTDATED = 'X',		/* the command's ENTRY_VERSION does not apply */
	ENTRY_VERSION_ROW = 'S',	/* an ENTRY_REMOVAL that a reader has made
								 * from an ENTRY_VERSION */

	/* These are events of the whole table, and have an empty key. */
	ENTRY_OBSTACLE = 'O',		/* has a HistoryObstacle */
	ENTRY_COLUMN = 'A',			/* has an added column and its first value */
	ENTRY_VERSION = 'T',		/* rows have left that the mirror retains */
	ENTRY_REVERT = 'V'			/* has the ids of the reverted transactions */
} EntryKind;

/* One change.  The bytes are borrowed. */
typedef struct LogEntry
{
	Oid			source;
	TimestampTz time;			/* DT_NOEND in the current transaction */
	int64		xid;
	CommandId	command;
	LakeBytes	key;			/* a cell for each column of the key */
	LakeBytes	data;			/* never empty */
} LogEntry;

static inline EntryKind
entry_kind(const LogEntry *entry)
{
	return entry->data.data[0];
}

/* Returns a cursor on some bytes of the log. */
static inline ByteCursor
log_cursor(LakeBytes bytes)
{
	return (ByteCursor) {bytes.data, bytes.data + bytes.len, "entry of a history"};
}

/* Returns a cursor on what follows the kind in an entry's data. */
static inline ByteCursor
entry_cursor(const LogEntry *entry)
{
	return log_cursor((LakeBytes) {entry->data.data + 1, entry->data.len - 1});
}

static inline LakeBytes
buffer_bytes(const LakeBuffer *buffer)
{
	return (LakeBytes) {buffer->data, buffer->len};
}

/* Returns an empty buffer in the current memory context. */
extern LakeBuffer log_buffer(void);

/* Append and read a string of bytes, which is preceded by its length. */
extern void log_append_bytes(LakeBuffer *out, LakeBytes bytes);
extern LakeBytes log_read_bytes(ByteCursor *cursor);

/* Replaces a bound by a key that lies beyond it in a direction, 1 or -1.  Either can be empty. */
extern void log_extend_bound(LakeBuffer *bound, LakeBytes key, int direction);

[[noreturn]] extern void log_throw_corrupt(void);

/*
 * A cell is the image of one value, or a null.  Two cells are equal if the images are.  Integers
 * sort in their own order, and have the same cell in every width.
 */
extern void cell_append(LakeBuffer *out, Datum value, bool is_null, Form_pg_attribute column);

/* Returns the next cell, without copying it. */
extern LakeBytes cell_read(ByteCursor *cursor);

/* Returns the value of a cell, which is palloc'd if it is passed by reference. */
extern Datum cell_value(LakeBytes cell, Form_pg_attribute column, bool *is_null);

/* The cell of a null */
extern const LakeBytes null_cell;

/* Appends a column's number and its cell, as in the data of an entry. */
extern void cell_append_column(LakeBuffer *out, AttrNumber attnum, LakeBytes cell);

/* Reads such pairs up to the end of the cursor into an array of "count" cells. */
extern void cell_read_columns(ByteCursor *cursor, LakeBytes *cells, int count);

/*
 * Could a forged entry with these bytes make the server read invalid memory?  That is so for the
 * image of any value that is passed by reference.  Such an entry is signed in the lake.
 */
extern bool entry_needs_signature(const LogEntry *entry);

/* An ENTRY_VERSION: the rows that a command has removed, as a version of the mirror has them */
typedef struct RemovedVersion
{
	int			column_count;	/* of the source, including dropped ones */
	int64		refresh;		/* that made the version */
	int64		snapshot_id;	/* -1 if the number must find it */
	Timestamp	boundary;		/* the rows below it are not stale */
	bytea	   *bounds;			/* of the rows, or NULL; see stale_rows.c */
	bool		all_are_stale;
	List	   *stale_bounds;	/* the version lacks the rows within these */
} RemovedVersion;

extern void removed_version_append(LakeBuffer *out, const RemovedVersion *version);
extern RemovedVersion removed_version_read(ByteCursor *cursor);

/* What is recorded once for a whole transaction, apart from its time and role */
typedef struct TransactionDetails
{
	const char *application;
	const char *message;
	int64		lake_time_ms;	/* of its commits to lake tables, or 0 */
	bool		knows_tables;	/* false if track_counts was off */
	List	   *tables;			/* OIDs of all relations whose rows it changed */
} TransactionDetails;

extern void transaction_details_append(LakeBuffer *out, const TransactionDetails *details);

/* The result is in the current memory context. */
extern TransactionDetails transaction_details_read(LakeBytes bytes);

/* Returns a palloc'd string with bytes that must be valid in the database's encoding. */
extern char *log_text(LakeBytes bytes);

/* What one transaction has done to one table.  The bytes are borrowed. */
typedef struct LogSummary
{
	Oid			source;
	TimestampTz time;
	int64		xid;
	LakeBytes	role;
	LakeBytes	details;		/* see TransactionDetails */
	int64		added;			/* an updated row counts in both */
	int64		removed;
	bool		has_version;	/* if so, the other members miss those rows */
	LakeBytes	first_key;		/* the least and the greatest of its keys */
	LakeBytes	last_key;
} LogSummary;

#endif							/* LAKE_LOG_ENTRY_H */
