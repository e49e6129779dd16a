/*
 * Compatibility wrappers for processes, settings, statistics and memory.
 * Include compat.h instead of this file.
 */
#ifndef LAKE_COMPAT_BACKEND_H
#define LAKE_COMPAT_BACKEND_H

#include "pgstat.h"
#include "storage/lock.h"
#include "utils/backend_status.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"

/* Returns all parameters, and their number in *count.  Defining another invalidates the array. */
static inline struct config_generic **
compat_settings(int *count)
{
#if PG_VERSION_NUM >= 160000
	return get_guc_variables(count);
#else
	*count = GetNumConfigOptions();
	return get_guc_variables();
#endif
}

/* Returns where an existing parameter got its current value. */
static inline GucSource
compat_setting_source(const char *name)
{
#if PG_VERSION_NUM >= 160000
	return find_option(name, false, false, ERROR)->source;
#else
	struct config_generic **setting = get_guc_variables();

	while (pg_strcasecmp((*setting)->name, name) != 0)
		setting++;
	return (*setting)->source;
#endif
}

/* When ANALYZE last ran on the table, or 0 if that is not known. */
static inline TimestampTz
compat_last_analyze_time(Oid relid)
{
	const PgStat_StatTabEntry *entry = pgstat_fetch_stat_tabentry(relid);

#if PG_VERSION_NUM >= 160000
	return entry == NULL ? 0 : entry->last_analyze_time;
#else
	return entry == NULL ? 0 : entry->analyze_timestamp;
#endif
}

/* Renamed in PostgreSQL 16 */
#if PG_VERSION_NUM < 160000
#define pgstat_get_local_beentry_by_index(index) pgstat_fetch_stat_local_beentry(index)
#endif

/* Does this session hold a lock in exactly this mode? */
#if PG_VERSION_NUM >= 170000
#define compat_holds_lock(tag, mode) LockHeldByMe(tag, mode, false)
#else
#define compat_holds_lock(tag, mode) LockHeldByMe(tag, mode)
#endif

/* The signature of MemoryContextMethods.alloc */
#if PG_VERSION_NUM >= 170000
#define COMPAT_ALLOC_PARAMETERS	MemoryContext context, Size size, int flags
#define COMPAT_ALLOC_ARGUMENTS	context, size, flags
#else
#define COMPAT_ALLOC_PARAMETERS	MemoryContext context, Size size
#define COMPAT_ALLOC_ARGUMENTS	context, size
#endif

/* Creates or attaches to a hash table of a fixed size in shared memory. */
#if PG_VERSION_NUM >= 190000
#define compat_shared_hash(name, size, info, flags) ShmemInitHash(name, size, info, flags)
#else
#define compat_shared_hash(name, size, info, flags) ShmemInitHash(name, size, size, info, flags)
#endif

/* Is no process using a replication slot? */
#if PG_VERSION_NUM >= 190000
#define compat_slot_is_inactive(slot) ((slot)->active_proc == INVALID_PROC_NUMBER)
#else
#define compat_slot_is_inactive(slot) ((slot)->active_pid == 0)
#endif

#endif							/* LAKE_COMPAT_BACKEND_H */
