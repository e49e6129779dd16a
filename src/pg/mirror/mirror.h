/*
 * The definitions of mirrors, as recorded in lake_private.mirrors.  See README.md.
 *
 * All Mirrors and lists are in the current memory context.
 */
#ifndef LAKE_MIRROR_H
#define LAKE_MIRROR_H

#include "datatype/timestamp.h"
#include "nodes/pg_list.h"
#include "utils/snapshot.h"

#include "pg/util/identity.h"

/* The queue's first column.  The others have the names of the source's columns. */
#define MIRROR_TIME_COLUMN	"lakefdw_queued_at"
#define MIRROR_FIRST_COLUMN 2	/* the number of the first of those */

/* The label of a former mirror whose source was dropped with row-level security */
#define MIRROR_RESTRICTED	"dropped"

/* README.md explains the phases, and mirror.c lists the transitions.  These values are stored. */
typedef enum MirrorPhase
{
	MIRROR_ENDED,				/* the table is an ordinary lake table again */
	MIRROR_PLAIN,				/* the source has every row */
	MIRROR_TIERED,				/* rows below the boundary may be cold */
	MIRROR_SCHEMA_ONLY,			/* a dump has yet to supply the boundary */
	MIRROR_RESTORED,			/* the claim has yet to check a dump's
								 * boundary */
	MIRROR_DETACHED				/* there is no source */
} MirrorPhase;

typedef struct Mirror
{
	Oid			target;			/* the foreign table, which identifies it */
	Oid			owner;			/* of that table; see mirror_has_target() */
	const char *name;			/* labels the table and triggers in a dump */
	Oid			source;			/* InvalidOid if it is detached */
	Oid			queue;			/* likewise */
	bool		has_key;		/* if not, the queue holds whole inserted rows */
	const char *tiering_column; /* NULL unless it is tiered */
	const Interval *keep_local; /* NULL if there is no limit */
	const Interval *keep_lake;	/* likewise */
	const char *time_zone;		/* of those intervals; NULL unless tiered */
	MirrorPhase phase;
	bool		is_transparent; /* the policy; see mirror_is_transparent() */
} Mirror;

/*
 * Returns the mirror whose foreign table this is, or NULL.  Takes no lock.  A table that only has
 * the option "mirror", as during a restore, counts as a detached one.
 */
extern Mirror *mirror_get(Oid target);

/*
 * Returns the mirror of a locked foreign table, and locks its source and its queue in ACCESS SHARE
 * mode.  Raises the errors of mirror_check().
 */
extern Mirror *mirror_of_target(Oid target);

/*
 * Is the table labeled MIRROR_RESTRICTED, and not a registered mirror?  See
 * privilege_hides_rows().
 */
extern bool mirror_is_restricted(Oid relid);

/* Returns the mirror whose source is this very table, or NULL.  Takes no lock. */
extern Mirror *mirror_of_source(Oid relid);

/* Returns the mirrors whose source is this table or one that it is a partition of. */
extern List *mirrors_containing(Oid relid);

/* Returns the OIDs of the foreign tables of at most "limit" mirrors, ordered by name. */
extern List *mirror_targets(int limit);

/* Returns the OID of lake_private.mirrors, or InvalidOid if the database has none. */
extern Oid	mirror_registry(void);

/* Returns the OIDs of the transparent tables under a snapshot, or of the latest for NULL. */
extern List *mirror_transparent_sources(Snapshot snapshot);

/* Returns the OIDs of the foreign tables of the detached mirrors whose sources were transparent. */
extern List *mirror_detached_transparent(void);

/*
 * Is a table transparent under an MVCC snapshot, or has another transaction made it so at any time
 * since?
 */
extern bool mirror_was_transparent(Oid source, Snapshot snapshot);

/* Does a stored definition have this name? */
extern bool mirror_name_is_used(const char *name);

/* Returns the tiering column of a foreign table, or NULL unless it is a tiered mirror. */
extern const char *mirror_tiering_column(Oid target);

