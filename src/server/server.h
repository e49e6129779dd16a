/*
 * The PostgreSQL side below the executor: relations resolved to lake tables,
 * types, Datums, options, settings.
 */
#ifndef LAKE_SERVER_H
#define LAKE_SERVER_H

#include "postgres.h"

#include "executor/tuptable.h"
#include "foreign/foreign.h"
#include "nodes/pg_list.h"
#include "portability/instr_time.h"
#include "utils/jsonb.h"
#include "utils/timestamp.h"
#include "utils/memutils.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

#include "table/table.h"

/* ---- seam.c ---- */

/* a memory context as an arena and back: they are the same object */
static inline LakeArena *
lake_arena_of(MemoryContext context)
{
	return (LakeArena *) context;
}

/* SQLSTATE of an error kind (the one table of them) */
extern int	lake_error_sqlstate(LakeErrorCode code);

/*
 * Names from the database's encoding to UTF-8 and back.  The argument itself if
 * there is nothing to convert, else palloc'd.  name_from_lake throws 22021 for
 * invalid UTF-8 and 22P05 for what the encoding cannot express.
 */
extern const char *name_to_lake(const char *name);
extern const char *name_from_lake(const char *name);

/* ---- typemap.c: lake types <-> PostgreSQL types ---- */

/*
 * The type that IMPORT gives a field: its name with modifiers for a column
 * definition ("numeric(9,2)", "bigint[]", "jsonb"), NULL when the lake type is
 * not supported (geometry, geography, unknown, and what has one of them inside).
 */
extern const char *typemap_declaration(LakeArena *arena,
									   const LakeType *type);

/*
 * May a column of this PostgreSQL type show the field?  The map's own type or
 * one of the listed exact widenings and checked narrowings (decisions 3.5); a
 * list as an array, a struct as a composite type, a map as an array of those,
 * whose attributes are looked at when a converter is made.
 */
extern bool typemap_is_readable(const LakeType *type, Oid type_oid,
								int32 typmod);

/*
 * May a column of this PostgreSQL type be written to the field?  The map's own
 * type, exact widenings and narrowings that row_writer_append checks; nested
 * ones as arrays, composites and jsonb.
 */
extern bool typemap_is_writable(const LakeType *type, Oid type_oid,
								int32 typmod);

/* the first field that cannot be written at all, whatever shows it, or NULL */
extern const LakeField *typemap_find_unwritable(const LakeSchema *schema);

/*
 * The lake type for a column of a table that is created; in arena.  Throws
 * 0A000, naming column and cure, for types without an exact counterpart
 * (numeric without precision, interval, ...).
 */
extern const LakeType *typemap_lake_type(LakeArena *arena, Oid type_oid,
										 int32 typmod,
										 const char *column_name);

/* ---- row_writer.c: slots to rows in memory ---- */

typedef struct LakeRelation LakeRelation;

/* the counters of a lake table; they live as long as the session */
typedef struct CommitStats CommitStats;
typedef struct RowWriter RowWriter;

/*
 * For rows of the schema of which the relation's columns are given by slots and
 * the others get their write default or NULL.  columns: attribute numbers to
 * take from slots, NULL: all, of which those with reserved fields must be NULL.
 * Throws 0A000, naming the column, when one cannot
 * be written; 23502 when a required field is in no column and has no default.
 */
extern RowWriter *row_writer_create(MemoryContext context,
									const LakeRelation *relation,
									const LakeSchema *schema,
									const Bitmapset *columns);

/*
 * Appends the slot's row, complete; an error leaves rows as they were.  Throws
 * 23502, 22003, 22008, 22021 and so on, naming the column.
 */
extern void row_writer_append(RowWriter *writer, RowStore *rows,
							  TupleTableSlot *slot);

/*
 * Returns a lake type without the struct fields, at any depth, that a PostgreSQL
 * type does not declare.  Parts that lack nothing are shared with type; the rest
 * is allocated in the current memory context.  Returns NULL if the key or value
 * of a map is not declared.
 */
extern const LakeType *row_writer_declared_type(const LakeType *type,
												Oid type_oid);

/* ---- convert.c: vectors <-> Datums ---- */

