/*
 * Refusing the repair of a schema whose names lead to other lake tables than they did at its start.
 *
 * A history belongs to a lake table, and a repair undoes no DDL.  So a name shows its earlier rows
 * again only if it leads to the same "leaves": its own lake table, and those of its partitions or
 * children.  We compare those for each name in the schema, which covers any sequence of renames,
 * moves, attaches and detaches, and accepts one that has been reversed.
 *
 * A leaf may be dropped, like the partition for the oldest day.  It stays dropped, as any table
 * does, and its parent shows the earlier rows of the others.
 *
 * An empty leaf may be added, like the partition for a new day.  One that has been loaded since may
 * have replaced a heap partition, whose rows the repair would not bring back.  If it has also been
 * created since, and has taken no name, new_tables.c decides about it.
 */
#include "postgres.h"

#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/past_places.h"
#include "pg/config/selector.h"
#include "pg/history/moved_tables.h"
#include "pg/history/new_tables.h"
#include "pg/pending/open_relation.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* A relation whose place has changed since the start */
typedef struct MovedTable
{
	Oid			relid;			/* the hash key */
	Place	   *start;			/* its place before that */
	bool		is_remapped;	/* has it got another lake table? */
	bool		is_in_period;	/* has it changed in the selected period? */
	bool		is_selected;	/* and by the selected role? */
} MovedTable;

/* The state of moved_tables_check() */
typedef struct Moves
{
	const CommitSelection *selection;
	const List *repaired;
	HTAB	   *by_relid;		/* MovedTables */
	List	   *existing;		/* the Places of those that existed at the
								 * start */
	List	   *present;		/* the present Places of the moved lake tables */
} Moves;

/* The arguments and the result of examine_start() */
typedef struct StartProbe
{
	Oid			relid;
	TimestampTz since;
	bool		counts_new;		/* do the rows of a newer table count? */
	bool		has_rows;
} StartProbe;

static MovedTable *
find_moved(const Moves *moves, Oid relid)
{
	return hash_search(moves->by_relid, &relid, HASH_FIND, NULL);
}

/* Gives the lake table that a relation had at the start its name in a later place. */
static void
follow_lake_table(MovedTable *moved, const Place *later)
{
	if (!moved->is_remapped && moved->start->lake_table != NULL && later->lake_table != NULL)
		moved->start->lake_table = later->lake_table;
}

