/*
 * The keys of a transparent table whose values are looked for among its cold rows.
 *
 * The worker computes fingerprints as the table's owner, where it must not run a user's function,
 * and every writer must get the same ones.  So a key keeps only the parts that built-in and C
 * functions can compute and hash.  Expressions come from the catalog rather than from the relation
 * cache, which has inlined their SQL functions.
 */
#include "postgres.h"

#include "access/hash.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/stratnum.h"
#include "catalog/dependency.h"
#include "catalog/pg_am.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_index.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "port/pg_bswap.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/mirror/cold/cold_keys.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/system_scan.h"
#include "pg/util/user_code.h"

/* Part of each signature.  Change it with the fingerprints or their encoding. */
#define SUMMARY_FORMAT 1

/* The tables that a key is built for */
typedef struct KeyTables
{
	Oid			source;
	Oid			owner;			/* the table that has the constraint */
	Oid			reader;			/* the table whose rows it will read */
} KeyTables;

/* ---- building keys ---- */

typedef struct Translation
{
	Oid			from;
	Oid			to;
} Translation;

/* Expression mutator: gives each Var the number that its column has in another table. */
static Node *
translate_node(Node *node, void *arg)
{
	const Translation *tables = arg;
	const Var  *var = (const Var *) node;
	const char *name;

	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, translate_node, arg);
	name = get_attname(tables->from, var->varattno, false);
	return (Node *) makeVar(1, get_attnum(tables->to, name), var->vartype, var->vartypmod,
							var->varcollid, 0);
}

static Expr *
translated(Node *expression, Oid from, Oid to)
{
	return (Expr *) translate_node(expression, &(Translation) {from, to});
}

/* Adds the columns of an expression to a key's.  Returns whether the worker could compute it. */
static bool
use_expression(ColdKey *key, Node *expression)
{
	Bitmapset  *columns = NULL;

	pull_varattnos(expression, 1, &columns);
	key->columns = bms_add_members(key->columns, columns);
	return !bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, columns) &&
		!user_code_in_expression(expression);
}

static ExprState *
compile(Node *expression, const KeyTables *tables)
{
	Expr	   *on_reader = translated(expression, tables->owner, tables->reader);

	return ExecInitExpr(expression_planner(on_reader), NULL);
}

/* Returns the equality operator of a B-tree index's column. */
static Oid
index_equality(Relation index, int position)
{
	Oid			type = index->rd_opcintype[position];

	return get_opfamily_member(index->rd_opfamily[position], type, type, BTEqualStrategyNumber);
}

/*
 * Adds a part to a key if it can be hashed.  equality is the operator that compares it, or
 * InvalidOid for its type's default one.  Containers are omitted, since they are hashed by the
 * functions of their elements.
 */
static void
add_part(ColdKey *key, const KeyTables *tables, Node *value, Oid equality, Oid collation)
{
	Oid			type = getBaseType(exprType(value));
	char		kind = get_typtype(type);
	const TypeCacheEntry *entry;
	KeyPart    *part;

	if (!use_expression(key, value) || (kind != TYPTYPE_BASE && kind != TYPTYPE_ENUM) ||
		type_is_array(type))
		return;
	entry = lookup_type_cache(type, TYPECACHE_EQ_OPR | TYPECACHE_HASH_EXTENDED_PROC);
	if (!OidIsValid(entry->hash_extended_proc) ||
		!identity_trusts_function(entry->hash_extended_proc))
		return;
	if (OidIsValid(equality) && equality != entry->eq_opr)
		return;
	part = palloc0(sizeof *part);
	part->value = translated(value, tables->owner, tables->source);
	part->type = type;
	part->length = entry->typlen;
	part->is_by_value = entry->typbyval;
	part->collation = collation;
	part->equality = entry->eq_opr;
	part->hash_family = entry->hash_opf;
	part->state = compile(value, tables);
	fmgr_info(entry->hash_extended_proc, &part->hash);
	key->parts = lappend(key->parts, part);
}

