/*
 * Restricting changes of a mirror's lake table to its refresh.
 */
#include "postgres.h"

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

void
mirror_check_change(const LakeRelation *relation)
{
	if (relation->options->mirror != NULL && mirror_writer_of(relation->relid) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot change mirror \"%s\"", relation->name),
				errhint("Change its source instead.  lake.at() can read the rows that the source used to have."));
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
	MemoryContextSwitchTo(caller);
	FlushErrorState();
	mirror_queue_add(writer->mirror, row);
}
