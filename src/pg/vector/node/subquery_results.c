/*
 * The results of a correlated subquery for a set of keys.
 *
 * The decorrelated query is planned when the keys are known, so no estimate of their number is
 * involved.  It runs like a query of a STABLE function, with the statement's snapshot, and in a
 * subtransaction.  It may evaluate expressions for rows that the statement would never look at.
 * Its errors are therefore discarded, and the ordinary plan raises those that are due.
 *
 * A key is settled once, and remembered while memory lasts.  Two plans could break a tie
 * differently, and a query would then return a value that its own WHERE clause rejects.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "lib/hyperloglog.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "tcop/tcopprot.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"

#include "base/hash.h"
#include "kernel/key_table.h"
#include "pg/config/guc.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/subquery_results.h"
#include "pg/vector/plan/prefetch_plan.h"
#include "runtime/temp_file.h"

/* Rows in memory are in one allocation. */
#define MAX_BUFFER_BYTES	((Size) 256 << 20)
#define READ_BYTES			((Size) 4 << 10)

/* This gives an error of about 3%. */
#define COUNTER_BITS		10

/*
 * Once its scans are served from memory (see scan_cache.c), the ordinary plan costs about this
 * many times cpu_operator_cost.  Getting there costs about as much as this many rounds.
 */
#define CACHED_CALL_COST	2000
#define CACHE_FILL_ROUNDS	4

/* The start of the range of a key that is left to the ordinary plan */
#define NOT_COMPUTED		PG_UINT64_MAX

struct SubqueryResults
{
	EState	   *estate;
	const List *queries;
	Cost		call_cost;
	char	   *session;		/* describe_session() at executor startup */
	TupleDesc	keys_desc;		/* of KEYS_RELATION_NAME */
	int			key_count;		/* of columns */
	VectorType **types;
	const WordType **word_types;
	TupleDesc	rows_desc;
	bool		has_failed;

	/* The keys that are remembered */
	MemoryContext context;
	KeyTable	keys;			/* each has a ResultRange as its state */
	uint32		last_id;		/* of the latest key that has been found */
	uint32		settled;		/* the keys from this one on are new */

	/* The rows are aligned MinimalTuples.  Older ones are in the file. */
	LakeTempFile *file;
	uint64		file_bytes;
	StringInfoData buffer;
	StringInfoData window;		/* a part of the file */
	uint64		window_start;

	/* All rounds so far */
	uint64		keys_seen;
	uint64		keys_computed;
	uint64		rounds;
	Cost		spent;
	char	   *plan_text;		/* for EXPLAIN ANALYZE */
};

/* ---- keys ---- */

/* A subquery can tell equal values apart, so keys are compared by their bytes. */
static uint64
hash_bytes_of(const WordType *type, Word word)
{
	size_t		size = type->size(type, word);

	return size == 0 ? word_mix(0, word) : hash_xxh3(word_to_pointer(word), size);
}

static bool
has_same_bytes(const WordType *type, Word a, Word b)
{
	size_t		size = type->size(type, a);

	return a == b || (size > 0 && size == type->size(type, b) &&
					  memcmp(word_to_pointer(a), word_to_pointer(b), size) == 0);
}

/*
 * Returns the palloc'd state of the session on which the rows of a lake table depend.  Between the
 * fetches from a cursor, it can come to differ from that in which the ordinary plan has started.
 */
static char *
describe_session(void)
{
	return psprintf("%u %zu %s %s", GetUserId(), strlen(lake_branch), lake_branch, lake_as_of);
}

static bool
is_same_session(const SubqueryResults *self)
{
	char	   *session = describe_session();
	bool		is_same = strcmp(self->session, session) == 0;

	pfree(session);
	return is_same;
}

static void
describe_keys(SubqueryResults *self, const List *columns, TupleDesc input)
{
	self->key_count = list_length(columns);
	self->types = palloc_array(VectorType *, self->key_count);
	self->word_types = palloc_array(const WordType *, self->key_count);
	self->keys_desc = CreateTemplateTupleDesc(1 + self->key_count);
	TupleDescInitEntry(self->keys_desc, 1, NULL, INT4OID, -1, 0);
	for (int i = 0; i < self->key_count; i++)
	{
		TupleDescCopyEntry(self->keys_desc, i + 2, input, list_nth_int(columns, i) + 1);
		self->types[i] = vector_type_create(TupleDescAttr(self->keys_desc, i + 1)->atttypid);
		self->word_types[i] = &self->types[i]->words;
		if (!self->types[i]->by_value)
		{
			self->types[i]->words.hash = hash_bytes_of;
			self->types[i]->words.equal = has_same_bytes;
		}
	}
	TupleDescFinalize(self->keys_desc);
}

