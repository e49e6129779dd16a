/*
 * Resolution of a foreign table to a version of a lake table.
 *
 * Most callers use lake_relation_open() in pg/pending/open_relation.h, which
 * combines the steps declared here.
 */
#ifndef LAKE_RELATION_H
#define LAKE_RELATION_H

#include "foreign/foreign.h"
#include "utils/snapshot.h"

#include "io/store.h"
#include "pg/config/option.h"
#include "pg/relation/pin.h"
#include "pg/stats/commit_stats.h"
#include "table/catalog.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/lineage/history_view.h"
#include "types/type.h"

typedef struct LakeRelation LakeRelation;

/* An attribute of a foreign table, and the lake field it is bound to. */
typedef struct LakeColumn
{
	AttrNumber	attnum;
	const char *name;			/* attribute name */
	Oid			type_oid;
	int32		typmod;
	Oid			collation;
	const LakeField *field;		/* NULL if dropped, virtual or missing */

	/* Set if the lake table has lost the field; see binding_require_column() */
	const struct MissingColumn *missing;
} LakeColumn;

struct LakeRelation
{
	Oid			relid;
	const char *name;			/* schema-qualified, for messages */
	bool		is_replica;		/* see replica.h */
	ObjectStore *store;			/* enforces this table's path rules */
	Catalog    *catalog;		/* uses store */
	const char *access;			/* its credentials; see access_register() */
	const char *storage_config; /* see TableHandle */
	const LakeTable *table;
	CommittedVersion committed; /* the committed version that table builds on */
	LakeSelector selector;		/* how the version was chosen */
	const LakeSnapshot *snapshot;	/* NULL for an empty table */
	const LakeSchema *schema;	/* schema to read with */
	const char *branch;			/* branch being read; NULL for a fixed version */
	int			column_count;	/* equals relnatts */
	LakeColumn *columns;		/* indexed by attnum - 1 */
	/* identity of the lake table (see lake_table_key), and its options */
	const char *key;
	Oid			server_oid;
	const LakeServerOptions *server;
	const LakeTableOptions *options;
};

/*
 * A role that lends its user mapping to a scan.  It has a type of its own because it must never
 * decide what the query may see.
 */
typedef struct MappingRole
{
	Oid			oid;
} MappingRole;

/*
 * Options for opening a foreign table.  If all are zero, the latest version is
 * opened and nothing is pinned.
 */
typedef struct LakeOpen
{
	/*
	 * The snapshot to pin the version under: the statement's in READ
	 * COMMITTED, otherwise the transaction's.  Planning and maintenance pass
	 * NULL for the latest version.
	 */
	Snapshot	snapshot;

	/*
	 * The version requested by lake.at, or NULL to use options and settings.
	 */
	const LakeSelector *selector;

	/*
	 * The version will be chosen later, so columns may be bound to fields of
	 * any schema that the table has had.
	 */
	bool		any_version;

	/* Load only the metadata, and leave the relation without columns. */
	bool		without_columns;

	/*
	 * If not NULL, open this version regardless of the catalog.  A parallel
	 * worker passes its leader's handle, along with the leader's selector.
	 */
	const TableHandle *handle;

	/*
	 * Set ObjectStore.defers_checks, so that cached metadata is used without
	 * waiting for a request.  Unless it is the planner, the caller must call
	 * cache_access_finish() before it returns anything.
	 */
	bool		defers_checks;

	/* Read a transactional catalog as of now, ignoring snapshots and pins. */
	bool		latest;

	/* The version is only used to plan a query, which will open its own. */
	bool		is_planning;

	/* The files that handle needs, if that version is not committed yet. */
	UncommittedFiles *uncommitted;

	/*
	 * The role whose user mapping applies, or InvalidOid for the current
	 * user.
	 */
	Oid			user;
} LakeOpen;

/* The error context of all steps of lake_relation_open(). */
#define OPENING_RELATION "opening foreign table"

/*
 * The first step of opening a locked foreign table: reads its options, chooses
 * the selector, and calls lake_relation_connect() for its owner.  The result
 * is in the current memory context and has no version yet.
 */
extern LakeRelation *lake_relation_create(Oid relid, const LakeOpen *how);