/* how one column's vectors become Datums; made once a scan */
typedef struct ColumnConverter ColumnConverter;

/*
 * Throws 0A000 or 42804, naming column and types, when the pair is not
 * readable.
 */
extern ColumnConverter *column_converter_create(MemoryContext context,
												const LakeType *type,
												Oid type_oid, int32 typmod,
												const char *column_name);

/* Returns whether conversion evaluates domain constraints, at any depth. */
extern bool column_converter_checks_domains(const ColumnConverter *converter);

/* Turns those checks off, for values that no query result depends on. */
extern void column_converter_ignore_domains(ColumnConverter *converter);

/*
 * Datums of the selected rows, in selection order.  By-reference Datums are in
 * context (reset by the caller a batch) or, for dictionary entries, owned by
 * the converter until it meets another dictionary.  Returns the number of rows
 * converted: fewer than count, but one at least, once Datums in context have
 * taken room bytes.  Throws 22003, 22001, 22008, 22021 as decisions 3.5 says.
 */
extern uint32_t column_converter_convert(ColumnConverter *converter,
										 const LakeVector *vector,
										 const uint32_t *selection,
										 uint32_t count, Size room,
										 MemoryContext context,
										 Datum *values, bool *nulls);

typedef enum ValueFit
{
	VALUE_EXACT,				/* *value is the Datum */
	VALUE_BELOW,				/* less than every value of the lake type */
	VALUE_ABOVE,				/* greater than every value; nothing is, of
								 * floats, since NaN is the greatest */
	VALUE_BETWEEN,				/* between two adjacent values; *value is the
								 * lower of the two */
	VALUE_UNKNOWN				/* cannot be told: do not push */
} ValueFit;

/*
 * Can a value of the PostgreSQL type always be told (never VALUE_UNKNOWN)?
 * For the planner, which knows no values.
 */
extern bool value_is_comparable(const LakeType *type, Oid type_oid);

/*
 * A literal of a pushed comparison as a value of the field's lake type.
 * Bytes are copied into arena.
 */
extern ValueFit value_from_datum(LakeArena *arena, const LakeType *type,
								 Oid type_oid, Datum datum, LakeValue *value);

/* ---- json_scalar.c: scalars as parts of jsonb, in the current context ---- */

extern void json_set_bool(JsonbValue *json, bool value);
extern void json_set_integer(JsonbValue *json, int64 value);

/* 0 <= scale <= 38 */
extern void json_set_decimal(JsonbValue *json, LakeInt128 value, int scale);
extern void json_set_float(JsonbValue *json, float value);
extern void json_set_double(JsonbValue *json, double value);

/* checked as text_check does; may borrow from text */
extern void json_set_string(JsonbValue *json, LakeBytes text);
extern void json_set_bytes(JsonbValue *json, LakeBytes bytes);
extern void json_set_uuid(JsonbValue *json, const uint8 uuid[16]);

/* days since 1970-01-01 */
extern void json_set_date(JsonbValue *json, int64 days);

/* microseconds since midnight; throws 22008 outside of a day */
extern void json_set_time(JsonbValue *json, int64 usecs);

/* since 1970; digits 6: microseconds, 9: nanoseconds; zone: UTC, marked so */
extern void json_set_timestamp(JsonbValue *json, int64 ticks, int digits,
							   bool zone);

/* a value of a scalar type; text is checked, as by json_set_string */
extern void json_set_value(JsonbValue *json, const LakeType *type,
						   const LakeValue *value);

/* ---- option.c ---- */

typedef struct LakeServerOptions
{
	Oid			owner;			/* of the server */
	const char *catalog;		/* "hosted", "file" */
	const char *warehouse;		/* NULL: none */
	const char *allowed_locations;	/* comma list, NULL: none */
	const char *path_map;
	bool		mapping_by_usage;	/* mapping 'usage' */
	const char *catalog_schema; /* of a hosted catalog; "lake" */
	const char *catalog_name;	/* its key in the tables; "lake" */
} LakeServerOptions;

/* Is the server's catalog stored in tables of this database? */
static inline bool
is_hosted(const LakeServerOptions *server)
{
	return strcmp(server->catalog, "hosted") == 0;
}

