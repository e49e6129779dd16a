/*
 * Tests for scan planning with the manifest cache.  Plans of random tables
 * must match both uncached plans and an oracle that evaluates each entry
 * separately.  Other tests cover cache hits, invalidation, errors and
 * eviction.
 */
#include <math.h>

#include "base/bytes.h"
#include "base/cache.h"
#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "compute/predicate_project.h"
#include "compute/transform.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/metadata/partition_spec.h"
#include "table/format.h"
#include "table/task.h"
#include "types/type.h"
#include "types/value.h"
#include "iceberg_fixture.h"
#include "unit.h"

/* The cache also holds the Avro schemas of the manifest list and of the manifests. */
#define SCHEMAS 2

#define ENTRIES_MAX		140
#define MANIFESTS_MAX	4

static uint64_t random_state = 42;

static int
random_int(int count)
{
	random_state = random_state * 6364136223846793005u + 1442695040888963407u;
	return (int) ((random_state >> 33) % (unsigned) count);
}

/* ---- plans as text ---- */

static void
describe_task(LakeBuffer *out, const ScanTask *task)
{
	buffer_printf(out, "%s rows %lld size %lld seq %lld id %lld spec %d (",
				  task->path, (long long) task->record_count,
				  (long long) task->size, (long long) task->sequence_number,
				  (long long) task->first_row_id, task->spec->id);
	for (int i = 0; i < task->spec->field_count; i++)
	{
		if (task->partition[i].is_null)
			buffer_printf(out, "null ");
		else
			buffer_printf(out, "%lld ", (long long) task->partition[i].i);
	}
	buffer_printf(out, ")");
	for (int i = 0; i < task->delete_count; i++)
		buffer_printf(out, " %s/%d/%lld", task->deletes[i]->path,
					  (int) task->deletes[i]->kind,
					  (long long) task->deletes[i]->record_count);
	buffer_printf(out, "\n");
}

static const char *
describe(LakeArena *arena, const ScanPlan *plan)
{
	LakeBuffer	out;

	buffer_init(&out, arena);
	for (int i = 0; i < plan->task_count; i++)
		describe_task(&out, &plan->tasks[i]);
	buffer_printf(&out, "total %lld partition %lld bounds %lld deletes %lld "
				  "bytes %lld rows %lld deleted %lld equality %d",
				  (long long) plan->files_total,
				  (long long) plan->files_skipped_by_partition,
				  (long long) plan->files_skipped_by_bounds,
				  (long long) plan->delete_files,
				  (long long) plan->bytes_planned,
				  (long long) plan->rows_planned,
				  (long long) plan->rows_deleted, plan->has_equality_deletes);
	buffer_append_byte(&out, '\0');
	return (const char *) out.data;
}

/* Return the plan as text, or the error message.  "cache" may be NULL. */
static const char *
plan_text(LakeArena *arena, MemoryStore *memory, const LakeTable *table,
		  const Predicate *predicate, LakeCache *cache)
{
	LakeArena  *plan_arena = lake_arena_create(arena, "plan");
	const char *volatile text;
	LakeTry		try;

	memory->store.cache = cache;
	if (lake_try_begin(&try))
	{
		text = describe(arena,
						table_plan(plan_arena, table, &memory->store,
								   table->current_snapshot,
								   predicate));
		lake_try_end(&try);
	}
	else
		text = lake_strdup(arena, try.message);
	lake_arena_destroy(plan_arena);
	return text;
}

/* ---- random tables ---- */

static LakeBytes
random_bound(LakeArena *arena, int column, int value)
{
	static const char *const texts[] = {"a", "ab", "b", "ba", "c", "d"};

	if (column == 2)
		return fixture_text_bound(texts[value < 0 ? 0 : value % 6]);
	if (column == 3)
		return fixture_double_bound(arena, random_int(15) == 0 ? (double) NAN :
									value / 2.0);
	return fixture_int_bound(arena, value);
}

static void
random_statistics(LakeArena *arena, FixtureEntry *entry, int base)
{
	static const int columns[] = {0, 1, 1, 2, 3, 4};
	int			low = base + random_int(6);
	int			high = low + random_int(4) - (random_int(20) == 0 ? 5 : 0);

	entry->column = columns[random_int(6)];
	if (random_int(5) > 0)
		entry->value_count = random_int(6);
	if (random_int(5) > 0)
		entry->null_count = random_int(3) == 0 ? entry->value_count : random_int(3);
	if (entry->column == 3 && random_int(3) > 0)
		entry->nan_count = random_int(3);
	if (random_int(6) > 0)
		entry->lower = random_bound(arena, entry->column, low);
	if (random_int(6) > 0)
		entry->upper = random_bound(arena, entry->column, high);
}

