/*
 * Keeping the digest of a Hudi table up to date.
 *
 * A writer does this before it begins its instant, so it holds no lock, and the result does not
 * depend on its commit.  Entries are copied from the previous digest.  The bounds of other base
 * files come from their footers, and so are those by which a scan would skip their row groups.
 */
#include "data/read/reader_column.h"
#include "hudi/hudi_plan.h"
#include "hudi/write/hudi_digest_writer.h"
#include "io/http/http.h"
#include "parquet/read/footer.h"

/* The number of missing commits at which the digest is replaced */
#define DIGEST_INTERVAL		10

/* Cancels wait for an update, so a table whose commits have written more files gets none. */
#define MAX_WRITTEN_FILES	100000

/* An update reads this many footers, and then more until the time is up. */
#define MIN_FOOTERS			32
#define FOOTER_TIME_MS		50

/* in characters */
#define MAX_BOUND_WIDTH		64

typedef struct DigestWriter
{
	ObjectStore *store;
	const HudiTable *table;
	const HudiDigest *previous; /* or NULL */
	HudiDigestEncoder encoder;
} DigestWriter;

static void
add_commits(LakeArena *arena, DigestWriter *writer)
{
	const HudiTable *table = writer->table;

	for (int i = table->first_snapshot; i < table->timeline->commit_count; i++)
	{
		const HudiSnapshot *snapshot = &table->snapshots[i];
		const char *name = snapshot->commit->file_name;
		const HudiCommit *commit = hudi_digest_find(writer->previous, name, snapshot->file_version);
		LakeArena  *holder = lake_arena_create(arena, "Hudi commit");

		if (commit == NULL && snapshot->has_metadata)
			commit = hudi_snapshot_commit(holder, writer->store, table, snapshot);
		if (commit != NULL)
			hudi_digest_add_commit(&writer->encoder, name, snapshot->file_version, commit);
		lake_arena_destroy(holder);
	}
}

/* Returns the range of a field in a file, which is unknown unless each row group has one. */
static LakeBounds
find_range(LakeArena *arena, const FileSchema *file, const ScanTask *task, const LakeField *field)
{
	const LakeType *type = field->type;
	ReaderColumn column = {.field = field};
	LakeBounds	range = {0};

	reader_column_begin(&column, arena, file, task, true);
	for (int i = 0; i < parquet_file_row_groups(file->parquet); i++)
	{
		LakeBounds	bounds;

		reader_bounds_unknown(type, parquet_row_group_rows(file->parquet, i), &bounds);
		if (!reader_column_bounds(&column, arena, file, i, 0, &bounds) || !bounds.has_lower ||
			!bounds.has_upper || lake_value_compare(type, &bounds.lower, &bounds.upper) > 0)
			return (LakeBounds) {0};
		if (i == 0 || lake_value_compare(type, &bounds.lower, &range.lower) < 0)
			range.lower = bounds.lower;
		if (i == 0 || lake_value_compare(type, &bounds.upper, &range.upper) > 0)
			range.upper = bounds.upper;
		range.has_lower = range.has_upper = true;
	}
	return range;
}

static void
add_from_footer(LakeArena *parent, DigestWriter *writer, const HudiSliceTask *source)
{
	LakeArena  *arena = lake_arena_create(parent, "Hudi key bounds");
	const HudiBoundedKeys *keys = &writer->table->bounded_keys;
	const ScanTask *task = &source->task;
	const FileSchema *file = file_schema_open(arena, writer->store, task->path, task->size,
											  "data file", task->name_mapping, false);
	LakeBounds *bounds = lake_alloc_array(arena, (size_t) keys->count, sizeof *bounds);

	for (int i = 0; file->parquet != NULL && i < keys->count; i++)
	{
		const LakeType *type = keys->fields[i]->type;
		LakeBounds	range = find_range(arena, file, task, keys->fields[i]);

		bounds[i].has_lower = range.has_lower &&
			lake_value_truncate_bound(arena, type, &range.lower, MAX_BOUND_WIDTH, false,
									  &bounds[i].lower);
		bounds[i].has_upper = range.has_upper &&
			lake_value_truncate_bound(arena, type, &range.upper, MAX_BOUND_WIDTH, true,
									  &bounds[i].upper);
	}
	hudi_digest_add_file(&writer->encoder, source->slice.group, source->slice.base, bounds);
	lake_arena_destroy(arena);
}

/* Logs can add keys, so only slices without them can be skipped. */
static void
add_files(LakeArena *arena, DigestWriter *writer)
{
	int64_t		deadline = lake_now_ms() + FOOTER_TIME_MS;
	int			footers = 0;
	size_t		count;
	const HudiSliceTask *slices = hudi_plan_slices(arena, writer->table, &count);

	for (size_t i = 0; i < count; i++)
	{
		const HudiSlice *slice = &slices[i].slice;

		if (slice->log_count > 0 || slice->base->size < 0)
			continue;
		if (slice->base->key_bounds != NULL)
			hudi_digest_add_file(&writer->encoder, slice->group, slice->base,
								 slice->base->key_bounds);
		else if (footers++ < MIN_FOOTERS || lake_now_ms() < deadline)
			add_from_footer(arena, writer, &slices[i]);
	}
}

static void
write_digest(LakeArena *arena, void *arg)
{
	DigestWriter *writer = arg;
	const char *location = location_join(arena, writer->table->base.location, HUDI_DIGEST_PATH);
	LakeBytes	contents;

	hudi_digest_begin(&writer->encoder, arena, &writer->table->bounded_keys);
	add_commits(arena, writer);
	if (writer->table->bounded_keys.count > 0)
		add_files(arena, writer);
	contents = hudi_digest_finish(&writer->encoder);
	if (contents.len <= HUDI_MAX_DIGEST_BYTES)
		(void) lake_store_try_overwrite(writer->store, arena, location, contents);
}

static bool
is_due(const HudiTable *table)
{
	int64_t		written_files = 0;

	for (int i = 0; i < table->timeline->commit_count; i++)
		written_files += table->snapshots[i].written_files;
	return table->timeline->commit_count >= HUDI_LONG_TIMELINE &&
		table->undigested_commits >= DIGEST_INTERVAL &&
		written_files <= MAX_WRITTEN_FILES && table->files.count <= MAX_WRITTEN_FILES;
}

void
hudi_digest_update(LakeArena *arena, ObjectStore *store, const HudiTable *table)
{
	DigestWriter writer = {.store = store, .table = table};
	LakeArena  *scratch;
	StoreError	error;

	if (!is_due(table))
		return;
	scratch = lake_arena_create(arena, "Hudi previous digest");
	writer.previous = hudi_digest_read(scratch, store, table->base.location);
	if (!http_run_guarded(write_digest, &writer, 0, &error))
		lake_log(LAKE_LOG_DEBUG, "could not write the digest of Hudi table \"%s\": %s",
				 table->base.location, error.message);
	lake_arena_destroy(scratch);
	lake_check_interrupts();
}
