/*
 * lake.transactions(), which lists what was committed in the tables of a schema.
 *
 * There is a row for each transaction and table, ordinary or lake, in the order of their times.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "common/int.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/hsearch.h"
#include "utils/json.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "base/text.h"
#include "data/sort/record_sorter.h"
#include "pg/datum/value_from_datum.h"
#include "pg/functions/arguments.h"
#include "pg/history/common/selection.h"
#include "pg/mirror/undo/lake_commits.h"
#include "pg/mirror/undo/removed_rows.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/graph/history_tree.h"
#include "table/stored_keys.h"

PG_FUNCTION_INFO_V1(lakefdw_transactions);

/* The columns of the result, counting from 0 */
enum
{
	OUT_ID,
	OUT_TIME,
	OUT_ROLE,
	OUT_APPLICATION,
	OUT_SUMMARY,
	OUT_TABLE,
	OUT_ADDED,
	OUT_REMOVED,
	OUT_MESSAGE,
	OUT_COLUMNS
};

/* A row of the result.  A string can be NULL, and a count can be -1. */
typedef struct ListedRow
{
	int64		id;
	TimestampTz time;
	const char *role;
	const char *application;
	const char *message;
	Datum		summary;
	Oid			relid;
	int64		added;
	int64		removed;
} ListedRow;

/* A transaction of ordinary tables that has changed lake tables too */
typedef struct Link
{
	int64		xid;			/* hash key */
	int64		lake_time_ms;
	TimestampTz time;
} Link;

typedef struct Listing
{
	CommitSelection selection;
	const char *role;			/* in the database's encoding, or NULL */
	ReturnSetInfo *result;
	RecordSorter *sorter;		/* of tuples, by time */
	HTAB	   *links;
	List	   *removals;		/* ListedRows whose count needs the mirror */
	LakeBuffer	last_author;	/* the role and details behind last_summary */
	LakeBuffer	last_summary;	/* a value of type jsonb */
	MemoryContext context;
} Listing;

/* ---- the result ---- */

static NullableDatum
text_or_null(const char *text)
{
	bool		is_null = text == NULL || text[0] == '\0';

	return (NullableDatum) {is_null ? 0 : CStringGetTextDatum(text), is_null};
}

static void
add_row(const Listing *self, const ListedRow *row)
{
	const NullableDatum columns[OUT_COLUMNS] = {
		[OUT_ID] = {Int64GetDatum(row->id)},
		[OUT_TIME] = {TimestampTzGetDatum(row->time)},
		[OUT_ROLE] = text_or_null(row->role),
		[OUT_APPLICATION] = text_or_null(row->application),
		[OUT_SUMMARY] = {row->summary},
		[OUT_TABLE] = {ObjectIdGetDatum(row->relid)},
		[OUT_ADDED] = {Int64GetDatum(row->added), row->added < 0},
		[OUT_REMOVED] = {Int64GetDatum(row->removed), row->removed < 0},
		[OUT_MESSAGE] = text_or_null(row->message)
	};
	Datum		values[OUT_COLUMNS];
	bool		nulls[OUT_COLUMNS];
	LakeBuffer	key = log_buffer();
	HeapTuple	tuple;

	for (int i = 0; i < OUT_COLUMNS; i++)
	{
		values[i] = columns[i].value;
		nulls[i] = columns[i].isnull;
	}
	tuple = heap_form_tuple(self->result->setDesc, values, nulls);
	buffer_append_big_endian(&key, row->time - MIN_TIMESTAMP, sizeof row->time);
	buffer_append_big_endian(&key, row->id, sizeof row->id);
	buffer_append_big_endian(&key, row->relid, sizeof row->relid);
	record_sorter_add(self->sorter, buffer_bytes(&key),
					  (LakeBytes) {(const uint8 *) tuple->t_data, tuple->t_len});
}

static void
return_rows(const Listing *self)
{
	LakeBytes	key;
	LakeBytes	payload;

	while (record_sorter_next(self->sorter, &key, &payload))
	{
		HeapTupleData tuple = {payload.len};

		CHECK_FOR_INTERRUPTS();
		tuple.t_data = memcpy(palloc(payload.len), payload.data, payload.len);
		tuplestore_puttuple(self->result->setResult, &tuple);
		pfree(tuple.t_data);
	}
	record_sorter_destroy(self->sorter);
}

/* Appends a member to the text of a JSON object that has been opened, unless the value is empty. */
static void
append_member(StringInfo object, const char *key, const char *value)
{
	if (value == NULL || value[0] == '\0')
		return;
	appendStringInfoString(object, object->len > 1 ? "," : "");
	escape_json(object, key);
	appendStringInfoChar(object, ':');
	escape_json(object, value);
}