/*
 * Given server_oid and options, sets the relation's server, key, store and
 * catalog.  Raises 42501 under the same conditions as lake_server_store().
 * For user, see LakeOpen.
 */
extern void lake_relation_connect(LakeRelation *relation, Oid role, Oid user);

/*
 * The last step of opening: loads the metadata that handle identifies,
 * resolves the selector to a snapshot, and binds the columns.
 */
extern void lake_relation_bind(LakeRelation *relation, const TableHandle *handle,
							   const LakeOpen *how);

/* Binds the columns of a relation that was opened without them.  See LakeOpen.any_version. */
extern void lake_relation_bind_columns(LakeRelation *relation, bool any_version);

/*
 * Replaces lake_relation_bind() if the table cannot be read.  The relation gets no table,
 * snapshot or schema, and the fields of its columns have the type "unknown".
 */
extern void lake_relation_bind_declared(LakeRelation *relation);

/*
 * Returns the LakeRelation.key of a foreign table without opening it.  Returns
 * NULL if it has been dropped, or if its owner is not allowed to map tables of
 * the server.
 */
extern const char *lake_relation_key(Oid relid);

/* Returns a handle for the relation's version, borrowing its strings. */
extern TableHandle lake_relation_handle(const LakeRelation *relation);

/*
 * Sets the relation's table and storage_config to those of a version, in the
 * current memory context.  The caller must resolve the snapshot again.
 */
extern void lake_relation_move(LakeRelation *relation, const TableHandle *handle);

/* Describes the version for lake.pins(), borrowing the relation's strings. */
extern PinInfo lake_relation_pin(const LakeRelation *relation);

/* Passes that description to pin_show(). */
extern void lake_relation_show_pin(const LakeRelation *relation);

/*
 * Opens another metadata file of the relation's lake table.  The result is
 * valid until the current memory context is reset.
 */
extern const LakeTable *lake_table_at(const LakeRelation *relation,
									  const char *metadata_location);

/*
 * Does a snapshot alone determine the table's version, so that a parallel
 * worker finds the one its leader reads?  If not, as in a file catalog, a
 * worker must use LakeOpen.handle.
 */
extern bool relation_pins_by_snapshot(const LakeRelation *relation);

/*
 * Calls TableFormat.resolve on the relation's table, in the current context.
 */
extern LakeVersion relation_resolve(const LakeRelation *relation,
									const LakeSelector *selector);

/* Returns the schema that a snapshot was written with, as relation_resolve() would. */
extern const LakeSchema *relation_snapshot_schema(const LakeRelation *relation, int64 snapshot_id);

/*
 * Opens a metadata file, which must be within the server's allowed prefixes.
 * Checks privileges like lake_server_store().  The result is valid until the
 * current memory context is reset.
 */
extern const LakeTable *lake_metadata_open(Oid server_oid,
										   const char *metadata_location,
										   Oid role);

/* Is the role allowed to map the server's tables? */
extern bool server_may_map(const ForeignServer *server, const LakeServerOptions *options, Oid role);

/* Raises 42501 unless the role is allowed to map the server's tables. */
extern void server_check_may_map(const ForeignServer *server, const LakeServerOptions *options,
								 Oid role);

/*
 * Creates a store with the server's path rules in the current memory context.
 * Raises 42501 unless the role is allowed to map the server's tables, and the
 * errors of access_check_store().  The current user's mapping applies.
 */
extern ObjectStore *lake_server_store(Oid server_oid, Oid role);

/*
 * Like lake_server_store(), but for writing.  The store syncs files if fsync
 * is on.  Also raises 42501 if the server has local locations and its owner lacks
 * pg_write_server_files, and the errors of catalog_identity_check_write().
 */
extern ObjectStore *lake_writing_store(Oid server_oid, Oid role);

/* Returns the counters of the lake table; see commit_stats_of(). */
extern CommitStats *relation_commit_stats(const LakeRelation *relation);

/* These call history_period_of() and history_view() in the current memory context. */
extern HistoryPeriod relation_period(const LakeRelation *relation, int64 first_id, int64 last_id);
extern const HistoryView *relation_history(const LakeRelation *relation, HistoryPeriod period);

#endif							/* LAKE_RELATION_H */
