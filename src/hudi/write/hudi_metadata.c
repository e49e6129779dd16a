/*
 * Maintains Hudi's metadata table.
 *
 * It is a merge-on-read table in .hoodie/metadata, with one partition for each index and a
 * fixed number of file groups in each.  A commit appends a log file to the groups that its
 * keys hash to.  Compacting and cleaning it is left to Spark.  Its instants can have leading
 * zeros and, in table version 6, suffixes, so they are handled as text.
 */
#include <stdlib.h>

#include "base/sort.h"
#include "base/text.h"
#include "hudi/write/hudi_index_records.h"
#include "hudi/write/hudi_log_writer.h"
#include "hudi/write/hudi_metadata.h"
#include "io/file.h"

#define PARTITIONS_PROPERTY "hoodie.table.metadata.partitions"
#define PLAN_SUFFIX			".compaction.requested"
#define MAX_PLAN_BYTES		((size_t) 64 << 20)
#define DIGITS				"0123456789"

/* Characters or bytes of a bound.  Parquet's Java library omits longer statistics too. */
#define BOUND_WIDTH			1024

static const char *const index_names[HUDI_INDEX_COUNT] = {
	"files", "column_stats", "partition_stats"
};

/* A file group of the metadata table. */
typedef struct IndexGroup
{
	const char *file_id;
	const char *instant;		/* the greatest in the names of its files */
	int64_t		log_version;	/* the greatest with that instant */
	HudiCells	records;
} IndexGroup;

typedef LAKE_ARRAY(IndexGroup)
IndexGroups;

/* A delta commit to the metadata table. */
typedef struct IndexCommit
{
	LakeArena  *arena;
	ObjectStore *store;
	const HudiConfig *config;	/* of the data table, which has the same
								 * version */
	const char *root;
	const char *schema;			/* of the records */
	int64_t		instant;
	LAKE_ARRAY(HudiWrittenFile) files;
	LAKE_ARRAY(LakeBytes) contents;
} IndexCommit;

/* ---- settings ---- */

/* Sets is_enabled for each index.  Throws like hudi_metadata_check(). */
static void
find_indexes(const HudiConfig *config, bool *is_enabled)
{
	const char *list = properties_get(config->properties, PARTITIONS_PROPERTY ".inflight");

	if (list != NULL && list[0] != '\0')
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Wait until Hudi has finished building it.",
						"cannot write to a Hudi table whose metadata partition \"%s\" is being built",
						list);
	list = properties_get(config->properties, PARTITIONS_PROPERTY);
	memset(is_enabled, 0, HUDI_INDEX_COUNT * sizeof *is_enabled);
	while (list != NULL && *(list += strspn(list, ", ")) != '\0')
	{
		size_t		len = strcspn(list, ", ");
		int			i = 0;

		while (i < HUDI_INDEX_COUNT &&
			   (strncmp(list, index_names[i], len) != 0 || index_names[i][len] != '\0'))
			i++;
		if (i == HUDI_INDEX_COUNT)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
							"Only files, column_stats and partition_stats can be maintained.",
							"cannot write to a Hudi table with metadata partition \"%.*s\"",
							(int) len, list);
		is_enabled[i] = true;
		list += len;
	}
}

void
hudi_metadata_check(const HudiTable *table)
{
	bool		is_enabled[HUDI_INDEX_COUNT];

	find_indexes(table->config, is_enabled);
}

typedef LAKE_ARRAY(ColumnWriteOptions)
ColumnOptionsArray;

static void
request_members(ColumnOptionsArray *columns, const LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;
		ColumnWriteOptions column = {
			.field_id = fields[i].id, .metrics = METRICS_TRUNCATE, .width = BOUND_WIDTH
		};

		if (type->kind == LAKE_STRUCT)
			request_members(columns, type->fields, type->field_count);
		else if (value_form(type) != VALUE_NONE)
			lake_array_append(columns, column);
	}
}

/* Another writer can add an index before we commit, so every column gets metrics. */
void
hudi_metadata_request_metrics(LakeArena *arena, WriteOptions *write)
{
	ColumnOptionsArray columns;

	lake_array_init(&columns, arena);
	request_members(&columns, write->schema->fields, write->schema->field_count);
	lake_sort(columns.items, columns.count, sizeof *columns.items, compare_int32);
	write->columns = columns.items;
	write->column_count = (int) columns.count;
}

/* ---- file groups ---- */

/* Parses the name of a base or log file as a group with only that file. */
static bool
parse_name(LakeArena *arena, const char *name, IndexGroup *group)
{
	bool		is_log = name[0] == '.';
	const char *end = strstr(name, is_log ? ".log." : ".hfile");
	const char *instant = end;

	if (end == NULL || strstr(name, ".crc") != NULL)
		return false;
	while (instant > name && strchr(DIGITS, instant[-1]) != NULL)
		instant--;
	if (instant == name || instant == end || instant[-1] != '_')
		return false;
	group->file_id = lake_strndup(arena, name + is_log, strcspn(name + is_log, "_"));
	group->instant = lake_strndup(arena, instant, (size_t) (end - instant));
	group->log_version = is_log ? strtol(end + strlen(".log."), NULL, 10) & INT32_MAX : 0;
	lake_array_init(&group->records, arena);
	return true;
}

