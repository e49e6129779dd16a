/*
 * COPY FROM with a URL, or with a format or codec that PostgreSQL lacks.
 *
 * One call of the server's CopyFrom() inserts the rows of all files, so triggers, constraints and
 * partitions work as usual.  That function cannot be given rows, and files cannot simply be
 * concatenated.  It therefore runs a COPY of no columns, which reads an empty line for each row of
 * a CopyReader, and takes the row's values as the defaults of the columns.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "parser/parse_clause.h"
#include "parser/parse_collate.h"
#include "utils/rls.h"

#include "pg/copy/copy_from.h"
#include "pg/copy/parallel_copy.h"
#include "pg/util/compat_copy.h"

/* The server remembers only a line number for a buffered row, so the higher bits name its file. */
#define LINE_BITS	40

typedef struct RowFeed
{
	CopyReader *reader;
	CopyFromState inserter;
	ExprState  *defaults;		/* these arrays have the table's layout */
	Datum	   *values;
	bool	   *nulls;
} RowFeed;

/* The server passes no argument to feed_row(). */
static RowFeed *current_feed = NULL;

/* ---- inserting rows ---- */

/* Replaces the error context callback of CopyFrom(). */
static void
describe_insertion(void *arg)
{
	const RowFeed *feed = arg;
	CopyFromStateData position = *feed->inserter;
	CopyReader	reader = *feed->reader;

	if (reader.input->names == NIL)
		return;
	reader.chunk.name = list_nth(reader.input->names, position.cur_lineno >> LINE_BITS);
	position.cur_lineno &= (UINT64CONST(1) << LINE_BITS) - 1;
	position.line_buf = reader.parser->line_buf;
	position.line_buf_valid &= reader.parser->line_buf_valid;
	reader.parser = &position;
	copy_reader_describe(&reader);
}

/*
 * Reads the next row of any file.  CopyFrom() remembers only the line number
 * of a buffered row, so that number also encodes the file, for error messages.
 */
static bool
read_row(RowFeed *feed)
{
	CopyReader *reader = feed->reader;

	while (reader->chunk.name == NULL || !copy_reader_next(reader, feed->values, feed->nulls))
	{
		reader->chunk.name = NULL;
		if (!copy_input_next_file(reader->input))
		{
			copy_reader_finish(reader, &(KeyUsage) {0});
			return false;
		}
		copy_reader_begin(reader, &(CopyChunk) {.name = llast(reader->input->names),
												.lines = reader->input->skipped_lines,
												.is_open_ended = true}, NULL);
	}
	feed->inserter->cur_lineno = (uint64) (list_length(reader->input->names) - 1) << LINE_BITS |
		reader->parser->cur_lineno;
	if (compat_copy_pass_skip(reader->parser, feed->inserter))
		memset(feed->nulls, true, feed->inserter->num_defaults);
	return true;
}

/* copy_data_source_cb */
static int
feed_row(void *buffer, int min_bytes, int max_bytes)
{
	RowFeed    *feed = current_feed;
	ErrorContextCallback *inserting = error_context_stack;
	ErrorContextCallback reading = {inserting->previous, copy_reader_describe, feed->reader};
	int			length;

	if (inserting->arg != feed->inserter && inserting->arg != feed)
		elog(ERROR, "unexpected error context in COPY FROM");
	*inserting = (ErrorContextCallback) {inserting->previous, describe_insertion, feed};
	error_context_stack = &reading;
	length = read_row(feed) ? 1 : 0;
	error_context_stack = inserting;
	feed->inserter->bytes_processed = feed->reader->input->position - length;
	*(char *) buffer = '\n';
	return length;
}

/* An ExprStateEvalFunc.  The server limits its buffer of rows by the lengths of their lines. */
static Datum
feed_value(ExprState *state, ExprContext *econtext, bool *is_null)
{
	RowFeed    *feed = current_feed;
	int			i = state - feed->defaults;

	*is_null = feed->nulls[i];
	if (!*is_null && TupleDescAttr(feed->inserter->rel->rd_att, i)->attlen == -1)
		feed->inserter->line_buf.len += Min(VARSIZE_ANY(DatumGetPointer(feed->values[i])),
											RAW_BUF_SIZE);
	return feed->values[i];
}

/*
 * Runs CopyFrom() on the reader's rows.  Its data callback has no argument, so
 * the feed is a global variable.  We restore that afterwards, because a
 * trigger can run another COPY.
 */
