/*
 * The filters that a snapshot's summary keeps for later conflict checks.
 *
 * The value is a JSON array with one [flags, filter] for each statement.  The flags are
 * "u" for an update, "m" for merge-on-read and "s" for serializable isolation.  A filter
 * is [operator, filter...] or [operator, field id, value...].  Values are hexadecimal
 * column bounds, so they survive a type promotion.  Strings may have single quotes, which need
 * no escaping in the metadata file that repeats them for every UPDATE and DELETE.
 *
 * A normalized filter has no NOT.  Replacing any part by "true" therefore only adds
 * conflicts, and we do that with whatever cannot be written or read.
 *
 * A summary outlives the rows that its commit has erased, in earlier metadata files and in a Delta
 * log.  So only the start of a string is recorded, and its condition is widened to a range.
 * The same goes for a long number that a condition names exactly, such as a telephone number.
 */
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "data/conflict/recorded_reads.h"
#include "data/read/task_reader.h"
#include "table/history.h"
#include "table/lineage/lineage.h"

#define MAX_DEPTH	8

/* How many characters of a string, or bytes of a binary value, may be recorded */
#define MAX_PREFIX	4

/* A number from LONG_NUMBER on keeps only the leading digits that are less than PREFIX_NUMBER. */
#define LONG_NUMBER		10000000
#define PREFIX_NUMBER	10000

static const char *const op_names[] = {
	[PREDICATE_TRUE] = "true",[PREDICATE_FALSE] = "false",[PREDICATE_AND] = "and",[PREDICATE_OR] =
	"or",
	[PREDICATE_IS_NULL] = "is-null",[PREDICATE_NOT_NULL] = "not-null",[PREDICATE_EQ] = "eq",
	[PREDICATE_NE] = "not-eq",[PREDICATE_LT] = "lt",[PREDICATE_LE] = "lt-eq",[PREDICATE_GT] = "gt",
	[PREDICATE_GE] = "gt-eq",[PREDICATE_IN] = "in",[PREDICATE_NOT_IN] = "not-in"
};

#define OP_COUNT (sizeof op_names / sizeof *op_names)

/* ---- writing ---- */

/* Appends a leaf with count values, or stops once out exceeds max_size. */
static void
append_values(LakeBuffer *out, const Predicate *leaf, PredicateOp op, const LakeValue *values,
			  int count, size_t max_size)
{
	buffer_printf(out, "['%s',%d", op_names[op], leaf->field_id);
	for (int i = 0; i < count && out->len <= max_size; i++)
	{
		LakeBytes	bound = lake_value_to_bound(out->arena, leaf->type, &values[i]);

		buffer_append_text(out, ",'");
		for (size_t j = 0; j < bound.len && out->len <= max_size; j++)
			buffer_printf(out, "%02x", bound.data[j]);
		buffer_append_byte(out, '\'');
	}
	buffer_append_byte(out, ']');
}

/* Returns a value of a leaf that selects by an exact number, unscaled, or else 0. */
static LakeInt128
exact_number(const Predicate *leaf, int index)
{
	if (leaf->op >= PREDICATE_LT && leaf->op <= PREDICATE_GE)
		return 0;
	if (leaf->type->kind == LAKE_DECIMAL)
		return leaf->values[index].decimal;
	return leaf->type->kind == LAKE_INT || leaf->type->kind == LAKE_LONG ?
		leaf->values[index].i : 0;
}

/* Sets *limit to the least or the greatest number with the same leading digits as a long one. */
static void
widen_number(const LakeType *type, LakeInt128 number, bool is_upper, LakeValue *limit)
{
	LakeInt128	unit = 1;

	while (number / unit >= PREFIX_NUMBER)
		unit *= 10;
	number = number / unit * unit + (is_upper ? unit - 1 : 0);
	if (type->kind == LAKE_DECIMAL)
		*limit = (LakeValue) {.decimal = number};
	else
	{
		int64_t		greatest = type->kind == LAKE_INT ? INT32_MAX : INT64_MAX;

		*limit = (LakeValue) {.i = number > greatest ? greatest : (int64_t) number};
	}
}

