/*
 * The value of the option table_settings, with which a dump keeps a table's layout and properties.
 *
 * Those are stored in the table's metadata file, which is not part of a dump.  A table that is
 * created from a schema-only dump (placeholder.c) gets them from this option.  Its value is a JSON
 * object with these members, of which all but the first can be missing:
 *
 *	 version		 1
 *	 format_version	 a number
 *	 partition_by	 an array with the terms of that option
 *	 sort_by		 likewise
 *	 properties		 an object with the settings that differ from "baseline"; null stands for unset
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/formatting.h"
#include "utils/json.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/sort.h"
#include "base/text.h"
#include "compute/field_term.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/sort_order_json.h"
#include "pg/catalog/table_settings.h"
#include "pg/config/option.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"
#include "runtime/array.h"
#include "table/stored_keys.h"

#define SETTINGS_VERSION 1
#define BASELINE_FORMAT_VERSION 2

/* The value of a setting is a number or a word, such as "truncate(16)". */
#define MAX_VALUE_LENGTH 64
#define VALUE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+()"

/*
 * The properties of a new hosted table when version 1 was defined.  Dumps depend on this list, so
 * it must not follow later changes of the defaults.
 */
static const KeyValue baseline[] = {
	{"write.parquet.compression-codec", "zstd"},
	{"write.delete.mode", "merge-on-read"},
	{"write.update.mode", "merge-on-read"},
	{"write.merge.mode", "merge-on-read"},
	{"write.metadata.delete-after-commit.enabled", NULL},
	{"write.metadata.previous-versions-max", "10000"},
	{PROPERTY_PREVIOUS_VERSIONS, "10"},
	{PROPERTY_MAINTENANCE, "true"},
	{PROPERTY_INFINITY, "true"}
};

/* Does a key suggest a credential?  The name of a column, which can end it, does not count. */
static bool
names_secret(const char *key)
{
	static const char *const words[] = {"secret", "token", "password", "credential", "key", "auth"};
	const char *column = strstr(key, ".column.");
	const char *name = asc_tolower(key, column != NULL ? (size_t) (column - key) : strlen(key));

	for (size_t i = 0; i < lengthof(words); i++)
	{
		if (strstr(name, words[i]) != NULL)
			return true;
	}
	return false;
}

/*
 * Does a property belong in the option, which every role can read?  Only those do that decide how
 * the table is read, written and cleaned up.  Paths would lead to the original's directories.
 * The value is NULL for one that is unset.
 */
static bool
is_setting(const KeyValue *pair)
{
	static const char *const prefixes[] = {
		"write.", "read.", "commit.", "history.expire.", "gc.", "compatibility."
	};
	size_t		length = pair->value == NULL ? 0 : strspn(pair->value, VALUE_CHARACTERS);

	if (pair->value != NULL && (pair->value[length] != '\0' || length > MAX_VALUE_LENGTH))
		return false;
	if (stored_key_is_ours(pair->key))
		return stored_key_is_settable(pair->key);
	for (size_t i = 0; i < lengthof(prefixes); i++)
	{
		if (text_has_prefix(pair->key, prefixes[i]))
			return !property_is_path(&iceberg_format, pair->key) && !names_secret(pair->key);
	}
	return false;
}

/* ---- describing a table ---- */

/*
 * Returns the name that a table created from relid's columns would have for a top-level field.
 * It is another one if an engine has renamed the field since the column was bound to it.
 */
static const char *
declared_name(Oid relid, const LakeField *field)
{
	const char *own = name_from_lake(field->name);
	int			count;

	if (get_attnum(relid, own) > 0)
		return own;
	count = ((Form_pg_class) GETSTRUCT(system_cached_row(RELOID, relid)))->relnatts;
	for (int attnum = 1; attnum <= count; attnum++)
	{
		const char *name;
		int32		id;

		options_get_column(relid, (AttrNumber) attnum, &name, &id);
		if (id == field->id)
			return name != NULL ? name : get_attname(relid, (AttrNumber) attnum, false);
	}
	return own;
}

/* Returns the quoted path of a field below another one, which is "" for that itself, or NULL. */
static const char *
member_path(const LakeField *parent, int32 id)
{
	const LakeType *type = parent->type;

	check_stack_depth();
	if (parent->id == id)
		return "";
	for (int i = 0; type->kind == LAKE_STRUCT && i < type->field_count; i++)
	{
		const char *rest = member_path(&type->fields[i], id);

		if (rest != NULL)
			return psprintf(".%s%s", quote_identifier(name_from_lake(type->fields[i].name)), rest);
	}
	return NULL;
}

