/*
 * The pointers of lake tables: which metadata file is a table's current one.
 *
 * A commit finds the pointers of its tables, writes what shall follow, and moves
 * them if they are still there: all of them, in the order of the tables' keys,
 * or none.  What is moved stays locked until the transaction is durable.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/resowner.h"

#include "pg/catalog/hosted_commit.h"
#include "pg/config/option.h"
#include "pg/relation/relation.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/file_cleanup.h"
#include "pg/util/runtime_pg.h"

void
pointer_throw_gone(const TablePointer *pointer)
{
	const LakeTableOptions *options = pointer->table->relation->options;

	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_TABLE),
			 errmsg("lake table \"%s.%s\" was dropped, renamed or replaced by a concurrent commit",
					name_from_lake(options->name_space),
					name_from_lake(options->table)),
			 errdetail("Nothing of this transaction has been committed.")));
}

int
pointer_compare(const LakeRelation *a, const LakeRelation *b)
{
	bool		a_is_last = is_in_files(a);

	if (a_is_last != is_in_files(b))
		return a_is_last ? 1 : -1;
	return strcmp(a->key, b->key);
}

const char *
pointer_latest(const LakeRelation *relation)
{
	if (is_in_files(relation))
		return file_pointer_latest(relation);
	return hosted_catalog_latest(relation->server,
								 relation->options->name_space,
								 relation->options->table);
}

void
pointer_find(TablePointer *pointer)
{
	const LakeRelation *relation = pointer->table->relation;

	if (is_in_files(relation))
	{
		if (!file_pointer_find(pointer))
			pointer_throw_gone(pointer);
		return;
	}
	pointer->location = pointer_latest(relation);
	if (pointer->location == NULL)
		pointer_throw_gone(pointer);
}

/* next NULL: locks it; false: it is somewhere else, which location tells now */
static bool
swap(TablePointer *pointer, const char *next, bool shared)
{
	const LakeRelation *relation = pointer->table->relation;
	const char *current;
	instr_time	locked_at;
	HostedLock	result;

	result = hosted_catalog_swap(relation, pointer->location, next, shared,
								 pointer->table->stats, &current, &locked_at);
	if (INSTR_TIME_IS_ZERO(pointer->locked_at))
		pointer->locked_at = locked_at;
	switch (result)
	{
		case HOSTED_UNCHANGED:
			return true;
		case HOSTED_MOVED:
			pointer->location = current;
			return false;
		case HOSTED_VIEW:
			ereport(ERROR,
					(errcode(ERRCODE_WRONG_OBJECT_TYPE),
					 errmsg("lake table \"%s.%s\" has become a view",
							name_from_lake(relation->options->name_space),
							name_from_lake(relation->options->table))));
		case HOSTED_GONE:
			break;
	}
	pointer_throw_gone(pointer);
	return false;
}

/*
 * Hosted pointers first: what has happened to them can be taken back.  Those of
 * file catalogs are compared under their locks, and the one that moves is the
 * last of all.
 */
static TablePointer *
swap_all(TablePointer *pointers, int count)
{
	TablePointer *last = NULL;
	int			hosted = 0;

	while (hosted < count && !is_in_files(pointers[hosted].table->relation))
		hosted++;
	for (int i = 0; i < count; i++)
	{
		if (pointers[i].next != NULL)
			file_cleanup_queue_metadata(pointers[i].table->relation,
										pointers[i].location, pointers[i].next);
	}
	for (int i = 0; i < hosted; i++)
	{
		/* who only reads may do so beside others who only read */
		if (!swap(&pointers[i], pointers[i].next, pointers[i].next == NULL))
			return &pointers[i];
	}
	for (int i = hosted; i < count; i++)
		file_pointer_lock(&pointers[i]);
	for (int i = hosted; i < count; i++)
	{
		if (pointers[i].next != NULL)
			last = &pointers[i];
		else if (!file_pointer_swap(&pointers[i]))
			return &pointers[i];
	}
	return last == NULL || file_pointer_swap(last) ? NULL : last;
}

/*
 * Within a subtransaction, whose end gives the locks back where one pointer has
 * moved.  An error must not find it open: the session would be left within a
 * transaction.
 */
const TablePointer *
pointers_swap(TablePointer *pointers, int count)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	TablePointer *volatile loser = NULL;
	ErrorData  *volatile error = NULL;

	/*
	 * RollbackAndReleaseCurrentSubTransaction asserts that the parent is not
	 * executing COMMIT, so interpose a level that is always released.
	 */
	BeginInternalSubTransaction(NULL);
	BeginInternalSubTransaction("lakefdw commit");
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		loser = swap_all(pointers, count);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	if (loser == NULL && error == NULL)
		ReleaseCurrentSubTransaction();
	else
		RollbackAndReleaseCurrentSubTransaction();
	ReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	if (error != NULL)
		ReThrowError(error);
	for (int i = 0; loser != NULL && i < count; i++)
		INSTR_TIME_SET_ZERO(pointers[i].locked_at);
	return loser;
}

void
pointers_lock(TablePointer *pointers, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (!is_in_files(pointers[i].table->relation))
			(void) swap(&pointers[i], NULL, !pointers[i].may_move);
		else
		{
			file_pointer_lock(&pointers[i]);
			pointer_find(&pointers[i]);
		}
	}
}
