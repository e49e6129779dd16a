/*
 * Verifying the new constraints of a transparent table on its cold rows.
 *
 * The server verifies a constraint by scanning the heap.  Once the command has ended, a query on
 * the whole table repeats that.  The constraint is enforced for new rows by then, so none can slip
 * in.
 *
 * Existing keys can be violated too: by rows from a time when they covered only the heap, and by
 * another engine's commit.  The worker looks for such rows once, and lake.mirrors reports them.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/empty_partition.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

typedef struct Verification
{
	const Mirror *mirror;
	Relation	source;
	Relation	rel;			/* has the constraints */
} Verification;

static bool is_verifying_reference = false;

/* Returns a query for expressions on the rows of self->rel that satisfy all quals. */
static Query *
select_rows(const Verification *self, List *exprs, List *quals)
{
	if (self->rel != self->source)
	{
		quals = list_concat(quals, RelationGetPartitionQual(self->rel));
		quals = map_partition_varattnos(quals, 1, self->source, self->rel);
		exprs = map_partition_varattnos(exprs, 1, self->source, self->rel);
	}
	return tier_select_from_source(self->mirror, exprs, make_ands_explicit(quals));
}

/* Runs such a query as the server runs a constraint, and returns the number of rows. */
static uint64
run_query(const Verification *self, Query *query, RowCallback callback, void *arg)
{
	SavedIdentity caller = identity_reduce(self->rel->rd_rel->relowner);
	uint64		rows;

	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	rows = internal_run(query, callback, arg);
	PopActiveSnapshot();
	identity_restore(&caller);
	return rows;
}

/* ---- unique indexes ---- */

/* Compares the sorted keys of an index */
typedef struct KeyComparison
{
	Relation	rel;
	Relation	index;
	FmgrInfo	equal[INDEX_MAX_KEYS];
	TupleTableSlot *previous;	/* NULL before the first row */
	MemoryContext row_context;
} KeyComparison;

static bool
equals_previous(KeyComparison *self, TupleTableSlot *row)
{
	const TupleTableSlot *previous = self->previous;

	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(self->index); i++)
	{
		if (row->tts_isnull[i] || previous->tts_isnull[i])
		{
			if (row->tts_isnull[i] != previous->tts_isnull[i] ||
				!self->index->rd_index->indnullsnotdistinct)
				return false;
		}
		else if (!DatumGetBool(FunctionCall2Coll(&self->equal[i], self->index->rd_indcollation[i],
												 row->tts_values[i], previous->tts_values[i])))
			return false;
	}
	return true;
}

/* RowCallback: raises 23505 if a key equals the one before it.  arg is the KeyComparison. */
static void
compare_key(TupleTableSlot *row, void *arg)
{
	KeyComparison *self = arg;
	MemoryContext caller = MemoryContextSwitchTo(self->row_context);

	slot_getallattrs(row);
	if (self->previous != NULL && equals_previous(self, row))
	{
		const char *name = RelationGetRelationName(self->index);
		const char *key = BuildIndexValueDescription(self->index, row->tts_values, row->tts_isnull);

		ereport(ERROR,
				errcode(ERRCODE_UNIQUE_VIOLATION),
				errmsg("could not create unique index \"%s\"", name),
				key != NULL ? errdetail("Key %s is duplicated.", key) :
				errdetail("Duplicate keys exist."),
				errtableconstraint(self->rel, name));
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->row_context);
	if (self->previous == NULL)
		self->previous = MakeSingleTupleTableSlot(CreateTupleDescCopy(row->tts_tupleDescriptor),
												  &TTSOpsVirtual);
	ExecCopySlot(self->previous, row);
}

/* Returns the key columns of an index as expressions that have its collations. */
static List *
index_values(Relation rel, Relation index)
{
	List	   *expressions = RelationGetIndexExpressions(index);
	List	   *values = NIL;
	int			next_expression = 0;

	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		AttrNumber	attnum = index->rd_index->indkey.values[i];
		Node	   *value;

		if (attnum == InvalidAttrNumber)
			value = list_nth(expressions, next_expression++);
		else
		{
			Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), attnum - 1);

			value = (Node *) makeVar(1, attnum, column->atttypid, column->atttypmod,
									 column->attcollation, 0);
		}
		values = lappend(values, applyRelabelType(value, exprType(value), exprTypmod(value),
												  index->rd_indcollation[i], COERCE_IMPLICIT_CAST,
												  -1, false));
	}
	return values;
}

