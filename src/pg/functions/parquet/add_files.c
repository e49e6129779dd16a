/*
 * lake.add_files(), which appends existing Parquet files to a table in place.
 *
 * The files must lie outside the directories of all tables.  Cleanup deletes
 * only within those, so the files remain the user's, and the function gives no
 * access to the files of another table.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/memutils.h"

#include "base/bytes_map.h"
#include "base/hash.h"
#include "base/text.h"
#include "compute/partition_key.h"
#include "iceberg/update/column_properties.h"
#include "io/object_version.h"
#include "pg/catalog/confinement.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/recorded_directories.h"
#include "pg/config/guc.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/parquet/loose_files.h"
#include "pg/pending/pending_chain.h"
#include "pg/relation/replica.h"
#include "pg/transaction/begin_write.h"
#include "pg/util/compat.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/committed_files.h"
#include "plain_files/file_import.h"
#include "table/format.h"

PG_FUNCTION_INFO_V1(lakefdw_add_files);

typedef struct AddedFiles
{
	ChangeCondition condition;
	ChangeSet	changes;
	const LakeTable *table;		/* the version that the files were checked for */
	DurationFields durations;
	KeyValue	properties[2];	/* the name mapping, then the import log */
} AddedFiles;

/* ---- recognizing a file that was added before ---- */

/*
 * Once a file has been rewritten and its snapshots have expired, its rows are still
 * in the table, but nothing else refers to it.  So each call of lake.add_files()
 * sets a property to the fingerprints of its files.  Separate properties keep
 * concurrent calls from overwriting each other.
 */

#define FINGERPRINT_LENGTH	16

static const char *
hash_text(LakeArena *arena, const char *text, uint64 seed)
{
	return lake_printf(arena, "%0*llx", FINGERPRINT_LENGTH,
					   (unsigned long long) hash_xxh64(text, strlen(text), seed));
}

/* A file of another size is a new one, even if it reuses a name. */
static const char *
fingerprint(LakeArena *arena, ObjectStore *store, const WrittenFile *file)
{
	return hash_text(arena, lake_store_canonical(store, arena, file->path), file->size);
}

/* Sets pair to the key and value, in arena, of a property that lists the added files. */
static void
import_log_property(LakeArena *arena, ObjectStore *store, const ChangeSet *changes,
					KeyValue *pair)
{
	char	   *value = lake_alloc_array(arena, changes->added_count + 1, FINGERPRINT_LENGTH);

	for (int i = 0; i < changes->added_count; i++)
		memcpy(value + (Size) i * FINGERPRINT_LENGTH, fingerprint(arena, store, changes->added[i]),
			   FINGERPRINT_LENGTH);
	pair->key = lake_printf(arena, PROPERTY_ADDED_FILES, hash_text(arena, value, 0));
	pair->value = value;
}

/*
 * Returns the location of an added file that a property of the table lists, and sets
 * *key to that property.  Returns NULL if there is none.  Allocates in arena.
 */
static const char *
import_log_find(LakeArena *arena, ObjectStore *store, const LakeTable *table,
				const ChangeSet *changes, const char **key)
{
	int			count;
	const KeyValue *pairs = table->format->properties->list(arena, table, &count);
	BytesMap	paths;

	bytes_map_init(&paths, arena);
	for (int i = 0; i < changes->added_count; i++)
	{
		LakeBytes	print = text_as_bytes(fingerprint(arena, store, changes->added[i]));

		if (bytes_map_find(&paths, print) == NULL)
			bytes_map_add(&paths, print, unconstify(char *, changes->added[i]->path));
	}
	for (int i = 0; i < count; i++)
	{
		const StoredKey *entry = stored_key_find(PLACE_PROPERTY, pairs[i].key);
		LakeBytes	value;

		*key = pairs[i].key;
		if (pairs[i].value == NULL || entry == NULL ||
			strcmp(entry->name, PROPERTY_ADDED_FILES) != 0)
			continue;
		value = text_as_bytes(pairs[i].value);
		for (Size at = 0; at + FINGERPRINT_LENGTH <= value.len; at += FINGERPRINT_LENGTH)
		{
			const char *path = bytes_map_find(&paths,
											  (LakeBytes) {value.data + at, FINGERPRINT_LENGTH});

			if (path != NULL)
				return path;
		}
	}
	return NULL;
}

/* ---- the units of durations ---- */

/*
 * A bigint column counts the units of a file's durations.  A property records the unit, so that a
 * later call cannot add counts of another one.
 */

static KeyValue
unit_property(LakeArena *arena, const DurationField *field)
{
	return (KeyValue) {lake_printf(arena, PROPERTY_DURATION_UNIT, field->id),
					   lake_printf(arena, "%d", field->unit)};
}

/* Returns a field for which a table records another unit, and sets *recorded; or returns NULL. */
static const DurationField *
find_other_unit(LakeArena *arena, const LakeTable *table, const AddedFiles *added,
				KeyValue *recorded)
{
	int			count;
	const KeyValue *pairs = table->format->properties->list(arena, table, &count);

	for (size_t i = 0; i < added->durations.count; i++)
	{
		KeyValue	own = unit_property(arena, &added->durations.items[i]);

		for (int j = 0; j < count; j++)
		{
			*recorded = pairs[j];
			if (strcmp(recorded->key, own.key) == 0 && recorded->value != NULL &&
				strcmp(recorded->value, own.value) != 0)
				return &added->durations.items[i];
		}
	}
	return NULL;
}

