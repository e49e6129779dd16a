/*
 * Refusing the repair of a schema in which a table has taken the name of a renamed one.
 *
 * A history belongs to a table, and not to its name.  After such a swap, the repair would leave the
 * name with the past of the successor, which may be empty, instead of the rows that queries saw.
 *
 * In the hosted catalog, the name of a lake table follows that of its managed table.  So the
 * options of the past definitions show the earlier names.
 */
#include "postgres.h"

#include "access/reloptions.h"
#include "foreign/foreign.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/cleanup/holds.h"
#include "pg/config/selector.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/history/new_tables.h"
#include "pg/history/swapped_tables.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* The name that a table had at the start */
typedef struct FormerName
{
	const char *uuid;
	List	   *options;		/* which have that name */
	int64		lost_ms;		/* when its last definition with it ended */
} FormerName;

/* The arguments and the result of examine_renamed() */
typedef struct RenamedHistory
{
	Oid			relid;
	TimestampTz since;
	bool		is_new;
} RenamedHistory;

/* Do a table's options name this lake table? */
static bool
has_name(List *options, const char *schema, const char *name)
{
	return strings_equal(ddl_get_option(options, "namespace"), schema) &&
		strings_equal(ddl_get_option(options, "table"), name);
}

/* Do the options of two tables name the same one? */
static bool
has_same_name(List *options, List *other)
{
	return has_name(options, ddl_get_option(other, "namespace"), ddl_get_option(other, "table"));
}

/* Adds what a definition shows to a list of FormerNames, which has seen the older ones. */
static List *
note_definition(List *names, const PastDefinition *past)
{
	List	   *options = untransformRelOptions(past->options);
	FormerName	first = {ddl_get_option(options, "table_uuid"), options, past->replaced_ms};

	foreach_ptr(FormerName, former, names)
	{
		if (!strings_equal(former->uuid, first.uuid))
			continue;
		if (has_same_name(former->options, options))
			former->lost_ms = past->replaced_ms;
		return names;
	}
	return lappend_copy(names, first);
}

/* Returns a time in milliseconds since 1970. */
static int64
to_milliseconds(TimestampTz time)
{
	LakeSelector selector = {0};

	selector_set_time(&selector, time);
	return selector.time_us / 1000;
}

List *
former_names_list(const CommitSelection *selection)
{
	List	   *names = NIL;

	foreach_ptr(const PastDefinition, past,
				list_concat(past_definitions_of_all(to_milliseconds(selection->since)),
							before_drop_list_replaced()))
		names = note_definition(names, past);
	return names;
}

/* lake_try callback that sets RenamedHistory.is_new, unless the history cannot be read. */
static void
examine_renamed(void *arg)
{
	RenamedHistory *old = arg;
	const LakeRelation *relation = lake_relation_open_latest(old->relid);
	LakeSelector start = {0};

	old->is_new = new_table_begins_after(relation, old->since);

	/* This raises an error, unless the table already existed without rows. */
	selector_set_time(&start, old->since);
	(void) relation_resolve(relation, &start);
	old->is_new = false;
}

/* Raises the error for a table that has taken a name, with a DETAIL and the first advice. */
[[noreturn]] static void
throw_swapped(const LakeRelation *relation, const char *detail, const char *advice)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot undo the changes of table \"%s\", which has taken the name of another",
				   relation->name),
			errdetail_internal("%s", detail),
			errhint("%s To keep the new table instead, move it to another schema for the call.",
					advice));
}

/* Raises that error if the table that had the name still exists, and did so at the start. */
static void
check_renamed(const LakeRelation *relation, const FormerName *former, TimestampTz since)
{
	foreach_oid(relid, managed_find_all(former->uuid))
	{
		RenamedHistory old = {relid, since};

		if (!is_lake_foreign_table(relid) ||
			has_same_name(GetForeignTable(relid)->options, former->options))
			continue;
		(void) lake_try(examine_renamed, &old);
		if (!old.is_new)
			throw_swapped(relation, psprintf("That table is now %s.", ddl_quoted_name(relid)),
						  "Rename the new table, and give the other its name back.");
	}
}

/* Likewise if it has been dropped, and is recoverable. */
static void
check_dropped(const LakeRelation *relation, const FormerName *former, TimestampTz since)
{
	foreach_ptr(const DroppedTable, dropped, dropped_tables_list(NULL, NULL))
	{
		List	   *options = untransformRelOptions(dropped->options);
		const char *name = quote_qualified_identifier(dropped->schema, dropped->name);

		if (strings_equal(ddl_get_option(options, "table_uuid"), former->uuid) &&
			!has_same_name(options, former->options) && !hold_is_merged(former->uuid) &&
			dropped_table_is_lost_since(dropped, since))
			throw_swapped(relation, psprintf("That table has been dropped as %s.", name),
						  psprintf("Rename the new table, have the owner call lake.undrop_table(%s, '%s'), and give the other its name back.",
								   quote_literal_cstr(name),
								   timestamptz_to_str(dropped->dropped_at)));
	}
}

void
swapped_table_check(const LakeRelation *relation, const List *former_names,
					const CommitSelection *selection)
{
	const char *schema = get_namespace_name(get_rel_namespace(relation->relid));
	const char *name = get_rel_name(relation->relid);
	bool		has_end = selection->is_by_time && !TIMESTAMP_IS_NOEND(selection->until);

	foreach_ptr(const FormerName, former, former_names)
	{
		if (!has_name(former->options, schema, name) ||
			strings_equal(former->uuid, relation->table->uuid) ||
			(has_end && former->lost_ms > to_milliseconds(selection->until)))
			continue;

		/* A rename has no recorded author, so we take those of the rows. */
		if (!table_has_commits_by(relation, selection->role))
			return;
		check_renamed(relation, former, selection->since);
		check_dropped(relation, former, selection->since);
	}
}
