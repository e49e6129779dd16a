/*
 * The primary key of a foreign table, which its option primary_key declares.
 *
 * PostgreSQL allows no such constraint on a foreign table.  That suits us, because other
 * engines can add duplicates, and the planner would trust the constraint.
 *
 * If the lake table has a record key, that is the default.  The format rejects NULL in it.
 */
#include "postgres.h"

#include "access/nbtree.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"
#include "utils/varlena.h"

#include "pg/datum/to_datum.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/privilege.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

List *
primary_key_parse(Oid relid, const char *option)
{
	List	   *names;
	List	   *attnums = NIL;

	if (!SplitIdentifierString(pstrdup(name_from_lake(option)), ',', &names) || names == NIL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" must be a list of column names", "primary_key"));
	foreach_ptr(const char, name, names)
	{
		AttrNumber	attnum = get_attnum(relid, name);

		if (attnum <= 0)
			ereport(ERROR,
					errcode(ERRCODE_UNDEFINED_COLUMN),
					errmsg("column \"%s\" named in key does not exist", name));
		if (list_member_int(attnums, attnum))
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_COLUMN),
					errmsg("column \"%s\" appears twice in primary key constraint", name));
		attnums = lappend_int(attnums, attnum);
	}
	return attnums;
}

/*
 * We compare keys as they are stored, and so do other engines.  The same question decides
 * whether a B-tree may deduplicate, but its answer disregards a fixed length or scale.
 */
static bool
compares_as_stored(Form_pg_attribute column, const LakeType *stored)
{
	int32		typmod = column->atttypmod;
	Oid			base = getBaseTypeAndTypmod(column->atttypid, &typmod);
	const TypeCacheEntry *type = lookup_type_cache(base, TYPECACHE_BTREE_OPFAMILY);
	Oid			function = get_opfamily_proc(type->btree_opf, type->btree_opintype,
											 type->btree_opintype, BTEQUALIMAGE_PROC);

	if (value_form(stored) == VALUE_NONE || value_form(stored) == VALUE_FLOAT)
		return false;
	if (base == BPCHAROID)
		return typmod >= 0 && get_collation_isdeterministic(column->attcollation);
	if (base == NUMERICOID || base == DATEOID || base == TIMEOID || base == TIMESTAMPOID ||
		base == TIMESTAMPTZOID)
		return value_form(stored) != VALUE_BYTES;
	return OidIsValid(function) &&
		DatumGetBool(OidFunctionCall1Coll(function, column->attcollation,
										  ObjectIdGetDatum(type->btree_opintype)));
}

static void
check_column(Oid relid, AttrNumber attnum, const LakeField *field, bool needs_not_null)
{
	HeapTuple	tuple = SearchSysCacheCopyAttNum(relid, attnum);
	Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(tuple);

	if (field == NULL || field->id > LAKE_MAX_USER_FIELD_ID)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" cannot be in a primary key because it is not stored in the lake table",
					   NameStr(column->attname)));
	if (!compares_as_stored(column, field->type))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" of type %s cannot be in the primary key of a lake table",
					   NameStr(column->attname),
					   format_type_with_typemod(column->atttypid, column->atttypmod)),
				errdetail("Values that are equal could be stored differently."),
				errhint("Use a type such as bigint, uuid, numeric(p, s), or text with a deterministic collation."));
	if (field->type->is_padded || field->type->kind == LAKE_TIMESTAMP_NS ||
		field->type->kind == LAKE_TIMESTAMPTZ_NS)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" cannot be in a primary key because of its type in the lake table",
					   NameStr(column->attname)),
				field->type->is_padded ?
				errdetail("Spark pads CHAR(n) with spaces, so equal keys could be stored differently.") :
				errdetail("Timestamps that differ only in nanoseconds would be read as the same key."),
				errhint("Choose other columns, or use lake.merge() on the table without a primary key."));
	if (needs_not_null && !column->attnotnull)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TABLE_DEFINITION),
				errmsg("column \"%s\" is in a primary key", NameStr(column->attname)),
				errdetail("The columns of a primary key must be NOT NULL."));
	heap_freetuple(tuple);
}

void
primary_key_check_column(Oid relid, AttrNumber attnum, const LakeField *field)
{
	check_column(relid, attnum, field, true);
}

bool
primary_key_is_required(const LakeRelation *relation)
{
	return relation->table != NULL && relation->table->record_key_count > 0;
}

bool
primary_key_exists(const LakeRelation *relation)
{
	return relation->options->primary_key != NULL || primary_key_is_required(relation);
}

bool
primary_key_is_enforced(const LakeRelation *relation)
{
	return primary_key_is_required(relation) ||
		(relation->options->primary_key != NULL && relation->options->enforces_key);
}

List *
primary_key_declared_names(const LakeRelation *relation)
{
	const char *option = relation->options->primary_key;
	List	   *names = NIL;

	if (option != NULL)
		(void) SplitIdentifierString(pstrdup(name_from_lake(option)), ',', &names);
	return names;
}

bool
primary_key_has_column(const LakeRelation *relation, const LakeColumn *column)
{
	const char *option = relation->options->primary_key;
	List	   *names = primary_key_declared_names(relation);
	bool		found = false;

	foreach_ptr(const char, name, names)
		found |= strcmp(name, column->name) == 0;
	for (int i = 0; option == NULL && i < relation->table->record_key_count; i++)
		found |= strcmp(relation->table->record_key[i], column->field->name) == 0;
	return found;
}