static Node *
column_var(Relation rel, AttrNumber attnum)
{
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), attnum - 1);

	return (Node *) makeVar(1, attnum, column->atttypid, column->atttypmod, column->attcollation,
							0);
}

/* Returns an expression or a list of them from a row of pg_index, or NULL. */
static Node *
index_tree(HeapTuple row, AttrNumber column)
{
	bool		is_null;
	Datum		value = SysCacheGetAttr(INDEXRELID, row, column, &is_null);

	return is_null ? NULL : stringToNode(TextDatumGetCString(value));
}

static bool
is_initially_deferred(Oid index)
{
	HeapTuple	row = system_cached_row(CONSTROID, get_index_constraint(index));

	return ((Form_pg_constraint) GETSTRUCT(row))->condeferred;
}

/* Returns the key of a unique index. */
static ColdKey *
index_key(Relation rel, Relation index, const KeyTables *tables)
{
	HeapTuple	row = system_cached_row(INDEXRELID, RelationGetRelid(index));
	Form_pg_index form = (Form_pg_index) GETSTRUCT(row);
	List	   *expressions = (List *) index_tree(row, Anum_pg_index_indexprs);
	Node	   *predicate = index_tree(row, Anum_pg_index_indpred);
	ColdKey    *key = palloc0(sizeof *key);
	int			next_expression = 0;

	/*
	 * An expression may fail for the rows that the index omits, which only a
	 * usable predicate of the whole source tells from the others.
	 */
	bool		is_own = tables->owner != tables->source && !index->rd_rel->relispartition;
	bool		is_computable = (predicate == NULL || use_expression(key, predicate)) && !is_own;

	key->index = RelationGetRelid(index);
	key->is_deferrable = !form->indimmediate;
	key->is_initially_deferred = key->is_deferrable && is_initially_deferred(key->index);
	key->nulls_are_equal = form->indnullsnotdistinct;
	for (int i = 0; i < form->indnkeyatts; i++)
	{
		AttrNumber	attnum = form->indkey.values[i];
		Node	   *value = attnum == InvalidAttrNumber ?
			list_nth(expressions, next_expression++) : column_var(rel, attnum);

		if (attnum != InvalidAttrNumber || is_computable)
			add_part(key, tables, value, index_equality(index, i), index->rd_indcollation[i]);
		else
			(void) use_expression(key, value);
	}
	if (predicate != NULL && is_computable)
	{
		key->predicate = translated(predicate, tables->owner, tables->source);
		key->predicate_state = compile(predicate, tables);
	}
	return key;
}

/* Returns the key of a foreign key's referencing columns. */
static ColdKey *
reference_key(Relation rel, const ForeignKeyCacheInfo *reference, const KeyTables *tables)
{
	ColdKey    *key = palloc0(sizeof *key);

	for (int i = 0; i < reference->nkeys; i++)
	{
		Node	   *value = column_var(rel, reference->conkey[i]);

		add_part(key, tables, value, InvalidOid, exprCollation(value));
	}
	return key;
}

/* Are strings equal under a collation, which may be absent, only if their bytes are? */
static bool
compares_bytes(Oid collation)
{
	return !OidIsValid(collation) || get_collation_isdeterministic(collation);
}

/* Returns the version of the library that hashes strings under a collation, or "". */
static const char *
collation_version(Oid collation)
{
	if (compares_bytes(collation))
		return "";
	return TextDatumGetCString(DirectFunctionCall1(pg_collation_actual_version,
												   ObjectIdGetDatum(collation)));
}

/* Returns a hash of all that determines the fingerprints of a key. */
static int64
signature_of(const ColdKey *key)
{
	StringInfo	text = makeStringInfo();

	appendStringInfo(text, "%d %d %s", SUMMARY_FORMAT, key->nulls_are_equal,
					 nodeToString(key->predicate));
	foreach_ptr(const KeyPart, part, key->parts)
		appendStringInfo(text, " %s %u %u %s", nodeToString(part->value), part->hash.fn_oid,
						 part->collation, collation_version(part->collation));
	return (int64) hash_bytes_extended((const unsigned char *) text->data, text->len, 0);
}