static void
random_delete(LakeArena *arena, FixtureEntry *entry, int number)
{
	entry->content = 1 + random_int(2);
	entry->path = lake_printf(arena, "/lake/delete-%d.parquet", number);
	if (entry->content == 2)
		entry->equality_id = 1;
	else if (random_int(3) == 0)
		entry->referenced = lake_printf(arena, "/lake/data-%d.parquet",
										random_int(number + 1));
}

static void
random_entry(LakeArena *arena, FixtureEntry *entry, bool has_deletes,
			 int number, int base)
{
	*entry = (FixtureEntry)
	{
		FIXTURE_DATA(lake_printf(arena, "/lake/data-%d.parquet", number))
	};
	entry->status = random_int(12) == 0 ? 2 : random_int(2);
	if (entry->status == 0 || random_int(3) == 0)
		entry->sequence_number = random_int(6);
	if (random_int(8) > 0)
		entry->partition = random_int(3);
	entry->record_count = random_int(10) == 0 ? random_int(2) - 1 : 10 + random_int(90);
	if (random_int(8) == 0)
		entry->first_row_id = random_int(100000);
	if (has_deletes || random_int(60) == 0)
		random_delete(arena, entry, number);
	else
		random_statistics(arena, entry, base);
}

/*
 * Generate manifests of specs 0 to 4 and return their number.  Neighboring
 * entries have similar bounds, so that whole blocks can be pruned.
 */
static int
random_manifests(LakeArena *arena, FixtureManifest *manifests)
{
	int			count = 1 + random_int(MANIFESTS_MAX);
	int			number = 0;

	for (int i = 0; i < count; i++)
	{
		FixtureManifest *manifest = &manifests[i];
		bool		has_deletes = random_int(4) == 0;
		int			entry_count = random_int(3) == 0 ? random_int(ENTRIES_MAX) : random_int(8);
		FixtureEntry *entries = lake_alloc_array(arena,
												 (size_t) entry_count,
												 sizeof *entries);

		memset(manifest, 0, sizeof *manifest);
		manifest->spec_id = random_int(5);
		manifest->content = has_deletes;
		manifest->sequence_number = 1 + random_int(6);
		manifest->live_files = manifest->live_rows = NONE;
		manifest->first_row_id = random_int(2) == 0 ? NONE : 1000 * i;
		manifest->entry_count = entry_count;
		manifest->entries = entries;
		for (int j = 0; j < entry_count; j++)
			random_entry(arena, &entries[j], has_deletes, number++, j / 20);
	}
	return count;
}

static Predicate *
random_leaf(LakeArena *arena, const LakeTable *table)
{
	static const char *const names[] = {"a", "s", "d", "p"};
	static const char *const texts[] = {"a", "ab", "abc", "b", "c"};
	int			column = random_int(4);
	PredicateOp op = PREDICATE_IS_NULL + (unsigned) random_int(10);
	LakeValue	values[3];
	int			count = op <= PREDICATE_NOT_NULL ? 0 :
		op >= PREDICATE_IN ? 1 + random_int(3) : 1;

	memset(values, 0, sizeof values);
	for (int i = 0; i < count; i++)
	{
		if (column == 1)
			values[i].bytes = fixture_text_bound(texts[random_int(5)]);
		else if (column == 2)
			values[i].d = random_int(8) == 0 ? (double) NAN : random_int(12) / 2.0;
		else
			values[i].i = random_int(column == 3 ? 4 : 12);
	}
	return predicate_leaf(arena, op,
						  lake_schema_find_name(table->schema, names[column]),
						  values, count);
}

/* Return a random predicate, or sometimes NULL to select all rows. */
static const Predicate *
random_predicate(LakeArena *arena, const LakeTable *table)
{
	Predicate  *children[3];
	int			count = random_int(4);

	for (int i = 0; i < count; i++)
		children[i] = random_leaf(arena, table);
	if (count == 0)
		return NULL;
	return predicate_normalize(arena,
							   predicate_combine(arena, random_int(2) == 0 ?
												 PREDICATE_AND : PREDICATE_OR,
												 children, count));
}