static StringInfo
begin_object(void)
{
	StringInfo	object = makeStringInfo();

	appendStringInfoChar(object, '{');
	return object;
}

static Datum
end_object(StringInfo object)
{
	appendStringInfoChar(object, '}');
	return DirectFunctionCall1(jsonb_in, CStringGetDatum(object->data));
}

/* ---- ordinary tables ---- */

/* Sets the summary of a row to the entries that a commit to a lake table would have. */
static void
describe_author(Listing *self, ListedRow *row)
{
	LakeBuffer	author = log_buffer();

	log_append_bytes(&author, text_as_bytes(row->role));
	log_append_bytes(&author, text_as_bytes(row->application));
	log_append_bytes(&author, text_as_bytes(row->message));
	if (author.len != self->last_author.len ||
		memcmp(author.data, self->last_author.data, author.len) != 0)
	{
		StringInfo	object = begin_object();
		Datum		summary;

		append_member(object, SUMMARY_USER, row->role);
		append_member(object, SUMMARY_APPLICATION, row->application);
		append_member(object, SUMMARY_MESSAGE, row->message);
		summary = end_object(object);
		self->last_author.len = self->last_summary.len = 0;
		buffer_append(&self->last_author, author.data, author.len);
		buffer_append(&self->last_summary, DatumGetPointer(summary),
					  VARSIZE(DatumGetPointer(summary)));
	}
	row->summary = PointerGetDatum(self->last_summary.data);
}

/* Lists a summary for the Listing arg. */
static void
list_summary(const LogSummary *summary, void *arg)
{
	Listing    *self = arg;
	MemoryContext caller = MemoryContextSwitchTo(summary->has_version ?
												 self->context : CurrentMemoryContext);
	TransactionDetails details = transaction_details_read(summary->details);
	ListedRow	row = {
		summary->xid, summary->time, log_text(summary->role), details.application, details.message,
		.relid = summary->source, .added = summary->added, .removed = summary->removed
	};

	if (details.lake_time_ms != 0)
	{
		Link	   *link = hash_search(self->links, &summary->xid, HASH_ENTER, NULL);

		link->lake_time_ms = details.lake_time_ms;
		link->time = summary->time;
	}
	if (summary->has_version)
		self->removals = lappend_copy(self->removals, row);
	else
	{
		describe_author(self, &row);
		add_row(self, &row);
	}
	MemoryContextSwitchTo(caller);
}

/* lake_try callback: adds the rows that only the mirror has to the ListedRow arg. */
static void
count_removal(void *arg)
{
	ListedRow  *row = arg;
	SourceHistory *history = source_history_open(row->relid);

	source_history_begin(history, row->time - 1);
	foreach_ptr(const LogEntry, event, history->versions)
	{
		int64		count = event->xid == row->id ? removed_rows_count(history, event) : 0;

		row->removed = count < 0 || row->removed < 0 ? -1 : row->removed + count;
	}
}

/* Returns the KeptHistories of those tables that the user may read.  Reports what they lack. */
static List *
find_histories(const Listing *self, const List *relids)
{
	List	   *histories = NIL;
	int			short_count = 0;
	int			hidden_count = 0;
	const KeptHistory *example = NULL;

	foreach_oid(relid, relids)
	{
		const KeptHistory *history;

		if (!replica_table.has_history(relid))
			continue;
		hidden_count += !source_history_may_read(relid);
		if (!source_history_may_read(relid))
			continue;
		if ((history = source_history_if_running(relid)) == NULL)
		{
			ereport(NOTICE,
					errmsg("omitting table \"%s\", whose history must begin again",
						   get_rel_name(relid)));
			continue;
		}
		histories = lappend(histories, unconstify(KeptHistory *, history));
		if (self->selection.since != DT_NOBEGIN &&
			log_find_start(history).time > self->selection.since &&
			short_count++ == 0)
			example = history;
	}
	if (hidden_count > 0)
		ereport(NOTICE,
				errmsg_plural("omitting %d ordinary table whose history you may not read",
							  "omitting %d ordinary tables whose history you may not read",
							  hidden_count, hidden_count));
	if (example != NULL)
		ereport(NOTICE,
				errmsg_plural("history of %d table begins later than that",
							  "histories of %d tables begin later than that", short_count,
							  short_count),
				errhint("The view lake.mirrors shows when, as for table \"%s\".",
						get_rel_name(example->source)));
	return histories;
}