SubqueryResults *
subquery_results_find(const EState *estate, int param)
{
	return (SubqueryResults *) DatumGetPointer(estate->es_param_exec_vals[param].value);
}

static void
forget_keys(SubqueryResults *self)
{
	MemoryContext caller = MemoryContextSwitchTo(self->context);
	LakeArena  *arena;

	self->settled = 0;
	MemoryContextReset(self->context);
	arena = lake_arena_create(lake_current_arena(), "subquery results");
	lake_arena_exempt(arena, SIZE_MAX);
	key_table_init(&self->keys, arena, self->word_types, self->key_count, self->key_count,
				   sizeof(ResultRange));
	MemoryContextSwitchTo((MemoryContext) arena);
	initStringInfo(&self->buffer);
	initStringInfo(&self->window);
	self->file = NULL;
	self->file_bytes = self->window_start = 0;
	MemoryContextSwitchTo(caller);
}

SubqueryResults *
subquery_results_get(EState *estate, const List *subquery, TupleDesc input)
{
	int			param = intVal(list_nth(subquery, SUBQUERY_PRIVATE_RESULTS));
	SubqueryResults *self = subquery_results_find(estate, param);

	if (self != NULL)
		return self;
	self = palloc0(sizeof *self);
	self->estate = estate;
	self->queries = list_nth(subquery, SUBQUERY_PRIVATE_QUERIES);
	self->call_cost = floatVal(list_nth(subquery, SUBQUERY_PRIVATE_CALL_COST));
	self->session = describe_session();
	self->rows_desc = ExecCleanTypeFromTL(linitial_node(Query, self->queries)->targetList);
	describe_keys(self, list_nth(subquery, SUBQUERY_PRIVATE_KEY_COLUMNS), input);
	self->context = AllocSetContextCreate(CurrentMemoryContext, "lake subquery results",
										  ALLOCSET_DEFAULT_SIZES);
	forget_keys(self);
	estate->es_param_exec_vals[param].value = PointerGetDatum(self);
	return self;
}

bool
subquery_results_is_full(const SubqueryResults *self)
{
	const RecordArray *records = &self->keys.records;

	/* Otherwise a very small work_mem might leave no room for any key. */
	return records->count > 0 &&
		(records->count >= RECORD_MAX_COUNT / 2 ||
		 record_array_size(records) + key_table_slot_bytes(records->count) >=
		 vector_spill_threshold(get_hash_memory_limit()));
}

void
subquery_results_make_room(SubqueryResults *self)
{
	if (subquery_results_is_full(self))
		forget_keys(self);
}

uint32
subquery_results_add_keys(SubqueryResults *self, const WordColumn *columns, uint32 count)
{
	uint32		known = self->keys.records.count;
	uint32		ids[VECTOR_ROWS];

	if (count > 0 && !self->has_failed && !subquery_results_is_full(self))
		key_table_insert(&self->keys, columns, count, ids);
	return self->keys.records.count - known;
}

static uint32
count_new_keys(const SubqueryResults *self)
{
	return self->keys.records.count - self->settled;
}

/* Returns the new keys that have no rows yet. */
static Tuplestorestate *
list_keys(const SubqueryResults *self)
{
	const RecordArray *records = &self->keys.records;
	Tuplestorestate *store = tuplestore_begin_heap(false, false, work_mem);
	Datum	   *values = palloc_array(Datum, 1 + self->key_count);
	bool	   *nulls = palloc0_array(bool, 1 + self->key_count);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake subquery key",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	for (uint32 id = self->settled; id < records->count; id++)
	{
		const uint8 *record = record_at(records, id);

		CHECK_FOR_INTERRUPTS();
		if (((ResultRange *) record_state(records, id))->end > 0)
			continue;
		values[0] = Int32GetDatum(id);
		for (int i = 0; i < self->key_count; i++)
		{
			nulls[i + 1] = record_is_null(records, record, i);
			values[i + 1] = vector_type_datum(self->types[i], ((const Word *) record)[i]);
		}
		tuplestore_putvalues(store, self->keys_desc, values, nulls);
		MemoryContextReset(scratch);
	}
	MemoryContextSwitchTo(caller);
	return store;
}