/* ---- the oracle ---- */

typedef struct Tuple
{
	const LakePartitionSpec *spec;
	const LakeValue *values;
} Tuple;

static bool
tuple_bounds(void *arg, int32_t field_id, const LakeType *type,
			 LakeBounds *bounds)
{
	const Tuple *tuple = arg;

	for (int i = 0; i < tuple->spec->field_count; i++)
	{
		const LakeValue *value = &tuple->values[i];

		if (tuple->spec->fields[i].field_id != field_id)
			continue;
		CHECK_INT(type->kind, tuple->spec->fields[i].result_type->kind);
		memset(bounds, 0, sizeof *bounds);
		bounds->value_count = 1;
		bounds->null_count = value->is_null;
		bounds->has_lower = bounds->has_upper = !value->is_null;
		bounds->lower = bounds->upper = *value;
		return true;
	}
	return false;
}

/* Return 'p' if pruned by partition, 'b' if by bounds, or 't' for a task. */
static char
classify_entry(LakeArena *arena, ManifestReader *reader, const ManifestEntry *entry,
			   const Predicate *predicate)
{
	Tuple		tuple;
	const Predicate *projected;

	if (predicate == NULL)
		return 't';
	tuple.spec = manifest_reader_spec(reader);
	tuple.values = manifest_reader_partition(reader, arena);
	projected = predicate_project(arena, predicate, tuple.spec);
	if (!predicate_may_match(projected, tuple_bounds, &tuple))
		return 'p';
	return entry->record_count != 0 &&
		predicate_may_match(predicate, manifest_reader_bounds, reader) ?
		't' : 'b';
}

/* Return the result of classify_entry() for each data file, in order. */
static const char *
oracle(LakeArena *arena, MemoryStore *memory, const LakeTable *table,
	   const Predicate *predicate)
{
	static LakeType int_type = {.kind = LAKE_INT};
	static LakeType text_type = {.kind = LAKE_STRING};
	static LakeType double_type = {.kind = LAKE_DOUBLE};
	static const BoundsColumn columns[] = {
		{1, &int_type}, {2, &text_type}, {3, &double_type}, {4, &int_type}
	};
	LakeBuffer	out;
	size_t		count;
	const ManifestFile *manifests;

	buffer_init(&out, arena);
	memory->store.cache = NULL;
	manifests = manifest_list_read(arena, &memory->store,
								   table->current_snapshot, &count);
	for (size_t i = 0; i < count; i++)
	{
		ManifestReader *reader;
		ManifestEntry entry;

		if (manifests[i].has_deletes)
			continue;
		reader = manifest_reader_open(arena, arena, table, &memory->store,
									  &manifests[i], columns, 4);
		while (manifest_reader_next(reader, &entry))
		{
			if (entry.content == CONTENT_DATA)
				buffer_append_byte(&out, (uint8_t) classify_entry(arena, reader,
																  &entry, predicate));
		}
	}
	buffer_append_byte(&out, '\0');
	return (const char *) out.data;
}

static int
occurrences(const char *text, char c)
{
	int			count = 0;

	for (; *text != '\0'; text++)
		count += *text == c;
	return count;
}

/* Check the plan's task count and pruning counters against the oracle. */
static void
check_oracle(LakeArena *arena, MemoryStore *memory, const LakeTable *table,
			 const Predicate *predicate, const char *plan)
{
	const char *verdicts = oracle(arena, memory, table, predicate);
	const char *numbers = lake_printf(arena, "total %zu partition %d bounds %d ",
									  strlen(verdicts),
									  occurrences(verdicts, 'p'),
									  occurrences(verdicts, 'b'));

	CHECK_INT(occurrences(plan, '\n'), occurrences(verdicts, 't'));
	if (strstr(plan, numbers) == NULL)
		CHECK_STRING(plan, numbers);
}

static bool
is_plan(const char *text)
{
	return strstr(text, "total ") != NULL;
}