static List *
record_key_columns(const LakeRelation *relation)
{
	List	   *attnums = NIL;

	for (int i = 0; i < relation->table->record_key_count; i++)
	{
		const char *name = relation->table->record_key[i];
		const LakeColumn *column = relation->columns;
		const LakeColumn *end = column + relation->column_count;

		while (column < end && (column->field == NULL || strcmp(column->field->name, name) != 0))
			column++;
		if (column == end)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot change foreign table \"%s\" without a column for record key field \"%s\"",
						   relation->name, name_from_lake(name)));
		attnums = list_append_unique_int(attnums, column->attnum);
	}
	return attnums;
}

/* With any other column in the key, two rows of a partition could share a record key. */
static void
check_in_record_key(const LakeRelation *relation, const LakeColumn *column)
{
	const LakeTable *table = relation->table;

	for (int i = 0; i < table->record_key_count; i++)
	{
		if (strcmp(table->record_key[i], column->field->name) == 0)
			return;
	}
	for (int i = 0; i < table->specs[0].field_count; i++)
	{
		if (table->specs[0].fields[i].source_id == column->field->id)
			return;
	}
	ereport(ERROR,
			errcode(ERRCODE_INVALID_TABLE_DEFINITION),
			errmsg("column \"%s\" cannot be in the primary key of foreign table \"%s\"",
				   column->name, relation->name),
			errdetail("Only the lake table's record key and partition columns can."));
}

PrimaryKey *
primary_key_of(const LakeRelation *relation)
{
	const char *option = relation->options->primary_key;
	PrimaryKey *key;
	const LakeField **fields;
	ListCell   *cell;

	if (!primary_key_exists(relation))
		return NULL;
	key = palloc(sizeof *key);
	key->relation = relation;
	key->attnums = option == NULL ? record_key_columns(relation) :
		primary_key_parse(relation->relid, option);
	fields = palloc(list_length(key->attnums) * sizeof *fields);
	foreach(cell, key->attnums)
	{
		const LakeColumn *column = &relation->columns[lfirst_int(cell) - 1];

		binding_require_column(column);
		fields[foreach_current_index(cell)] = column->field;
		check_column(relation->relid, column->attnum, column->field, option != NULL);
		if (primary_key_is_required(relation))
			check_in_record_key(relation, column);
	}
	key->key = (KeyFields) {list_length(key->attnums), fields};
	return key;
}

char *
primary_key_name(Oid relid)
{
	const char *name = options_find(GetForeignTable(relid)->options, "primary_key_name");

	return name != NULL ? pstrdup(name_from_lake(name)) :
		makeObjectName(get_rel_name(relid), NULL, "pkey");
}

static char *
value_text(const LakeColumn *column, const LakeValue *value)
{
	LakeField	field = *column->field;
	LakeSchema	schema = {.field_count = 1, .fields = &field};
	RowBuffer  *row = row_buffer_create(lake_current_arena(), &schema);
	const LakeVector *const *vectors;
	const uint32 first = 0;
	int32		typmod = column->typmod;
	Oid			type = getBaseTypeAndTypmod(column->type_oid, &typmod);
	Datum		datum;
	Oid			output;
	bool		unused;

	vector_append_value(row_buffer_column(row, 0), field.type, value);
	row_buffer_end_row(row);
	(void) row_buffer_batch(row, 0, &vectors);
	(void) column_converter_convert(column_converter_create(CurrentMemoryContext, field.type,
															type, typmod,
															column->name),
									vectors[0], &first, 1, MaxAllocSize, CurrentMemoryContext,
									&datum, &unused);
	getTypeOutputInfo(column->type_oid, &output, &unused);
	return OidOutputFunctionCall(output, datum);
}

/* Returns "(a, b)=(1, 2)", or NULL unless the user may read those columns. */
static const char *
describe_key(const PrimaryKey *key, const LakeValue *values)
{
	const char *names = "";
	const char *texts = "";
	ListCell   *cell;

	foreach(cell, key->attnums)
	{
		const LakeColumn *column = &key->relation->columns[lfirst_int(cell) - 1];
		const char *separator = foreach_current_index(cell) > 0 ? ", " : "";

		if (!privilege_reads_column(key->relation->relid, column->attnum, GetUserId()))
			return NULL;
		names = psprintf("%s%s%s", names, separator, quote_identifier(column->name));
		texts = psprintf("%s%s%s", texts, separator,
						 value_text(column, &values[foreach_current_index(cell)]));
	}
	return psprintf("(%s)=(%s)", names, texts);
}

/* Adds the message for a duplicate key, which is_existing if it was found in the table's rows. */
static int
errmsg_duplicate(const char *name, bool is_existing)
{
	if (is_existing)
		return errmsg("could not create primary key \"%s\"", name);
	return errmsg("duplicate key value violates unique constraint \"%s\"", name);
}

/* Likewise adds the detail that shows the key. */
static int
errdetail_duplicate(const char *description, bool is_existing)
{
	if (is_existing)
		return errdetail("Key %s is duplicated.", description);
	return errdetail("Key %s already exists.", description);
}

void
primary_key_throw(const PrimaryKey *key, const LakeValue *values, bool is_existing,
				  const char *hint)
{
	Oid			relid = key->relation->relid;
	const char *name = primary_key_name(relid);
	const char *description = describe_key(key, values);

	ereport(ERROR,
			errcode(ERRCODE_UNIQUE_VIOLATION),
			errmsg_duplicate(name, is_existing),
			description == NULL ? 0 : errdetail_duplicate(description, is_existing),
			hint == NULL ? 0 : errhint("%s", hint),
			err_generic_string(PG_DIAG_SCHEMA_NAME, get_namespace_name(get_rel_namespace(relid))),
			err_generic_string(PG_DIAG_TABLE_NAME, get_rel_name(relid)),
			err_generic_string(PG_DIAG_CONSTRAINT_NAME, name));
}
