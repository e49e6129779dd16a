/*
 * The registry of the keys that we store in users' tables.
 *
 * Tables outlive releases, so a key is never renamed and keeps its meaning.  A name that ends in a
 * printf conversion stands for a family of keys.  To add a key, define it here, and list it in
 * stored_keys[] and in doc/table-properties.md.  Lint and a unit test check that they agree.
 */
#ifndef LAKE_STORED_KEYS_H
#define LAKE_STORED_KEYS_H

#include "runtime/runtime.h"

/* ---- table properties ---- */

/*
 * "true" if two extreme values of a table's dates and microsecond timestamps
 * stand for infinities
 */
#define PROPERTY_INFINITY "lakefdw.infinity"

/* "true" if the worker maintains the table */
#define PROPERTY_MAINTENANCE "lakefdw.maintenance.enabled"

/*
 * How many earlier metadata files our commits keep in the log, if Iceberg's own limit is not lower.
 * Its presence also makes us delete the others, unless the table forbids that.
 */
#define PROPERTY_PREVIOUS_VERSIONS "lakefdw.metadata.previous-versions-max"

/* The age at which maintenance rewrites a data file that has any deleted row */
#define PROPERTY_PURGE_AFTER "lakefdw.purge-after-ms"

/* How many snapshots of main stay in the metadata of a table that has history segments */
#define PROPERTY_SNAPSHOT_LIMIT "lakefdw.snapshot-limit"
#define DEFAULT_SNAPSHOT_LIMIT	1000

/* The fingerprints of the files of one lake.add_files(); the name has their hash */
#define PROPERTY_ADDED_FILES "lakefdw.added-files.%s"

/* For the name of a branch, the snapshot id of its base */
#define PROPERTY_BRANCH_BASE "lakefdw.branch-base.%s"

/* The UUID of the table whose files this one was created with */
#define PROPERTY_CLONE_OF "lakefdw.clone-of"

/* For the id of a field, the unit in nanoseconds of the durations that lake.add_files() added */
#define PROPERTY_DURATION_UNIT "lakefdw.duration-unit.%d"

/* The unmerged commits that expired snapshots of main have cherry-picked; see expired_picks.c */
#define PROPERTY_EXPIRED_PICKS "lakefdw.expired-picks"

/*
 * The format of the key of a table property, for the id of a field that ADD COLUMN has filled.
 * The property is a JSON object with the "xid" in the summaries of the snapshots that did so and,
 * if all rows got the same one, the "value" in the form of an initial-default.
 */
#define PROPERTY_FILL_VALUE "lakefdw.fill-value.%d"

/* Leads to the table's history segments.  Only snapshot expiration and rollbacks may change it. */
#define PROPERTY_HISTORY_INDEX "lakefdw.history-index"

/*
 * The table property with the id of the last new field whose values were written into the
 * existing rows.  A transaction that began to add rows before it changed has a conflict,
 * because its rows would be the only ones without a value.
 */
#define PROPERTY_LAST_FILLED "lakefdw.last-filled-field-id"

/*
 * The table property that says that the lake table may have cold rows.  A dump from before tiering
 * began would otherwise bring back a plain mirror, whose first refresh would delete them.
 */
#define PROPERTY_MIRROR_TIERED "lakefdw.mirror-tiered"

/*
 * The table property that stands in for an expired refresh.  It has that refresh's number, a space,
 * and the id of a later snapshot with the same hot rows.
 */
#define PROPERTY_MIRROR_VERIFIED "lakefdw.mirror-verified"

/* The table property with catalog_identity_name() of the database that refreshes a mirror */
#define PROPERTY_MIRROR_WRITER "lakefdw.mirror-writer"

/*
 * The format of the key of a table property, for the id of a field that has replaced
 * another one in a change of type.  Its value is the id of that field.
 */
#define PROPERTY_REPLACES "lakefdw.replaces.%d"

/* For a field id, the SQL type of a column that has no equivalent in the lake */
#define PROPERTY_TYPE "lakefdw.type.%d"

/* ---- entries of snapshot summaries ---- */

/* The session's application_name */
#define SUMMARY_APPLICATION "lakefdw.application-name"

/* The value of lakefdw.commit_message */
#define SUMMARY_MESSAGE "lakefdw.commit-message"

/* The summary entry with the statements' filters, which contain column values */
#define SUMMARY_READS "lakefdw.conflict-filters"

/*
 * A digest of the constraints that all rows of a snapshot satisfy.  In CommitOptions, it covers
 * only the rows that the commit adds.  A format must therefore omit it unless the parent of the
 * current attempt has the same digest, or no data files.
 */
#define SUMMARY_CONSTRAINTS "lakefdw.constraints"

/* The number of rows copied from removed files, or "all" if no row is new */
#define SUMMARY_COPIED_RECORDS "lakefdw.copied-records"

/*
 * The positions that were not copied, for each removed data file in the order of
 * their paths, as in "3-5,9;*;0".  It is omitted if it would be long.
 */
#define SUMMARY_DELETED_POSITIONS "lakefdw.deleted-positions"

/* Iceberg has no creation time, and the metadata log soon loses the first version. */
#define SUMMARY_EMPTY_SINCE "lakefdw.empty-since-ms"