static void
plans_are_the_same_with_and_without_cache(LakeArena *arena)
{
	int			tasks = 0;
	int			hits = 0;
	int			errors = 0;

	for (int i = 0; i < 500; i++)
	{
		LakeArena  *inner = lake_arena_create(arena, "case");
		MemoryStore *memory = memory_store_create(inner);
		FixtureManifest manifests[MANIFESTS_MAX];
		int			count = random_manifests(inner, manifests);
		const LakeTable *table = fixture_table(memory, manifests, count);
		LakeCache  *cache = cache_create(lake_arena_create(inner, "cache"));

		if (random_int(4) == 0)
			cache_set_limit(cache, (size_t) random_int(200000));
		for (int j = 0; j < 5; j++)
		{
			const Predicate *predicate = random_predicate(inner, table);
			const char *plain = plan_text(inner, memory, table, predicate,
										  NULL);

			for (int k = 0; k < 2; k++)
				CHECK_STRING(plan_text(inner, memory, table, predicate, cache),
							 plain);
			if (is_plan(plain))
				check_oracle(inner, memory, table, predicate, plain);
			else
				errors++;
			tasks += occurrences(plain, '\n');
		}
		hits += (int) memory->store.counters.cache_hits;
		lake_arena_destroy(inner);
	}
	/* Verify that the random cases produced tasks, cache hits and errors. */
	CHECK(tasks > 7000);
	CHECK(hits > 3000);
	CHECK(errors > 7);
	CHECK(errors < 1000);
}

/* ---- cache hits and invalidation ---- */

typedef struct Table
{
	MemoryStore *memory;
	const LakeTable *table;
	LakeCache  *cache;
} Table;

static Table
make_table(LakeArena *arena, const FixtureManifest *manifests, int count)
{
	Table		t;

	t.memory = memory_store_create(arena);
	t.table = fixture_table(t.memory, manifests, count);
	t.cache = cache_create(lake_arena_create(arena, "cache"));
	return t;
}

static const char *
plan(LakeArena *arena, Table *t, const char *column, int64_t literal)
{
	LakeValue	value = {.i = literal};

	return plan_text(arena, t->memory, t->table, column == NULL ? NULL :
					 fixture_predicate(arena, t->table, column, PREDICATE_EQ,
									   &value), t->cache);
}

/*
 * Build an unpartitioned manifest of three files.  Two have bounds for column
 * a (1 to 4 and 5 to 9), and the third for column p.
 */
static FixtureManifest
three_files(LakeArena *arena)
{
	FixtureEntry *entries = lake_alloc_array(arena, 3, sizeof *entries);
	FixtureManifest manifest = {.sequence_number = 3, .live_files = NONE,
		.live_rows = NONE, .first_row_id = NONE, .entry_count = 3,
	.entries = entries};

	entries[0] = (FixtureEntry)
	{
		FIXTURE_DATA("/lake/low"), .column = 1,
			.lower = fixture_int_bound(arena, 1),
			.upper = fixture_int_bound(arena, 4)
	};
	entries[1] = (FixtureEntry)
	{
		FIXTURE_DATA("/lake/high"), .column = 1,
			.lower = fixture_int_bound(arena, 5),
			.upper = fixture_int_bound(arena, 9)
	};
	entries[2] = (FixtureEntry)
	{
		FIXTURE_DATA("/lake/p"), .column = 4,
			.lower = fixture_int_bound(arena, 7),
			.upper = fixture_int_bound(arena, 7)
	};
	return manifest;
}

static void
second_plan_reads_nothing(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	Table		t = make_table(arena, &manifest, 1);
	int			opened = t.memory->opened;

	CHECK(strstr(plan(arena, &t, "a", 2), "/lake/low ") != NULL);
	CHECK_INT(t.memory->opened, opened + 2);
	CHECK_INT(t.memory->store.counters.cache_hits, 0);
	CHECK(strstr(plan(arena, &t, "a", 6), "/lake/high ") != NULL);
	plan(arena, &t, NULL, 0);
	CHECK_INT(t.memory->opened, opened + 2);
	CHECK_INT(t.memory->store.counters.cache_hits, 4);
	CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 2);
}

static void
column_bounds_are_loaded_once_on_demand(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	Table		t = make_table(arena, &manifest, 1);
	int			opened = t.memory->opened;
	size_t		bytes;

	plan(arena, &t, NULL, 0);
	CHECK_INT(t.memory->opened, opened + 2);
	bytes = cache_statistics(t.cache).bytes;
	CHECK(strstr(plan(arena, &t, "a", 2), "bounds 1 ") != NULL);
	CHECK_INT(t.memory->opened, opened + 3);
	CHECK(strstr(plan(arena, &t, "p", 2), "bounds 1 ") != NULL);
	CHECK_INT(t.memory->opened, opened + 4);
	/* Both plans had a hit for the manifest list but reread the manifest. */
	CHECK_INT(t.memory->store.counters.cache_hits, 2);
	CHECK(strstr(plan(arena, &t, "p", 7), "bounds 0 ") != NULL);
	CHECK(strstr(plan(arena, &t, "a", 2), "bounds 1 ") != NULL);
	CHECK_INT(t.memory->opened, opened + 4);
	CHECK(cache_statistics(t.cache).bytes > bytes);
	CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 2);
}

