/*
 * What maintenance can do to a table, and when each action is worthwhile.
 *
 * lake.maintain() and lake.table_health() share these rules, so that a
 * recommendation always leads to work.  Tables must satisfy format_has_cleanup(),
 * and be opened at the head of main.
 */
#ifndef LAKE_MAINTENANCE_ACTIONS_H
#define LAKE_MAINTENANCE_ACTIONS_H

#include "base/bytes.h"
#include "pg/relation/relation.h"

/* The work of one transaction */
typedef struct MaintenanceTask
{
	List	   *partitions;		/* LakeBytes keys; NIL for the whole table */
	int64		bytes;			/* the amount of data to copy */
	int64		max_files;		/* 0 for all */
	bool		only_tiny;		/* merge only the smallest files? */
} MaintenanceTask;

typedef struct MaintenanceAction
{
	const char *name;
	const char *unit;			/* what run() counts, in the singular */
	bool		commits;		/* does it change the lake table? */

	/*
	 * Returns the MaintenanceTasks that are due, in the current memory
	 * context.  The worker (is_automatic) may wait for more work to
	 * accumulate.
	 */
	List	   *(*plan) (const LakeRelation *relation, bool is_automatic);

	/*
	 * Does what remains of a task in the current transaction, which the
	 * memory context must last for.  Returns the number of files, snapshots
	 * or tables processed.
	 */
	int64		(*run) (const LakeRelation *relation, const MaintenanceTask *task);

	bool		adds_snapshot;	/* does it move main? */
} MaintenanceAction;

/* The actions in the order in which they run, ending with a NULL name */
extern const MaintenanceAction maintenance_actions[];

/* Would the action's plan() find work for lake.maintain()?  This needs less memory. */
extern bool maintenance_is_due(const MaintenanceAction *action, const LakeRelation *relation);

/*
 * Adds a few seconds' worth of the compaction that is due to the transaction, which the memory
 * context must last for.  This checks no privilege, and evaluates no expression.
 */
extern void maintenance_compact_briefly(Oid relid);

/* A foreign table whose options select a version by ID or by time, which maintenance keeps */
typedef struct VersionSelection
{
	Oid			relid;
	LakeSelector selector;
} VersionSelection;

/* Returns the VersionSelections of a lake table.  This reads the options of all foreign tables. */
extern List *maintenance_find_selections(const LakeRelation *relation);

/* Sets selector->snapshot_id, to -1 for the empty table.  Returns false if the version is gone. */
extern bool maintenance_resolve_selection(const LakeRelation *relation, LakeSelector *selector);

/* Is the table in a catalog, or addressed by its location in a format that we can maintain? */
extern bool maintenance_can_commit(const LakeTableOptions *options);

/* Does the foreign table read the main branch of such a table? */
extern bool maintenance_is_possible(const LakeTableOptions *options);

/* Is the table property lakefdw.maintenance.enabled true?  Accepts any format. */
extern bool maintenance_is_enabled(const LakeTable *table);

/* Raises 42501 unless the current user may execute lake.<name>(), if it exists. */
extern void maintenance_check_execute(const char *name);

#endif							/* LAKE_MAINTENANCE_ACTIONS_H */