static uint64
insert_serially(ParseState *pstate, CopyReader *reader, Node *where)
{
	Relation	rel = reader->parser->rel;
	int			count = RelationGetNumberOfAttributes(rel);
	RowFeed		feed = {
		reader, NULL, palloc_array(ExprState, count), palloc0_array(Datum, count), palloc(count)
	};
	RowFeed    *outer = current_feed;
	List	   *options = NIL;
	volatile uint64 rows = 0;

	foreach_node(DefElem, option, reader->options)
	{
		if (copy_reader_is_insert_option(option))
			options = lappend(options, option);
	}
	feed.inserter = BeginCopyFrom(pstate, rel, where, NULL, false, feed_row, NIL, options);
	feed.inserter->attnumlist = NIL;
	feed.inserter->max_fields = 0;
	feed.inserter->volatile_defexprs = reader->parser->volatile_defexprs;
	feed.inserter->num_defaults = count;
	for (int i = 0; i < count; i++)
	{
		feed.defaults[i] = (ExprState) {.type = T_ExprState, .evalfunc = feed_value};
		feed.inserter->defmap[i] = i;
		feed.inserter->defexprs[i] = &feed.defaults[i];
	}
	PG_TRY();
	{
		current_feed = &feed;
		rows = CopyFrom(feed.inserter);
	}
	PG_FINALLY();
	{
		current_feed = outer;
	}
	PG_END_TRY();
	EndCopyFrom(feed.inserter);
	return rows;
}

/* ---- the checks of the server's DoCopy() ---- */

/*
 * Prepares the WHERE clause.  It is evaluated before generated columns are
 * computed, so it must not refer to them.
 */
static Node *
analyze_where(ParseState *pstate, Relation rel, const Node *clause)
{
	Node	   *where = transformWhereClause(pstate, copyObjectImpl(clause),
											 EXPR_KIND_COPY_WHERE, "WHERE");
	Bitmapset  *used = NULL;

	assign_expr_collations(pstate, where);
	pull_varattnos(where, 1, &used);
	for (int i = 0; i < rel->rd_att->natts; i++)
	{
		if (TupleDescAttr(rel->rd_att, i)->attgenerated &&
			(bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, used) ||
			 bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, used)))
			ereport(ERROR,
					errcode(ERRCODE_INVALID_COLUMN_REFERENCE),
					errmsg("generated columns are not supported in COPY FROM WHERE conditions"));
	}
	where = eval_const_expressions(NULL, where);
	return (Node *) make_ands_implicit(canonicalize_qual((Expr *) where, false));
}

/* Adds the table to the range table, with the privileges that the columns require. */
static void
add_table(ParseState *pstate, Relation rel, List *columns)
{
	ParseNamespaceItem *item = addRangeTableEntryForRelation(pstate, rel, RowExclusiveLock,
															 NULL, false, false);
	Bitmapset **inserted = compat_inserted_columns(item);

	addNSItemToQuery(pstate, item, false, true, true);
	compat_required_privileges(item) = ACL_INSERT;
	foreach_int(attnum, CopyGetAttnums(rel->rd_att, rel, columns))
	{
		*inserted = bms_add_member(*inserted, attnum - FirstLowInvalidHeapAttributeNumber);
	}
}

/*
 * Repeats the checks of DoCopy(), which we bypass.  CopyFrom() itself would
 * ignore row-level security policies.
 */
static void
check_privileges(ParseState *pstate, Relation rel)
{
	Query		query = {.type = T_Query};

	compat_set_range_table(&query, pstate);
	compat_check_permissions(&query, linitial(query.rtable));
	if (check_enable_rls(RelationGetRelid(rel), InvalidOid, false) == RLS_ENABLED)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("COPY FROM not supported with row-level security"),
				errhint("Use INSERT statements instead."));
	if (!rel->rd_islocaltemp)
		PreventCommandIfReadOnly("COPY FROM");
}

void
copy_from_run(const UtilityCall *call, const CopyTarget *target)
{
	const CopyStmt *statement = castNode(CopyStmt, call->statement->utilityStmt);
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "COPY FROM",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	ParseState *pstate = make_parsestate(NULL);
	Relation	rel;
	Node	   *where;
	CopyReader *reader;
	uint64		rows;

	check_stack_depth();
	PreventCommandIfParallelMode("COPY");
	PreventCommandDuringRecovery("COPY");
	pstate->p_sourcetext = call->source;
	rel = table_openrv(statement->relation, RowExclusiveLock);
	add_table(pstate, rel, statement->attlist);
	where = analyze_where(pstate, rel, statement->whereClause);
	check_privileges(pstate, rel);
	reader = copy_reader_create(pstate, rel, target->format, statement->attlist, target->options);
	copy_reader_open(reader, target);
	if (where != NULL || !parallel_copy_load(reader, &rows))
		rows = insert_serially(pstate, reader, where);
	FreeExprContext(reader->econtext, true);
	EndCopyFrom(reader->parser);
	table_close(rel, NoLock);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	CommandCounterIncrement();
	if (call->completion != NULL)
		SetQueryCompletion(call->completion, CMDTAG_COPY, rows);
}