/* With a limit of zero, every plan rereads the files and nothing is cached. */
static void
zero_limit_disables_caching(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	Table		t = make_table(arena, &manifest, 1);
	int			opened = t.memory->opened;

	cache_set_limit(t.cache, 0);
	plan(arena, &t, "a", 2);
	CHECK(strstr(plan(arena, &t, "a", 2), "/lake/low ") != NULL);
	CHECK_INT(t.memory->opened, opened + 4);
	CHECK_INT(cache_statistics(t.cache).entries, 0);
	CHECK_INT(cache_statistics(t.cache).bytes, 0);
}

static void
replaced_manifest_is_read_again(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	FixtureEntry other = {FIXTURE_DATA("/lake/other")};
	FixtureManifest replaced = manifest;
	Table		t = make_table(arena, &manifest, 1);

	plan(arena, &t, NULL, 0);
	replaced.entry_count = 1;
	replaced.entries = &other;
	memory_store_replace(t.memory, "/lake/t/metadata/m0.avro",
						 fixture_manifest(arena, &replaced, 1000));
	CHECK(strstr(plan(arena, &t, NULL, 0), "/lake/other ") != NULL);
	CHECK_INT(t.memory->store.counters.cache_hits, 1);
	CHECK(strstr(plan(arena, &t, "a", 2), "total 1 ") != NULL);
}

static void
deleted_manifest_is_detected(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	Table		t = make_table(arena, &manifest, 1);

	plan(arena, &t, NULL, 0);
	t.memory->paths[1] = "/lake/gone";
	CHECK(strstr(plan(arena, &t, NULL, 0), "does not exist") != NULL);
}

/* Replace the manifest list without changing the manifest file. */
static void
replace_list(LakeArena *arena, Table *t, const FixtureManifest *manifest)
{
	MemoryStore *other = memory_store_create(arena);

	fixture_put_list(other, manifest, 1);
	memory_store_replace(t->memory, other->paths[1], other->contents[1]);
}

/*
 * Inherited values can change for the same manifest.  For example, old
 * manifests are assigned row IDs after an upgrade to v3.
 */
static void
changed_list_entry_invalidates_manifest(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	FixtureManifest upgraded = manifest;
	Table		t = make_table(arena, &manifest, 1);

	CHECK(strstr(plan(arena, &t, NULL, 0), "seq 3 id -1") != NULL);
	upgraded.first_row_id = 100;
	replace_list(arena, &t, &upgraded);
	CHECK(strstr(plan(arena, &t, NULL, 0), "seq 3 id 100 ") != NULL);
	CHECK(strstr(plan(arena, &t, NULL, 0), "seq 3 id 110 ") != NULL);
	upgraded.sequence_number = 5;
	replace_list(arena, &t, &upgraded);
	CHECK(strstr(plan(arena, &t, NULL, 0), "seq 5 id 100 ") != NULL);
	upgraded.content = 1;
	replace_list(arena, &t, &upgraded);
	CHECK(strstr(plan(arena, &t, NULL, 0), "is data in a delete manifest") != NULL);
	replace_list(arena, &t, &manifest);
	CHECK(strstr(plan(arena, &t, NULL, 0), "seq 3 id -1") != NULL);
	CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 2);
}

/* Bounds cached as int must not be used after promotion to long. */
static void
promoted_column_has_bounds_of_its_new_type(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	Table		t = make_table(arena, &manifest, 1);
	char	   *text = lake_strdup(arena, fixture_metadata);
	char	   *type = strstr(text, "\"int\"");

	plan(arena, &t, "a", 2);
	/* Promote column a from int to long. */
	text = lake_printf(arena, "%.*s\"long\"%s", (int) (type - text), text,
					   type + 5);
	memory_store_put_text(t.memory, "/lake/t/metadata/v2.metadata.json", text);
	t.table = format_open_file(&iceberg_format, arena, &t.memory->store,
							   "/lake/t/metadata/v2.metadata.json");
	CHECK(lake_schema_find_name(t.table->schema, "a")->type->kind ==
		  LAKE_LONG);
	CHECK(strstr(plan(arena, &t, "a", INT64_C(5) << 32),
				 "bounds 2 ") != NULL);
	CHECK(strstr(plan(arena, &t, "a", 6), "bounds 1 ") != NULL);
	CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 2);
}

