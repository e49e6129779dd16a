/*
 * COPY TO with a URL, or with a format or codec that PostgreSQL lacks.
 *
 * For PostgreSQL's own formats, we run its COPY TO STDOUT and divert the protocol messages, as
 * parallel workers do with theirs.  The callback of BeginCopyTo() is missing in version 15, and
 * would bypass the checks of privileges and row security in DoCopy().
 */
#include "postgres.h"

/* libpq.h would need the headers of Kerberos for struct Port, which we do not use. */
#undef ENABLE_GSS
#include "libpq/libpq.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "commands/copy.h"
#include "commands/progress.h"
#include "funcapi.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "tcop/tcopprot.h"
#include "utils/backend_progress.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/config/option_value.h"
#include "pg/copy/copy_to.h"
#include "pg/copy/export_files.h"
#include "pg/datum/result_type.h"
#include "pg/util/compat_copy.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/sql_text.h"

/* ---- the query ---- */

typedef struct ExportRun
{
	DestReceiver receiver;
	CopyOutput *output;
	bool		has_client;
	ExportRequest request;
	ExportFiles *files;
	uint64		rows;
} ExportRun;

ExportRequest *copy_to_request = NULL;

/* The innermost export that diverts messages, and where all other messages go */
static const ExportRun *diverting = NULL;
static const PQcommMethods *connection;

void
copy_to_use_query(CopyStmt *statement)
{
	Relation	rel = table_openrv(statement->relation, AccessShareLock);
	SelectStmt *select = makeNode(SelectStmt);
	RangeVar   *from = copyObject(statement->relation);
	ListCell   *cell;

	from->inh = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	select->fromClause = list_make1(from);
	foreach(cell, CopyGetAttnums(RelationGetDescr(rel), rel, statement->attlist))
	{
		ColumnRef  *column = makeNode(ColumnRef);
		ResTarget  *target = makeNode(ResTarget);

		column->fields = list_make1(makeString(get_attname(RelationGetRelid(rel), lfirst_int(cell),
														   false)));
		column->location = target->location = -1;
		target->val = (Node *) column;
		select->targetList = lappend(select->targetList, target);
	}
	table_close(rel, NoLock);
	statement->query = (Node *) select;
	statement->relation = NULL;
	statement->attlist = NIL;
}

/* ---- text, CSV and binary ---- */

/* Takes CopyOutResponse, CopyData and CopyDone, and passes on notices. */
static int
divert_message(char type, const char *data, size_t size)
{
	if (type == 'H')
		copy_output_begin(diverting->output, diverting->output->target->location);
	else if (type == 'd')
		copy_output_write_row(diverting->output, data, size);
	else if (type != 'c' && diverting->has_client)
		return connection->putmessage(type, data, size);
	return 0;
}

static int
divert_flush(void)
{
	return diverting->has_client ? connection->flush() : 0;
}

/*
 * Runs PostgreSQL's COPY TO STDOUT into our output.  whereToSendOutput must be
 * DestRemote even without a client, or COPY would write to the process's
 * standard output.  Calls can nest, because the query may run another COPY.
 */
static void
run_diverted(ExportRun *run, const UtilityCall *call, CopyStmt *statement)
{
	static PQcommMethods methods;
	const ExportRun *outer = diverting;
	CommandDest destination = whereToSendOutput;
	ParseState *pstate = make_parsestate(NULL);

	pstate->p_sourcetext = call->source;
	pstate->p_queryEnv = call->environment;
	statement->filename = NULL;
	statement->options = list_copy(run->output->target->options);
	if (run->output->target->format == COPY_FILE_JSON)
	{
		options_set_default(&statement->options, "format", "json");
		options_set_default(&statement->options, "encoding", "UTF8");
	}
	run->has_client = outer != NULL ? outer->has_client : destination == DestRemote;
	if (outer == NULL)
		connection = PqCommMethods;
	methods = *connection;
	methods.putmessage = divert_message;
	methods.flush = divert_flush;
	PG_TRY();
	{
		diverting = run;
		PqCommMethods = &methods;
		whereToSendOutput = DestRemote;
		DoCopy(pstate, statement, call->statement->stmt_location, call->statement->stmt_len,
			   &run->rows);
	}
	PG_FINALLY();
	{
		diverting = outer;
		PqCommMethods = run->output->connection;
		whereToSendOutput = destination;
	}
	PG_END_TRY();
	copy_output_end(run->output);
}

/* ---- JSON, Parquet and split exports ---- */

/*
 * Writes one tuple of the plan.  If the planner has accepted the export
 * request, the tuple holds many rows that are already encoded.
 */
static bool
receive_row(TupleTableSlot *slot, DestReceiver *self)
{
	ExportRun  *run = (ExportRun *) self;
	int64		rows = 1;

	slot_getallattrs(slot);
	if (run->request.is_accepted)
		rows = export_files_packed(run->files, DatumGetByteaPP(slot->tts_values[0]));
	else
		export_files_row(run->files, slot);
	run->rows += rows;
	pgstat_progress_update_param(PROGRESS_COPY_TUPLES_PROCESSED, run->rows);
	return true;
}