/* Orders files by group, and the newest first. */
static int
compare_files(const void *left, const void *right)
{
	const IndexGroup *a = left;
	const IndexGroup *b = right;
	int			order = strcmp(a->file_id, b->file_id);

	if (order == 0)
		order = strcmp(b->instant, a->instant);
	return order != 0 ? order : (int) (b->log_version - a->log_version);
}

/*
 * In table version 6, a log file is named after the slice that it extends.  A pending
 * compaction begins a new slice, and would discard a file that we added to the old one.
 */
static void
follow_compactions(const IndexCommit *commit, IndexGroups *groups)
{
	const char *timeline = lake_printf(commit->arena, "%s/.hoodie", commit->root);
	const LakeListEntry *last = NULL;
	LakeListEntry *entries;
	size_t		count;
	const char *instant = NULL;
	LakeBytes	plan;

	if (!lake_store_list(commit->store, commit->arena, timeline, &entries, &count))
		return;

	/* Hudi schedules no compaction while another is pending. */
	for (size_t i = 0; i < count; i++)
	{
		size_t		len = strspn(entries[i].name, DIGITS);

		if (strcmp(entries[i].name + len, PLAN_SUFFIX) == 0)
		{
			last = &entries[i];
			instant = lake_strndup(commit->arena, last->name, len);
		}
	}
	if (last == NULL)
		return;
	plan = lake_file_read_all(lake_file_open(commit->store, commit->arena,
											 lake_printf(commit->arena, "%s/%s", timeline,
														 last->name), "compaction plan"),
							  commit->arena, MAX_PLAN_BYTES);

	/* A plan is not compressed, and names no other groups than its own. */
	for (size_t i = 0; i < groups->count; i++)
	{
		IndexGroup *group = &groups->items[i];

		lake_check_interrupts();
		if (strcmp(group->instant, instant) < 0 &&
			memmem(plan.data, plan.len, group->file_id, strlen(group->file_id)) != NULL)
		{
			group->instant = instant;
			group->log_version = 0;
		}
	}
}