/*
 * The table metadata may lack the manifest's spec, or define it differently.
 */
static void
changed_spec_invalidates_manifest(LakeArena *arena)
{
	FixtureEntry entries[] = {{FIXTURE_DATA("/lake/1"), .partition = 1},
	{FIXTURE_DATA("/lake/2"), .partition = 2}};
	FixtureManifest manifest = {.spec_id = 1, .sequence_number = 3,
		.live_files = NONE, .live_rows = NONE, .first_row_id = NONE,
	.entry_count = 2, .entries = entries};
	Table		t = make_table(arena, &manifest, 1);
	const LakeTable *table = t.table;
	LakePartitionSpec *spec =
		(LakePartitionSpec *) iceberg_find_spec(table, 1);

	CHECK(strstr(plan(arena, &t, "p", 2), "partition 1 ") != NULL);
	CHECK(strstr(plan(arena, &t, "p", 2), "spec 1 (2 )") != NULL);
	CHECK_INT(t.memory->store.counters.cache_hits, 2);
	/* The values of a void field are ignored. */
	spec->fields[0].transform = transform_parse(arena, "void");
	CHECK(strstr(plan(arena, &t, "p", 2), "partition 0 ") != NULL);
	CHECK_INT(t.memory->store.counters.cache_hits, 3);
	/* A manifest whose spec is known only from its header is not cached. */
	spec->id = 9;
	CHECK(strstr(plan(arena, &t, "p", 2), "spec 1 (2 )") != NULL);
	CHECK(strstr(plan(arena, &t, "p", 2), "spec 1 (2 )") != NULL);
	CHECK_INT(t.memory->store.counters.cache_hits, 5);
	spec->id = 1;
	spec->fields[0].transform = transform_parse(arena, "identity");
	CHECK(strstr(plan(arena, &t, "p", 2), "partition 1 ") != NULL);
}

/* ---- errors ---- */

/* Check that planning fails repeatedly if the last entry is "broken". */
static void
check_broken(LakeArena *arena, const FixtureEntry *broken, const char *message)
{
	FixtureManifest manifest = three_files(arena);
	FixtureEntry entries[3];
	Table		t;

	memcpy(entries, manifest.entries, sizeof entries);
	t = make_table(arena, &manifest, 1);
	entries[2] = *broken;
	manifest.entries = entries;
	memory_store_replace(t.memory, "/lake/t/metadata/m0.avro",
						 fixture_manifest(arena, &manifest, 1000));
	for (int i = 0; i < 2; i++)
	{
		CHECK(strstr(plan(arena, &t, "a", 2), message) != NULL);
		/* Only the manifest list is cached. */
		CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 1);
	}
}

static void
corrupt_manifest_is_not_cached(LakeArena *arena)
{
	FixtureEntry no_path = {FIXTURE_DATA(NULL)};
	FixtureEntry no_size = {FIXTURE_DATA("/lake/p"), .size = NONE};
	FixtureEntry status = {FIXTURE_DATA("/lake/p"), .status = 3};

	check_broken(arena, &no_path, "\"file_path\" is missing");
	check_broken(arena, &no_size, "is missing or negative");
	check_broken(arena, &status, "\"status\" of \"/lake/p\"");
}

/* Failure to load a column's bounds must leave the cached manifest intact. */
static void
failed_bounds_load_leaves_cache_intact(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	Table		t = make_table(arena, &manifest, 1);
	LakeBytes	intact = t.memory->contents[1];
	LakeBytes	truncated = {intact.data, intact.len - 20};

	CHECK(strstr(plan(arena, &t, "a", 2), "bounds 1 ") != NULL);
	/* Truncate the file without changing its version. */
	t.memory->contents[1] = truncated;
	CHECK(!is_plan(plan(arena, &t, "p", 2)));
	CHECK(strstr(plan(arena, &t, "a", 2), "bounds 1 ") != NULL);
	t.memory->contents[1] = intact;
	CHECK(strstr(plan(arena, &t, "p", 2), "bounds 1 ") != NULL);
	CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 2);
}