typedef struct LakeTableOptions
{
	const char *name_space;
	const char *table;
	const char *metadata_location;
	const char *path_map;
	LakeSelector selector;		/* of snapshot_id, as_of_timestamp, ref */
	const char *table_uuid;		/* that the field ids belong to, or NULL */
	bool		shares_schema;	/* schema_changes 'lake' */
} LakeTableOptions;

/* strings are UTF-8, in the current memory context */
extern void options_get_server(Oid server_oid, LakeServerOptions *options);
extern void options_get_table(Oid relid, LakeTableOptions *options);

/*
 * The version that DefElems named snapshot_id, as_of_timestamp or ref ask for;
 * throws 22023 for two of them, and as selector.c does for their values.
 */
extern void options_get_selector(List *options, LakeSelector *selector);

/*
 * Properties in a jsonb object: count names and values, in turn, in UTF-8.  Throws
 * 22023 for other values than strings.
 */
extern const char **properties_from_json(Datum properties, int *count);

/*
 * Throws 42501 if the table property says where files go, and the current user may
 * not write files of the server (decisions 1.3).
 */
extern void options_check_property(const char *key);

/*
 * Validates count table properties (key, value, ...) that a user sets.  Throws
 * 22023 for an invalid value and 0A000 for a property that is not supported.
 */
extern void properties_check_values(int count, const char *const *pairs);

/* column_name (NULL) and field_id (-1) of an attribute */
extern void options_get_column(Oid relid, AttrNumber attnum,
							   const char **column_name, int32 *field_id);

/* Like options_get_table and options_get_column, for lists of DefElems. */
extern void options_parse_table(List *list, LakeTableOptions *options);
extern void options_parse_column(List *list, const char **column_name,
								 int32 *field_id);

/* ---- guc.c ---- */

extern bool lake_truncate_nanoseconds;
extern int	lake_metadata_cache_kb;
extern bool lake_write_lock;
extern int	lake_write_memory_kb;
extern int	lake_commit_timeout_ms; /* 0: none */
extern int	lake_deletion_delay_s;
extern int	lake_min_expire_age_s;
extern char *lake_as_of;		/* text, parsed when it is used; "": unset */
extern char *lake_branch;		/* "": main */
extern char *lake_wap_id;		/* "": writes are not staged for an audit */
extern void guc_define(void);

/* ---- selector.c: which version is asked for ---- */

/* the version at a time; throws 22023 for infinity */
extern void selector_set_time(LakeSelector *selector, TimestampTz time);

/*
 * The same for a timestamptz literal in the session's time zone, or digits:
 * milliseconds since 1970.  Throws 22007, 22008, 22023.
 */
extern void selector_parse_time(LakeSelector *selector, const char *text);

/* an integer in digits; throws 22P02, 22003 */
extern void selector_parse_snapshot(LakeSelector *selector, const char *text);

/*
 * Throws 42501 if the setting has a value that the outer user may not apply to
 * the foreign table.
 */
extern void selector_check_setting(Oid relid, const char *name,
								   const char *value);

/* The same for all three settings that redirect a table. */
extern void selector_check_settings(Oid relid);

/* If they select a version, reports in a notice that the command ignores it. */
extern void selector_report_unused(const char *command);

/* Is any of lakefdw.as_of, lakefdw.branch and lakefdw.wap_id set? */
extern bool selector_has_settings(void);

/*
 * Checks those settings for the foreign table, and returns the version that
 * they select; false if they select none.
 */
extern bool selector_of_settings(Oid relid, LakeSelector *selector);

/* ---- hosted_catalog.c: tables of the database that are a catalog ---- */

/* a row of iceberg_tables */
typedef struct HostedTable
{
	const char *name_space;		/* UTF-8, as are all of them */
	const char *name;
	const char *type;			/* "TABLE", "VIEW"; NULL: a table */
	const char *metadata_location;	/* NULL: the row has none */
} HostedTable;