/* Returns a term such as "bucket(16, id)", or NULL if its column is gone or it has no effect. */
static const char *
describe_term(Oid relid, const LakeSchema *schema, int32 id, const LakeTransform *transform)
{
	const char *path = NULL;

	for (int i = 0; path == NULL && i < schema->field_count; i++)
	{
		const char *rest = member_path(&schema->fields[i], id);

		if (rest != NULL)
			path = psprintf("%s%s", quote_identifier(declared_name(relid, &schema->fields[i])),
							rest);
	}
	if (path == NULL || transform->kind == TRANSFORM_VOID)
		return NULL;
	if (transform->kind == TRANSFORM_IDENTITY)
		return path;
	if (transform->kind == TRANSFORM_BUCKET)
		return psprintf("bucket(%d, %s)", transform->parameter, path);
	if (transform->kind == TRANSFORM_TRUNCATE)
		return psprintf("truncate(%d, %s)", transform->parameter, path);
	return psprintf("%s(%s)", name_from_lake(transform->text), path);
}

/* Appends a string to the comma-separated items of a JSON array or object. */
static void
add_string(StringInfo items, const char *text)
{
	if (items->len > 0)
		appendStringInfoString(items, ", ");
	escape_json(items, text);
}

static const char *
describe_partitioning(Oid relid, const LakeTable *table)
{
	const LakePartitionSpec *spec = iceberg_find_spec(table, iceberg_table(table)->default_spec_id);
	StringInfo	terms = makeStringInfo();

	for (int i = 0; spec != NULL && i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];
		const char *term = describe_term(relid, table->schema, field->source_id, &field->transform);

		if (term != NULL)
			add_string(terms, term);
	}
	return terms->data;
}

static const char *
describe_sort_order(Oid relid, const LakeTable *table)
{
	const LakeSortOrder *order = iceberg_sort_order(lake_current_arena(), table);
	StringInfo	terms = makeStringInfo();

	for (int i = 0; order != NULL && i < order->field_count; i++)
	{
		const LakeSortField *field = &order->fields[i];
		const char *term = describe_term(relid, table->schema, field->source_id, &field->transform);

		if (term != NULL)
			add_string(terms, psprintf("%s %s NULLS %s", term, field->descending ? "DESC" : "ASC",
									   field->nulls_first ? "FIRST" : "LAST"));
	}
	return terms->data;
}

static void
add_property(StringInfo members, const char *key, const char *value)
{
	add_string(members, name_from_lake(key));
	appendStringInfoString(members, ": ");
	if (value == NULL)
		appendStringInfoString(members, "null");
	else
		escape_json(members, name_from_lake(value));
}

static const char *
describe_properties(const LakeTable *table)
{
	int			count;
	const KeyValue *pairs = table->format->properties->list(lake_current_arena(), table, &count);
	bool		is_clone = pairs_get(pairs, count, PROPERTY_CLONE_OF) != NULL;
	StringInfo	members = makeStringInfo();

	for (const KeyValue *pair = pairs; pair < pairs + count; pair++)
	{
		bool		protects_source = is_clone && strcmp(pair->key, "gc.enabled") == 0;

		CHECK_FOR_INTERRUPTS();
		if (pair->value != NULL && !protects_source &&
			!strings_equal(pair->value, pairs_get(baseline, lengthof(baseline), pair->key)) &&
			is_setting(pair))
			add_property(members, pair->key, pair->value);
	}
	for (size_t i = 0; i < lengthof(baseline); i++)
	{
		if (baseline[i].value != NULL && pairs_get(pairs, count, baseline[i].key) == NULL)
			add_property(members, baseline[i].key, NULL);
	}
	return members->data;
}

/* Appends a member whose items stand between two brackets, unless there are none. */
static void
add_member(StringInfo members, const char *name, const char *brackets, const char *items)
{
	if (items[0] != '\0')
		appendStringInfo(members, ", \"%s\": %c%s%c", name, brackets[0], items, brackets[1]);
}

static Jsonb *
parse_json(const char *text)
{
	return DatumGetJsonbP(DirectFunctionCall1(jsonb_in, CStringGetDatum(text)));
}

const char *
table_settings_describe(Oid relid, const LakeTable *table)
{
	StringInfo	members = makeStringInfo();
	Jsonb	   *settings;

	Assert(table->format == &iceberg_format);
	if (table->format_version != BASELINE_FORMAT_VERSION)
		appendStringInfo(members, ", \"format_version\": %d", table->format_version);
	add_member(members, "partition_by", "[]", describe_partitioning(relid, table));
	add_member(members, "sort_by", "[]", describe_sort_order(relid, table));
	add_member(members, "properties", "{}", describe_properties(table));
	if (members->len == 0)
		return "";

	/* This sorts the properties, which other engines reorder. */
	settings = parse_json(psprintf("{\"version\": %d%s}", SETTINGS_VERSION, members->data));
	return JsonbToCString(NULL, &settings->root, 0);
}

/* ---- defining a table ---- */

[[noreturn]] static void
throw_invalid(void)
{
	ereport(ERROR,
			errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			errmsg("invalid value for option \"%s\"", OPTION_TABLE_SETTINGS));
}