/*
 * The manifest is replaced without a change in the version the store reports.
 */
static void
changed_file_count_invalidates_manifest(LakeArena *arena)
{
	FixtureManifest manifest = three_files(arena);
	FixtureManifest fewer = manifest;
	Table		t = make_table(arena, &manifest, 1);

	plan(arena, &t, "a", 2);
	fewer.entry_count = 2;
	t.memory->contents[1] = fixture_manifest(arena, &fewer, 1000);
	CHECK(strstr(plan(arena, &t, "p", 2), "total 2 ") != NULL);
	t.memory->contents[1] = fixture_manifest(arena, &manifest, 1000);
	CHECK(strstr(plan(arena, &t, "d", 2), "total 3 ") != NULL);
}

/* ---- lifetime of plans ---- */

#define MANY 3000

static void
tasks_survive_eviction(LakeArena *arena)
{
	FixtureEntry *entries = lake_alloc_array(arena, MANY, sizeof *entries);
	FixtureManifest manifest = {.spec_id = 1, .sequence_number = 3,
		.live_files = NONE, .live_rows = NONE, .first_row_id = NONE,
	.entry_count = MANY, .entries = entries};
	Table		t;

	for (int i = 0; i < MANY; i++)
		entries[i] = (FixtureEntry)
	{
		FIXTURE_DATA(lake_printf(arena, "/lake/%d", i)), .partition = i % 7
	};
	t = make_table(arena, &manifest, 1);
	t.memory->store.cache = t.cache;
	/* A plan of most files pins the cache entry; a selective plan copies. */
	for (int64_t literal = 7; literal >= 6; literal--)
	{
		LakeArena  *plan_arena = lake_arena_create(arena, "plan");
		LakeValue	value = {.i = literal};
		const Predicate *predicate =
			fixture_predicate(arena, t.table, "p", literal == 7 ?
						  PREDICATE_LT : PREDICATE_EQ, &value);
		const ScanPlan *result = table_plan(plan_arena, t.table,
											&t.memory->store,
											t.table->current_snapshot,
											predicate);

		cache_set_limit(t.cache, 0);
		CHECK_INT(cache_statistics(t.cache).entries, literal == 7);
		CHECK_INT(result->task_count, literal == 7 ? MANY : MANY / 7);
		for (int i = 0; i < result->task_count; i++)
		{
			const ScanTask *task = &result->tasks[i];
			int			number = literal == 7 ? i : 7 * i + 6;

			CHECK_STRING(task->path, lake_printf(arena, "/lake/%d", number));
			CHECK_INT(task->partition[0].i, number % 7);
			if (unit_failed)
				return;
		}
		lake_arena_destroy(plan_arena);
		CHECK_INT(cache_statistics(t.cache).entries, 0);
		cache_set_limit(t.cache, SIZE_MAX);
	}
}

/* ---- tables that exceed the cache ---- */

static bool
keeps_all(TaskFilter *filter, const ScanTask *task)
{
	(void) filter, (void) task;
	return true;
}

static bool
keeps_none(TaskFilter *filter, const ScanTask *task)
{
	return !keeps_all(filter, task);
}

/* An index attributes all of its pruning to bounds, so the counters may differ. */
static const char *
tasks_of(LakeArena *arena, const char *text)
{
	return is_plan(text) ?
		lake_strndup(arena, text, (size_t) (strstr(text, "total ") - text)) : text;
}

static void
indexes_do_not_change_the_tasks(LakeArena *arena)
{
	for (int i = 0; i < 200; i++)
	{
		LakeArena  *inner = lake_arena_create(arena, "case");
		FixtureManifest manifests[MANIFESTS_MAX];
		int			count = random_manifests(inner, manifests);
		Table		t;

		for (int j = 0; j < count; j++)
			manifests[j].live_files = 1000000;
		t = make_table(inner, manifests, count);
		cache_set_limit(t.cache, 1 << 20);
		for (int j = 0; j < 5; j++)
		{
			const Predicate *predicate = random_predicate(inner, t.table);

			CHECK_STRING(tasks_of(inner, plan_text(inner, t.memory, t.table, predicate, t.cache)),
						 tasks_of(inner, plan_text(inner, t.memory, t.table, predicate, NULL)));
		}
		lake_arena_destroy(inner);
	}
}