/* ---- rows ---- */

typedef struct RowReceiver
{
	DestReceiver receiver;
	SubqueryResults *results;
} RowReceiver;

static bool
store_row(TupleTableSlot *slot, DestReceiver *receiver)
{
	SubqueryResults *self = ((RowReceiver *) receiver)->results;
	bool		is_null;
	bool		is_copy;
	ResultRange *range = record_state(&self->keys.records,
									  DatumGetInt32(slot_getattr(slot, 1, &is_null)));
	MinimalTuple tuple = ExecFetchSlotMinimalTuple(slot, &is_copy);
	Size		memory = vector_spill_threshold(work_mem * (Size) 1024);

	/* The buffer grows by doubling. */
	if (self->buffer.len >= Min(memory, MAX_BUFFER_BYTES) / 2)
	{
		if (self->file == NULL)
			self->file = lake_temp_create(self->keys.records.arena);
		lake_temp_write(self->file, self->file_bytes, self->buffer.data, self->buffer.len);
		self->file_bytes += self->buffer.len;
		resetStringInfo(&self->buffer);
	}
	if (range->end == 0)
		range->start = range->end = self->file_bytes + self->buffer.len;
	if (range->end != self->file_bytes + self->buffer.len)
		elog(ERROR, "rows of a subquery are not grouped by key");
	appendBinaryStringInfo(&self->buffer, (char *) tuple, tuple->t_len);
	appendStringInfoSpaces(&self->buffer, MAXALIGN(tuple->t_len) - tuple->t_len);
	range->end += MAXALIGN(tuple->t_len);
	if (is_copy)
		pfree(tuple);
	return true;
}

/* Returns bytes of the rows, which are valid until the next call. */
static const char *
read_rows(SubqueryResults *self, uint64 offset, Size size)
{
	if (offset >= self->file_bytes)
		return self->buffer.data + (offset - self->file_bytes);
	if (offset < self->window_start || offset + size > self->window_start + self->window.len)
	{
		size = Min(Max(size, READ_BYTES), self->file_bytes - offset);
		resetStringInfo(&self->window);
		enlargeStringInfo(&self->window, size);
		lake_temp_read(self->file, offset, self->window.data, size);
		self->window.len = size;
		self->window_start = offset;
	}
	return self->window.data + (offset - self->window_start);
}

/* Keys are usually looked up in the order in which they were added, which spares a cache miss. */
static bool
is_key(const SubqueryResults *self, uint32 id, const WordColumn *columns)
{
	const RecordArray *records = &self->keys.records;

	for (int i = 0; i < self->key_count && id < records->count; i++)
	{
		const uint8 *record = record_at(records, id);

		if (((const Word *) record)[i] != columns[i].values[0] ||
			record_is_null(records, record, i) != word_is_null(&columns[i], 0))
			return false;
	}
	return id < records->count;
}

bool
subquery_results_look_up(SubqueryResults *self, const List *key, ResultRange *range)
{
	WordColumn *columns;
	Word	   *words;
	uint32		id;

	if (self->settled == 0)
		return false;
	columns = palloc_array(WordColumn, self->key_count);
	words = palloc_array(Word, self->key_count);
	for (int i = 0; i < self->key_count; i++)
	{
		const ParamExecData *param =
			&self->estate->es_param_exec_vals[list_nth_node(Param, key, i)->paramid];

		Assert(list_nth_node(Param, key, i)->paramtype ==
			   TupleDescAttr(self->keys_desc, i + 1)->atttypid);
		words[i] = param->isnull ? 0 : vector_type_word(self->types[i], param->value, NULL);
		columns[i] = (WordColumn) {&words[i], param->isnull ? &param->isnull : NULL};
	}
	if (is_key(self, self->last_id + 1, columns))
		id = self->last_id + 1;
	else if (is_key(self, self->last_id, columns))
		id = self->last_id;
	else
		key_table_find(&self->keys, columns, 1, &id);
	if (id == RECORD_NONE || id >= self->settled)
		return false;
	self->last_id = id;
	*range = *(ResultRange *) record_state(&self->keys.records, id);
	return range->start != NOT_COMPUTED;
}

