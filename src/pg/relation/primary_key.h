/*
 * The primary key of a foreign table, which its option primary_key declares.
 */
#ifndef LAKE_PRIMARY_KEY_H
#define LAKE_PRIMARY_KEY_H

#include "utils/relcache.h"

#include "data/conflict/unique_keys.h"
#include "pg/relation/relation.h"

typedef struct PrimaryKey
{
	const LakeRelation *relation;
	List	   *attnums;		/* in the order of the key */
	KeyFields	key;			/* the fields of those columns */
} PrimaryKey;

/*
 * Returns the attribute numbers of the columns in a value of the option, which is in UTF-8.
 * Raises 42703 for an unknown column, and 22023 or 42701 for a malformed list.
 */
extern List *primary_key_parse(Oid relid, const char *option);

/*
 * Raises an error unless the column is NOT NULL, and two of its values are equal exactly if
 * they are stored as equal values of the field, which is NULL for a virtual column.
 */
extern void primary_key_check_column(Oid relid, AttrNumber attnum, const LakeField *field);

/* Does the lake table have a record key, so that a key must be enforced? */
extern bool primary_key_is_required(const LakeRelation *relation);

/* Does the relation have a key, either declared or required? */
extern bool primary_key_exists(const LakeRelation *relation);

/* Does it have a key that writes must check? */
extern bool primary_key_is_enforced(const LakeRelation *relation);

/* Returns the column names in the option primary_key, palloc'd, without checking them. */
extern List *primary_key_declared_names(const LakeRelation *relation);

/* Is a stored column in the key?  Raises no error, so a table with an unusable key can be read. */
extern bool primary_key_has_column(const LakeRelation *relation, const LakeColumn *column);

/*
 * Returns the key of a relation that has columns, or NULL if it has none.  The result is in
 * the current memory context, and borrows the relation.  Raises the errors above.
 */
extern PrimaryKey *primary_key_of(const LakeRelation *relation);

/* Returns the key's name, or else the default that a heap table would choose, palloc'd. */
extern char *primary_key_name(Oid relid);

/*
 * Raises 23505 for the given key values.  is_existing selects the message for rows that
 * prevent the key's creation.  hint may be NULL.
 */
[[noreturn]] extern void primary_key_throw(const PrimaryKey *key, const LakeValue *values,
										   bool is_existing, const char *hint);

#endif							/* LAKE_PRIMARY_KEY_H */