/* Each of 8,000 files has one even value of column a.  They are spread over 4 manifests. */
static Table
make_large_table(LakeArena *arena)
{
	FixtureManifest manifests[4];
	Table		t;

	for (int i = 0; i < 4; i++)
	{
		FixtureEntry *entries = lake_alloc_array(arena, 2000, sizeof *entries);

		manifests[i] = three_files(arena);
		manifests[i].entries = entries;
		manifests[i].live_files = manifests[i].entry_count = 2000;
		for (int j = 0; j < 2000; j++)
		{
			int			value = (i * 2000 + j) * 7919 % 8000 * 2;

			entries[j] = (FixtureEntry) {FIXTURE_DATA(lake_printf(arena, "/lake/%d", value))};
			entries[j].column = 1;
			entries[j].lower = entries[j].upper = fixture_int_bound(arena, value);
		}
	}
	t = make_table(arena, manifests, 4);
	cache_set_limit(t.cache, 500000);
	return t;
}

static void
lookup_reads_only_matching_manifests(LakeArena *arena)
{
	Table		t = make_large_table(arena);
	int			opened;

	CHECK(strstr(plan(arena, &t, "a", 4001), "total 8000 partition 0 bounds 8000 ") != NULL);
	opened = t.memory->opened;
	CHECK(strstr(plan(arena, &t, "a", 9001), "bounds 8000 ") != NULL);
	CHECK_INT(t.memory->opened, opened);
	CHECK(strstr(plan(arena, &t, "a", 9000), "/lake/9000 ") != NULL);
	CHECK_INT(t.memory->opened, opened + 1);
}

static void
estimate_shares_the_indexes(LakeArena *arena)
{
	Table		t = make_large_table(arena);
	const LakeField *field = lake_schema_find_name(t.table->schema, "a");
	LakeArena  *holder = lake_arena_create(arena, "holder");
	ColumnEstimate estimate;
	int			opened;

	t.memory->store.cache = t.cache;
	iceberg_format.estimate(holder, t.table, &t.memory->store, t.table->current_snapshot, &field, 1,
							&estimate);
	lake_arena_destroy(holder);
	CHECK(estimate.distinct > 8000 && estimate.distinct <= 16000);
	opened = t.memory->opened;
	plan(arena, &t, "a", 1);
	CHECK_INT(t.memory->opened, opened);
}

static void
filtered_plan_counts_all_and_caches_nothing(LakeArena *arena)
{
	Table		t = make_large_table(arena);
	ObjectStore *store = &t.memory->store;
	const LakeSnapshot *snapshot = t.table->current_snapshot;
	const char *whole = plan_text(arena, t.memory, t.table, NULL, NULL);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	const ScanPlan *filtered;

	store->cache = t.cache;
	filtered = table_plan_filtered(holder, t.table, store, snapshot, &(TaskFilter) {keeps_all});
	CHECK_STRING(describe(arena, filtered), whole);
	filtered = table_plan_filtered(holder, t.table, store, snapshot, &(TaskFilter) {keeps_none});
	CHECK_STRING(describe(arena, filtered), strstr(whole, "total "));
	lake_arena_destroy(holder);
	/* That is the manifest list. */
	CHECK_INT(cache_statistics(t.cache).entries, SCHEMAS + 1);
}

static const UnitTest tests[] = {
	UNIT(plans_are_the_same_with_and_without_cache),
	UNIT(second_plan_reads_nothing),
	UNIT(column_bounds_are_loaded_once_on_demand),
	UNIT(zero_limit_disables_caching),
	UNIT(replaced_manifest_is_read_again),
	UNIT(deleted_manifest_is_detected),
	UNIT(changed_list_entry_invalidates_manifest),
	UNIT(promoted_column_has_bounds_of_its_new_type),
	UNIT(changed_spec_invalidates_manifest),
	UNIT(corrupt_manifest_is_not_cached),
	UNIT(failed_bounds_load_leaves_cache_intact),
	UNIT(changed_file_count_invalidates_manifest),
	UNIT(tasks_survive_eviction),
	UNIT(indexes_do_not_change_the_tasks),
	UNIT(lookup_reads_only_matching_manifests),
	UNIT(estimate_shares_the_indexes),
	UNIT(filtered_plan_counts_all_and_caches_nothing),
};

UNIT_MAIN(tests)
