/*
 * Metadata tables that need only the table metadata file: lake.snapshots(),
 * history(), refs(), metadata_log_entries() and properties().
 *
 * The names, order and meaning of the columns follow Iceberg's metadata
 * tables.
 */
#include "postgres.h"

#include "common/fe_memutils.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/jsonb.h"
#include "utils/tuplestore.h"

#include "base/sort.h"
#include "base/text.h"
#include "iceberg/metadata/table_history.h"
#include "pg/datum/json_scalar.h"
#include "pg/functions/arguments.h"
#include "pg/relation/history_events.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/graph/history_label.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_snapshots);
PG_FUNCTION_INFO_V1(lakefdw_history);
PG_FUNCTION_INFO_V1(lakefdw_refs);
PG_FUNCTION_INFO_V1(lakefdw_metadata_log_entries);
PG_FUNCTION_INFO_V1(lakefdw_properties);

#define MAX_COLUMNS 8

/* Maximum number of summary entries that fit in one allocation */
#define MAX_SUMMARY ((int) (MaxAllocSize / sizeof(JsonbPair)))

/* A result row, filled in from left to right */
typedef struct Row
{
	ReturnSetInfo *result;
	MemoryContext context;		/* reset after each row */
	MemoryContext caller;
	LakeErrorContext error_context;
	int			column;
	Datum		values[MAX_COLUMNS];
	bool		nulls[MAX_COLUMNS];
} Row;

/* Sets up the function's result set, its error context and the first row. */
static void
rows_begin(FunctionCallInfo fcinfo, Row *row, const char *action, const char *name)
{
	InitMaterializedSRF(fcinfo, 0);
	row->result = (ReturnSetInfo *) fcinfo->resultinfo;
	row->context = AllocSetContextCreate(CurrentMemoryContext, "lake row",
										 ALLOCSET_DEFAULT_SIZES);
	row->caller = CurrentMemoryContext;
	row->column = 0;
	lake_context_push(&row->error_context, action, name);
}

/* Restores the memory and error contexts, and returns the function's result. */
static Datum
rows_end(Row *row)
{
	MemoryContextSwitchTo(row->caller);
	lake_context_pop(&row->error_context);
	return (Datum) 0;
}

static void
put(Row *row, Datum value)
{
	row->values[row->column] = value;
	row->nulls[row->column++] = false;
}

static void
put_null(Row *row)
{
	row->values[row->column] = (Datum) 0;
	row->nulls[row->column++] = true;
}

static void
put_time(Row *row, int64 milliseconds, int64 snapshot_id)
{
	if (milliseconds == LAKE_UNKNOWN_TIME)
		put_null(row);
	else
		put(row, inspect_snapshot_time(milliseconds, snapshot_id));
}

static void
put_text(Row *row, const char *text)
{
	if (text == NULL)
		put_null(row);
	else
		put(row, inspect_text(text));
}

/* Adds a bigint column, which is NULL if the value is negative. */
static void
put_optional(Row *row, int64 value)
{
	if (value < 0)
		put_null(row);
	else
		put(row, Int64GetDatum(value));
}

/* Stores the completed row and frees its values. */
static void
row_end(Row *row)
{
	Assert(row->column == row->result->setDesc->natts);
	tuplestore_putvalues(row->result->setResult, row->result->setDesc,
						 row->values, row->nulls);
	row->column = 0;
	MemoryContextReset(row->context);
	CHECK_FOR_INTERRUPTS();
}

/* ---- snapshots ---- */

/*
 * State for converting summaries to jsonb, which requires sorted keys.
 *
 * Snapshots from the same writer tend to have the same keys in the same
 * order, so we try the previous summary's permutation first.  Sorting every
 * summary would take a fifth of the total time.
 */
typedef struct SummaryWriter
{
	MemoryContext context;		/* holds the arrays */
	int			capacity;
	int			count;			/* number of valid entries in positions[] */
	int		   *positions;
	JsonbPair  *pairs;
} SummaryWriter;