/*
 * The row of a table as the snapshot sees it, an MVCC read that SSI tracks;
 * snapshot NULL: the active one's.  False when there is none.  The user needs
 * no grants on the catalog's tables, the server's owner does (42501).  Throws
 * 42P01 when catalog_schema has no iceberg_tables; 42809, 42703, 42804, 42P16
 * when it has one of another shape (decisions 2.1).
 */
extern bool hosted_catalog_find(const LakeServerOptions *options,
								const char *name_space, const char *table,
								Snapshot snapshot, HostedTable *row);

/*
 * HostedTable rows of a namespace (NULL: of all), views among them, by
 * namespace and name; *exists: is there such a namespace (by a table of its own
 * or a property)?
 */
extern List *hosted_catalog_list(const LakeServerOptions *options,
								 const char *name_space, bool *exists);

/*
 * Adds a row, and its namespace if that has no properties yet, by INSERTs with
 * the rights of the server's owner.  Throws 42P07 when there is one by that name.
 */
extern void hosted_catalog_insert(const LakeServerOptions *options,
								  const HostedTable *row);

/*
 * Adds a namespace with properties, pairs of names and values, by the same
 * rights.  Throws 42P06 when it exists, be it by a table or a namespace in it.
 */
extern void hosted_catalog_create_namespace(const LakeServerOptions *options,
											const char *name_space, int count,
											const char *const *properties);

/* ---- hosted_swap.c: the pointer, moved inside of PostgreSQL's transaction ---- */

typedef enum HostedLock
{
	HOSTED_UNCHANGED,			/* it is as expected: locked, or moved */
	HOSTED_MOVED,				/* it points somewhere else */
	HOSTED_GONE,				/* no such row, or another table's by now */
	HOSTED_VIEW					/* it has become a view */
} HostedLock;

/*
 * Locks a table's row until the end of the (sub)transaction, waiting for others
 * who do, and compares the newest version of it with the expected pointer; then
 * points it to replacement (NULL: locks it alone, against change if shared).
 * Low-level: no snapshot of the transaction's counts, no triggers fire, no
 * grants are asked for but the server's owner's.  *current: where it points,
 * palloc'd; *locked_at: since when the row is locked.  Waits are counted.
 */
extern HostedLock hosted_catalog_swap(const LakeRelation *relation,
									  const char *expected,
									  const char *replacement, bool shared,
									  CommitStats *stats,
									  const char **current,
									  instr_time * locked_at);

/*
 * Deletes a table's row, waiting for others who have it locked, and returns where
 * it pointed; NULL: nowhere.  As low-level as the above.  Throws 42P01 when there
 * is no such table, 42809 when it is a view.
 */
extern const char *hosted_catalog_delete(const LakeServerOptions *options,
										 const char *name_space,
										 const char *table);

/* where it points now, whatever snapshots say; NULL: there is no such table */
extern const char *hosted_catalog_latest(const LakeServerOptions *options,
										 const char *name_space,
										 const char *table);

/*
 * Locks a table's catalog row against updates until the end of the
 * (sub)transaction, and counts the wait in stats.  Returns false if nowait is
 * set and another transaction holds the lock.  A missing row is not an error.
 */
extern bool hosted_catalog_lock(const LakeRelation *relation, bool nowait,
								CommitStats *stats);

/* ---- autocommit.c: all of these return false when in doubt ---- */

/*
 * Is the whole transaction one SELECT that calls the function directly?  With
 * alone, it must also use no table and no other user-defined function.
 */
extern bool autocommit_calls(Oid function, bool alone);

/* Is the whole transaction one SELECT that reads a single table? */
extern bool autocommit_reads_one_table(void);

/* Is the whole transaction one TRUNCATE that has not written anything yet? */
extern bool autocommit_truncates(void);

/* ---- file_commits.c: what a failed transaction may leave in a file catalog ---- */

/*
 * Notes durably, in lake.file_commits, that the current transaction is about to
 * give a table of a file catalog a version, after base_location; the note goes
 * when the transaction commits.  ident: the table's, for people.  snapshot_id: what
 * the version leads to, -1: nothing.  First runs PostgreSQL's check for
 * serialization failures, which would come too late afterwards.
 */
extern void file_commit_note(const LakeRelation *relation, const char *ident,
							 const char *base_location, int64 snapshot_id);