/* Sorts the keys of all rows as an index does, and raises 23505 if two are equal. */
static void
verify_index(const Verification *self, Relation index)
{
	Query	   *query = select_rows(self, index_values(self->rel, index),
									RelationGetIndexPredicate(index));
	KeyComparison comparison = {
		.rel = self->rel,
		.index = index,
		.row_context = AllocSetContextCreate(CurrentMemoryContext, "key", ALLOCSET_SMALL_SIZES)
	};

	foreach_node(TargetEntry, entry, query->targetList)
	{
		int			i = foreach_current_index(entry);
		Oid			type = index->rd_opcintype[i];
		SortGroupClause *order = makeNode(SortGroupClause);

		order->tleSortGroupRef = entry->ressortgroupref = i + 1;
		order->eqop = get_opfamily_member(index->rd_opfamily[i], type, type, BTEqualStrategyNumber);
		order->sortop = get_opfamily_member(index->rd_opfamily[i], type, type,
											BTLessStrategyNumber);
		query->sortClause = lappend(query->sortClause, order);
		fmgr_info(get_opcode(order->eqop), &comparison.equal[i]);
	}
	(void) run_query(self, query, compare_key, &comparison);
}

/* Is an index valid, but was not under a snapshot?  Without one, it never was. */
static bool
is_new_index(Relation index, Snapshot before)
{
	HeapTuple	old = before == NULL ? NULL :
		system_row(IndexRelationId, IndexRelidIndexId, RelationGetRelid(index), before);

	return index->rd_index->indisvalid &&
		(old == NULL || !((Form_pg_index) GETSTRUCT(old))->indisvalid);
}

/* Is this a unique index that is new since a snapshot?  May skip the copy of a parent's. */
static bool
needs_verification(Relation index, Snapshot before, bool skips_inherited)
{
	return index->rd_index->indisunique && index->rd_rel->relam == BTREE_AM_OID &&
		!(skips_inherited && index->rd_rel->relispartition) && is_new_index(index, before);
}

/* Verifies those indexes of a table. */
static void
verify_indexes(const Verification *self, Snapshot before, bool skips_inherited)
{
	foreach_oid(oid, RelationGetIndexList(self->rel))
	{
		Relation	index = index_open(oid, AccessShareLock);

		if (needs_verification(index, before, skips_inherited))
			verify_index(self, index);
		index_close(index, AccessShareLock);
	}
}

/* ---- other constraints ---- */

static void
verify_check(const Verification *self, HeapTuple constraint)
{
	const char *name = NameStr(((Form_pg_constraint) GETSTRUCT(constraint))->conname);
	BooleanTest *is_violated = makeNode(BooleanTest);
	bool		is_null;
	Datum		tree = SysCacheGetAttr(CONSTROID, constraint, Anum_pg_constraint_conbin, &is_null);
	Query	   *query;

	is_violated->arg = compat_expand_virtual_columns(stringToNode(TextDatumGetCString(tree)),
													 self->rel);
	is_violated->booltesttype = IS_FALSE;
	is_violated->location = -1;
	query = select_rows(self, NIL, list_make1(is_violated));
	tier_union_replace(query, 1, self->mirror, TIER_OLD_ROWS);
	if (run_query(self, query, NULL, NULL) > 0)
		ereport(ERROR,
				errcode(ERRCODE_CHECK_VIOLATION),
				errmsg("check constraint \"%s\" of relation \"%s\" is violated by some row",
					   name, RelationGetRelationName(self->rel)),
				errtableconstraint(self->rel, name));
}

/* Returns the names of a table's NOT NULL columns as Strings, under a snapshot or as of now. */
static List *
not_null_columns(Oid relid, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(AttributeRelationId, AttributeRelidNumIndexId,
								   Anum_pg_attribute_attrelid, relid, snapshot);
	List	   *names = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(row);

		if (column->attnum > 0 && column->attnotnull)
			names = lappend(names, makeString(pstrdup(NameStr(column->attname))));
	}
	return names;
}

