/*
 * A foreign table resolved to a lake table: who may, which paths, which
 * metadata file, which field each column shows.
 */
#ifndef LAKE_RELATION_H
#define LAKE_RELATION_H

#include "foreign/foreign.h"
#include "utils/snapshot.h"

#include "io/store.h"
#include "pg/config/option.h"
#include "pg/relation/pin.h"
#include "table/catalog.h"
#include "table/format.h"
#include "table/handle.h"
#include "types/type.h"

typedef struct LakeRelation LakeRelation;

typedef struct LakeColumn
{
	AttrNumber	attnum;
	const char *name;			/* the attribute's */
	Oid			type_oid;
	int32		typmod;
	Oid			collation;
	const LakeField *field;		/* NULL: dropped or virtual */
} LakeColumn;

struct LakeRelation
{
	Oid			relid;
	const char *name;			/* schema-qualified, for messages */
	ObjectStore *store;			/* with this table's path rules */
	Catalog    *catalog;		/* uses store */
	const char *storage_config; /* see TableHandle */
	const LakeTable *table;
	LakePointer pointer;		/* the committed version that table builds on */
	LakeSelector selector;		/* that decided on the version */
	const LakeSnapshot *snapshot;	/* pinned; NULL: no rows */
	const LakeSchema *schema;	/* to read with */
	const char *branch;			/* whose head it is; NULL: a fixed version */
	int			column_count;	/* = relnatts */
	LakeColumn *columns;		/* by attnum - 1 */
	/* which lake table it is (decisions 1.5), and by which options */
	const char *key;
	Oid			server_oid;
	const LakeServerOptions *server;
	const LakeTableOptions *options;
};

/* how a foreign table is opened; zeroed: the newest version, nothing is pinned */
typedef struct LakeOpen
{
	/*
	 * Pins: a statement's snapshot in READ COMMITTED, the transaction's
	 * otherwise.  NULL: newest, for planning and maintenance.
	 */
	Snapshot	snapshot;
	/* lake.at's; NULL: the table's options and the settings decide */
	const LakeSelector *selector;

	/*
	 * The version is not known yet, only that it need not be the newest:
	 * columns may be of any schema that the table ever had.
	 */
	bool		any_version;

	/* metadata alone is wanted: columns are not bound, there are none */
	bool		without_columns;

	/*
	 * A parallel leader's, together with its selector: the version that it
	 * reads, whatever the catalog says by now.  NULL otherwise.
	 */
	const TableHandle *handle;

	/* Read a transactional catalog as of now, ignoring snapshots and pins. */
	bool		latest;

	/* what has the files of a handle that is not committed */
	UncommittedFiles *uncommitted;
} LakeOpen;

/* The error context of all steps of lake_relation_open(). */
#define OPENING_RELATION "opening foreign table"

/*
 * The first step of opening a locked foreign table: reads its options, chooses
 * the selector, and calls lake_relation_connect() for its owner.  The result is
 * in the current memory context and has no version yet.
 */
extern LakeRelation *lake_relation_create(Oid relid, const LakeOpen *how);

/*
 * Given server_oid and options, sets the relation's server, key, store and
 * catalog.  Raises 42501 under the same conditions as lake_server_store().
 */
extern void lake_relation_connect(LakeRelation *relation, Oid role);

/*
 * The last step of opening: loads the metadata that handle identifies, resolves
 * the selector to a snapshot, and binds the columns.
 */
extern void lake_relation_bind(LakeRelation *relation, const TableHandle *handle,
							   const LakeOpen *how);

/*
 * LakeRelation.key of the lake table that a foreign table maps; NULL if its owner
 * may not map tables of the server, so that it maps none, or if it is gone.
 */
extern const char *lake_relation_key(Oid relid);

/* Return a handle that reopens the relation's version; it borrows from it. */
extern TableHandle lake_relation_handle(const LakeRelation *relation);

/*
 * Set the relation's table and storage_config to those of a version, in the
 * current memory context.  The caller must resolve the snapshot again.
 */
extern void lake_relation_move(LakeRelation *relation, const TableHandle *handle);

/* what lake.pins() shows of the relation's version; borrows from it */
extern LakePin lake_relation_pin(const LakeRelation *relation);

/*
 * The relation's lake table as another metadata file has it; valid as long as the
 * current memory context.
 */
extern const LakeTable *lake_table_at(const LakeRelation *relation,
									  const char *metadata_location);

/*
 * Does a snapshot say by itself which version of the table is read, so that a
 * parallel worker finds the one that its leader reads?  Not for tables of a file
 * catalog, which a worker can open only by LakeOpen.handle.
 */
extern bool relation_pins_by_snapshot(const LakeRelation *relation);

/* Calls TableFormat.resolve on the relation's table, in the current context. */
extern LakeVersion relation_resolve(const LakeRelation *relation,
									const LakeSelector *selector);

/*
 * The table that a metadata file describes, which must be within the server's
 * own prefixes; the other checks are those of lake_relation_open.
 */
extern const LakeTable *lake_metadata_open(Oid server_oid,
										   const char *metadata_location,
										   Oid role);

/*
 * A store with the server's path rules (decisions 1.2), for its catalog.
 * Throws 42501 unless the role may map the server's tables and the server's
 * owner may read files.
 */
extern ObjectStore *lake_server_store(Oid server_oid, Oid role);

/*
 * The same for who writes new files: durable, and 42501 unless the server's owner
 * may write files.
 */
extern ObjectStore *lake_writing_store(Oid server_oid, Oid role);

#endif							/* LAKE_RELATION_H */
