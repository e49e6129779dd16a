/*
 * Logging what a change of one row has destroyed.
 *
 * This runs in the application's transactions, so it must be cheap, and must not fail.  Columns are
 * known by their numbers in the source, which a partition need not share.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/htup_details.h"
#include "executor/spi.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/mirror/log/row_logger.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/util/compat.h"

/* Larger old values of a row are an obstacle. */
#define MAX_ENTRY_BYTES	(128 << 20)

typedef struct LoggedColumn
{
	AttrNumber	attnum;			/* in the rows, or 0 if it is not stored */
	bool		is_key;
	bool		is_omitted;
} LoggedColumn;

struct RowLogger
{
	KeptHistory history;
	int			column_count;	/* of the source, including dropped ones */
	LoggedColumn columns[FLEXIBLE_ARRAY_MEMBER];
};

/* The entry for one row, while it is being built */
typedef struct NewEntry
{
	const RowLogger *logger;
	LakeBuffer	key;
	LakeBuffer	data;
	bool		has_loss;
	bool		is_too_large;
} NewEntry;

RowLogger *
row_logger_create(MemoryContext context, const KeptHistory *history, Oid target, TupleDesc desc)
{
	int			count = 0;
	RowLogger  *logger;

	while (get_attname(history->source, count + 1, true) != NULL)
		count++;
	logger = MemoryContextAllocZero(context,
									offsetof(RowLogger, columns) + count * sizeof(LoggedColumn));
	logger->history = *history;
	logger->column_count = count;
	for (int i = 0; i < count; i++)
	{
		HeapTuple	row = SearchSysCacheCopyAttNum(history->source, i + 1);
		Form_pg_attribute column = row == NULL ? NULL : (Form_pg_attribute) GETSTRUCT(row);

		if (column == NULL || compat_is_virtual_generated(column))
			continue;
		logger->columns[i].attnum = Max(SPI_fnumber(desc, NameStr(column->attname)), 0);
		logger->columns[i].is_omitted = get_attnum(target, NameStr(column->attname)) <= 0;
	}
	for (int i = 0; i < history->key_count; i++)
		logger->columns[history->key[i] - 1].is_key = true;
	return logger;
}

/* Begins the entry of a row whose values have been extracted. */
static NewEntry
begin_entry(const RowLogger *logger, EntryKind kind, const TupleTableSlot *row)
{
	NewEntry	entry = {logger, log_buffer(), log_buffer()};

	for (int i = 0; i < logger->history.key_count; i++)
	{
		int			at = logger->columns[logger->history.key[i] - 1].attnum - 1;

		/* A cascade that no event trigger has seen can have dropped it. */
		if (at >= 0)
			cell_append(&entry.key, row->tts_values[at], row->tts_isnull[at],
						TupleDescAttr(row->tts_tupleDescriptor, at));
	}
	buffer_append_byte(&entry.data, kind);
	return entry;
}

/* Adds the value of the source's column with this index. */
static void
add_value(NewEntry *entry, int index, const TupleTableSlot *row)
{
	int			at = entry->logger->columns[index].attnum - 1;
	Form_pg_attribute column = TupleDescAttr(row->tts_tupleDescriptor, at);
	bool		is_null = row->tts_isnull[at];

	if (!is_null && entry->logger->columns[index].is_omitted)
		entry->has_loss = true;
	else if (!is_null && column->attlen == -1 &&
			 entry->data.len + toast_raw_datum_size(row->tts_values[at]) > MAX_ENTRY_BYTES)
		entry->is_too_large = true;
	else
	{
		buffer_append_varint(&entry->data, index + 1);
		cell_append(&entry->data, row->tts_values[at], is_null, column);
	}
}

static void
end_entry(const NewEntry *entry, CommandId command)
{
	static const uint8 loss = ENTRY_LOSS;
	const KeptHistory *history = &entry->logger->history;
	LakeBytes	key = buffer_bytes(&entry->key);

	if (entry->is_too_large || key.len == 0)
	{
		transaction_log_obstacle(history->source, key.len == 0 ? OBSTACLE_KEY : OBSTACLE_LARGE_ROW);
		return;
	}
	transaction_log_add(history->log, history->source, command, key, buffer_bytes(&entry->data));
	if (entry->has_loss)
		transaction_log_add(history->log, history->source, command, key, (LakeBytes) {&loss, 1});
}

void
row_logger_add(const RowLogger *logger, EntryKind kind, TupleTableSlot *row, CommandId command)
{
	NewEntry	entry;

	slot_getallattrs(row);
	entry = begin_entry(logger, kind, row);
	if (kind == ENTRY_DELETE || kind == ENTRY_REMOVAL)
	{
		buffer_append_varint(&entry.data, logger->column_count);
		for (int i = 0; i < logger->column_count; i++)
		{
			const LoggedColumn *column = &logger->columns[i];

			if (column->attnum != 0 && !column->is_key && !row->tts_isnull[column->attnum - 1])
				add_value(&entry, i, row);
		}
	}
	end_entry(&entry, command);
}

void
row_logger_attach(const RowLogger *logger, TupleTableSlot *row, Oid partition, CommandId command)
{
	NewEntry	entry;

	slot_getallattrs(row);
	entry = begin_entry(logger, ENTRY_ATTACH, row);
	buffer_append_varint(&entry.data, partition);
	end_entry(&entry, command);
}

/* Do two rows have different images in a column?  Reads no value that an update has kept. */
static bool
differs(const TupleTableSlot *old, const TupleTableSlot *new, AttrNumber attnum)
{
	Form_pg_attribute column = TupleDescAttr(old->tts_tupleDescriptor, attnum - 1);
	Datum		before = old->tts_values[attnum - 1];
	Datum		after = new->tts_values[attnum - 1];

	if (old->tts_isnull[attnum - 1] || new->tts_isnull[attnum - 1])
		return old->tts_isnull[attnum - 1] != new->tts_isnull[attnum - 1];
	return !datumIsEqual(before, after, column->attbyval, column->attlen) &&
		!datum_image_eq(before, after, column->attbyval, column->attlen);
}

void
row_logger_update(const RowLogger *logger, TupleTableSlot *old, TupleTableSlot *new,
				  CommandId command)
{
	NewEntry	entry;

	slot_getallattrs(old);
	slot_getallattrs(new);
	entry = begin_entry(logger, ENTRY_UPDATE, old);
	for (int i = 0; i < logger->column_count; i++)
	{
		if (logger->columns[i].attnum == 0 || !differs(old, new, logger->columns[i].attnum))
			continue;
		if (logger->columns[i].is_key)
		{
			row_logger_add(logger, ENTRY_DELETE, old, command);
			row_logger_add(logger, ENTRY_INSERT, new, command);
			return;
		}
		add_value(&entry, i, old);
	}
	if (entry.data.len > 1 || entry.has_loss || entry.is_too_large)
		end_entry(&entry, command);
}
