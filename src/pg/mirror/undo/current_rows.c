/*
 * Finding the current rows of an ordinary table by the keys in its history.
 *
 * A batch of keys becomes one query, so that the planner chooses between the index and a scan,
 * prunes partitions, and skips the lake for keys that no cold row has.  A history tells keys apart
 * by their images, so a row whose key is merely equal does not count.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "parser/parsetree.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/mirror/undo/current_rows.h"
#include "pg/mirror/undo/log_table.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"

/* What a query of a batch is for */
typedef enum FetchKind
{
	FETCH_HOT,
	FETCH_COLD,					/* the keys that are still missing */
	FETCH_RECALL,				/* locks the cold rows, and returns nothing */
	FETCH_RECALLED				/* finds their places in the heap */
} FetchKind;

typedef struct Fetch
{
	const SourceHistory *history;
	CurrentRow *rows;
	int			count;
	FetchKind	kind;
	LakeBuffer	key;
} Fetch;

/* Tree walker for current_rows_include_cold(); arg points to the OID of the table. */
static bool
unmark_entries(Node *node, void *arg)
{
	if (node == NULL || !IsA(node, Query))
		return expression_tree_walker(node, unmark_entries, arg);
	foreach_node(RangeTblEntry, rte, ((Query *) node)->rtable)
	{
		if (rte->rtekind == RTE_RELATION && rte->relid == *(const Oid *) arg)
			rte->enrname = NULL;
	}
	return query_tree_walker((Query *) node, unmark_entries, arg, 0);
}

void
current_rows_include_cold(Query *query, Oid relid)
{
	(void) unmark_entries((Node *) query, &relid);
}

static bool
is_wanted(const Fetch *fetch, const CurrentRow *row)
{
	return fetch->kind == FETCH_HOT ||
		(fetch->kind == FETCH_COLD ? row->tuple == NULL : row->is_cold);
}

/* Returns an array constant with one column of the wanted keys, or NULL if none is wanted. */
static Node *
key_array(const Fetch *fetch, int position, Oid type)
{
	Form_pg_attribute column = source_history_key_column(fetch->history, position);
	Datum	   *values = palloc_array(Datum, fetch->count);
	Const	   *array = makeNullConst(get_array_type(type), -1, get_typcollation(type));
	int			count = 0;

	for (const CurrentRow *row = fetch->rows; row < fetch->rows + fetch->count; row++)
	{
		ByteCursor	cursor = log_cursor(row->key);
		bool		is_null;

		if (!is_wanted(fetch, row))
			continue;
		for (int i = 0; i < position; i++)
			(void) cell_read(&cursor);
		values[count++] = cell_value(cell_read(&cursor), column, &is_null);
		if (is_null)
			log_throw_corrupt();
	}
	array->constisnull = false;
	array->constvalue = PointerGetDatum(construct_array(values, count, type, column->attlen,
														column->attbyval, column->attalign));
	return count == 0 ? NULL : (Node *) array;
}

/* Returns a test that the first column of the key has a wanted value, or NULL if none is wanted. */
static const char *
first_column_sql(const Fetch *fetch, QueryScope *scope)
{
	Form_pg_attribute column = source_history_key_column(fetch->history, 0);
	Node	   *value = internal_column("s", NameStr(column->attname),
										getBaseType(column->atttypid));
	const OpExpr *equality = (OpExpr *) internal_comparison(value, BTEqualStrategyNumber, value,
															InvalidOid);
	Node	   *array = key_array(fetch, 0, exprType(linitial(equality->args)));
	ScalarArrayOpExpr *test = makeNode(ScalarArrayOpExpr);

	test->opno = equality->opno;
	test->useOr = true;
	test->args = list_make2(linitial(equality->args), array);
	test->location = -1;
	return array == NULL ? NULL : internal_expression(scope, (Node *) test);
}