/* the transaction is over */
extern void file_commit_forget(void);

/*
 * Takes a predicate lock on the table that has this metadata file.  Returns false
 * if a transaction concurrent with the snapshot has already begun to commit to it.
 */
extern bool file_commits_watch(const char *location, Snapshot snapshot);

/*
 * Has a transaction of this database, concurrent with the snapshot, begun to
 * commit the successor of this metadata file?
 */
extern bool file_commits_follow(const char *location, Snapshot snapshot);

/* ---- file_reads.c: SERIALIZABLE on file catalogs ---- */

/*
 * Records the first read of a table, at the metadata file location.  store must
 * live as long as the transaction; the other arguments are copied.  Throws 40001
 * if that version may disagree with the snapshot.
 */
extern void file_reads_add(const LakeServerOptions *server,
						   const LakeTableOptions *table, LakeStore *store,
						   const char *location, Snapshot snapshot);

/* Called before commit.  Throws 40001 if a recorded table has changed. */
extern void file_reads_validate(void);

/* Has the transaction recorded a read? */
extern bool file_reads_exist(void);

/* ---- pin.c: which version each running statement reads ---- */

/* When a catalog entry was read.  Only times of one table can be compared. */
typedef struct PinTime
{
	TransactionId xmax;			/* hosted catalog: the snapshot's xmax */
	uint32		running;		/* hosted catalog: the snapshot's xcnt */
	uint64		step;			/* its command id, or a count of file lookups */
} PinTime;

/* The committed version that a catalog entry named at some time. */
typedef struct LakePointer
{
	const char *location;		/* NULL: not looked up under a snapshot */
	PinTime		time;
} LakePointer;

/* what lake.pins() shows of one pin */
typedef struct LakePin
{
	Oid			relid;			/* by which it was taken */
	const char *key;			/* of the lake table, whatever maps it */
	const char *catalog;		/* the server's; NULL: a metadata_location */
	const char *ident;			/* ns.table, or the metadata location */
	const char *ref;			/* NULL: none was asked for */
	int64		snapshot_id;	/* -1: an empty table */
	const char *metadata_location;
	TimestampTz pinned_at;
	bool		is_transaction; /* else a statement's */
} LakePin;

/*
 * LakePin, oldest first, in the current memory context: one for each version of
 * a lake table that running statements and open cursors, or the transaction,
 * read.
 */
extern List *pin_list(void);

/* The time of a lookup in the relation's catalog that has just been made. */
extern PinTime pin_time_now(const LakeRelation *relation);

/* Was lookup a made strictly before lookup b? */
extern bool pin_time_precedes(const PinTime *a, const PinTime *b);

/*
 * Makes everything under the snapshot read the table at its latest version, which
 * the caller has just looked up after waiting for a lock.  READ COMMITTED only.
 */
extern void pin_advance(const LakeRelation *relation, Snapshot snapshot,
						const char *latest);

/*
 * Returns the metadata location that command curcid reads of a table with a kept
 * pin, and sets *puts if that version is not committed.  pointer is what the
 * statement has found in the catalog; NULL means the base of the pending changes.
 * InvalidCommandId selects the newest private version.
 * Throws 40001 if the changes cannot be rebased.
 */
typedef const char *(*PinResolver) (const char *key, const LakePointer *pointer,
									CommandId curcid, LakePutSet **puts);

extern PinResolver pin_resolver;

/*
 * Records that pending changes depend on this version, until pin_release or the
 * end of the transaction.  snapshot stays registered to protect the files.
 */
extern void pin_keep(const LakePin *pin, Snapshot snapshot);

/* Adds a kept pin for a version that this transaction has created. */
extern void pin_replace(const LakePin *pin);

/* Updates the table's newest kept pin after a rebase. */
extern void pin_move(const LakePin *pin);

/* Undoes the table's latest pin_keep or pin_replace. */
extern void pin_release(const char *key);

/* ---- commit_stats.c: what commits have met ---- */

