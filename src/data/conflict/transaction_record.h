/*
 * The summary entry that links the snapshots of one transaction.
 */
#ifndef LAKE_TRANSACTION_RECORD_H
#define LAKE_TRANSACTION_RECORD_H

#include "runtime/array.h"
#include "table/format.h"
#include "table/stored_keys.h"

/* The tables and snapshots of a transaction */
typedef struct TransactionMembers
{
	LakeArena  *arena;
	int			table_count;
	LAKE_ARRAY(const char *) snapshots; /* each is a table UUID and an id */
	LAKE_ARRAY(const char *) keys;		/* by which the tables can be found */
} TransactionMembers;

extern void transaction_members_init(TransactionMembers *members, LakeArena *arena);

/*
 * Adds a table with count > 0 snapshots.  Its keys are its UUID and alias, which may be NULL.
 * Both are borrowed.
 */
extern void transaction_members_add(TransactionMembers *members, const LakeTable *table,
									const char *alias, const int64_t *ids, size_t count);

/* Returns the record, in the members' arena, or NULL if there are no snapshots to link. */
extern const char *transaction_record_encode(TransactionMembers *members);

/* Returns the number of tables that a record claims, or 0 if it is NULL or malformed. */
extern int	transaction_record_table_count(const char *record);

/* Might a table with this key, which can be NULL, be a member?  record must be well-formed. */
extern bool transaction_record_may_have(const char *record, const char *key);

/* Was the record made for exactly these tables and snapshots? */
extern bool transaction_record_matches(const char *record, TransactionMembers *members);

#endif							/* LAKE_TRANSACTION_RECORD_H */
