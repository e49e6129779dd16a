/*
 * Opening a table at the version that a statement must see: the committed one,
 * or a private one that includes this transaction's changes of history.
 */
#ifndef LAKE_OPEN_RELATION_H
#define LAKE_OPEN_RELATION_H

#include "pg/config/option.h"
#include "pg/relation/relation.h"
#include "table/format.h"

/*
 * Resolves a foreign table to a version of a lake table, checks who may map it
 * and which paths it may read (decisions 1.1-1.4), and binds its columns to
 * fields.  In the current memory context; the parsed metadata is shared through
 * a cache keyed by its immutable location.  Without a selector of the caller's,
 * the foreign table's options decide on the version, then lakefdw.as_of.
 *
 * A column is looked for in the schema that the foreign table was declared by
 * (the current one, or that of the version which its own options name), then in
 * the other of the two: a column that the lake dropped since shows the values
 * of an old version again, and is an error (42703) under the newest.  Versions
 * that are no branch's head look in all of the table's schemas after that.
 */
extern LakeRelation *lake_relation_open(Oid relid, const LakeOpen *how);

/*
 * The newest metadata of a table that has no foreign table yet, for IMPORT and
 * for CREATE FOREIGN TABLE without columns.  role is the foreign table's owner
 * to be; the checks are those of lake_relation_open.
 * Sets *version to the snapshot and schema that the options select.
 */
extern const LakeTable *lake_table_open(Oid server_oid,
										const LakeTableOptions *options,
										Oid role, LakeVersion *version);

#endif							/* LAKE_OPEN_RELATION_H */
