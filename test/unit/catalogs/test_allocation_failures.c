/*
 * Fails each allocation of a transaction, once and then persistently, in every table format.
 *
 * The transaction opens a table, deletes a row, adds a file and commits, and aborts as the server
 * would.  Afterwards the table must be unchanged or completely committed.  The linker redirects
 * malloc() and its relatives here, also for json-c.  The sanitized build finds leaks.
 */
#include <ftw.h>
#include <sys/stat.h>

#include "base/bytes_map.h"
#include "base/text.h"
#include "catalogs/delta_catalog.h"
#include "catalogs/file_catalog_ops.h"
#include "catalogs/hudi_catalog.h"
#include "data/read/task_reader.h"

#include "failing_malloc.h"
#include "format_fixture.h"

/* The sums of the ids before and after the transaction */
#define DELETED_ID	3
#define SUM_BEFORE	45
#define SUM_AFTER	(SUM_BEFORE - DELETED_ID + 1045)

/* With QUICK or SKIP_SLOW, there is only time for a sample. */
#define SAMPLE_STEP 7

static char directory[40];

/* ---- saving and restoring the table's files ---- */

static struct
{
	LakeArena  *arena;
	BytesMap	files;			/* path to struct stat */
	size_t		seen;
}			saved;

static void
write_file(const char *path, LakeBytes contents)
{
	FILE	   *file = fopen(path, "w");

	CHECK(fwrite(contents.data, 1, contents.len, file) == contents.len && fclose(file) == 0);
}

static int
save_file(const char *path, const struct stat *status, int type, struct FTW *position)
{
	struct stat *copy = lake_alloc(saved.arena, sizeof *copy);

	(void) type, (void) position;
	*copy = *status;
	bytes_map_add(&saved.files, text_as_bytes(lake_strdup(saved.arena, path)), copy);
	return 0;
}

static int
restore_file(const char *path, const struct stat *status, int type, struct FTW *position)
{
	(void) status, (void) type, (void) position;
	if (bytes_map_find(&saved.files, text_as_bytes(path)) != NULL)
		saved.seen++;
	else
		CHECK(remove(path) == 0);
	return 0;
}

static int
find_change(const char *path, const struct stat *status, int type, struct FTW *position)
{
	const struct stat *old = bytes_map_find(&saved.files, text_as_bytes(path));

	(void) position;
	saved.seen++;
	return old == NULL || old->st_ino != status->st_ino ||
		(type == FTW_F && old->st_size != status->st_size);
}

/* The version hint is the only file that a commit changes.  Readers can do without it. */
static int
remove_hint(const char *path, const struct stat *status, int type, struct FTW *position)
{
	(void) status, (void) type;
	return strcmp(path + position->base, "version-hint.text") == 0 ? unlink(path) : 0;
}

/* ---- transactions ---- */

typedef struct Transaction
{
	TestTable	table;
	Catalog    *catalog;
	TableCommit commit;
} Transaction;

static const TableIdent ident = {"n", "t"};
static Catalog *(*open_catalog) (LakeArena *arena, ObjectStore *store);

static void
connect_to(Transaction *x, LakeArena *arena)
{
	TestTable  *t = &x->table;

	t->arena = arena;
	path_rules_allow(arena, &t->rules, directory);
	t->store = local_store_create(arena, &t->rules);
	t->store->durable = false;
	t->store->uncommitted = uncommitted_create(arena);
	x->catalog = open_catalog(arena, t->store);
	x->commit.ident = ident;
	format = x->catalog->format;
}

static void
begin(Transaction *x, LakeArena *arena)
{
	static int	transactions;

	connect_to(x, arena);
	CHECK(x->catalog->ops->load_table(x->catalog, arena, ident, NULL, &x->commit.base));
	CHECK(catalog_refresh(x->catalog, arena, ident, &x->commit.base));
	x->commit.base_table = x->table.head = format->open(arena, x->table.store, &x->commit.base);
	x->table.counter = 10 * (++transactions % 1000);
}

static void
commit(Transaction *x, const ChangeSet *changes)
{
	TestTable  *t = &x->table;
	CommitOptions options = {
		.changes = changes, .writer_options = x->catalog->writer_options, .memory = 1 << 20
	};

	x->commit.updates = format->commit_build(begin_commit(t, options), t->head).updates;
	CHECK(x->commit.updates != NULL);
	catalog_prepare(x->catalog, t->arena, &x->commit);
	uncommitted_sync(t->store, t->store->uncommitted);
	uncommitted_set_state(t->store->uncommitted, FILES_IN_DOUBT);
	CHECK_INT(x->catalog->ops->commit(x->catalog, t->arena, &x->commit), CATALOG_OK);
}