/* Returns the rewritten query, with the restrictions of BeginCopyTo(). */
static Query *
analyze_query(const UtilityCall *call, Node *statement)
{
	RawStmt		raw = {
		T_RawStmt, statement, call->statement->stmt_location, call->statement->stmt_len
	};
	List	   *queries = sql_text_rewrite(&(SqlText) {call->source}, &raw);
	Query	   *query;

	if (list_length(queries) != 1)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("rules that add or remove statements are not supported for COPY"));
	query = linitial(queries);
	if (query->commandType != CMD_SELECT && query->returningList == NIL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("COPY query must be a SELECT without INTO, or have a RETURNING clause"));
	return query;
}

/* Readers match columns by name, and would lose one of them. */
static void
check_unique_names(TupleDesc desc)
{
	for (int i = 0; i < desc->natts; i++)
	{
		const char *name = NameStr(TupleDescAttr(desc, i)->attname);

		for (int j = 0; j < i; j++)
		{
			if (strcmp(name, NameStr(TupleDescAttr(desc, j)->attname)) == 0)
				ereport(ERROR,
						errcode(ERRCODE_DUPLICATE_COLUMN),
						errmsg("column \"%s\" specified more than once", name));
		}
	}
}

/*
 * Exports a query with our own writers.  For one Parquet file, the planner sees our
 * request, so that it can move the encoding into the plan and its workers.
 */
static void
run_query(ExportRun *run, const UtilityCall *call, Query *query, Oid relid)
{
	CopyOutput *output = run->output;
	bool		can_pack = output->target->format == COPY_FILE_PARQUET &&
		!copy_target_is_split(output->target);
	PlannedStmt *plan;
	QueryDesc  *execution;

	run->receiver = *None_Receiver;
	run->receiver.receiveSlot = receive_row;
	run->request = (ExportRequest) {query, BlessTupleDesc(result_type_describe_exact(query)),
									output->target->codec};
	check_unique_names(run->request.desc);
	copy_to_request = can_pack ? &run->request : NULL;
	plan = compat_plan_query(query, call->source, CURSOR_OPT_PARALLEL_OK, NULL);
	copy_to_request = NULL;

	PushCopiedSnapshot(GetActiveSnapshot());
	UpdateActiveSnapshotCommandId();
	execution = CreateQueryDesc(plan, call->source, GetActiveSnapshot(), InvalidSnapshot,
								&run->receiver, NULL, NULL, 0);
	ExecutorStart(execution, 0);
	pgstat_progress_start_command(PROGRESS_COMMAND_COPY, relid);
	pgstat_progress_update_param(PROGRESS_COPY_COMMAND, PROGRESS_COPY_COMMAND_TO);
	run->files = export_files_begin(output, run->request.desc);
	compat_executor_run(execution);
	ExecutorFinish(execution);
	export_files_finish(run->files);
	ExecutorEnd(execution);
	FreeQueryDesc(execution);
	PopActiveSnapshot();
}

/* ---- the command ---- */

/* Our own JSON writer produces only one object per line. */
static bool
is_written_by_server(const CopyTarget *target)
{
	if (copy_target_is_split(target))
		return false;
	if (COMPAT_COPY_WRITES_JSON && target->format == COPY_FILE_JSON)
	{
		foreach_node(DefElem, option, target->options)
		{
			if (strcmp(option->defname, "force_array") == 0)
				return true;
		}
	}
	return target->format <= COPY_FILE_BINARY;
}

/*
 * PostgreSQL's COPY TO reads only plain tables, and our own formats need a
 * plan, so every other case is turned into a query.
 */
static void
export_rows(ExportRun *run, const UtilityCall *call)
{
	const CopyTarget *target = run->output->target;
	CopyStmt   *statement = (CopyStmt *) copyObject(call->statement->utilityStmt);
	Oid			relid = statement->relation == NULL ?
		InvalidOid : RangeVarGetRelid(statement->relation, AccessShareLock, false);
	bool		is_native = is_written_by_server(target);

	if (OidIsValid(relid) && (!is_native || get_rel_relkind(relid) != RELKIND_RELATION))
		copy_to_use_query(statement);
	if (is_native)
		run_diverted(run, call, statement);
	else if (target->options == NIL || target->format == COPY_FILE_CSV)
		run_query(run, call, analyze_query(call, statement->query), relid);
	else
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("COPY option \"%s\" cannot be used with format %s",
					   linitial_node(DefElem, target->options)->defname,
					   copy_target_format_name(target->format)));
}

void
copy_to_run(const UtilityCall *call, const CopyTarget *target)
{
	CopyOutput *output = copy_output_create(target);
	ExportRun	run = {.output = output};
	ExportRequest *outer = copy_to_request; /* the planner can call functions */
	int			nest_level = NewGUCNestLevel();

	/*
	 * A file does not record the order of its dates, and must load back in
	 * any session.
	 */
	if (target->location != NULL && target->format <= COPY_FILE_CSV)
		setting_override("datestyle", "ISO");
	PG_TRY();
	{
		export_rows(&run, call);
		copy_output_finish(output);
	}
	PG_CATCH();
	{
		copy_to_request = outer;
		MemoryContextSwitchTo(output->context);
		copy_output_discard(output);
		PG_RE_THROW();
	}
	PG_END_TRY();
	AtEOXact_GUC(true, nest_level);
	copy_to_request = outer;
	pgstat_progress_end_command();
	MemoryContextDelete(output->context);
	if (call->completion != NULL)
		SetQueryCompletion(call->completion, CMDTAG_COPY, run.rows);
}