/* Enlarges the arrays to hold count entries, if necessary. */
static void
reserve_pairs(SummaryWriter *writer, int count)
{
	if (count <= writer->capacity)
		return;
	if (count > MAX_SUMMARY)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("number of snapshot summary entries (%d) exceeds the maximum allowed (%d)",
					   count, MAX_SUMMARY));
	writer->count = 0;
	writer->capacity = 0;
	writer->positions = MemoryContextAlloc(writer->context, sizeof(int) * count);
	writer->pairs = MemoryContextAlloc(writer->context,
									   sizeof(JsonbPair) * count);
	writer->capacity = count;
}

static void
set_string(JsonbValue *value, const char *text)
{
	const char *converted = text == NULL ? NULL : name_from_lake(text);

	value->type = converted == NULL ? jbvNull : jbvString;
	if (converted == NULL)
		return;
	value->val.string.val = unconstify(char *, converted);
	value->val.string.len = (int) strlen(converted);
}

/* qsort comparator that keeps duplicate keys in their original order. */
static int
compare_pairs(const void *a, const void *b)
{
	const JsonbPair *x = a;
	const JsonbPair *y = b;
	int			result = json_compare_keys(&x->key, &y->key);

	return result != 0 ? result : (x->order > y->order) - (x->order < y->order);
}

static bool
is_sorted(const JsonbPair *pairs, int count)
{
	for (int i = 1; i < count; i++)
	{
		if (json_compare_keys(&pairs[i - 1].key, &pairs[i].key) >= 0)
			return false;
	}
	return true;
}

/*
 * Sorts the pairs, remember the permutation, and keeps only the last of any
 * duplicate keys.  Returns the number of remaining pairs.
 */
static int
sort_pairs(SummaryWriter *writer, int count)
{
	JsonbPair  *pairs = writer->pairs;
	int			kept = 0;

	lake_sort(pairs, count, sizeof(JsonbPair), compare_pairs);
	for (int i = 0; i < count; i++)
		writer->positions[pairs[i].order] = i;
	for (int i = 0; i < count; i++)
	{
		if (i + 1 < count && json_compare_keys(&pairs[i].key, &pairs[i + 1].key) == 0)
			continue;
		pairs[kept++] = pairs[i];
	}
	return kept;
}

/* Returns a snapshot's summary as a jsonb object. */
static Datum
summary_json(SummaryWriter *writer, const SnapshotInfo *info)
{
	int			count = info->summary_count;
	bool		reuse_order;
	JsonbValue	object;

	reserve_pairs(writer, count);
	reuse_order = count == writer->count;
	for (int i = 0; i < count; i++)
	{
		JsonbPair  *pair = &writer->pairs[reuse_order ? writer->positions[i] : i];

		set_string(&pair->key, info->summary[i].key);
		set_string(&pair->value, info->summary[i].value);
		pair->order = i;
	}
	writer->count = count;
	if (!reuse_order || !is_sorted(writer->pairs, count))
		count = sort_pairs(writer, count);
	object.type = jbvObject;
	object.val.object.nPairs = count;
	object.val.object.pairs = writer->pairs;
	return JsonbPGetDatum(JsonbValueToJsonb(&object));
}

/* A copy without the summary entries that would disclose column values. */
static const SnapshotInfo *
visible_summary(const SnapshotInfo *info, bool shows_partitions)
{
	SnapshotInfo *copy = palloc(sizeof *copy);
	KeyValue   *summary = palloc(sizeof *summary * info->summary_count);
	int			count = 0;

	for (int i = 0; i < info->summary_count; i++)
	{
		if (snapshot_summary_is_visible(info->summary[i].key, shows_partitions))
			summary[count++] = info->summary[i];
	}
	*copy = *info;
	copy->summary = summary;
	copy->summary_count = count;
	return copy;
}

/* Returns all of a table's history, with a warning if its beginning is damaged. */
static const HistoryView *
whole_history(const LakeRelation *relation)
{
	if (table_segments(lake_current_arena(), relation->table, relation->store,
					   PG_INT64_MIN).has_lost_pages)
		ereport(WARNING,
				errmsg("omitting the oldest history of foreign table \"%s\" because its index is missing or damaged",
					   relation->name),
				errhint("Restore the files history-*.index, or discard that history with lake.expire_snapshots()."));
	return relation_history(relation, WHOLE_HISTORY);
}