/* Verifies a partition's own NOT NULL columns, except for those that it had under a snapshot. */
static void
verify_not_null(const Verification *self, Snapshot before)
{
	Oid			relid = RelationGetRelid(self->rel);
	List	   *known = list_concat(not_null_columns(get_partition_parent(relid, true), NULL),
									before != NULL ? not_null_columns(relid, before) : NIL);

	foreach_node(String, added, list_difference(not_null_columns(relid, NULL), known))
	{
		const char *name = strVal(added);
		int			i = get_attnum(relid, name) - 1;
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(self->rel), i);
		NullTest   *is_null = makeNode(NullTest);
		Query	   *query;

		is_null->arg = (Expr *) makeVar(1, i + 1, column->atttypid, column->atttypmod,
										column->attcollation, 0);
		is_null->nulltesttype = IS_NULL;
		is_null->location = -1;
		query = select_rows(self, NIL, list_make1(is_null));
		tier_union_replace(query, 1, self->mirror, TIER_OLD_ROWS);
		if (run_query(self, query, NULL, NULL) > 0)
			ereport(ERROR,
					errcode(ERRCODE_NOT_NULL_VIOLATION),
					errmsg("column \"%s\" of relation \"%s\" contains null values",
						   name, RelationGetRelationName(self->rel)),
					errtablecol(self->rel, i + 1));
	}
}

/* Runs the server's own query for a new foreign key, but on all rows of both tables. */
static void
verify_reference(Form_pg_constraint constraint)
{
	Relation	rel = table_open(constraint->conrelid, AccessShareLock);
	Relation	referenced = table_open(constraint->confrelid, RowShareLock);
	Trigger		trigger = {
		.tgname = NameStr(constraint->conname),
		.tgenabled = TRIGGER_FIRES_ON_ORIGIN,
		.tgisinternal = true,
		.tgconstrrelid = constraint->confrelid,
		.tgconstrindid = constraint->conindid,
		.tgconstraint = constraint->oid
	};
	volatile bool is_verified;

	PG_TRY();
	{
		is_verifying_reference = true;
		is_verified = RI_Initial_Check(&trigger, rel, referenced);
	}
	PG_FINALLY();
	{
		is_verifying_reference = false;
	}
	PG_END_TRY();
	if (!is_verified)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot verify foreign key \"%s\" on the cold rows of table \"%s\"",
					   trigger.tgname, RelationGetRelationName(rel)),
				errhint("Run the command as a role that can read all rows of table \"%s\".",
						RelationGetRelationName(referenced)));
	table_close(referenced, NoLock);
	table_close(rel, NoLock);
}

/* Returns the mirror of a transparent table or of its partition, if it may have cold rows. */
static Mirror *
mirror_to_verify(Oid relid)
{
	Mirror	   *mirror = transparent_mirror_containing(relid);

	if (mirror == NULL || mirror->phase != MIRROR_TIERED || !mirror_has_cold_rows(mirror))
		return NULL;
	return mirror;
}

/* Returns the OIDs of the foreign keys that refer to a table. */
static List *
referring_constraints(Oid relid)
{
	SysScanDesc scan = system_scan(TriggerRelationId, TriggerRelidNameIndexId,
								   Anum_pg_trigger_tgrelid, relid, NULL);
	List	   *constraints = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_trigger trigger = (Form_pg_trigger) GETSTRUCT(row);

		if (RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_PK)
			constraints = list_append_unique_oid(constraints, trigger->tgconstraint);
	}
	return constraints;
}

/*
 * Verifies the foreign keys that other tables have gained on a table since a snapshot.  ALTER
 * COLUMN TYPE creates those again, and the command does not report their tables.
 */