/* May all values of a leaf be recorded in full? */
static bool
has_short_values(const Predicate *leaf)
{
	for (int i = 0; i < leaf->value_count; i++)
	{
		LakeBytes	value = leaf->values[i].bytes;

		if ((leaf->type->kind == LAKE_STRING && text_code_points(value) > MAX_PREFIX) ||
			(leaf->type->kind == LAKE_BINARY && value.len > MAX_PREFIX) ||
			exact_number(leaf, i) >= LONG_NUMBER)
			return false;
	}
	return true;
}

/* Appends a condition that admits at least all values up to one of a leaf, or all from it on. */
static void
append_limit(LakeBuffer *out, const Predicate *leaf, int index, bool is_upper, size_t max_size)
{
	LakeValue	value = leaf->values[index];
	LakeValue	limit;

	if (exact_number(leaf, index) >= LONG_NUMBER)
		widen_number(leaf->type, exact_number(leaf, index), is_upper, &value);
	if (lake_value_truncate_bound(out->arena, leaf->type, &value, MAX_PREFIX, is_upper, &limit))
		append_values(out, leaf, is_upper ? PREDICATE_LE : PREDICATE_GE, &limit, 1, max_size);
	else
		buffer_append_text(out, "['true']");
}

/* Likewise for the range between two values of a leaf. */
static void
append_range(LakeBuffer *out, const Predicate *leaf, int first, int last, size_t max_size)
{
	buffer_append_text(out, "['and',");
	append_limit(out, leaf, first, false, max_size);
	buffer_append_byte(out, ',');
	append_limit(out, leaf, last, true, max_size);
	buffer_append_byte(out, ']');
}

/* Appends a leaf, or a wider condition if its values are too long to record. */
static void
append_leaf(LakeBuffer *out, const Predicate *leaf, size_t max_size)
{
	if (has_short_values(leaf))
		append_values(out, leaf, leaf->op, leaf->values, leaf->value_count, max_size);
	else if (leaf->op == PREDICATE_LT || leaf->op == PREDICATE_LE)
		append_limit(out, leaf, 0, true, max_size);
	else if (leaf->op == PREDICATE_GT || leaf->op == PREDICATE_GE)
		append_limit(out, leaf, 0, false, max_size);
	else if (leaf->op == PREDICATE_EQ || leaf->op == PREDICATE_IN)
	{
		buffer_append_text(out, "['or'");
		for (int i = 0; i < leaf->value_count && out->len <= max_size; i++)
		{
			buffer_append_byte(out, ',');
			append_range(out, leaf, i, i, max_size);
		}
		buffer_append_byte(out, ']');
	}
	else
		buffer_append_text(out, "['true']");
}

/* If as_ranges is set, IN lists are reduced to their first and last values. */
static void
append_filter(LakeBuffer *out, const Predicate *filter, int depth, bool as_ranges, size_t max_size)
{
	if (filter == NULL || depth == MAX_DEPTH || filter->op >= OP_COUNT)
		buffer_append_text(out, "['true']");
	else if (filter->op == PREDICATE_IN && as_ranges)
		append_range(out, filter, 0, filter->value_count - 1, max_size);
	else if (filter->op >= PREDICATE_IS_NULL)
		append_leaf(out, filter, max_size);
	else
	{
		buffer_printf(out, "['%s'", op_names[filter->op]);
		for (int i = 0; i < filter->child_count && out->len <= max_size; i++)
		{
			buffer_append_byte(out, ',');
			append_filter(out, filter->children[i], depth + 1, as_ranges, max_size);
		}
		buffer_append_byte(out, ']');
	}
}