/*
 * Records a definition, and labels the foreign table for dumps.  A change of phase must be a
 * listed transition.  MIRROR_ENDED removes the definition, and leaves only the name, if any, as a
 * label.  The caller must have checked privileges, and must exclude refreshes.  Raises 0A000 or
 * 55000 if a transparent table would lose its key or its mirror.
 */
extern void mirror_store(const Mirror *mirror);

/*
 * Gives a locked table and its partitions the guards (cold/table_guard.c) of a mirror whose policy
 * is transparent, and removes all others.  A detached mirror keeps its guards if source is invalid.
 */
extern void mirror_set_guards(const Mirror *mirror, Oid source);

/*
 * Did the foreign table still exist when the definition was read?  A definition outlives its table
 * until the event trigger of the DROP removes it.
 */
static inline bool
mirror_has_target(const Mirror *mirror)
{
	return OidIsValid(mirror->owner);
}

/* Does the source's name cover the cold rows?  A detached mirror only remembers the choice. */
static inline bool
mirror_is_transparent(const Mirror *mirror)
{
	return mirror->is_transparent && OidIsValid(mirror->source);
}

/* Is this a tiered mirror whose source a dump may still be loading? */
static inline bool
mirror_is_being_restored(const Mirror *mirror)
{
	return mirror->phase == MIRROR_SCHEMA_ONLY || mirror->phase == MIRROR_RESTORED;
}

/* For ereport(): says what is safe in a mirror without a usable source, and how to go on. */
extern int	mirror_attach_hint(Oid target);

/* Locks a foreign table exclusively, and its source too if that is transparent. */
extern void mirror_lock_exclusively(const Mirror *mirror);

/*
 * Locks the foreign table exclusively, and raises 40001 if the definition has changed since it was
 * read.  Storing it would then undo that change, or bring back a mirror that has ended.
 */
extern void mirror_lock_definition(const Mirror *mirror);

/* For assertions: does this transaction hold a table's lock in ACCESS EXCLUSIVE mode? */
extern bool mirror_holds_exclusive_lock(Oid relid);

/*
 * For assertions: does this transaction keep others from refreshing a mirror?  It does if it has
 * called mirror_writer_lock(), or has locked the foreign table exclusively.
 */
extern bool mirror_excludes_refreshes(Oid target);

/* Has the queue lost a column?  No event trigger sees a cascade from a temporary object. */
extern bool mirror_key_is_damaged(const Mirror *mirror);

/* Raises 55000 unless the three tables exist, and agree on the owner and the key.  Never waits. */
extern void mirror_check(const Mirror *mirror);

/*
 * Switches to the mirror's owner with identity_begin_work().  Raises 55000 if the source has
 * another owner, who could gain the privileges of the mirror's.
 */
extern SavedIdentity mirror_become_owner(const Mirror *mirror);

/*
 * Raises 42501 in a security-restricted operation.  Call this before changing a definition: the
 * operation may have been started by code that still relies on the old one.
 */
extern void mirror_check_not_nested(void);

/* Returns the names of a table's columns, as Strings.  Omits MIRROR_TIME_COLUMN. */
extern List *mirror_columns(Oid relid);

/* Raises 55000 if the foreign table omits one of these columns. */
extern void mirror_require_columns(const Mirror *mirror, const List *columns);

/*
 * A queue has only built-in types, since a subscriber would run the code of any other as the
 * queue's owner.  A column of another type is *packed*: it is a bytea with the image of each value.
 * The type is recorded in its comment, which pg_upgrade preserves along with the OID.
 */
#define MIRROR_PACKED_COMMENT "packed values of type %u"

/* Returns the type of the values in a packed column, or InvalidOid for any other column. */
extern Oid	mirror_packed_type(Oid relid, AttrNumber attnum);

/* Returns the base type of a column's values, or InvalidOid if there is no such column. */
extern Oid	mirror_column_type(Oid relid, const char *name);

#endif							/* LAKE_MIRROR_H */