/* conflicts that the core knows nothing of, after its own (ConflictKind) */
typedef enum ServerConflict
{
	SERVER_CONFLICT_SERIALIZABLE = CONFLICT_KINDS,
	SERVER_CONFLICT_LOCKED_ROWS,	/* the table of FOR UPDATE has changed */
	SERVER_CONFLICT_TABLE_LOCK, /* it has before it was locked */
	SERVER_CONFLICT_RETRIES,	/* others were faster each time */
	SERVER_CONFLICT_COLUMNS,	/* the schema has changed, and rows are staged */
	SERVER_CONFLICT_KINDS
} ServerConflict;

typedef enum CommitCounter
{
	COMMIT_COMMITS,				/* pointers that were moved, and committed */
	COMMIT_REBASES,				/* commits that were made for a newer version */
	COMMIT_CAS_LOSSES,			/* swaps that found the pointer moved */
	COMMIT_LOCK_WAIT_US,
	COMMIT_LOCK_WAIT_MAX_US,	/* of one wait */
	COMMIT_RETRY_US,			/* from a lost swap to the end of the next try */
	COMMIT_BYTES_REWRITTEN,		/* of metadata, by tries after the first */
	COMMIT_COUNTERS
} CommitCounter;

/* asks for shared memory while the postmaster loads the library */
extern void commit_stats_init(void);

/* finds the table's counters, or makes them; before anything is critical */
extern CommitStats *commit_stats_of(const LakeRelation *relation);

/* counting never throws */
extern void commit_stats_add(CommitStats *stats, CommitCounter counter,
							 uint64 count);
extern void commit_stats_conflict(CommitStats *stats, int kind);

/* a wait for the table's pointer or its lock is over */
extern void commit_stats_waited(CommitStats *stats, const instr_time * since);
extern uint64 commit_stats_microseconds(const instr_time * since);

/* bytes of an ident, with the end; longer ones are cut */
#define COMMIT_STATS_IDENT_BYTES	512

/* a table's counters as they are now */
typedef struct CommitStatsRow
{
	uint64		table;			/* see commit_stats_table */
	bool		is_others;		/* tables that found no place: no ident */
	bool		is_zero;		/* nothing has been counted */
	char		ident[COMMIT_STATS_IDENT_BYTES];
	uint64		counters[COMMIT_COUNTERS];
	uint64		conflicts[SERVER_CONFLICT_KINDS];
} CommitStatsRow;

/* CommitStatsRow of this database's tables, in the current memory context */
extern List *commit_stats_list(void);

/* of the cluster, else of this session */
extern bool commit_stats_are_shared(void);
extern const char *commit_stats_conflict_name(int kind);

/* what a lake table is known by, of its key */
extern uint64 commit_stats_table(const char *key);

/* ---- catalog_identity.c: whose catalog it is ---- */

/*
 * Throws 55000 unless this database has claimed the catalog: the first thing
 * that whoever removes files of a lake, or lets them be removed, must call.  Not
 * during recovery.
 */
extern void catalog_identity_check(void);

/*
 * Throws 55000 in a restored or cloned database that has not claimed the catalog.
 * Unlike the above, it accepts a promoted standby and an upgraded cluster.
 */
extern void catalog_identity_check_write(void);

/*
 * Throws 55000 if the session is restoring a dump and lake.claim_catalog() has
 * never been called.  Call this before inserting into a table that has data.
 */
extern void catalog_identity_check_restore(void);

/* LakeStore.writer_id of this database; 0 during recovery */
extern uint64 catalog_identity_writer_id(void);

/* the name (palloc'd) of the database of this cluster with that id, or NULL */
extern const char *catalog_identity_find_database(uint64 writer_id);

/* when lake.claim_catalog() was last called, in ms since 1970; 0: never */
extern int64 catalog_identity_takeover_ms(void);

/* records the running server and this database as whose it is */
extern void catalog_identity_claim(void);

/* ---- deletion_queue.c: files that nobody needs, until they may go ---- */

typedef enum DeletionKind
{
	DELETION_DATA,
	DELETION_DELETES,			/* of rows: position and equality deletes,
								 * vectors */
	DELETION_MANIFEST,
	DELETION_MANIFEST_LIST,
	DELETION_METADATA,
	DELETION_STATISTICS,
	DELETION_KINDS
} DeletionKind;

typedef struct DeletionQueue DeletionQueue;