static void
verify_referrers(Oid relid, Snapshot before)
{
	foreach_oid(oid, referring_constraints(relid))
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(system_cached_row(CONSTROID, oid));

		if (form->convalidated && !OidIsValid(form->conparentid) && form->conrelid != relid &&
			system_row(ConstraintRelationId, ConstraintOidIndexId, oid, before) == NULL &&
			(mirror_to_verify(relid) != NULL || mirror_to_verify(form->conrelid) != NULL))
			verify_reference(form);
	}
}

/* Returns copies of the rows of the table's own constraints that are valid since a snapshot. */
static List *
new_constraints(Oid relid, Snapshot before)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								   Anum_pg_constraint_conrelid, relid, NULL);
	List	   *constraints = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
		HeapTuple	old = before == NULL ? NULL :
			system_row(ConstraintRelationId, ConstraintOidIndexId, form->oid, before);
		bool		was_valid = old != NULL && ((Form_pg_constraint) GETSTRUCT(old))->convalidated;

		if (form->convalidated && !was_valid && form->coninhcount == 0)
			constraints = lappend(constraints, heap_copytuple(row));
	}
	return constraints;
}

/* ---- all keys ---- */

/* One unique index or foreign key of a table that has been tiered for some time */
typedef struct ExistingKey
{
	const Verification *table;
	Relation	index;
	Form_pg_constraint reference;	/* if index is NULL */
} ExistingKey;

/* lake_try callback: verifies the ExistingKey arg. */
static void
verify_existing_key(void *arg)
{
	const ExistingKey *key = arg;

	if (key->index != NULL)
		verify_index(key->table, key->index);
	else
		verify_reference(key->reference);
}

/*
 * Returns the error for rows that violate a key, or NULL.  A key is passed over if that takes
 * privileges which the user lacks, or a function which the worker must not run.
 */
static ErrorData *
find_violation(ExistingKey key)
{
	ErrorData  *error = lake_try(verify_existing_key, &key);

	if (error == NULL || error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE)
		return NULL;
	if (error->sqlerrcode != ERRCODE_UNIQUE_VIOLATION &&
		error->sqlerrcode != ERRCODE_FOREIGN_KEY_VIOLATION)
		ReThrowError(error);
	error->message = psprintf(_("existing rows of table \"%s\" violate constraint \"%s\""),
							  error->table_name, error->constraint_name);
	return error;
}

/* Likewise, for the first unique index that has duplicates, in a source or its partitions. */
static ErrorData *
find_duplicate(const Mirror *mirror)
{
	Verification self = {mirror, table_open(mirror->source, AccessShareLock)};
	ErrorData  *error = NULL;

	foreach_oid(relid, mirror_source_tables(mirror->source, AccessShareLock))
	{
		self.rel = table_open(relid, NoLock);
		foreach_oid(oid, RelationGetIndexList(self.rel))
		{
			Relation	index = index_open(oid, AccessShareLock);

			if (error == NULL && needs_verification(index, NULL, true))
				error = find_violation((ExistingKey) {&self, index});
			index_close(index, AccessShareLock);
		}
		table_close(self.rel, NoLock);
	}
	table_close(self.source, NoLock);
	return error;
}

/* Likewise, for the foreign keys from and to a source.  A policy could hide a referenced row. */
static ErrorData *
find_orphan(const Mirror *mirror)
{
	List	   *constraints = referring_constraints(mirror->source);
	Relation	source = table_open(mirror->source, AccessShareLock);

	foreach_node(ForeignKeyCacheInfo, key, RelationGetFKeyList(source))
		constraints = list_append_unique_oid(constraints, key->conoid);
	table_close(source, NoLock);
	foreach_oid(oid, constraints)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(system_cached_row(CONSTROID, oid));
		ErrorData  *error;

		if (!form->convalidated || OidIsValid(form->conparentid) ||
			check_enable_rls(form->confrelid, InvalidOid, true) == RLS_ENABLED)
			continue;
		error = find_violation((ExistingKey) {.reference = form});
		if (error != NULL)
			return error;
	}
	return NULL;
}

/* Likewise, for all keys of a transparent table. */
static ErrorData *
find_any_violation(Oid source)
{
	const Mirror *mirror = mirror_to_verify(source);
	ErrorData  *error;

	if (mirror == NULL)
		return NULL;
	error = find_duplicate(mirror);
	return error != NULL ? error : find_orphan(mirror);
}