/* Return one row per snapshot. */
Datum
lakefdw_snapshots(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	bool		shows_partitions = privilege_reads_partitions(relation,
															  GetUserId());
	SummaryWriter writer = {.context = CurrentMemoryContext};
	SnapshotIterator *iterator;
	Row			row;

	rows_begin(fcinfo, &row, "reading snapshots of", relation->name);
	iterator = view_snapshots(lake_current_arena(), whole_history(relation));
	MemoryContextSwitchTo(row.context);
	for (;;)
	{
		const SnapshotInfo *info =
			snapshot_iterator_next(iterator, lake_arena_of(row.context));

		if (info == NULL)
			break;
		info = visible_summary(info, shows_partitions);
		put_time(&row, info->timestamp_ms, info->id);
		put(&row, Int64GetDatum(info->id));
		if (info->has_parent)
			put(&row, Int64GetDatum(info->parent_id));
		else
			put_null(&row);
		put_text(&row, info->operation);
		put_text(&row, info->manifest_list);
		/* As in Iceberg Java, a summary without an operation is NULL. */
		if (info->operation == NULL)
			put_null(&row);
		else
			put(&row, summary_json(&writer, info));
		row_end(&row);
	}
	return rows_end(&row);
}

/* ---- history ---- */

/* What lake.history() shows of a snapshot's summary.  Any string may be NULL. */
typedef struct Authorship
{
	const char *operation;
	const char *detail;
	const char *user;
	const char *message;
} Authorship;

/* There can be half a million of these, so a whole SnapshotInfo would be too large. */
typedef struct ListedSnapshot
{
	int64		id;
	int64		parent_id;
	int64		timestamp_ms;
	const Authorship *author;
	bool		has_parent;
	bool		is_ancestor;	/* of the current snapshot, or that itself */
	bool		is_listed;		/* has it been current before? */
} ListedSnapshot;

/* The snapshots that the entries of the log refer to, sorted by id */
typedef LAKE_ARRAY(ListedSnapshot) History;

COMPARE_BY_NUMBER(compare_listed, ListedSnapshot, id);

static ListedSnapshot *
find_listed(const History *history, int64 id)
{
	size_t		at = LOWER_BOUND(size_t, i, history->count, history->items[i].id < id);

	return at < history->count && history->items[at].id == id ? &history->items[at] : NULL;
}

static const char *
share_text(const char *text, const char *previous)
{
	return strings_equal(text, previous) ? previous : text_copy_or_null(lake_current_arena(), text);
}

/* Neighbors tend to have the same authorship, so the result shares what it can with previous. */
static const Authorship *
read_author(LakeArena *scratch, const SnapshotInfo *info, const Authorship *previous)
{
	Authorship	author = {
		share_text(info->label != NULL ? info->label : info->operation, previous->operation),
		share_text(history_origin_text(scratch, info), previous->detail),
		share_text(snapshot_author(info), previous->user),
		share_text(snapshot_summary_value(info, SUMMARY_MESSAGE), previous->message)
	};

	if (memcmp(&author, previous, sizeof author) == 0)
		return previous;
	return memcpy(palloc(sizeof author), &author, sizeof author);
}

