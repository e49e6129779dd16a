/*
 * Finding the rows that a revert would delete although others refer to them.
 *
 * Such a row is a conflict, and never the start of a cascade.  The server's own check at the end of
 * the revert would find it too, but could only fail.  That check remains for what is missed here:
 * cold rows, and references that are added meanwhile.
 *
 * The planned rows are kept as a bitmap for each page, so that millions take little memory.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "nodes/makefuncs.h"
#include "parser/parse_coerce.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/undo/later_references.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/system_scan.h"

/* About this many rows are looked up by one query. */
#define BATCH_ROWS 50000

typedef struct PageKey
{
	Oid			leaf;
	BlockNumber block;
	int32		attnum;			/* see planned_rows_add() */
} PageKey;

typedef struct PlannedPage
{
	PageKey		key;
	uint8		offsets[MaxHeapTuplesPerPage / 8 + 1];
} PlannedPage;

struct PlannedRows
{
	HTAB	   *pages;
	List	   *leaves;			/* OIDs of those with deletions */
	List	   *leaf_sources;	/* the table of each */
	List	   *sources;		/* all tables with planned rows */
	MemoryContext context;
};

/* The search for the references of one foreign key to one leaf */
typedef struct Search
{
	PlannedRows *rows;
	Oid			leaf;
	Oid			source;
	Oid			referrer;
	int			key_count;
	AttrNumber	columns[INDEX_MAX_KEYS];	/* of the referrer */
	AttrNumber	leaf_columns[INDEX_MAX_KEYS];
	Oid			operators[INDEX_MAX_KEYS];
	List	   *planned_columns;	/* the former, as planned_rows_add() gets
									 * them */
	void		(*keep) (Oid source, StoredRow row, void *arg);
	void	   *arg;
	bool		has_kept;
} Search;

/* ---- the set ---- */