TupleTableSlot *
subquery_results_next(SubqueryResults *self, ResultRange *range, TupleTableSlot **slot)
{
	MinimalTuple tuple;
	uint32		size;

	if (range->start == range->end)
		return NULL;
	if (*slot == NULL)
		*slot = ExecInitExtraTupleSlot(self->estate, self->rows_desc, &TTSOpsMinimalTuple);
	size = *(const uint32 *) read_rows(self, range->start, sizeof size);

	/*
	 * Another lookup may move the window, and a join may keep the row until
	 * the next round.
	 */
	tuple = MemoryContextAlloc((*slot)->tts_mcxt, size);
	memcpy(tuple, read_rows(self, range->start, size), size);
	range->start += MAXALIGN(size);
	return ExecStoreMinimalTuple(tuple, *slot, true);
}

/* ---- running the queries ---- */

/* Estimates the number of distinct values in a column of the new keys. */
static int
count_values(const SubqueryResults *self, int column)
{
	const RecordArray *records = &self->keys.records;
	const WordType *type = self->word_types[column];
	hyperLogLogState counter;

	if (self->key_count == 1)
		return count_new_keys(self);
	initHyperLogLog(&counter, COUNTER_BITS);
	for (uint32 id = self->settled; id < records->count; id++)
	{
		const uint8 *record = record_at(records, id);
		Word		word = ((const Word *) record)[column];

		CHECK_FOR_INTERRUPTS();
		if (!record_is_null(records, record, column))
			addHyperLogLog(&counter,
						   (type->hash != NULL ? type->hash(type, word) : word_mix(0, word)) >> 32);
	}
	return Max(Min(estimateHyperLogLog(&counter), count_new_keys(self)), 1);
}

/* Tree walker that gives the relation of the keys the list of counts in arg. */
static bool
set_counts(Node *node, void *arg)
{
	RangeTblEntry *rte = (RangeTblEntry *) node;

	if (node != NULL && IsA(node, Query))
		return range_table_walker(((Query *) node)->rtable, set_counts, arg,
								  QTW_EXAMINE_RTES_BEFORE);
	if (node != NULL && IsA(node, RangeTblEntry) && rte->rtekind == RTE_NAMEDTUPLESTORE)
	{
		rte->values_lists = arg;
		rte->enrtuples = intVal(linitial(arg));
	}
	return false;
}

static PlannedStmt *
plan_for_keys(const SubqueryResults *self, const Query *query, int count)
{
	Query	   *copy = copyObjectImpl(query);
	List	   *counts = list_make1(makeInteger(count));

	for (int i = 0; i < self->key_count; i++)
		counts = lappend(counts, makeInteger(count_values(self, i)));
	set_counts((Node *) copy, counts);
	return compat_plan_query(copy, self->estate->es_sourceText, 0,
							 self->estate->es_param_list_info);
}

static char *
explain_plan(const SubqueryResults *self, QueryDesc *run)
{
	ExplainState *es = NewExplainState();

	es->analyze = true;
	es->costs = false;
	es->timing = (self->estate->es_instrument & INSTRUMENT_TIMER) != 0;
	ExplainPrintPlan(es, run);
	return MemoryContextStrdup(self->estate->es_query_cxt, es->str->data);
}

/* Stores the rows that a plan returns for the keys, and returns its palloc'd text if asked to. */
static char *
run_plan(SubqueryResults *self, PlannedStmt *plan, Tuplestorestate *keys, bool explains)
{
	RowReceiver receiver = {*None_Receiver, self};
	QueryEnvironment *environment = create_queryEnv();
	EphemeralNamedRelationData relation = {
		{KEYS_RELATION_NAME, InvalidOid, self->keys_desc, ENR_NAMED_TUPLESTORE}, keys
	};
	QueryDesc  *run;
	char	   *text;

	receiver.receiver.receiveSlot = store_row;
	register_ENR(environment, &relation);
	run = CreateQueryDesc(plan, self->estate->es_sourceText, GetActiveSnapshot(), InvalidSnapshot,
						  &receiver.receiver, self->estate->es_param_list_info, environment,
						  self->estate->es_instrument);
	ExecutorStart(run, EXEC_FLAG_SKIP_TRIGGERS);
	compat_executor_run(run);
	ExecutorFinish(run);
	text = explains ? explain_plan(self, run) : NULL;
	ExecutorEnd(run);
	FreeQueryDesc(run);
	tuplestore_end(keys);
	return text;
}

