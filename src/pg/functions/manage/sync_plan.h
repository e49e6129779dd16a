/*
 * Matching the foreign tables of a schema with the tables of a namespace.
 *
 * All results are in the current memory context.
 */
#ifndef LAKE_SYNC_PLAN_H
#define LAKE_SYNC_PLAN_H

#include "datatype/timestamp.h"
#include "fmgr.h"

#include "base/bytes_map.h"
#include "pg/ddl/import.h"
#include "pg/relation/seen_tables.h"

typedef struct NamespaceSync NamespaceSync;

/* What to do with a foreign table */
typedef enum MappingFate
{
	FATE_UNDECIDED,
	FATE_SETTLED,				/* nothing, or nothing more */
	FATE_RECORD,				/* only update the record of its columns */
	FATE_ALTER,					/* follow the columns of its lake table */
	FATE_REBIND,				/* likewise, but that is a replacement */
	FATE_MOVE,					/* its lake table has another name */
	FATE_DROP,
	FATE_FAILED,				/* an attempt has been reported as "skip" */
	FATE_BUSY					/* likewise, because of a lock */
} MappingFate;

/* A table of the listing */
typedef struct SyncEntry
{
	NamespaceSync *sync;
	ImportTarget *target;
	SeenPlace	place;			/* by its name in the namespace */
	TableIdent	ident;			/* as the options of a foreign table name it */
	const char *uuid;			/* "" if it has none; NULL if it cannot be
								 * loaded */
	const char *error;			/* the reason for that */
	List	   *mappings;		/* the SyncMappings that named it at first */
	bool		is_mapped;		/* does a foreign table stand for it? */
	bool		is_handled;		/* have we tried to add one? */
} SyncEntry;

/* A foreign table of the schema that belongs to the namespace */
typedef struct SyncMapping
{
	NamespaceSync *sync;
	Oid			relid;
	const char *name;
	List	   *options;
	LakeTableOptions parsed;
	const char *uuid;			/* of the lake table that it was bound to, or
								 * NULL */
	bool		owns_table;		/* is it managed? */
	bool		is_unrecorded;	/* may it come from an IMPORT without a
								 * record? */
	SyncEntry  *entry;			/* its lake table, or NULL if that is not
								 * listed */
	MappingFate fate;
} SyncMapping;

struct NamespaceSync
{
	FunctionCallInfo fcinfo;
	const ForeignServer *server;
	Catalog    *catalog;
	Oid			schema;
	SeenPlace	place;			/* of the namespace; it has no table name */
	List	   *entries;
	List	   *mappings;
	List	   *relatives;		/* private to sync_plan.c */
	List	   *unverified;		/* SeenTables that have no UUID yet */
	const char *doubt;			/* why unknown tables need not be new, or NULL */
	List	   *locked;			/* OIDs of the tables that we have changed */
	TimestampTz locked_at;		/* when the first of those was locked */
	bool		has_waited;		/* for a busy table */
};

/* What to do with a table of the listing that has no foreign table */
typedef struct EntryPlan
{
	bool		is_left_out;
	const char *doubt;			/* the reason, unless it is known to be */
	List	   *limits;			/* SeenTables that describe its predecessors */
} EntryPlan;

/* Sets the entries and the mappings, and pairs them by name. */
extern void sync_plan_list(NamespaceSync *sync);

/* Is the mapping bound to the lake table that now has its name? */
extern bool sync_plan_is_unmoved(const SyncMapping *mapping);

/* Can a loaded entry be handled at once, because nothing about the other entries matters to it? */
extern bool sync_plan_is_independent(const SyncEntry *entry);

/* Once the entries have their UUIDs, sets the undecided fates, is_mapped and the doubt. */
extern void sync_plan_decide(NamespaceSync *sync);

/* Returns an unknown table that could not be loaded, and so may be any renamed one, or NULL. */
extern const SyncEntry *sync_plan_find_unloaded(const NamespaceSync *sync);

/* Call this only when no foreign table names the entry any more, except for fixed versions. */
extern EntryPlan sync_plan_entry(const SyncEntry *entry);

#endif							/* LAKE_SYNC_PLAN_H */