static void
check_units(const AddedFiles *added)
{
	LakeArena  *arena = lake_current_arena();
	KeyValue	recorded;
	const DurationField *field = find_other_unit(arena, added->table, added, &recorded);

	if (field != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("cannot add file \"%s\": column \"%s\" does not have the same unit of time as in earlier files",
					   redact_paths(pstrdup(name_from_lake(field->location))),
					   name_from_lake(lake_schema_path(arena, added->table->schema, field->id))),
				field->unit == 0 ?
				errdetail("It has no unit, and theirs is %s ns.", name_from_lake(recorded.value)) :
				errdetail("Its unit is %d ns, and theirs is %s ns.",
						  field->unit, name_from_lake(recorded.value)),
				errhint("Insert converted rows from a foreign table instead. If the table no longer has counts of the earlier unit, remove table property \"%s\" with lake.unset_properties().",
						name_from_lake(recorded.key)));
}

/* Sets the properties of the commit, in arena. */
static void
set_properties(LakeArena *arena, const AddedFiles *added, CommitOptions *commit)
{
	int			count = lengthof(added->properties);
	KeyValue   *pairs = lake_alloc_array(arena, count + added->durations.count, sizeof *pairs);

	memcpy(pairs, added->properties, sizeof added->properties);
	for (size_t i = 0; i < added->durations.count; i++)
	{
		if (added->durations.items[i].unit != 0)
			pairs[count++] = unit_property(arena, &added->durations.items[i]);
	}
	commit->properties = pairs;
	commit->property_count = count;
}

/* ---- adding files ---- */

/* ChangeCondition callback: repeats the checks after a concurrent commit. */
static const char *
find_conflict(const ChangeCondition *condition, LakeArena *arena, ObjectStore *store,
			  const LakeTable *head)
{
	const AddedFiles *added = (const AddedFiles *) condition;
	const char *duplicate;
	const char *key;
	KeyValue	recorded;

	if (head == added->table)
		return NULL;
	if (!lake_schema_equal(head->schema, added->table->schema) ||
		strcmp(column_name_mapping(arena, head, head->schema), added->properties[0].value) != 0)
		return "The table's schema or name mapping has changed.";
	if (find_other_unit(arena, head, added, &recorded) != NULL)
		return "A concurrent commit has added durations with another unit.";
	duplicate = file_import_find_duplicate(arena, store, head, added->changes.added,
										   added->changes.added_count);
	if (duplicate == NULL)
		duplicate = import_log_find(arena, store, head, &added->changes, &key);
	return duplicate == NULL ? NULL :
		lake_printf(arena, "A concurrent commit has also added file \"%s\".", duplicate);
}

static void
check_branch(const LakeRelation *relation)
{
	const LakeSelector *selector = &relation->options->selector;

	if (selector->kind != LAKE_SELECT_CURRENT &&
		(selector->kind != LAKE_SELECT_REF || strcmp(selector->ref, "main") != 0))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("files can only be added directly to branch \"main\""),
				errhint("Drop the table's time travel options."));
}

static FileList
list_files(const LakeRelation *relation, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	FileList	list;

	loose_files_check_location(relation->server, location);
	list = committed_files_list(arena, relation->store, location, false, NULL);
	if (list.count == 0)
		lake_throw(LAKE_ERROR_MISSING, "no files match \"%s\"", location);
	loose_files_check_unowned(relation->server, relation->store, list);

	/* The cache may hold earlier files of these names. */
	for (const MatchedFile *file = list.files; file < list.files + list.count; file++)
	{
		ObjectVersion version = {file->location, file->size, file->etag};

		object_versions_declare(relation->store, &version, 1);
	}
	return list;
}

/*
 * Keeps a table that is later given these directories from deleting the files.  The
 * record omits partitions, whose names are data.
 */
static void
record_directories(const LakeRelation *relation, FileList list)
{
	LakeArena  *arena = lake_current_arena();
	CleanupTable *table = cleanup_table_of(relation);
	const char *previous = "";

	for (int i = 0; i < list.count; i++)
	{
		const char *directory = location_parent(arena,
												cleanup_table_path(table, list.files[i].location));

		while (strchr(location_name(directory), '=') != NULL)
			directory = location_parent(arena, directory);
		if (strcmp(directory, previous) != 0)
			directories_add_path(table, directory, DIRECTORY_BORROWED);
		previous = directory;
	}
}

typedef struct Import
{
	const char *location;
	FileList	files;
} Import;

/*
 * confine_widen callback: lists and records the files of an Import.  The table may read their
 * whole directory, unless that contains other tables.
 */
