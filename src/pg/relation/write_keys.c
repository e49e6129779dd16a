/*
 * The keys by which the rows of a foreign table are looked up.
 *
 * These are its primary key, the lake table's identifier fields and, in a replica, the unique
 * columns of the source.  They are determined for each write rather than stored in the lake table,
 * so they follow renamed columns and new indexes.  They only affect Bloom filters and
 * estimates, so a key that cannot be resolved is ignored.
 */
#include "postgres.h"

#include "utils/lsyscache.h"

#include "pg/relation/column_binding.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/replica.h"
#include "pg/relation/write_keys.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Returns the field that a column has in the current schema of a version, or NULL. */
static const LakeField *
find_field(const LakeRelation *relation, const LakeTable *version, const char *name)
{
	AttrNumber	attnum = get_attnum(relation->relid, name);
	ColumnKey	key = {.attribute = name};
	ColumnScope scope = {
		.table = version, .relation_name = relation->name,
		.ids = binding_id_state(version, relation->options->table_uuid),
		.declared = version->schema, .read = version->schema
	};

	if (attnum <= 0)
		return NULL;
	options_get_column(relation->relid, attnum, &key.column_name, &key.field_id);
	return binding_find_field(&scope, &key, true);
}

/* Returns the field ids of some columns, or NIL if one has no field. */
static List *
find_ids(const LakeRelation *relation, const LakeTable *version, const List *names)
{
	List	   *ids = NIL;

	foreach_ptr(const char, name, names)
	{
		const LakeField *field = find_field(relation, version, name);

		if (field == NULL)
			return NIL;
		ids = lappend_int(ids, field->id);
	}
	return ids;
}

List *
write_keys_find(const LakeRelation *relation, const LakeTable *version)
{
	List	   *declared = list_make1(primary_key_declared_names(relation));
	List	   *identifiers = NIL;
	List	   *keys = NIL;

	for (int i = 0; i < version->schema->identifier_count; i++)
		identifiers = lappend_int(identifiers, version->schema->identifier_ids[i]);
	if (identifiers != NIL)
		keys = list_make1(identifiers);
	if (relation->is_replica)
		declared = list_concat(declared, replica_table.unique_keys(relation->relid));
	foreach_ptr(const List, names, declared)
	{
		List	   *ids = find_ids(relation, version, names);

		if (ids != NIL)
			keys = list_append_unique(keys, ids);
	}
	return keys;
}

const WriteOptions *
write_options_with_keys(const LakeRelation *relation, const LakeTable *version)
{
	WriteOptions *write = palloc(sizeof *write);
	List	   *columns = NIL;
	int32	   *ids;

	*write = *version->format->write_options(lake_current_arena(), version);
	foreach_ptr(const List, key, write_keys_find(relation, version))
		columns = list_concat(columns, key);
	write->key_ids = ids = palloc_array(int32, list_length(columns));
	foreach_int(id, columns)
		ids[write->key_count++] = id;

	/* A replica's queries were written for a table with indexes. */
	write->wants_short_pages = relation->is_replica;
	return write;
}