/* Fills by_relid, existing and present from the record. */
static void
read_moves(Moves *moves)
{
	const CommitSelection *selection = moves->selection;
	HASHCTL		control = {
		.keysize = sizeof(Oid),
		.entrysize = sizeof(MovedTable),
		.hcxt = CurrentMemoryContext
	};

	moves->by_relid = hash_create("lake moved tables", 64, &control,
								  HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	foreach_ptr(PastPlace, past, past_places_since(selection->since))
	{
		MovedTable *moved;
		bool		is_known;

		moved = hash_search(moves->by_relid, &past->place.relid, HASH_ENTER, &is_known);
		if (!is_known)
		{
			Place		now = place_of(past->place.relid);

			if (now.lake_table != NULL)
				moves->present = lappend_copy(moves->present, now);
			moved->start = &past->place;
			moved->is_remapped = moved->is_in_period = moved->is_selected = false;
			if (past->place.name != NULL)
				moves->existing = lappend(moves->existing, &past->place);
		}
		follow_lake_table(moved, &past->place);
		moved->is_remapped |= past->is_remapped;
		if (selection->is_by_time && past->changed_at > selection->until)
			continue;
		moved->is_in_period = true;
		moved->is_selected |= selection->role == NULL || past->changed_by == NULL ||
			strcmp(selection->role, name_to_lake(past->changed_by)) == 0;
	}
	foreach_ptr(const Place, now, moves->present)
		follow_lake_table(find_moved(moves, now->relid), now);
}

static Place
place_at_start(const Moves *moves, Oid relid)
{
	const MovedTable *moved = find_moved(moves, relid);

	return moved != NULL ? *moved->start : place_of(relid);
}

/* Adds the Places of the leaves that a relation had at the start to a list. */
static List *
add_former_leaves(List *leaves, const Moves *moves, Place place)
{
	check_stack_depth();
	if (place.lake_table != NULL)
		leaves = lappend_copy(leaves, place);
	foreach_oid(child, relation_children(place.relid, NULL))
	{
		if (find_moved(moves, child) == NULL)
			leaves = add_former_leaves(leaves, moves, place_of(child));
	}
	foreach_ptr(const Place, child, moves->existing)
	{
		if (list_member_oid(child->parents, place.relid))
			leaves = add_former_leaves(leaves, moves, *child);
	}
	return leaves;
}

/* Adds the Places of the present leaves of a relation to a list. */
static List *
add_present_leaves(List *leaves, Place place)
{
	check_stack_depth();
	if (place.lake_table != NULL)
		leaves = lappend_copy(leaves, place);
	foreach_oid(child, relation_children(place.relid, NULL))
		leaves = add_present_leaves(leaves, place_of(child));
	return leaves;
}

/* Has a list of Places the same leaf?  It may have been dropped, and undropped or mapped again. */
static bool
has_leaf(const List *leaves, const Place *leaf)
{
	CHECK_FOR_INTERRUPTS();
	foreach_ptr(const Place, other, leaves)
	{
		if (strcmp(other->lake_table, leaf->lake_table) == 0)
			return true;
	}
	return false;
}

/* Returns the place at the start of the relation that had a name then, or else that of its own. */
static Place
former_holder(const Moves *moves, const Place *now)
{
	foreach_ptr(const Place, place, moves->existing)
	{
		if (strcmp(place->name, now->name) == 0 && strcmp(place->schema, now->schema) == 0)
			return *place;
	}
	return place_at_start(moves, now->relid);
}

/*
 * Has a relation, or one of the parents that it had at the start, been moved in the selected
 * period?  Only the selected role counts, unless by_any_role.
 */
static bool
is_moved(const Moves *moves, Oid relid, bool by_any_role)
{
	const MovedTable *moved = find_moved(moves, relid);

	check_stack_depth();
	if (moved != NULL && (by_any_role ? moved->is_in_period : moved->is_selected))
		return true;
	foreach_oid(parent, place_at_start(moves, relid).parents)
	{
		if (is_moved(moves, parent, by_any_role))
			return true;
	}
	return false;
}

static bool
is_empty(const LakeSnapshot *snapshot)
{
	return snapshot == NULL || snapshot->total_records == 0;
}

/* lake_try callback that sets StartProbe.has_rows.  It fails if the history lacks that time. */
static void
examine_start(void *arg)
{
	StartProbe *probe = arg;
	const LakeRelation *relation = lake_relation_open_latest(probe->relid);
	LakeSelector start = {0};

	probe->has_rows = probe->counts_new && !is_empty(relation->snapshot);
	selector_set_time(&start, probe->since);
	probe->has_rows = !is_empty(relation_resolve(relation, &start).snapshot) ||
		!is_empty(relation->snapshot);
}

/* Might a leaf have rows, now or at the start?  Planning deals with a history that is too short. */
static bool
may_have_rows(const Moves *moves, Oid relid, bool counts_new)
{
	StartProbe	probe = {relid, moves->selection->since, counts_new};
	ErrorData  *error;

	if (!list_member_oid(moves->repaired, relid))
		return true;
	error = lake_try(examine_start, &probe);
	if (error != NULL && error->sqlerrcode != ERRCODE_UNDEFINED_OBJECT)
		ReThrowError(error);
	return probe.has_rows;
}

/* Returns a sentence that tells where a former leaf has gone. */
static const char *
describe_lost(const Moves *moves, const Place *leaf)
{
	const char *name = quote_qualified_identifier(leaf->schema, leaf->name);
	const MovedTable *moved = find_moved(moves, leaf->relid);

	if (moved != NULL && moved->is_remapped)
		return psprintf("The options of table %s then named another lake table.", name);
	if (relation_exists(leaf->relid))
		return psprintf("It then had the rows of the table that is now %s.",
						ddl_quoted_name(leaf->relid));
	foreach_ptr(const Place, other, moves->present)
	{
		if (strcmp(other->lake_table, leaf->lake_table) == 0)
			return psprintf("It then had the rows of the table that is now %s.",
							ddl_quoted_name(other->relid));
	}
	foreach_ptr(const DroppedTable, dropped, dropped_tables_list(NULL, NULL))
	{
		if (strcmp(dropped->uuid, leaf->lake_table) == 0)
			return psprintf("It then had the rows of a dropped table, which its owner can bring back with lake.undrop_table(%s, '%s').",
							quote_literal_cstr(quote_qualified_identifier(dropped->schema,
																		  dropped->name)),
							timestamptz_to_str(dropped->dropped_at));
	}
	return psprintf("It then had the rows of table %s, which has been dropped.", name);
}

/* Has a former leaf been dropped, and not come back under another OID? */
static bool
is_dropped(const Moves *moves, const Place *leaf)
{
	return !relation_exists(leaf->relid) && !has_leaf(moves->present, leaf);
}

/* Raises the error for a table whose leaves differ from those that its name had. */
[[noreturn]] static void
throw_moved(const Place *now, const Place *holder, const char *detail)
{
	const char *name = psprintf("%s.%s", now->schema, now->name);
	bool		is_leaf = now->lake_table != NULL && !has_subclass(now->relid);

	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			holder->relid != now->relid || is_leaf ?
			errmsg("cannot undo the changes of table \"%s\", which has taken the name of another",
				   name) :
			errmsg("cannot undo the changes of table \"%s\", whose partitions have changed", name),
			errdetail_internal("%s", detail),
			is_leaf ?
			errhint("Restore the names and options of that time. To keep this table instead, move it to another schema for the call.") :
			errhint("Restore the names and partitions of that time. To keep the present ones instead, move this table to another schema for the call, and repair its partitions in other schemas one by one."));
}