static List *
find_files(const LakeRelation *relation, void *arg)
{
	Import	   *import = arg;
	LakeArena  *arena = lake_current_arena();
	List	   *paths = NIL;
	const char *directory = file_pattern_root(arena, import->location);
	bool		has_tables = false;
	const char *root;

	import->files = list_files(relation, import->location);
	root = lake_store_canonical(relation->store, arena, directory);

	/*
	 * The files of a dropped table outlast its own rows, but not its
	 * confinement.
	 */
	foreach_ptr(const DirectoryRow, row, directory_rows_overlapping(root))
		has_tables |= directory_is_owned(row) || row->kind == DIRECTORY_CONFINED;
	if (!has_tables)
		paths = lappend_copy(paths, (ConfinedPath) {directory, PATH_READ});
	for (int i = 0; i < import->files.count; i++)
	{
		const char *file = import->files.files[i].location;

		if (has_tables || !path_is_below(lake_store_canonical(relation->store, arena, file), root))
			paths = lappend_copy(paths, (ConfinedPath) {file, PATH_READ});
	}
	record_directories(relation, import->files);
	return paths;
}

/* Reads the footers, and describes the commit in the given context. */
static AddedFiles *
describe_files(const PendingTable *pending, const LakeRelation *relation, FileList list,
			   MemoryContext context)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	LakeArena  *arena = lake_arena_of(context);
	AddedFiles *added = palloc0(sizeof *added);
	const LakeTable *table = pending->relation->table;
	const LakeSnapshot *base = table->current_snapshot;
	const WriteOptions *write;
	const NameMapping *mapping;

	/* Hold the metadata in this context, because the changes point into it. */
	added->table = lake_table_at(pending->relation, table->metadata_location);
	MemoryContextSwitchTo(caller);
	write = table->format->write_options(arena, added->table);
	lake_store_check_writable(pending->relation->store, arena, write->metadata_directory);
	added->properties[0].key = NAME_MAPPING;
	added->properties[0].value = column_name_mapping(arena, table, table->schema);
	mapping = name_mapping_parse(lake_current_arena(), text_as_bytes(added->properties[0].value));
	added->condition.find_conflict = find_conflict;
	added->changes.condition = &added->condition;
	added->changes.base_snapshot_id = base == NULL ? -1 : base->id;
	added->changes.base_sequence_number = base == NULL ? 0 : base->sequence_number;
	added->changes.added_count = list.count;
	lake_array_init(&added->durations, arena);
	added->changes.added = file_import_describe(arena, relation->store, write, mapping, list,
												&added->durations);
	import_log_property(arena, relation->store, &added->changes, &added->properties[1]);
	return added;
}

static void
check_duplicates(const AddedFiles *added, ObjectStore *store)
{
	const char *duplicate = file_import_find_duplicate(lake_current_arena(), store, added->table,
													   added->changes.added,
													   added->changes.added_count);
	const char *key;

	if (duplicate != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_FILE),
				errmsg("cannot add file \"%s\" twice",
					   redact_paths(pstrdup(name_from_lake(duplicate)))),
				errdetail("A file cannot be added while any snapshot of the table refers to it."));
	duplicate = import_log_find(lake_current_arena(), store, added->table, &added->changes, &key);
	if (duplicate != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_FILE),
				errmsg("cannot add file \"%s\" twice",
					   redact_paths(pstrdup(name_from_lake(duplicate)))),
				errdetail("The file was added before, and its rows may have been copied to other files."),
				errhint("To add it anyway, remove table property \"%s\" with lake.unset_properties().",
						name_from_lake(key)));
}

static int64
count_partitions(const ChangeSet *changes)
{
	BytesMap	partitions;

	bytes_map_init(&partitions, lake_current_arena());
	for (int i = 0; i < changes->added_count; i++)
	{
		LakeBuffer	buffer;
		LakeBytes	key;

		buffer_init(&buffer, lake_current_arena());
		partition_values_key(changes->added[i]->spec, changes->added[i]->partition, &buffer);
		key = (LakeBytes) {buffer.data, buffer.len};
		if (bytes_map_find(&partitions, key) == NULL)
			bytes_map_add(&partitions, key, &partitions);
	}
	return partitions.count;
}

/* Append the files at a location to the table, as one snapshot. */
Datum
lakefdw_add_files(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.add_files()", CHANGE_AS_WRITER);
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake added files",
												  ALLOCSET_DEFAULT_SIZES);
	PendingTable *pending;
	CommitOptions *commit;
	AddedFiles *added;
	Import		import = {name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)))};

	require_iceberg(fcinfo, relation->table->format);
	check_branch(relation);
	replica_write.check_change(relation, false);
	pending = pending_begin(relation, PENDING_HISTORY);
	confine_widen(relation, NULL, find_files, &import);
	added = describe_files(pending, relation, import.files, context);
	check_duplicates(added, pending->relation->store);
	check_units(added);

	MemoryContextSetParent(context, pending->context);
	commit = pending_commit_options(pending, NULL);
	commit->changes = &added->changes;
	set_properties(lake_arena_of(context), added, commit);
	(void) pending_end_log(pending, relation, commit, NULL);
	branch_check(relation, "main", ENTRY_NEW_FILES, -1);
	return change_result(fcinfo,
						 (int64[]) {import.files.count, count_partitions(&added->changes)}, 2);
}