/*
 * Present if the commit of a revert also changed rows that are not those of the
 * range, such as rows that were only equal to them.
 */
#define SUMMARY_INEXACT_REVERT "lakefdw.inexact-revert"

/* The summary entry in which a merge records the name of the branch */
#define SUMMARY_MERGED_BRANCH "lakefdw.merged-branch"

/* The entry that marks our own changes of cold rows */
#define SUMMARY_MIRROR_COLD "lakefdw.mirror-cold-rows"

/* The entry of a snapshot's summary with the number of the refresh that wrote it */
#define SUMMARY_MIRROR_REFRESH "lakefdw.mirror-refresh"

/* Present in the commit that fills the newer columns of the rows that a rollback has restored */
#define SUMMARY_REFILLED "lakefdw.refilled"

/* Present if an UPDATE or MERGE has moved some of the added rows from a heap partition. */
#define SUMMARY_MOVED_FROM_HEAP "lakefdw.moved-from-heap"

/*
 * Present in a commit that is the net effect of several steps.  It is an upper bound of the
 * added rows that are not copies, or "unknown".  The number of copies itself is known only
 * if it is zero, because a later step may have deleted some.
 */
#define SUMMARY_NEW_RECORDS "lakefdw.new-records"

/* The summary entry in which a cherry-pick of files records the snapshot that first added them */
#define SUMMARY_ORIGIN_ID "lakefdw.origin-snapshot-id"

/*
 * In a format whose history is linear, a rollback is a new snapshot.  This entry
 * of its summary has the id of the snapshot that it returned to.
 */
#define SUMMARY_RESTORED_ID "lakefdw.restored-snapshot-id"

/* The summary entry in which a revert records the snapshot that it undoes */
#define SUMMARY_REVERTED_ID "lakefdw.reverted-snapshot-id"

/* The last snapshot of a reverted range; SUMMARY_REVERTED_ID is then the first. */
#define SUMMARY_REVERTED_THROUGH_ID "lakefdw.reverted-through-snapshot-id"

/*
 * If a cherry-pick or merge has copied rows, the newest snapshot whose changes it applied.
 * SUMMARY_SOURCE_ID is then the oldest.
 */
#define SUMMARY_SOURCE_THROUGH_ID "lakefdw.source-through-snapshot-id"

/* The tables that a transaction has changed; see transaction_record.h */
#define SUMMARY_TRANSACTION "lakefdw.transaction"

/* The number of ordinary tables that a transaction has changed too, if there are any */
#define SUMMARY_ORDINARY_TABLES "lakefdw.ordinary-tables"

/* The role that was logged in when a snapshot was committed, in SQL or through REST */
#define SUMMARY_USER "lakefdw.user"

/* The decimal id of the PostgreSQL transaction that made a snapshot */
#define SUMMARY_XID "lakefdw.xid"

/* ---- the Delta log ---- */

/* The key of LakeField.conversions in a column's metadata */
#define DELTA_CONVERSIONS "lakefdw.conversions"

/* For a table's UUID, the application id of the checkpoint at which the log starts */
#define DELTA_LOG_ID "lakefdw.log.%s"

/* Likewise for the oldest version whose data files are kept */
#define DELTA_VACUUM_ID "lakefdw.vacuum.%s"

/* ---- the registry ---- */

typedef enum StoredPlace
{
	PLACE_PROPERTY,				/* a table property */
	PLACE_SUMMARY,				/* an entry of a snapshot's summary */
	PLACE_COLUMN,				/* the metadata of a Delta column */
	PLACE_TRANSACTION			/* the appId of a Delta "txn" action */
} StoredPlace;

typedef enum StoredValue
{
	STORED_BOOLEAN,				/* true or false, in any case */
	STORED_COUNT,				/* from 1 to INT32_MAX */
	STORED_INTEGER,
	STORED_JSON,
	STORED_MILLISECONDS,		/* not negative */
	STORED_TEXT
} StoredValue;

/* What a table's owner may do with a key */
typedef enum StoredAccess
{
	ACCESS_NONE,				/* only we write it */
	ACCESS_REMOVE,				/* only we set it, but we can do without it */
	ACCESS_SET
} StoredAccess;

typedef struct StoredKey
{
	const char *name;
	StoredPlace place;
	StoredValue type;
	StoredAccess access;
	const char *since;			/* the first release that wrote it */
	bool		is_copied;		/* by a clone if it is a property, or by a
								 * cherry-pick if it is a summary entry */
	bool		is_hosted;		/* written only in the hosted catalog, so no
								 * REST client may set it */
} StoredKey;

/* All keys, followed by an entry whose name is NULL */
extern const StoredKey stored_keys[];

/* Returns the entry for a key or its family, or NULL. */
extern const StoredKey *stored_key_find(StoredPlace place, const char *key);

/* Is the key in our namespace?  It may come from another release, and have no entry. */
extern bool stored_key_is_ours(const char *key);

/* Is this a property that lakefdw maintains also as the client of a catalog? */
extern bool stored_key_is_client_record(const char *key);

/* Is this one of our table properties that users may set? */
extern bool stored_key_is_settable(const char *key);

#endif							/* LAKE_STORED_KEYS_H */
