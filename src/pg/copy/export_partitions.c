/*
 * Grouping the rows of an export into directories named key=value.
 *
 * The rows are sorted, so that one file is open at a time however many directories there are.  The
 * sort key is an extra column, which has the number of the directory and that of the row.
 */
#include "postgres.h"

#include "catalog/pg_operator.h"
#include "commands/copy.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/tuplesort.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "compute/hive_partition.h"
#include "pg/config/guc.h"
#include "pg/copy/export_partitions.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

#define ROW_BITS		46
#define MAX_DIRECTORIES 100000

typedef struct DirectoryColumn
{
	int			index;
	const char *name;			/* in UTF-8 */
	Oid			type;			/* not a domain */
	FmgrInfo	output;
} DirectoryColumn;

struct ExportPartitions
{
	List	   *keys;			/* of DirectoryColumn */
	List	   *stored;			/* the indexes of the other columns */
	List	   *directories;
	BytesMap	last_keys;		/* the last sort key of each directory */
	Tuplesortstate *sort;
	TupleTableSlot *unsorted;	/* these two have the sort key */
	TupleTableSlot *sorted;
	TupleTableSlot *result;
};

/* The text of these types does not depend on settings, or we have a way around that. */
static bool
is_supported(Oid type)
{
	return type == BOOLOID || type == INT2OID || type == INT4OID || type == INT8OID ||
		type == NUMERICOID || type == TEXTOID || type == VARCHAROID || type == BPCHAROID ||
		type == NAMEOID || type == DATEOID || type == TIMESTAMPOID || type == TIMESTAMPTZOID ||
		type == UUIDOID || type_is_enum(type);
}

static DirectoryColumn *
describe_key(TupleDesc desc, int index)
{
	Form_pg_attribute attribute = TupleDescAttr(desc, index);
	DirectoryColumn *key = palloc(sizeof *key);
	Oid			function;
	bool		is_varlena;

	key->index = index;
	key->name = name_to_lake(NameStr(attribute->attname));
	key->type = getBaseType(attribute->atttypid);
	if (!is_supported(key->type))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot partition an export by column \"%s\" of type %s",
					   NameStr(attribute->attname), format_type_be(key->type)),
				errhint("Cast the column to text."));

	/* Readers would take the directory for the other column. */
	for (int i = 0; i < desc->natts; i++)
	{
		if (i != index && pg_strcasecmp(NameStr(TupleDescAttr(desc, i)->attname),
										NameStr(attribute->attname)) == 0)
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_COLUMN),
					errmsg("cannot partition an export by column \"%s\", because another name differs at most in case",
						   NameStr(attribute->attname)),
					errhint("Rename one of the columns in a query."));
	}
	getTypeOutputInfo(key->type, &function, &is_varlena);
	fmgr_info(function, &key->output);
	return key;
}

/* Returns a descriptor of the stored columns, optionally followed by the sort key. */
static TupleDesc
describe_stored(TupleDesc desc, List *stored, bool has_key)
{
	TupleDesc	result = CreateTemplateTupleDesc(list_length(stored) + (has_key ? 1 : 0));

	for (int i = 0; i < list_length(stored); i++)
		TupleDescCopyEntry(result, i + 1, desc, list_nth_int(stored, i) + 1);
	if (has_key)
		TupleDescInitEntry(result, result->natts, NULL, INT8OID, -1, 0);
	TupleDescFinalize(result);
	return result;
}