static ChangeSet *
change_rows(TestTable *t)
{
	ChangeSet  *changes = delete_row(t, DELETED_ID);
	const WrittenFile **added = lake_alloc_array(t->arena, 2, sizeof *added);

	added[0] = changes->added[0];
	added[1] = add_file(t, 100, 1)->added[0];
	changes->added = added;
	changes->added_count = 2;
	return changes;
}

typedef enum Outcome
{
	COMMITTED,
	ABORTED,
	UNKNOWN
} Outcome;

/* Runs the transaction.  Like external_commit(), it keeps the files if the outcome is unknown. */
static Outcome
run_transaction(LakeArena *arena)
{
	static Transaction x;
	volatile Outcome outcome = COMMITTED;
	LakeTry		try;

	memset(&x, 0, sizeof x);
	if (lake_try_begin(&try))
	{
		begin(&x, arena);
		commit(&x, change_rows(&x.table));
		lake_try_end(&try);
	}
	else
	{
		outcome = x.commit.report.may_be_applied ? UNKNOWN : ABORTED;
		CHECK_STRING(try.code == LAKE_ERROR_NO_MEMORY && failing_malloc.failures > 0 ?
					 "no memory" : try.message, "no memory");
	}
	if (x.table.store != NULL && x.table.store->uncommitted != NULL)
	{
		uncommitted_set_state(x.table.store->uncommitted,
							  outcome == ABORTED ? FILES_DISPOSABLE : FILES_PERMANENT);
		(void) uncommitted_remove_synced(x.table.store->uncommitted, 100);
	}
	lake_arena_reset(arena);
	return outcome;
}

/* Reads the table, and returns the sum of its ids. */
static int64_t
sum_ids(LakeArena *arena)
{
	Transaction x = {0};
	const LakeField *id;
	const ScanPlan *plan;
	TaskReaderOptions options = {.columns = &id, .column_count = 1};
	TaskReader *reader;
	LakeBatch	batch;
	int64_t		sum = 0;

	begin(&x, arena);
	plan = plan_head(&x.table, NULL);
	options.store = x.table.store;
	options.schema = x.table.head->schema;
	id = column_field(options.schema, COLUMN_ID);
	reader = task_reader_create(arena, &options);
	for (int i = 0; i < plan->task_count; i++)
	{
		for (task_reader_begin(reader, &plan->tasks[i]); task_reader_next(reader, &batch);)
		{
			for (uint32_t j = 0; j < batch.selected_count; j++)
				sum += *(const int32_t *) vector_value(task_reader_column(reader, 0),
													   batch.selection[j]);
		}
	}
	lake_arena_reset(arena);
	return sum;
}

/* ---- the sweep ---- */

/*
 * Returns false if the transaction has fewer allocations.  If none follows the failure, a
 * persistent one would be no different.
 */
static bool
fail_allocation(LakeArena *work, long number, bool is_persistent)
{
	size_t		allocated = lake_allocated;
	Outcome		outcome;
	bool		has_failed;
	bool		has_later;

	failing_malloc_start(number, is_persistent);
	outcome = run_transaction(work);
	has_later = failing_malloc.later > 0;
	has_failed = failing_malloc_stop();
	CHECK(lake_allocated == allocated && lake_fds_acquired == 0);
	saved.seen = 0;
	if (nftw(directory, find_change, 8, FTW_PHYS) == 0)
		CHECK(outcome != COMMITTED);
	else
	{
		int64_t		sum = sum_ids(work);

		CHECK_INT(sum, outcome == COMMITTED || (outcome == UNKNOWN && sum != SUM_BEFORE) ?
				  SUM_AFTER : SUM_BEFORE);
		saved.seen = 0;
		nftw(directory, restore_file, 8, FTW_PHYS | FTW_DEPTH);
	}
	CHECK_INT(saved.seen, saved.files.count);
	if (unit_failed)
		fprintf(stderr, "at allocation %ld, %s\n", number, is_persistent ? "persistent" : "once");
	return has_failed && !unit_failed &&
		(is_persistent || !has_later || fail_allocation(work, number, true));
}