/* ---- entry points ---- */

void
cold_constraints_verify_keys(Oid source)
{
	const ErrorData *error = find_any_violation(source);

	if (error != NULL)
		ereport(ERROR,
				errcode(error->sqlerrcode),
				errmsg_internal("%s", error->message),
				error->detail != NULL ? errdetail_internal("%s", error->detail) : 0,
				errhint("Delete or change those rows first: cold ones in the mirror, and hot ones in the table."));
}

void
cold_constraints_record_violation(Oid target, bool repeats)
{
	const Mirror *mirror = mirror_get(target);
	const char *known = cold_version_violation(target, NULL);
	Snapshot	snapshot;

	if (mirror == NULL || !mirror_is_transparent(mirror) ||
		(known != NULL && (known[0] == '\0' || !repeats)))
		return;
	mirror = refresh_lock(target);
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	if (mirror != NULL && cold_version_is_known(target, snapshot))
	{
		SavedIdentity caller = mirror_become_owner(mirror);
		const ErrorData *error = find_any_violation(mirror->source);

		identity_restore(&caller);
		cold_version_set_violation(target, snapshot, error == NULL ? "" : error_text(error));
	}
	UnregisterSnapshot(snapshot);
}

/* Verifies the constraints that one table has gained.  has_new_values covers all NOT NULLs. */
static void
verify_table(const Mirror *mirror, Oid relid, Snapshot before, bool has_new_values)
{
	Verification self = {
		mirror, table_open(mirror->source, AccessShareLock), table_open(relid, AccessShareLock)
	};

	/* The rows of an attached table can collide in the parent's indexes. */
	verify_indexes(&self, before, before != NULL || partition_page_count(relid) == 0);
	if (self.rel != self.source)
		verify_not_null(&self, has_new_values ? NULL : before);
	foreach_ptr(HeapTupleData, row, new_constraints(relid, before))
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);

		if (form->contype == CONSTRAINT_CHECK)
			verify_check(&self, row);
		else if (form->contype == CONSTRAINT_FOREIGN && self.rel == self.source)
			verify_reference(form);
	}
	table_close(self.rel, NoLock);
	table_close(self.source, NoLock);
}

void
cold_constraints_verify(Oid relid, Snapshot before, bool has_new_values)
{
	const Mirror *mirror = mirror_to_verify(relid);

	if (before != NULL && transparency_is_in_use())
		verify_referrers(relid, before);
	if (mirror == NULL)
		return;
	foreach_oid(table, has_new_values ?
				mirror_source_tables(relid, AccessShareLock) : list_make1_oid(relid))
		verify_table(mirror, table, before, has_new_values);
}

/* Returns an expression for each column of a table that is based on a domain, which checks it. */
static List *
domain_checks(Relation rel, Oid domain)
{
	List	   *checks = NIL;

	for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		Oid			type = column->atttypid;
		Var		   *value = makeVar(1, i + 1, type, column->atttypmod, column->attcollation, 0);
		CoerceToDomain *check = makeNode(CoerceToDomain);

		while (OidIsValid(type) && type != domain)
			type = ((Form_pg_type) GETSTRUCT(system_cached_row(TYPEOID, type)))->typbasetype;
		if (type != domain)
			continue;
		check->arg = (Expr *) value;
		check->resulttype = domain;
		check->resulttypmod = -1;
		check->resultcollid = column->attcollation;
		check->location = -1;
		checks = lappend(checks, check);
	}
	return checks;
}

void
cold_constraints_verify_domain(Oid relid, Oid domain)
{
	Verification self = {.mirror = mirror_to_verify(relid)};
	List	   *checks;

	if (self.mirror == NULL || self.mirror->source != relid)
		return;
	self.source = self.rel = table_open(relid, ShareLock);
	checks = domain_checks(self.source, domain);
	if (checks != NIL)
		(void) run_query(&self, select_rows(&self, checks, NIL), NULL, NULL);
	table_close(self.source, NoLock);
}

bool
cold_constraints_are_being_verified(void)
{
	return is_verifying_reference;
}