/* Returns a test that a row has one of the wanted keys, for a key of several columns. */
static const char *
whole_key_sql(const Fetch *fetch, QueryScope *scope)
{
	StringInfo	arrays = makeStringInfo();
	StringInfo	names = makeStringInfo();
	StringInfo	tests = makeStringInfo();

	for (int i = 0; i < fetch->history->kept->key_count; i++)
	{
		Form_pg_attribute column = source_history_key_column(fetch->history, i);
		Oid			type = getBaseType(column->atttypid);
		const char *name = psprintf("k%d", i);

		appendStringInfo(arrays, "%s%s", i > 0 ? ", " : "",
						 internal_expression(scope, key_array(fetch, i, type)));
		appendStringInfo(names, "%s%s", i > 0 ? ", " : "", name);
		appendStringInfo(tests, "%s%s", i > 0 ? " AND " : "",
						 internal_compare(scope,
										  internal_column("s", NameStr(column->attname), type),
										  BTEqualStrategyNumber, internal_column("q", name, type)));
	}
	return psprintf("EXISTS (SELECT FROM unnest(%s) q (%s) WHERE %s)", arrays->data, names->data,
					tests->data);
}

/* RowCallback: stores a row of the table with its key.  arg is the Fetch. */
static void
receive_row(TupleTableSlot *slot, void *arg)
{
	Fetch	   *fetch = arg;
	const SourceHistory *history = fetch->history;
	int			columns = history->desc->natts;
	LakeBytes	key;
	CurrentRow *row;

	slot_getallattrs(slot);
	fetch->key.len = 0;
	for (int i = 0; i < history->kept->key_count; i++)
		cell_append(&fetch->key, slot->tts_values[history->kept->key[i] - 1], false,
					source_history_key_column(history, i));
	key = buffer_bytes(&fetch->key);
	row = bsearch(&key, fetch->rows, fetch->count, sizeof *row, log_compare_keys);
	if (row == NULL || !is_wanted(fetch, row))
		return;
	if (fetch->kind != FETCH_RECALLED)
		row->tuple = heap_form_tuple(history->desc, slot->tts_values, slot->tts_isnull);
	if (fetch->kind == FETCH_COLD)
		row->is_cold = true;
	else
	{
		row->leaf = DatumGetObjectId(slot->tts_values[columns]);
		row->tid = *(ItemPointer) DatumGetPointer(slot->tts_values[columns + 1]);
	}
}

/* Runs the query of a kind.  Returns false if that wants no key. */
static bool
run_query(Fetch *fetch, FetchKind kind)
{
	const SourceHistory *history = fetch->history;
	bool		is_hot = kind == FETCH_HOT || kind == FETCH_RECALLED;
	QueryScope	scope = {0};
	List	   *types = NIL;
	const char *columns = kind == FETCH_RECALL ?
		"" : source_history_columns_sql(history, "s", &types);
	const char *condition;
	Query	   *query;

	fetch->kind = kind;
	if ((condition = first_column_sql(fetch, &scope)) == NULL)
		return false;
	if (history->kept->key_count > 1)
		condition = psprintf("%s AND %s", condition, whole_key_sql(fetch, &scope));
	if (is_hot)
		types = lappend_oid(lappend_oid(types, OIDOID), TIDOID);
	query = internal_select(&scope,
							psprintf("SELECT %s%s FROM %s s WHERE %s", columns,
									 is_hot ? ", tableoid, ctid" : "",
									 internal_table(&scope, history->relid), condition), types);
	if (!is_hot)
		current_rows_include_cold(query, history->relid);
	if (kind == FETCH_RECALL)
	{
		rt_fetch(1, query->rtable)->rellockmode = RowShareLock;
		LockRelationOid(history->relid, RowShareLock);
		applyLockingClause(query, 1, LCS_FORNOKEYUPDATE, LockWaitBlock, false);
	}
	(void) internal_run(query, kind == FETCH_RECALL ? NULL : receive_row, fetch);
	return true;
}

/* Runs the query of a kind under a new snapshot, which sees all earlier commands. */
static bool
run_later_query(Fetch *fetch, FetchKind kind)
{
	bool		wants_keys;

	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	wants_keys = run_query(fetch, kind);
	PopActiveSnapshot();
	return wants_keys;
}

void
current_rows_fetch(const SourceHistory *history, CurrentRow *rows, int count, bool recalls)
{
	Fetch		fetch = {history, rows, count, .key = log_buffer()};

	(void) run_query(&fetch, FETCH_HOT);
	if (mirror_is_transparent(history->mirror) && run_query(&fetch, FETCH_COLD) && recalls &&
		run_later_query(&fetch, FETCH_RECALL))
		(void) run_later_query(&fetch, FETCH_RECALLED);
}