/*
 * Begins to queue files of a table that no version needs once the current
 * (sub)transaction has committed; store is one that may write to the table.  In
 * the current memory context.  No rights are asked for: that is the caller's to
 * do.  Ownership is checked when the queue is processed.  Works in PRE_COMMIT too.
 */
extern DeletionQueue *deletion_queue_begin(Oid server_oid, LakeStore *store,
										   const LakeTable *table);

/*
 * False, and nothing is queued, for a file outside of the table's own directories
 * (iceberg_directories), since others may have it, too.  Throws as path_rules_resolve does.
 */
extern bool deletion_queue_add(DeletionQueue *queue, DeletionKind kind,
							   const char *location);
extern void deletion_queue_end(DeletionQueue *queue);

/* what this transaction has queued of the table is needed after all */
extern void deletion_queue_take_back(DeletionQueue *queue);

/* calls visit with the path of each queued file */
extern void deletion_queue_visit(void (*visit) (void *arg, const char *path),
								 void *arg);

/* is the file queued, by whatever table of whatever server? */
extern bool deletion_queue_has(LakeStore *store, const char *location);

/* Makes the rows of a foreign server follow ALTER SERVER ... RENAME. */
extern void deletion_queue_rename_server(const char *from, const char *to);

/* ---- deletion_run.c: deleting the queued files ---- */

typedef struct DeletionCounts
{
	int64		deleted;
	int64		kept;			/* still in the queue */
} DeletionCounts;

/*
 * Removes queued files that no snapshot of this database can need any more, at
 * most max_files of them: of a server (NULL: of all) if the current user has the
 * privileges of its owner.  What cannot be removed stays, with a warning.
 * Throws as catalog_identity_check.
 */
extern DeletionCounts deletion_queue_process(const char *server,
											 int64 max_files);

/* ---- relation.c: a foreign table resolved to a lake table ---- */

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
	LakeStore  *store;			/* with this table's path rules */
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
	const char *metadata_location;

	/* what has the files of a metadata_location that is not committed */
	LakePutSet *puts;
} LakeOpen;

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
 * LakeRelation.key: two foreign tables of one lake table share pins and changes
 * (decisions 1.5).  Of the table options it needs namespace and table, or
 * metadata_location.
 */
extern char *lake_table_key(const LakeServerOptions *server,
							const LakeTableOptions *table);

/*
 * LakeRelation.key of the lake table that a foreign table maps; NULL if its owner
 * may not map tables of the server, so that it maps none, or if it is gone.
 */
extern const char *lake_relation_key(Oid relid);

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
 * catalog, which a worker can open only by LakeOpen.metadata_location.
 */
extern bool relation_pins_by_snapshot(Oid relid);

/*
 * The newest metadata of a table that has no foreign table yet, for IMPORT and
 * for CREATE FOREIGN TABLE without columns.  role is the foreign table's owner
 * to be; the checks are those of lake_relation_open.
 */
extern const LakeTable *lake_table_open(Oid server_oid,
										const LakeTableOptions *options,
										Oid role);

/*
 * The table that a metadata file describes, which must be within the server's
 * own prefixes; the other checks are those of lake_relation_open.
 */
extern const LakeTable *lake_metadata_open(Oid server_oid,
										   const char *metadata_location,
										   Oid role);

/* the schema of the version that the options name, else the current one */
extern const LakeSchema *lake_table_schema(const LakeTable *table,
										   const LakeTableOptions *options);

/*
 * A store with the server's path rules (decisions 1.2), for its catalog.
 * Throws 42501 unless the role may map the server's tables and the server's
 * owner may read files.
 */
extern LakeStore *lake_server_store(Oid server_oid, Oid role);

/*
 * The same for who writes new files: durable, and 42501 unless the server's owner
 * may write files.
 */
extern LakeStore *lake_writing_store(Oid server_oid, Oid role);

/* the format of tables that are made */
extern const LakeFormat *lake_format(void);

/* throws unless the server's catalog can be read: 0A000 names it */
extern void server_check_catalog(const ForeignServer *server,
								 const LakeServerOptions *options);

#endif							/* LAKE_SERVER_H */