/* Would all rounds, including one of this cost, be cheaper than running the ordinary plan? */
static bool
pays_off(const SubqueryResults *self, Cost cost)
{
	return self->spent + cost <
		Min(self->keys_seen * self->call_cost,
			CACHE_FILL_ROUNDS * cost + self->keys_seen * CACHED_CALL_COST * cpu_operator_cost);
}

/* Runs the second query; see decorrelate_subquery(). */
static void
compute_empty_groups(SubqueryResults *self)
{
	Tuplestorestate *keys = list_keys(self);
	int64		count = tuplestore_tuple_count(keys);

	if (count > 0)
		run_plan(self, plan_for_keys(self, lsecond(self->queries), count), keys, false);
	else
		tuplestore_end(keys);
}

/* lake_try callback: settles the new keys, if it pays off to compute them. */
static void
compute_rows(void *arg)
{
	SubqueryResults *self = arg;
	PlannedStmt *plan;

	PushActiveSnapshot(self->estate->es_snapshot);
	plan = plan_for_keys(self, linitial(self->queries), count_new_keys(self));

	/* A partition may have been attached since the statement was planned. */
	if (pays_off(self, plan->planTree->total_cost) &&
		list_difference_oid(plan->relationOids, self->estate->es_plannedstmt->relationOids) == NIL)
	{
		self->spent += plan->planTree->total_cost;
		self->plan_text = run_plan(self, plan, list_keys(self), self->estate->es_instrument != 0);
		if (list_length(self->queries) > 1)
			compute_empty_groups(self);
		self->keys_computed += count_new_keys(self);
		self->settled = self->keys.records.count;
		self->rounds++;
	}
	PopActiveSnapshot();
}

/* Returns false after an error, which the ordinary plan will repeat if it is due. */
static bool
try_compute_rows(SubqueryResults *self)
{
	MemoryContext context = AllocSetContextCreate(self->estate->es_query_cxt, "decorrelated query",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);

	/* COMMIT runs the rest of a query over which a procedure loops. */
	ErrorData  *error = lake_try_all_in_commit(compute_rows, self);

	/* The ordinary plan may well stay within temp_file_limit. */
	if (error != NULL && error_concerns_session(error) &&
		error->sqlerrcode != ERRCODE_CONFIGURATION_LIMIT_EXCEEDED)
		ReThrowError(error);

	/* The message could disclose a row that the statement does not return. */
	if (error != NULL)
		elog(error->sqlerrcode == ERRCODE_INTERNAL_ERROR ? WARNING : DEBUG1,
			 "decorrelated subquery failed with SQLSTATE %s", unpack_sql_state(error->sqlerrcode));
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return error == NULL;
}

void
subquery_results_compute(SubqueryResults *self)
{
	const RecordArray *records = &self->keys.records;

	self->keys_seen += count_new_keys(self);
	if (count_new_keys(self) >= 2 && !IsInParallelMode() && is_same_session(self) &&
		!try_compute_rows(self))
	{
		self->has_failed = true;
		/* Free the file, unless a lookup can be reading it. */
		if (self->keys_computed == 0)
			forget_keys(self);
	}
	for (; self->settled < records->count; self->settled++)
		((ResultRange *) record_state(records, self->settled))->start = NOT_COMPUTED;
}

void
subquery_results_explain(const SubqueryResults *self, ExplainState *es)
{
	ExplainPropertyUInteger("Prefetched Keys", NULL, self->keys_computed, es);
	if (self->rounds > 1 || es->format != EXPLAIN_FORMAT_TEXT)
		ExplainPropertyUInteger("Prefetch Rounds", NULL, self->rounds, es);
	if (self->plan_text == NULL)
		return;
	if (es->format != EXPLAIN_FORMAT_TEXT)
	{
		ExplainPropertyText("Prefetch Plan", self->plan_text, es);
		return;
	}
	appendStringInfo(es->str, "%*sPrefetch Plan:\n", es->indent * 2, "");
	for (const char *line = self->plan_text, *end; (end = strchr(line, '\n')); line = end + 1)
		appendStringInfo(es->str, "%*s%.*s\n", es->indent * 2 + 2, "", (int) (end - line), line);
}