/* Compares the leaves of a relation with those that its name had at the start. */
static void
check_name(const Moves *moves, const Place *now)
{
	Place		holder = former_holder(moves, now);
	bool		has_selected_rows = false;
	int			dropped_count = 0;
	const Place *added = NULL;
	List	   *former;
	List	   *present;

	if (holder.name == NULL)
		return;
	former = add_former_leaves(NIL, moves, holder);
	present = add_present_leaves(NIL, *now);
	foreach_ptr(const Place, leaf, present)
	{
		bool		is_written;

		if (has_leaf(former, leaf))
			continue;

		/* One role may have loaded a table that another has swapped in. */
		is_written = list_member_oid(moves->repaired, leaf->relid) &&
			table_has_commits_by(lake_relation_open_latest(leaf->relid), moves->selection->role);
		has_selected_rows |= is_written;
		if (added == NULL && is_moved(moves, leaf->relid, is_written) &&
			may_have_rows(moves, leaf->relid, holder.relid != now->relid))
			added = leaf;
	}
	foreach_ptr(const Place, leaf, former)
	{
		if (has_leaf(present, leaf) || !is_moved(moves, leaf->relid, has_selected_rows))
			continue;
		if (holder.relid != now->relid || !is_dropped(moves, leaf))
			throw_moved(now, &holder, describe_lost(moves, leaf));
		dropped_count++;
	}
	if (added != NULL)
		throw_moved(now, &holder, psprintf("It did not have table %s then, which has or had rows.",
										   ddl_quoted_name(added->relid)));
	if (dropped_count > 0)
		ereport(NOTICE,
				errmsg_plural("omitting %d partition of table \"%s.%s\", which has been dropped since",
							  "omitting %d partitions of table \"%s.%s\", which have been dropped since",
							  dropped_count, dropped_count, now->schema, now->name));
}

/*
 * Raises an error if the catalog has put another lake table under the name of a foreign table's.
 * No catalog tells when that happened.
 */
static void
check_not_replaced(Oid relid)
{
	const LakeRelation *relation = lake_relation_open_latest(relid);
	const char *recorded = relation->options->table_uuid;

	if (recorded != NULL && relation->table->uuid != NULL &&
		!text_equal_ignore_case(recorded, relation->table->uuid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo the changes of table \"%s\", whose lake table has been replaced",
					   relation->name),
				errdetail("The catalog does not show which lake table had its name at that time."),
				errhint("Move it to another schema for the call, or detach it if it is a partition, and repair it separately."));
}

void
moved_tables_check(Oid schema, const List *relids, const List *repaired,
				   const CommitSelection *selection)
{
	Moves		moves = {selection, repaired};

	foreach_oid(relid, repaired)
		check_not_replaced(relid);
	read_moves(&moves);
	if (hash_get_num_entries(moves.by_relid) == 0)
		return;
	foreach_oid(relid, relids)
	{
		Place		now = place_of(relid);

		if (now.name != NULL && get_rel_namespace(relid) == schema &&
			(now.lake_table == NULL || list_member_oid(repaired, relid)))
			check_name(&moves, &now);
	}
}