static void
list_ordinary_tables(Listing *self, const List *relids)
{
	SummaryFilter filter = {self->selection.since, self->selection.until, self->role};

	log_visit_summaries(find_histories(self, relids), &filter,
						&(LogVisitor) {.summary = list_summary, .arg = self});
	foreach_ptr(ListedRow, row, self->removals)
	{
		/* A later obstacle hides only the number. */
		ErrorData  *error = lake_try(count_removal, row);

		if (error != NULL && error->sqlerrcode != ERRCODE_UNDEFINED_OBJECT)
			ReThrowError(error);
		if (error != NULL)
			row->removed = -1;
		describe_author(self, row);
		add_row(self, row);
	}
}

/* ---- lake tables ---- */

static const char *
text_from_lake(const char *text)
{
	return text == NULL ? NULL : name_from_lake(text);
}

/* Sets the counts and the summary of a row.  Of several snapshots, the last decides each entry. */
static void
describe_commit(ListedRow *row, const LakeCommit *commit, bool shows_partitions)
{
	StringInfo	object = begin_object();

	for (const PathCommit *part = commit->first; part <= commit->last; part++)
	{
		ChangeCounts counts;

		snapshot_count_changes(&part->info, &counts);
		if (counts.rows_added < 0 || row->added < 0 ||
			pg_add_s64_overflow(row->added, counts.rows_added, &row->added))
			row->added = -1;
		if (counts.rows_removed < 0 || row->removed < 0 ||
			pg_add_s64_overflow(row->removed, counts.rows_removed, &row->removed))
			row->removed = -1;
		for (int i = 0; i < part->info.summary_count; i++)
		{
			const KeyValue *entry = &part->info.summary[i];

			if (snapshot_summary_is_visible(entry->key, shows_partitions))
				append_member(object, name_from_lake(entry->key), text_from_lake(entry->value));
		}
	}
	row->summary = end_object(object);
}

static void
list_commit(const Listing *self, const LakeRelation *relation, const LakeCommit *commit,
			bool shows_partitions)
{
	const SnapshotInfo *info = &commit->last->info;
	const Link *link = hash_search(self->links, &commit->xid, HASH_FIND, NULL);
	const char *application = snapshot_summary_value(info, SUMMARY_APPLICATION);
	ListedRow	row = {
		commit->id, DatumGetTimestampTz(inspect_snapshot_time(commit->time_ms, info->id)),
		text_from_lake(snapshot_author(info)),
		text_from_lake(application != NULL ?
					   application : snapshot_summary_value(info, "app-name")),
		text_from_lake(snapshot_summary_value(info, SUMMARY_MESSAGE)), .relid = relation->relid
	};

	if (link != NULL && link->lake_time_ms == commit->time_ms)
	{
		row.id = link->xid;
		row.time = link->time;
	}
	if (row.time <= self->selection.since || row.time > self->selection.until ||
		(self->role != NULL && !strings_equal(row.role, self->role)))
		return;
	describe_commit(&row, commit, shows_partitions);
	add_row(self, &row);
}

static void
list_lake_table(const Listing *self, Oid relid)
{
	HistoryPeriod period = {
		timestamp_to_unix_ms(self->selection.since) - 1, timestamp_to_unix_ms(self->selection.until)
	};
	const LakeRelation *relation = lake_commits_open(relid);
	bool		shows_partitions = relation != NULL &&
		privilege_reads_partitions(relation, GetUserId());

	if (relation == NULL)
		return;
	foreach_ptr(const LakeCommit, commit, lake_commits_list(relation, period))
		list_commit(self, relation, commit, shows_partitions);
}

/* lake.transactions() */
Datum
lakefdw_transactions(PG_FUNCTION_ARGS)
{
	HASHCTL		control = {.keysize = sizeof(int64), .entrysize = sizeof(Link)};
	Listing		self = {selection_filter(fcinfo), .result = (ReturnSetInfo *) fcinfo->resultinfo};
	MemoryContext scratch;
	List	   *relids;

	extension_check_version();
	arguments_require(fcinfo, 1);
	schema_check_usage(PG_GETARG_OID(0));
	InitMaterializedSRF(fcinfo, 0);
	self.role = text_from_lake(self.selection.role);
	self.context = control.hcxt = CurrentMemoryContext;
	self.sorter = record_sorter_create(lake_current_arena(), (Size) work_mem * 1024);
	self.links = hash_create("linked commits", 16, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	self.last_author = log_buffer();
	self.last_summary = log_buffer();
	relids = schema_lock_relations(PG_GETARG_OID(0), AccessShareLock);
	list_ordinary_tables(&self, relids);
	scratch = AllocSetContextCreate(self.context, "lake commits", ALLOCSET_DEFAULT_SIZES);
	foreach_oid(relid, relids)
	{
		MemoryContextSwitchTo(scratch);
		list_lake_table(&self, relid);
		MemoryContextSwitchTo(self.context);
		MemoryContextReset(scratch);
	}
	return_rows(&self);
	return (Datum) 0;
}