/* Returns a member, which must have this type, or NULL. */
static const JsonbValue *
find_member(Jsonb *settings, const char *name, enum jbvType type)
{
	const JsonbValue *value;

	if (!JB_ROOT_IS_OBJECT(settings))
		throw_invalid();
	value = getKeyJsonValueFromContainer(&settings->root, name, (int) strlen(name), NULL);
	if (value != NULL && value->type != type)
		throw_invalid();
	return value;
}

static int
get_number(Jsonb *settings, const char *name, int fallback)
{
	const JsonbValue *value = find_member(settings, name, jbvNumeric);

	if (value == NULL)
		return fallback;
	return DatumGetInt32(DirectFunctionCall1(numeric_int4, PointerGetDatum(value->val.numeric)));
}

/* Returns the strings of an array, or the keys and values of an object, in UTF-8 or as NULL. */
static List *
get_strings(Jsonb *settings, const char *name)
{
	const JsonbValue *member = find_member(settings, name, jbvBinary);
	JsonbIterator *iterator = member == NULL ? NULL : JsonbIteratorInit(member->val.binary.data);
	JsonbIteratorToken token;
	JsonbValue	item;
	List	   *strings = NIL;

	while ((token = JsonbIteratorNext(&iterator, &item, true)) != WJB_DONE)
	{
		char	   *text = NULL;

		if (token != WJB_KEY && token != WJB_VALUE && token != WJB_ELEM)
			continue;
		if (item.type == jbvString)
			text = pstrdup(name_to_lake(pnstrdup(item.val.string.val, item.val.string.len)));
		else if (item.type != jbvNull || token != WJB_VALUE)
			throw_invalid();
		strings = lappend(strings, text);
	}
	return strings;
}

typedef struct TermTrial
{
	const LakeSchema *schema;
	const char *term;
} TermTrial;

/* lake_try callback: raises an error unless the term of a TermTrial suits its schema. */
static void
check_term(void *arg)
{
	const TermTrial *trial = arg;
	int			count;

	(void) lake_terms_parse(lake_current_arena(), trial->schema, OPTION_TABLE_SETTINGS, trial->term,
							true, &count);
}

/* Returns the list of those terms that suit the schema, or NULL if there are none. */
static const char *
join_terms(const LakeSchema *schema, const List *terms)
{
	StringInfo	text = makeStringInfo();

	for (int i = 0; i < list_length(terms); i++)
	{
		TermTrial	trial = {.schema = schema, .term = list_nth(terms, i)};

		if (trial.term != NULL && lake_try(check_term, &trial) == NULL)
			appendStringInfo(text, "%s%s", text->len > 0 ? ", " : "", trial.term);
	}
	return text->len > 0 ? text->data : NULL;
}

/* Sets the properties from alternating keys and values, which a table's owner can have forged. */
static void
set_properties(TableCreation *creation, const List *strings)
{
	LAKE_ARRAY(KeyValue) pairs = {.arena = lake_current_arena()};
	bool		differs[lengthof(baseline)] = {false};

	for (int i = 0; i + 1 < list_length(strings); i += 2)
	{
		KeyValue	pair = {list_nth(strings, i), list_nth(strings, i + 1)};

		if (is_setting(&pair))
			lake_array_append(&pairs, pair);
		for (size_t j = 0; j < lengthof(baseline); j++)
			differs[j] |= strcmp(pair.key, baseline[j].key) == 0;
	}
	for (size_t i = 0; i < lengthof(baseline); i++)
	{
		if (!differs[i])
			lake_array_append(&pairs, baseline[i]);
	}
	creation->properties = pairs.items;
	creation->property_count = (int) pairs.count;
}

int
table_settings_version(const char *value)
{
	return get_number(parse_json(value != NULL ? value : "{}"), "format_version",
					  BASELINE_FORMAT_VERSION);
}

void
table_settings_apply(TableCreation *creation, const char *value)
{
	Jsonb	   *settings = parse_json(value != NULL ? value : "{}");

	if (get_number(settings, "version", SETTINGS_VERSION) != SETTINGS_VERSION)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("option \"%s\" comes from a later version of lakefdw",
					   OPTION_TABLE_SETTINGS));
	creation->format_version = table_settings_version(value);
	for (int i = 0; i < creation->schema->field_count; i++)
	{
		/* An earlier dump has no settings. */
		if (creation->schema->fields[i].type->kind == LAKE_VARIANT)
			creation->format_version = 3;
	}
	set_properties(creation, get_strings(settings, "properties"));

	/* This assigns the field ids, which the terms need. */
	(void) iceberg_format.create(lake_current_arena(), creation);
	creation->partition_by = join_terms(creation->schema, get_strings(settings, "partition_by"));
	creation->sort_by = join_terms(creation->schema, get_strings(settings, "sort_by"));
}