/* Returns the groups of a partition in the order of their ids. */
static IndexGroups
list_groups(const IndexCommit *commit, const char *partition)
{
	const char *location = lake_printf(commit->arena, "%s/%s", commit->root, partition);
	IndexGroups groups;
	LakeListEntry *entries;
	size_t		count;

	lake_array_init(&groups, commit->arena);
	if (!lake_store_list(commit->store, commit->arena, location, &entries, &count))
		count = 0;
	for (size_t i = 0; i < count; i++)
	{
		IndexGroup	file;

		if (!entries[i].is_directory && parse_name(commit->arena, entries[i].name, &file))
			lake_array_append(&groups, file);
	}
	if (groups.count == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi's metadata partition \"%s\" has no files", location);
	lake_sort(groups.items, groups.count, sizeof *groups.items, compare_files);
	count = groups.count;
	groups.count = 1;
	for (size_t i = 1; i < count; i++)
	{
		if (strcmp(groups.items[i].file_id, groups.items[groups.count - 1].file_id) != 0)
			groups.items[groups.count++] = groups.items[i];
	}
	if (!commit->config->has_completion_times)
		follow_compactions(commit, &groups);
	return groups;
}

/* Returns the absolute value of Java's String.hashCode(), which works on UTF-16. */
static uint32_t
hash_key(const char *key)
{
	LakeBytes	rest = text_as_bytes(key);
	uint32_t	hash = 0;

	while (rest.len > 0)
	{
		size_t		len = text_prefix(rest, 1);
		uint32_t	code = len <= 4 ? text_code_point(rest.data, len) : 0;

		if (code >= 0x10000)
		{
			hash = 31 * hash + 0xd800 + ((code - 0x10000) >> 10);
			code = 0xdc00 + (code & 0x3ff);
		}
		hash = 31 * hash + code;
		rest = (LakeBytes) {rest.data + len, rest.len - len};
	}
	return hash > INT32_MAX ? -hash : hash;
}

/* ---- committing ---- */

COMPARE_BY_STRING(compare_cells, HudiCell, key);

static void
add_log_file(IndexCommit *commit, const char *partition, IndexGroup *group)
{
	LakeArena  *arena = commit->arena;
	LakeArena  *scratch = lake_arena_create(arena, "HFile");
	HudiCells  *records = &group->records;
	HudiWrittenFile file = {.partition = partition, .file_id = group->file_id, .is_log = true};
	const char *instant = group->instant;
	LakeBuffer	log;

	lake_sort(records->items, records->count, sizeof *records->items, compare_cells);
	buffer_init(&log, arena);
	hudi_log_append_block(&log, HUDI_BLOCK_HFILE, commit->instant, commit->schema,
						  hudi_hfile_encode(scratch, records->items, records->count,
											commit->schema));
	lake_arena_destroy(scratch);
	file.previous = hudi_instant_parse(instant, strnlen(instant, 17));
	file.log_version = group->log_version + 1;
	if (commit->config->has_completion_times)
	{
		instant = lake_printf(arena, "%lld", (long long) commit->instant);
		file.previous = commit->instant;
		file.log_version = 1;
	}
	file.name = lake_printf(arena, ".%s_%s.log.%lld_0-0-0", file.file_id, instant,
							(long long) file.log_version);
	file.location = lake_printf(arena, "%s/%s/%s", commit->root, partition, file.name);
	file.size = (int64_t) log.len;
	file.rows = file.updates = (int64_t) records->count;
	lake_array_append(&commit->files, file);
	lake_array_append(&commit->contents, (LakeBytes) {log.data, log.len});
}

/* Encodes the log files for the records of one index. */
static void
add_index(IndexCommit *commit, HudiIndex index, const HudiCells *records)
{
	IndexGroups groups;

	if (records->count == 0)
		return;
	groups = list_groups(commit, index_names[index]);
	for (size_t i = 0; i < records->count; i++)
	{
		IndexGroup *group = &groups.items[hash_key(records->items[i].key) % groups.count];

		lake_array_append(&group->records, records->items[i]);
	}
	for (size_t i = 0; i < groups.count; i++)
	{
		if (groups.items[i].records.count > 0)
			add_log_file(commit, index_names[index], &groups.items[i]);
	}
}

static void
create_file(const IndexCommit *commit, const char *location, LakeBytes contents)
{
	if (!hudi_create_file(commit->store, commit->arena, location, contents) && contents.len > 0)
		lake_throw(LAKE_ERROR_CONFLICT,
				   "another writer has created \"%s\" without holding the table's lock", location);
}

/*
 * The inflight file lists the log files, so that Hudi can roll them back after a crash.  The
 * commit has no schema: Hudi would adopt it, and ours may differ from that of its version.
 */
static void
write_commit(IndexCommit *commit, int64_t completed)
{
	LakeArena  *arena = commit->arena;
	bool		has_time = commit->config->has_completion_times;
	HudiUpdates updates = {.operation = "UPSERT_PREPPED", .schema = "",
	.file_count = commit->files.count, .files = commit->files.items};
	LakeBytes	metadata = hudi_commit_encode(arena, commit->config, &updates, false);
	const char *prefix = lake_printf(arena, "%s/.hoodie/%s%lld", commit->root,
									 has_time ? "timeline/" : "", (long long) commit->instant);

	create_file(commit, lake_printf(arena, "%s.deltacommit.requested", prefix), text_as_bytes(""));
	create_file(commit, lake_printf(arena, "%s.deltacommit.inflight", prefix), metadata);
	for (size_t i = 0; i < commit->files.count; i++)
		create_file(commit, commit->files.items[i].location, commit->contents.items[i]);
	if (has_time)
		prefix = lake_printf(arena, "%s_%lld", prefix, (long long) completed);
	create_file(commit, lake_printf(arena, "%s.deltacommit", prefix), metadata);
}

static bool
has_later_commit(const HudiTimeline *timeline, int64_t instant)
{
	for (int i = 0; i < timeline->commit_count; i++)
	{
		if (timeline->commits[i]->instant > instant)
			return true;
	}
	return false;
}

void
hudi_metadata_commit(LakeArena *arena, ObjectStore *store, const HudiTable *head,
					 const HudiUpdates *updates, int64_t completed)
{
	IndexCommit commit = {.store = store, .config = head->config};
	IndexCommit late;
	bool		is_enabled[HUDI_INDEX_COUNT];
	HudiCells	records[HUDI_INDEX_COUNT];

	find_indexes(head->config, is_enabled);
	if (!is_enabled[HUDI_INDEX_FILES])
		return;
	commit.arena = arena = lake_arena_create(arena, "Hudi metadata table");
	commit.root = lake_printf(arena, "%s/.hoodie/metadata", head->base.location);
	commit.instant = hudi_instant_id(updates->instant);
	lake_array_init(&commit.files, arena);
	lake_array_init(&commit.contents, arena);
	commit.schema = hudi_index_records(arena, store, head, updates, is_enabled, records);
	late = commit;
	late.instant = completed;
	add_index(&commit, HUDI_INDEX_FILES, &records[HUDI_INDEX_FILES]);
	add_index(&commit, HUDI_INDEX_COLUMN_STATS, &records[HUDI_INDEX_COLUMN_STATS]);

	/*
	 * Logs apply in the order of their instants, and Spark's statistics of a
	 * partition replace all earlier ones.  If a later instant has overtaken
	 * ours, our records therefore need a commit of their own after it.  They
	 * only widen the bounds, so it does no harm if our instant then fails.
	 */
	add_index(head->config->has_completion_times &&
			  has_later_commit(head->timeline, commit.instant) ? &late : &commit,
			  HUDI_INDEX_PARTITION_STATS, &records[HUDI_INDEX_PARTITION_STATS]);
	hudi_instant_require_rollback(updates->instant);
	write_commit(&commit, completed);
	if (late.files.count > 0)
		write_commit(&late, completed);
	lake_arena_destroy(arena);
}
