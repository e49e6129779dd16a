/*
 * Restricting changes of a mirror's lake table to its refresh.
 */
#include "postgres.h"

#include "executor/spi.h"

#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_writer.h"

static MirrorWriter *current_writer = NULL;

void
mirror_writer_run(MirrorWriter *writer, void (*function) (void *arg), void *arg)
{
	MirrorWriter *outer = current_writer;

	PG_TRY();
	{
		current_writer = writer;
		function(arg);
	}
	PG_FINALLY();
	{
		current_writer = outer;
	}
	PG_END_TRY();
}

MirrorWriter *
mirror_writer_of(Oid relid)
{
	return current_writer != NULL && current_writer->mirror->target == relid ? current_writer : NULL;
}

bool
mirror_writer_holds(MirrorWriter *writer, TupleTableSlot *row)
{
	TimeSpan	cold = {DT_NOBEGIN, writer->boundary.value};

	if (writer->tiering_attnum == InvalidAttrNumber ||
		!boundary_row_is_in(&writer->boundary, row, writer->tiering_attnum, cold) ||
		boundary_row_is_in(&writer->boundary, row, writer->tiering_attnum, writer->released))
		return false;
	mirror_queue_add(writer->mirror, row);
	return true;
}

char *
mirror_describe_key(const Mirror *mirror, TupleTableSlot *row)
{
	const List *columns = mirror_columns(mirror->queue);
	StringInfo	values = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
	{
		TupleDesc	desc = row->tts_tupleDescriptor;
		const char *value = SPI_getvalue(ExecCopySlotHeapTuple(row), desc,
										 SPI_fnumber(desc, strVal(lfirst(cell))));

		appendStringInfo(values, "%s%s", values->len > 0 ? ", " : "", value == NULL ? "null" : value);
	}
	return psprintf(_("The row has the key (%s)=(%s)."), mirror_column_list_sql(columns), values->data);
}

void
mirror_writer_reject(MirrorWriter *writer, TupleTableSlot *row)
{
	int			category = ERRCODE_TO_CATEGORY(geterrcode());
	MemoryContext caller;

	if (category != ERRCODE_DATA_EXCEPTION && category != ERRCODE_PROGRAM_LIMIT_EXCEEDED &&
		category != ERRCODE_FEATURE_NOT_SUPPORTED)
		PG_RE_THROW();
	caller = MemoryContextSwitchTo(writer->context);
	if (writer->rejected_rows++ == 0)
		writer->rejection = CopyErrorData();
	FlushErrorState();
	if (writer->rejected_rows == 1 && writer->mirror->has_key)
		writer->rejection->detail = mirror_describe_key(writer->mirror, row);
	MemoryContextSwitchTo(caller);
	mirror_queue_add(writer->mirror, row);
}