static bool
is_set(const char *variable)
{
	return strings_equal(getenv(variable), "1");
}

static void
sweep(LakeArena *arena)
{
	LakeArena  *work = lake_arena_create(arena, "transaction");
	Transaction x = {0};
	long		number = 1;

	begin(&x, work);
	commit(&x, add_file(&x.table, 0, 1));
	uncommitted_set_state(x.table.store->uncommitted, FILES_PERMANENT);
	lake_arena_reset(work);
	nftw(directory, remove_hint, 8, FTW_PHYS);
	saved.arena = arena;
	bytes_map_init(&saved.files, arena);
	nftw(directory, save_file, 8, FTW_PHYS);
	CHECK_INT(sum_ids(work), SUM_BEFORE);
	lake_log_threshold = LAKE_LOG_WARNING + 1;
	while (fail_allocation(work, number, false))
		number += is_set("QUICK") || is_set("SKIP_SLOW") ? SAMPLE_STEP : 1;
	printf("%s: %ld allocations\n", format->name, number - 1);
	CHECK(number > 500);
}

static void
make_directory(LakeArena *arena)
{
	/* A file system in memory is much faster. */
	snprintf(directory, sizeof directory, "%s/lake_memory_XXXXXX",
			 access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
	CHECK(mkdtemp(directory) != NULL);
	lake_defer(arena, remove_directory, directory);
}

static void
create_and_sweep(LakeArena *arena, int version, KeyValue property)
{
	Transaction x = {0};
	TableCreation creation = {
		.format_version = version, .schema = fixture_schema(), .partition_by = "part",
		.property_count = 1, .properties = &property
	};

	make_directory(arena);
	connect_to(&x, arena);
	creation.location = catalog_new_location(x.catalog, arena, ident);
	x.commit.updates = format->create(arena, &creation);
	catalog_prepare(x.catalog, arena, &x.commit);
	uncommitted_sync(x.table.store, x.table.store->uncommitted);
	CHECK(x.catalog->ops->create_table(x.catalog, arena, &x.commit));
	sweep(arena);
}

static Catalog *
open_iceberg(LakeArena *arena, ObjectStore *store)
{
	return file_catalog_create(arena, store, directory);
}

static Catalog *
open_delta(LakeArena *arena, ObjectStore *store)
{
	return delta_catalog_create(arena, store, directory);
}

static Catalog *
open_hudi(LakeArena *arena, ObjectStore *store)
{
	return hudi_catalog_create(arena, store, directory,
							   &(HudiOptions) {.lock_provider = HUDI_LOCK_FILESYSTEM});
}

static void
iceberg_commits_are_atomic(LakeArena *arena)
{
	open_catalog = open_iceberg;
	create_and_sweep(arena, 2, (KeyValue) {"write.delete.mode", "merge-on-read"});
}

static void
delta_commits_are_atomic(LakeArena *arena)
{
	open_catalog = open_delta;
	create_and_sweep(arena, 1, (KeyValue) {"delta.enableDeletionVectors", "true"});
}

static void
hudi_commits_are_atomic(LakeArena *arena)
{
	open_catalog = open_hudi;
	make_directory(arena);
	CHECK(mkdir(lake_printf(arena, "%s/.hoodie", directory), 0700) == 0);
	write_file(lake_printf(arena, "%s/.hoodie/hoodie.properties", directory),
			   text_as_bytes("hoodie.table.name=t\nhoodie.table.version=6\n"
							 "hoodie.table.type=COPY_ON_WRITE\nhoodie.timeline.layout.version=1\n"
							 "hoodie.table.timeline.timezone=UTC\n"
							 "hoodie.table.recordkey.fields=id\n"
							 "hoodie.table.keygenerator.class="
							 "org.apache.hudi.keygen.NonpartitionedKeyGenerator\n"
							 "hoodie.table.create.schema={\"type\":\"record\",\"name\":\"r\","
							 "\"fields\":[{\"name\":\"id\",\"type\":\"int\"},"
							 "{\"name\":\"part\",\"type\":\"int\"}]}\n"));
	sweep(arena);
}

static const UnitTest tests[] = {
	UNIT(iceberg_commits_are_atomic),
	UNIT(delta_commits_are_atomic),
	UNIT(hudi_commits_are_atomic),
};

UNIT_MAIN(tests)