PlannedRows *
planned_rows_create(void)
{
	HASHCTL		control = {.keysize = sizeof(PageKey), .entrysize = sizeof(PlannedPage)};
	PlannedRows *rows = palloc0(sizeof *rows);

	rows->context = control.hcxt = CurrentMemoryContext;
	rows->pages = hash_create("planned rows", 64, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	return rows;
}

Bitmapset *
referring_columns(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	Bitmapset  *columns = NULL;

	foreach_node(ForeignKeyCacheInfo, key, RelationGetFKeyList(rel))
	{
		for (int i = 0; i < key->nkeys; i++)
			columns = bms_add_member(columns, key->conkey[i]);
	}
	table_close(rel, NoLock);
	return columns;
}

static bool
has_offset(const PlannedPage *page, OffsetNumber offset)
{
	return page != NULL && (page->offsets[offset / 8] >> offset % 8 & 1) != 0;
}

static PlannedPage *
find_page(const PlannedRows *rows, StoredRow row, AttrNumber attnum)
{
	PageKey		key = {row.leaf, ItemPointerGetBlockNumber(&row.tid), attnum};

	return hash_search(rows->pages, &key, HASH_FIND, NULL);
}

void
planned_rows_add(PlannedRows *rows, Oid source, StoredRow row, AttrNumber attnum)
{
	PageKey		key = {row.leaf, ItemPointerGetBlockNumber(&row.tid), attnum};
	bool		is_known;
	PlannedPage *page = hash_search(rows->pages, &key, HASH_ENTER, &is_known);

	if (!is_known)
	{
		MemoryContext caller = MemoryContextSwitchTo(rows->context);

		memset(page->offsets, 0, sizeof page->offsets);
		rows->sources = list_append_unique_oid(rows->sources, source);
		if (attnum == 0 && !list_member_oid(rows->leaves, row.leaf))
		{
			rows->leaves = lappend_oid(rows->leaves, row.leaf);
			rows->leaf_sources = lappend_oid(rows->leaf_sources, source);
		}
		MemoryContextSwitchTo(caller);
	}
	page->offsets[row.tid.ip_posid / 8] |= 1 << row.tid.ip_posid % 8;
}

bool
planned_rows_deletes(const PlannedRows *rows, StoredRow row)
{
	return has_offset(find_page(rows, row, 0), row.tid.ip_posid);
}

/* ---- references ---- */

/* RowCallback: keeps a row unless the one that refers to it will cease to.  arg is the Search. */
static void
receive_reference(TupleTableSlot *slot, void *arg)
{
	Search	   *search = arg;
	StoredRow	row = {search->leaf};
	StoredRow	referrer;

	slot_getallattrs(slot);
	row.tid = *(ItemPointer) DatumGetPointer(slot->tts_values[0]);
	referrer.leaf = DatumGetObjectId(slot->tts_values[1]);
	referrer.tid = *(ItemPointer) DatumGetPointer(slot->tts_values[2]);
	if (!planned_rows_deletes(search->rows, row) || planned_rows_deletes(search->rows, referrer))
		return;
	foreach_int(attnum, search->planned_columns)
	{
		if (has_offset(find_page(search->rows, referrer, attnum), referrer.tid.ip_posid))
			return;
	}
	find_page(search->rows, row, 0)->offsets[row.tid.ip_posid / 8] &= ~(1 << row.tid.ip_posid % 8);
	search->has_kept = true;
	search->keep(search->source, row, search->arg);
}

/* Returns a column of a table as an operand of a type, and appends it to a select list. */
static Node *
add_operand(StringInfo columns, const char *alias, int position, Oid relid, AttrNumber attnum,
			Oid wanted)
{
	const char *name = psprintf("k%d", position);
	Oid			type = getBaseType(get_atttype(relid, attnum));

	appendStringInfo(columns, ", %s AS %s", quote_identifier(get_attname(relid, attnum, false)),
					 name);
	return coerce_type(NULL, internal_column(alias, name, type), type, wanted, -1,
					   COERCION_IMPLICIT,
					   COERCE_IMPLICIT_CAST, -1);
}

/* Returns the condition of the join, and appends the columns that it needs to two select lists. */
static char *
join_sql(const Search *search, QueryScope *scope, StringInfo leaf_columns, StringInfo columns)
{
	StringInfo	sql = makeStringInfo();

	for (int i = 0; i < search->key_count; i++)
	{
		CollateExpr *collated = makeNode(CollateExpr);
		Oid			left;
		Oid			right;
		int32		typmod;
		Node	   *key;
		Node	   *reference;

		get_atttypetypmodcoll(search->leaf, search->leaf_columns[i], &left, &typmod,
							  &collated->collOid);
		op_input_types(search->operators[i], &left, &right);
		key = add_operand(leaf_columns, "p", i, search->leaf, search->leaf_columns[i], left);
		reference = add_operand(columns, "r", i, search->referrer, search->columns[i], right);
		collated->arg = (Expr *) key;
		collated->location = -1;
		if (OidIsValid(collated->collOid))
			key = (Node *) collated;
		key = (Node *) make_opclause(search->operators[i], BOOLOID, false, (Expr *) key,
									 (Expr *) reference, InvalidOid, InvalidOid);
		appendStringInfo(sql, "%s%s", i > 0 ? " AND " : "", internal_expression(scope, key));
	}
	return sql->data;
}

/* Examines the references to some rows of the leaf, whose tids are in an array. */
static void
search_batch(Search *search, Datum tids)
{
	Const	   *array = makeConst(TIDARRAYOID, -1, InvalidOid, -1, tids, false, false);
	StringInfo	leaf_columns = makeStringInfo();
	StringInfo	columns = makeStringInfo();
	QueryScope	scope = {0};
	const char *condition = join_sql(search, &scope, leaf_columns, columns);
	const char *sql = psprintf("SELECT p.tid, r.leaf, r.tid"
							   " FROM (SELECT ctid AS tid%s FROM %s WHERE ctid = ANY (%s)) p,"
							   " (SELECT tableoid AS leaf, ctid AS tid%s FROM %s) r WHERE %s",
							   leaf_columns->data, internal_table(&scope, search->leaf),
							   internal_expression(&scope, (Node *) array), columns->data,
							   internal_table(&scope, search->referrer), condition);

	(void) internal_run(internal_select(&scope, sql, list_make3_oid(TIDOID, OIDOID, TIDOID)),
						receive_reference, search);
}

/* Examines the references to all rows of the leaf that are to be deleted. */
static void
search_leaf(Search *search)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "later references",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	ArrayBuildState *tids = NULL;
	HASH_SEQ_STATUS all;
	const PlannedPage *page;

	hash_seq_init(&all, search->rows->pages);
	do
	{
		bool		is_wanted = (page = hash_seq_search(&all)) != NULL &&
			page->key.leaf == search->leaf && page->key.attnum == 0;

		for (OffsetNumber offset = 1; is_wanted && offset <= MaxHeapTuplesPerPage; offset++)
		{
			ItemPointerData tid;

			ItemPointerSet(&tid, page->key.block, offset);
			if (has_offset(page, offset))
				tids = accumArrayResult(tids, PointerGetDatum(&tid), false, TIDOID, scratch);
		}
		if (tids == NULL || (page != NULL && tids->nelems < BATCH_ROWS))
			continue;
		search_batch(search, makeArrayResult(tids, scratch));
		MemoryContextReset(scratch);
		tids = NULL;
	} while (page != NULL);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

/* Prepares a search for the foreign key with this OID. */
static void
read_foreign_key(Search *search, Oid constraint)
{
	HeapTuple	row = system_cached_row(CONSTROID, constraint);

	search->referrer = ((Form_pg_constraint) GETSTRUCT(row))->conrelid;
	DeconstructFkConstraintRow(row, &search->key_count, search->columns, search->leaf_columns,
							   search->operators, NULL, NULL, NULL, NULL);
	search->planned_columns = NIL;
	foreach_ptr(const Mirror, mirror, mirrors_containing(search->referrer))
	{
		for (int i = 0;
			 i < search->key_count && list_member_oid(search->rows->sources, mirror->source);
			 i++)
			search->planned_columns =
				lappend_int(search->planned_columns,
							get_attnum(mirror->source,
									   get_attname(search->referrer, search->columns[i], false)));
	}
}

/* Returns the OIDs of the foreign keys that refer to a leaf. */
static List *
keys_referring_to(Oid leaf)
{
	Relation	rel = table_open(leaf, NoLock);
	List	   *constraints = NIL;

	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_PK &&
			TRIGGER_FOR_DELETE(trigger->tgtype))
			constraints = lappend_oid(constraints, trigger->tgconstraint);
	}
	table_close(rel, NoLock);
	return constraints;
}

void
planned_rows_keep_referenced(PlannedRows *rows, void (*keep) (Oid source, StoredRow row, void *arg),
							 void *arg)
{
	Search		search = {rows, .keep = keep, .arg = arg};

	do
	{
		search.has_kept = false;
		foreach_oid(leaf, rows->leaves)
		{
			search.leaf = leaf;
			search.source = list_nth_oid(rows->leaf_sources, foreach_current_index(leaf));
			foreach_oid(constraint, keys_referring_to(leaf))
			{
				read_foreign_key(&search, constraint);
				search_leaf(&search);
			}
		}
	} while (search.has_kept);
}