const char *
recorded_reads_encode(LakeArena *arena, const ChangeSet *changes, size_t max_size)
{
	/* The commit would have removed any row that had been added meanwhile. */
	if (changes->removes_all)
		return RECORDED_ANY_FILTER;
	for (int as_ranges = 0; as_ranges < 2; as_ranges++)
	{
		LakeBuffer	out;

		buffer_init(&out, arena);
		for (int i = 0; i < changes->read_count && out.len <= max_size; i++)
		{
			const ChangeRead *read = &changes->reads[i];

			if (read->filter != NULL && read->filter->op == PREDICATE_FALSE)
				continue;
			buffer_append_text(&out, out.len == 0 ? "[['" : ",['");
			if (read->is_update)
				buffer_append_byte(&out, 'u');
			if (!read->is_rewrite && !read->is_truncate)
				buffer_append_byte(&out, 'm');
			if (read->isolation == CHANGE_SERIALIZABLE)
				buffer_append_byte(&out, 's');
			buffer_append_text(&out, "',");
			append_filter(&out, read->filter, 0, as_ranges, max_size);
			buffer_append_byte(&out, ']');
		}
		if (out.len == 0)
			return NULL;
		if (out.len < max_size)
			return lake_printf(arena, "%.*s]", (int) out.len, (const char *) out.data);
	}
	return RECORDED_ANY_FILTER;
}

/* ---- reading ---- */

#define WHAT "summary entry \"" SUMMARY_READS "\""

/* Returns an element of an array, or NULL if there are too few. */
static LakeJson *
element(LakeJson *array, size_t index)
{
	return index < json_array_count(array, WHAT) ? json_array_at(array, index) : NULL;
}

static Predicate *
parse_leaf(LakeArena *arena, const LakeSchema *schema, PredicateOp op, LakeJson *json)
{
	int64_t		id = json_int64(element(json, 1), WHAT);
	size_t		count = json_array_count(json, WHAT) - 2;
	LakeValue  *values = lake_alloc_array(arena, count + 1, sizeof *values);
	const LakeField *field = id != (int32_t) id ||
		lake_fields_find_member(schema->fields, schema->field_count, (int32_t) id) < 0 ? NULL :
		lake_schema_find_id(schema, (int32_t) id);
	bool		fits = field != NULL && value_form(field->type) != VALUE_NONE &&
		(op >= PREDICATE_IN || count == (op >= PREDICATE_EQ));

	for (size_t i = 0; fits && i < count; i++)
	{
		LakeBytes	digits = json_string(element(json, i + 2), WHAT);
		LakeBytes	bound;

		lake_check_interrupts();
		fits = text_parse_hex(arena, (const char *) digits.data, digits.len, &bound) &&
			lake_value_from_bound(field->type, bound, &values[i]);
	}
	return fits ? predicate_leaf(arena, op, field, values, (int) count) :
		predicate_constant(arena, true);
}

/* The parser limits the depth. */
static Predicate *
parse_filter(LakeArena *arena, const LakeSchema *schema, LakeJson *json)
{
	const char *name = (const char *) json_string(element(json, 0), WHAT).data;
	size_t		count = json_array_count(json, WHAT) - 1;
	PredicateOp op = OP_COUNT - 1;
	Predicate **children;

	lake_check_interrupts();
	while (op != PREDICATE_TRUE && (op_names[op] == NULL || strcmp(op_names[op], name) != 0))
		op--;
	if (op >= PREDICATE_IS_NULL)
		return parse_leaf(arena, schema, op, json);
	if (op != PREDICATE_AND && op != PREDICATE_OR)
		return predicate_constant(arena, op == PREDICATE_TRUE);
	children = lake_alloc_array(arena, count + 1, sizeof *children);
	for (size_t i = 0; i < count; i++)
		children[i] = parse_filter(arena, schema, element(json, i + 1));
	return predicate_combine(arena, op, children, (int) count);
}