/* Returns the ColdKeys of one table, in the current memory context. */
static List *
build_keys(const KeyTables *tables)
{
	Relation	rel = relation_open(tables->owner, NoLock);
	List	   *keys = NIL;

	foreach_oid(oid, RelationGetIndexList(rel))
	{
		Relation	index = index_open(oid, AccessShareLock);
		Form_pg_index form = index->rd_index;

		if (form->indisunique && form->indisready && index->rd_rel->relam == BTREE_AM_OID)
			keys = lappend(keys, index_key(rel, index, tables));
		index_close(index, AccessShareLock);
	}
	foreach_node(ForeignKeyCacheInfo, reference, copyObjectImpl(RelationGetFKeyList(rel)))
		keys = lappend(keys, reference_key(rel, reference, tables));
	relation_close(rel, NoLock);
	foreach_ptr(ColdKey, key, keys)
	{
		key->signature = signature_of(key);
		key->context = CreateStandaloneExprContext();
	}
	return keys;
}

List *
cold_keys_of_all_tables(Oid source)
{
	List	   *distinct = NIL;

	foreach_oid(relid, find_all_inheritors(source, AccessShareLock, NULL))
	{
		foreach_ptr(ColdKey, key, build_keys(&(KeyTables) {source, relid, source}))
		{
			bool		is_new = true;

			foreach_ptr(const ColdKey, other, distinct)
				is_new &= other->signature != key->signature;
			if (is_new)
				distinct = lappend(distinct, key);
		}
	}
	return distinct;
}

/* ---- the cache ---- */

typedef struct CachedKeys
{
	Oid			relid;			/* hash key */
	Oid			source;
	bool		is_valid;
	MemoryContext context;		/* owns the keys; may be NULL */
	List	   *keys;
} CachedKeys;

static HTAB * cache = NULL;
static uint64 invalidations = 0;

/* Relcache invalidation callback: invalidates the keys that involve a table. */
static void
invalidate_keys(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS all;
	CachedKeys *entry;

	invalidations++;
	hash_seq_init(&all, cache);
	while ((entry = hash_seq_search(&all)) != NULL)
	{
		if (!OidIsValid(relid) || relid == entry->relid || relid == entry->source)
			entry->is_valid = false;
	}
}