ExportPartitions *
export_partitions_create(TupleDesc *desc, List *columns)
{
	ExportPartitions *partitions = palloc0(sizeof *partitions);
	List	   *attnums = CopyGetAttnums(*desc, NULL, columns);
	Oid			operator = Int8LessOperator;
	Oid			collation = InvalidOid;
	bool		nulls_first = false;
	TupleDesc	with_key;
	AttrNumber	key;

	foreach_int(attnum, attnums)
		partitions->keys = lappend(partitions->keys, describe_key(*desc, attnum - 1));
	for (int i = 0; i < (*desc)->natts; i++)
	{
		if (!list_member_int(attnums, i + 1))
			partitions->stored = lappend_int(partitions->stored, i);
	}
	with_key = describe_stored(*desc, partitions->stored, true);
	key = with_key->natts;
	*desc = BlessTupleDesc(describe_stored(*desc, partitions->stored, false));
	bytes_map_init(&partitions->last_keys, lake_current_arena());
	partitions->sort = tuplesort_begin_heap(with_key, 1, &key, &operator, &collation, &nulls_first,
											lake_write_memory_kb / 2, NULL, TUPLESORT_NONE);
	partitions->unsorted = MakeSingleTupleTableSlot(with_key, &TTSOpsVirtual);
	partitions->sorted = MakeSingleTupleTableSlot(with_key, &TTSOpsMinimalTuple);
	partitions->result = MakeSingleTupleTableSlot(*desc, &TTSOpsVirtual);
	return partitions;
}

/* Returns a value as other engines expect it, whatever DateStyle and TimeZone are. */
static const char *
key_text(DirectoryColumn *key, Datum value)
{
	const int	utc = 0;

	if (key->type == BOOLOID)
		return DatumGetBool(value) ? "true" : "false";
	if (key->type == DATEOID || key->type == TIMESTAMPOID || key->type == TIMESTAMPTZOID)
		return JsonEncodeDateTime(NULL, value, key->type, &utc);
	return name_to_lake(OutputFunctionCall(&key->output, value));
}

static int64
next_sort_key(ExportPartitions *partitions, const char *directory)
{
	int64	   *key = bytes_map_find(&partitions->last_keys, text_as_bytes(directory));
	MemoryContext caller;

	if (key != NULL)
		return ++* key;
	if (list_length(partitions->directories) == MAX_DIRECTORIES)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("export has more than %d partitions", MAX_DIRECTORIES));
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(partitions));
	key = palloc(sizeof *key);
	*key = (int64) list_length(partitions->directories) << ROW_BITS;
	partitions->directories = lappend(partitions->directories, pstrdup(directory));
	bytes_map_add(&partitions->last_keys, text_as_bytes(llast(partitions->directories)), key);
	MemoryContextSwitchTo(caller);
	return *key;
}

void
export_partitions_add(ExportPartitions *partitions, TupleTableSlot *slot)
{
	TupleTableSlot *row = ExecClearTuple(partitions->unsorted);
	StringInfo	directory = makeStringInfo();
	int			count = 0;

	foreach_ptr(DirectoryColumn, key, partitions->keys)
	{
		const char *value = slot->tts_isnull[key->index] ?
			NULL : key_text(key, slot->tts_values[key->index]);

		appendStringInfoString(directory,
							   hive_directory_name(lake_current_arena(), key->name, value));
		appendStringInfoChar(directory, '/');
	}
	foreach_int(index, partitions->stored)
	{
		row->tts_values[count] = slot->tts_values[index];
		row->tts_isnull[count++] = slot->tts_isnull[index];
	}
	row->tts_values[count] = Int64GetDatum(next_sort_key(partitions, directory->data));
	row->tts_isnull[count] = false;
	tuplesort_puttupleslot(partitions->sort, ExecStoreVirtualTuple(row));
}

void
export_partitions_sort(ExportPartitions *partitions)
{
	tuplesort_performsort(partitions->sort);
}

TupleTableSlot *
export_partitions_next(ExportPartitions *partitions, const char **directory)
{
	TupleTableSlot *sorted = partitions->sorted;
	TupleTableSlot *row = ExecClearTuple(partitions->result);
	int			count = list_length(partitions->stored);

	CHECK_FOR_INTERRUPTS();
	if (!tuplesort_gettupleslot(partitions->sort, true, false, sorted, NULL))
	{
		tuplesort_end(partitions->sort);
		return NULL;
	}
	slot_getallattrs(sorted);
	memcpy(row->tts_values, sorted->tts_values, count * sizeof(Datum));
	memcpy(row->tts_isnull, sorted->tts_isnull, count * sizeof(bool));
	*directory = list_nth(partitions->directories,
						  DatumGetInt64(sorted->tts_values[count]) >> ROW_BITS);
	return ExecStoreVirtualTuple(row);
}