static LakeJson *
parse_reads(LakeArena *arena, const char *text)
{
	char	   *json = lake_strdup(arena,
								   strlen(text) > RECORDED_MAX_SIZE ? RECORDED_ANY_FILTER : text);

	for (char *quote = strchr(json, '\''); quote != NULL; quote = strchr(quote, '\''))
		*quote = '"';
	return json_parse(arena, text_as_bytes(json), WHAT);
}

void
recorded_reads_decode(LakeArena *arena, const LakeSchema *schema, const char *text,
					  ChangeSet *changes)
{
	LakeJson   *list = parse_reads(arena, text);
	size_t		count = json_array_count(list, WHAT);
	ChangeRead *reads = lake_alloc_array(arena, count + 1, sizeof *reads);

	for (size_t i = 0; i < count; i++)
	{
		const char *flags = (const char *) json_string(element(element(list, i), 0), WHAT).data;

		reads[i].is_recorded = true;
		reads[i].is_update = strchr(flags, 'u') != NULL;
		reads[i].is_rewrite = strchr(flags, 'm') == NULL;
		reads[i].isolation = strchr(flags, 's') != NULL ? CHANGE_SERIALIZABLE : CHANGE_SNAPSHOT;
		reads[i].filter =
			predicate_normalize(arena, parse_filter(arena, schema, element(element(list, i), 1)));
		if (reads[i].filter->op == PREDICATE_TRUE)
			reads[i].filter = NULL;
	}
	changes->read_count = (int) count;
	changes->reads = reads;
}

/* ---- comparing two snapshots ---- */

/*
 * Does the current snapshot have a row that matches filter (normalized, or NULL for any)
 * in a file that the given one, which may be NULL, lacks?  Leaves working memory in arena.
 */
static bool
table_has_new_rows(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				   const LakeSnapshot *snapshot,
				   const Predicate *filter)
{
	const ChangePlan *plan = table_plan_changes(arena, table, store, snapshot,
												table->current_snapshot, filter);
	TaskReaderOptions options = {
		.store = store, .schema = table->schema, .schema_count = table->schema_count,
		.schemas = table->schemas,
		.predicate = filter, .name_mapping = table->name_mapping, .truncate_nanoseconds = true
	};
	TaskReader *reader = task_reader_create(arena, &options);
	LakeBatch	batch;

	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
		task_reader_declare(reader, plan->files[i].task, NULL);
	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		task_reader_advance(reader, plan->files[i].task);
		if (task_reader_next(reader, &batch))
			return true;
	}
	return false;
}

/* Does the current snapshot certainly have the rows of the other one's parent? */
static bool
is_unchanged(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const LakeSnapshot *snapshot)
{
	const LakeSnapshot *head = table->current_snapshot;
	SnapshotLineage lineage = table_lineage(arena, table, store, snapshot->parent_id,
											head == NULL ? -1 : head->id);
	const LakeSnapshot *parent = table_find_snapshot(arena, table, store, snapshot->parent_id);

	return (lineage.is_complete && lineage.count == 0) ||
		(parent != NULL && table_plan_changes(arena, table, store, parent, head,
											  NULL)->file_count == 0);
}

const char *
recorded_reads_compare(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					   const LakeSnapshot *snapshot, const char *text)
{
	LakeArena  *scratch = lake_arena_create(arena, "recorded reads");
	const char *format = NULL;
	ChangeSet	changes = {0};

	if (strcmp(text, RECORDED_ALL_ROWS) != 0)
		recorded_reads_decode(arena, table->schema, text, &changes);
	else if (!is_unchanged(scratch, table, store, snapshot))
		format =
			"Snapshot %lld depends on rows that were locked or read in a SERIALIZABLE transaction, and the table has changed since.";
	for (int i = 0; i < changes.read_count && format == NULL; i++)
	{
		if (changes.reads[i].isolation == CHANGE_SERIALIZABLE &&
			table_has_new_rows(scratch, table, store, snapshot, changes.reads[i].filter))
			format =
				"The table may have rows that the statements of snapshot %lld should have seen.";
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return format == NULL ? NULL : lake_printf(arena, format, (long long) snapshot->id);
}