/* Builds the keys of an entry again.  The former ones last until the transaction ends. */
static void
rebuild_entry(CachedKeys *entry, Oid source)
{
	uint64		before = invalidations;
	MemoryContext context = AllocSetContextCreate(CurTransactionContext, "cold keys",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	List	   *keys = build_keys(&(KeyTables) {source, entry->relid, entry->relid});

	MemoryContextSwitchTo(caller);
	MemoryContextSetParent(context, CacheMemoryContext);
	if (entry->context != NULL)
		MemoryContextSetParent(entry->context, TopTransactionContext);
	*entry = (CachedKeys) {entry->relid, source, before == invalidations, context, keys};
}

const List *
cold_keys_of(Oid source, Oid relid)
{
	CachedKeys *entry;
	bool		found;

	if (cache == NULL)
	{
		HASHCTL		control = {.keysize = sizeof(Oid), .entrysize = sizeof(CachedKeys)};

		cache = hash_create("cold keys", 16, &control, HASH_ELEM | HASH_BLOBS);
		relcache_listen(invalidate_keys);
	}
	entry = hash_search(cache, &relid, HASH_ENTER, &found);
	if (!found)
		*entry = (CachedKeys) {.relid = relid};
	while (!entry->is_valid || entry->source != source)
		rebuild_entry(entry, source);
	return entry->keys;
}

/* ---- values ---- */

bool
cold_key_read(const ColdKey *key, TupleTableSlot *row, KeyValues *result)
{
	bool		is_null;

	key->context->ecxt_scantuple = row;
	if (key->predicate_state != NULL)
	{
		Datum		applies = ExecEvalExpr(key->predicate_state, key->context, &is_null);

		if (is_null || !DatumGetBool(applies))
			return false;
	}
	foreach_ptr(const KeyPart, part, key->parts)
	{
		int			i = foreach_current_index(part);

		result->values[i] = ExecEvalExpr(part->state, key->context, &result->nulls[i]);
		if (result->nulls[i] && !key->nulls_are_equal)
			return false;
	}
	return true;
}

static uint64
hash_integer(int64 value)
{
	return hash_bytes_extended((const unsigned char *) &value, sizeof value, 0);
}

/*
 * Hashes a value that is not null.  The server folds a bigint to 32 bits first, which would make
 * one in 200 random values match one of 20 million.  So integers are hashed here.
 */
static uint64
hash_value(FmgrInfo *function, Oid collation, Datum value)
{
	switch (function->fn_oid)
	{
		case F_HASHINT2EXTENDED:
			return hash_integer(DatumGetInt16(value));
		case F_HASHINT4EXTENDED:
			return hash_integer(DatumGetInt32(value));
		case F_HASHINT8EXTENDED:
			return hash_integer(DatumGetInt64(value));
		default:
			return DatumGetUInt64(FunctionCall2Coll(function, collation, value, Int64GetDatum(0)));
	}
}

/* Returns the function that hashes values of a type like those of a part, or InvalidOid. */
static Oid
hash_function_for(const KeyPart *part, Oid type)
{
	Oid			function;

	type = getBaseType(type);
	function = get_opfamily_proc(part->hash_family, type, type, HASHEXTENDED_PROC);
	if (!OidIsValid(function) && IsBinaryCoercible(type, part->type))
		return part->hash.fn_oid;
	return function;
}

uint64
cold_key_fingerprint_as(const ColdKey *key, const KeyValues *values, const Oid *types)
{
	uint64		hash = 0;

	foreach_ptr(KeyPart, part, key->parts)
	{
		int			i = foreach_current_index(part);
		FmgrInfo	other;
		FmgrInfo   *function = &part->hash;
		uint64		value = 0;

		if (types != NULL && types[i] != part->type)
		{
			fmgr_info(hash_function_for(part, types[i]), &other);
			function = &other;
		}
		if (!values->nulls[i])
			value = hash_value(function, part->collation, values->values[i]);
		hash = hash_combine64(hash, value);
	}
	return hash >> (64 - FINGERPRINT_BITS);
}

uint64
cold_key_fingerprint(const ColdKey *key, const KeyValues *values)
{
	return cold_key_fingerprint_as(key, values, NULL);
}

bool
cold_key_can_hash(const KeyPart *part, Oid operator, Oid type, Oid collation)
{
	if (collation != part->collation && !compares_bytes(collation))
		return false;
	return op_in_opfamily(operator, part->hash_family) && OidIsValid(hash_function_for(part, type));
}

bool
cold_key_has_positions(const ColdKey *key)
{
	const KeyPart *first = key->parts == NIL ? NULL : linitial(key->parts);
	Oid			type = first == NULL ? InvalidOid : first->type;

	return type == INT2OID || type == INT4OID || type == INT8OID || type == UUIDOID;
}

int64
cold_key_position(Datum value, Oid type)
{
	uint64		prefix;

	switch (type)
	{
		case INT2OID:
			return DatumGetInt16(value);
		case INT4OID:
			return DatumGetInt32(value);
		case INT8OID:
			return DatumGetInt64(value);
		case UUIDOID:
			memcpy(&prefix, DatumGetPointer(value), sizeof prefix);
			return (int64) (pg_ntoh64(prefix) >> 1);
		default:
			elog(ERROR, "values of type %u have no positions", type);
	}
}

KeyRange
cold_key_range(const ColdKey *key, const Datum *values, const bool *nulls)
{
	int64		position;

	if (!cold_key_has_positions(key) || nulls[0])
		return KEY_RANGE_ALL;
	position = cold_key_position(values[0], ((const KeyPart *) linitial(key->parts))->type);
	return (KeyRange) {position, position};
}
