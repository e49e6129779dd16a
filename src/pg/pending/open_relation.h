/*
 * Opening a table at the version that a statement must see: the committed
 * one, or a private one that includes this transaction's history changes.
 */
#ifndef LAKE_OPEN_RELATION_H
#define LAKE_OPEN_RELATION_H

#include "pg/config/option.h"
#include "pg/relation/relation.h"
#include "table/format.h"

/*
 * Resolves a foreign table to a version of a lake table, checks the owner's
 * privileges and the allowed locations, and binds columns to fields.  The
 * result is allocated in the current memory context; its parsed metadata is
 * shared through the metadata cache.  Unless the caller passes a selector,
 * the foreign table's options choose the version, and then the session's
 * settings.
 *
 * A column is looked up first in the schema for which the foreign table was
 * declared (the current one, or that of the version named in its options),
 * and then in the other of the current and the selected schema.  So a dropped
 * column is readable in an old version, but raises 42703 in the newest.  For
 * a version that is not a branch head, all other schemas are searched last.
 */
extern LakeRelation *lake_relation_open(Oid relid, const LakeOpen *how);

/* Opens the latest version, without using the transaction's snapshot or binding columns. */
extern LakeRelation *lake_relation_open_latest(Oid relid);

/* The part of lake_relation_open() after lake_relation_create(), which does the I/O. */
extern void lake_relation_load(LakeRelation *relation, const LakeOpen *how);

/*
 * Looks up a loaded relation in its transactional catalog again, and returns whether the version is
 * the same committed one.  Sets relation->committed, in the current memory context, and resets the
 * store's access to uncommitted files.
 */
extern bool lake_relation_is_current(LakeRelation *relation, const LakeOpen *how);

/*
 * Returns the newest metadata of a table that has no foreign table yet, for
 * IMPORT FOREIGN SCHEMA and CREATE FOREIGN TABLE without columns.  It is
 * valid until the current memory context is reset.  role is the future owner
 * of the foreign table, and is checked as in lake_relation_open().  Sets
 * *version to the snapshot and schema that the options select.
 */
extern const LakeTable *lake_table_open(Oid server_oid,
										const LakeTableOptions *options,
										Oid role, LakeVersion *version);

/* May user, or the current role if that is InvalidOid, select any column of a table or view? */
extern bool relation_is_readable(Oid relid, Oid user);

/* A locked foreign table that will probably be opened */
typedef struct ExpectedTable
{
	Oid			relid;
	Oid			user;			/* see LakeOpen */
	void		(*read) (LakeRelation *relation, void *arg);
	void	   *arg;
} ExpectedTable;

/* Appends a palloc'd copy of a table to a list, unless it is among the last entries. */
extern List *expected_tables_add(List *tables, ExpectedTable table);

/*
 * Calls perform(arg), and consumes a list of ExpectedTable.  When perform() first opens one that
 * is remote, those of the same server are opened together, without columns, and passed to their
 * read().  That is a rehearsal, which only fills caches and ignores errors; see lookahead.h.
 */
extern void lake_relations_expect(List *tables, void (*perform) (void *arg), void *arg);

#endif							/* LAKE_OPEN_RELATION_H */