static History
read_history(const HistoryView *view, int64 current_id)
{
	static const Authorship anonymous = {0};
	LakeArena  *work = lake_arena_create(lake_current_arena(), "lake history");
	LakeArena  *scratch = lake_arena_create(work, "lake snapshot");
	SnapshotIterator *iterator = view_snapshots(work, view);
	History		history = {.arena = lake_current_arena()};
	const Authorship *author = &anonymous;
	const SnapshotInfo *info;
	ListedSnapshot *next;

	while ((info = snapshot_iterator_next(iterator, scratch)) != NULL)
	{
		author = read_author(scratch, info, author);
		lake_array_append(&history, (ListedSnapshot) {
			info->id, info->parent_id, info->timestamp_ms, author, info->has_parent
		});
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(work);
	lake_sort(history.items, history.count, sizeof *history.items, compare_listed);

	/* Stop at a visited snapshot, in case the parent links form a cycle. */
	next = current_id == -1 ? NULL : find_listed(&history, current_id);
	while (next != NULL && !next->is_ancestor)
	{
		next->is_ancestor = true;
		next = next->has_parent ? find_listed(&history, next->parent_id) : NULL;
	}
	return history;
}

static void
put_action(Row *row, const HistoryEvent *event)
{
	put_text(row, event->operation);
	put_text(row, event->detail);
	put_text(row, event->user);
	put_text(row, event->message);
	row_end(row);
}

/* Adds the row of an event that has made no snapshot current. */
static void
put_event(Row *row, const HistoryEvent *event)
{
	put_time(row, event->timestamp_ms, event->current_id);
	put_null(row);
	put_null(row);
	put_null(row);
	put_action(row, event);
}

/* Adds the row of a log entry.  cause is the event that has led to it, or NULL. */
static void
put_entry(Row *row, const History *history, const SnapshotLogEntry *entry, int64 previous_ms,
		  const HistoryEvent *cause)
{
	ListedSnapshot *info = find_listed(history, entry->snapshot_id);
	const Authorship *author = info == NULL ? &(Authorship) {0} : info->author;
	HistoryEvent commit = {
		.operation = author->operation, .detail = author->detail, .user = author->user,
		.message = author->message
	};

	/*
	 * Another engine's rollback must not be attributed to the snapshot's
	 * author.
	 */
	if (info != NULL && (info->is_listed || (info->timestamp_ms < previous_ms &&
											 info->timestamp_ms != entry->timestamp_ms)))
		commit = (HistoryEvent) {.operation = "rollback"};
	if (info != NULL)
		info->is_listed = true;
	put_time(row, entry->timestamp_ms, entry->snapshot_id);
	put(row, Int64GetDatum(entry->snapshot_id));
	if (info != NULL && info->has_parent)
		put(row, Int64GetDatum(info->parent_id));
	else
		put_null(row);
	put(row, BoolGetDatum(info != NULL && info->is_ancestor));
	put_action(row, cause != NULL ? cause : &commit);
}

/*
 * Adds the events from *position on that are not later than an entry of the log.  Returns, instead
 * of adding it, the last one that has moved main if that explains the entry.
 */
static const HistoryEvent *
put_events_before(Row *row, HistoryEvents events, size_t *position, const SnapshotLogEntry *entry)
{
	const HistoryEvent *cause = NULL;
	size_t		end = *position;

	for (; end < events.count && events.items[end].timestamp_ms <= entry->timestamp_ms; end++)
	{
		if (events.items[end].current_id != -1)
			cause = events.items[end].current_id == entry->snapshot_id ? &events.items[end] : NULL;
	}
	for (; *position < end; (*position)++)
	{
		if (&events.items[*position] != cause)
			put_event(row, &events.items[*position]);
	}
	return cause;
}

/* Return one row per entry of the snapshot log, and one per other event. */
Datum
lakefdw_history(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	HistoryEvents events = history_events_list(relation->server, relation->table);
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const HistoryView *view;
	const SnapshotLogEntry *log;
	History		history;
	size_t		count;
	size_t		position = 0;
	Row			row;

	rows_begin(fcinfo, &row, "reading the history of", relation->name);
	view = whole_history(relation);
	history = read_history(view, inspect_current_id(relation->table));
	log = view_log(arena, view, &count);
	MemoryContextSwitchTo(row.context);
	for (size_t i = 0; i < count; i++)
	{
		if (log[i].snapshot_id != -1)
			put_entry(&row, &history, &log[i], i == 0 ? PG_INT64_MIN : log[i - 1].timestamp_ms,
					  put_events_before(&row, events, &position, &log[i]));
	}
	while (position < events.count)
		put_event(&row, &events.items[position++]);
	return rows_end(&row);
}

/* ---- refs ---- */

/* Return one row per branch or tag. */
Datum
lakefdw_refs(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	const SnapshotRef *refs;
	size_t		count;
	Row			row;

	rows_begin(fcinfo, &row, "reading refs of", relation->name);
	refs = relation->table->format->history->refs(lake_arena_of(CurrentMemoryContext),
												  relation->table, &count);
	MemoryContextSwitchTo(row.context);
	for (size_t i = 0; i < count; i++)
	{
		put_text(&row, refs[i].name);
		put_text(&row, refs[i].is_tag ? "TAG" : "BRANCH");
		put(&row, Int64GetDatum(refs[i].snapshot_id));
		put_optional(&row, refs[i].max_ref_age_ms);
		if (refs[i].min_snapshots_to_keep < 0)
			put_null(&row);
		else
			put(&row, Int32GetDatum(refs[i].min_snapshots_to_keep));
		put_optional(&row, refs[i].max_snapshot_age_ms);
		row_end(&row);
	}
	return rows_end(&row);
}

/* ---- metadata_log_entries ---- */

/* Adds the row of a metadata file; latest is its current snapshot, if any. */
static void
put_metadata_file(Row *row, const MetadataLogEntry *entry,
				  const SnapshotLogEntry *latest,
				  const SnapshotIndex *index)
{
	const SnapshotInfo *info = latest == NULL ? NULL :
		snapshot_index_find(index, latest->snapshot_id);

	put(row, inspect_file_time(entry->timestamp_ms, entry->file));
	put_text(row, entry->file);
	if (latest == NULL)
		put_null(row);
	else
		put(row, Int64GetDatum(latest->snapshot_id));
	if (info == NULL || info->schema_id < 0)
		put_null(row);
	else
		put(row, Int32GetDatum(info->schema_id));
	if (info == NULL)
		put_null(row);
	else
		put(row, Int64GetDatum(info->sequence_number));
	row_end(row);
}

/* Return the metadata log, followed by the current metadata file. */
Datum
lakefdw_metadata_log_entries(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	const LakeTable *table = relation->table;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	MetadataLogEntry newest;
	const SnapshotIndex *index;
	const MetadataLogEntry *files;
	const SnapshotLogEntry *timeline;
	size_t		file_count;
	size_t		time_count;
	Row			row;

	require_iceberg(fcinfo, table->format);
	rows_begin(fcinfo, &row, "reading the metadata log of", relation->name);
	timeline = table_timeline(arena, table, relation->store, &time_count);
	files = iceberg_metadata_log(arena, table, &file_count);
	index = table_snapshot_index(arena, table, relation->store);
	newest.timestamp_ms = iceberg_last_updated_ms(table);
	newest.file = table->metadata_location;
	MemoryContextSwitchTo(row.context);
	for (size_t i = 0; i <= file_count; i++)
	{
		const MetadataLogEntry *entry = i < file_count ? &files[i] :
			&newest;

		put_metadata_file(&row, entry,
						  timeline_entry_at(timeline, time_count,
											entry->timestamp_ms), index);
	}
	return rows_end(&row);
}

/* ---- properties ---- */

/* Return one row per table property. */
Datum
lakefdw_properties(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	const LakeTable *table = relation->table;
	const LakeBitmap *readable = privilege_readable_fields(relation, GetUserId());
	const KeyValue *pairs;
	int			count;
	Row			row;

	rows_begin(fcinfo, &row, "reading properties of", relation->name);
	pairs = table->format->properties->list(lake_arena_of(CurrentMemoryContext),
											table, &count);
	MemoryContextSwitchTo(row.context);
	for (int i = 0; i < count; i++)
	{
		int			field_id;

		if (sscanf(pairs[i].key, PROPERTY_FILL_VALUE, &field_id) == 1 &&
			!privilege_has_field(readable, field_id))
			continue;
		put_text(&row, pairs[i].key);
		put_text(&row, pairs[i].value);
		row_end(&row);
	}
	return rows_end(&row);
}
