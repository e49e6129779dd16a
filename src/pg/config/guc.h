/*
 * Variables of the lakefdw.* configuration parameters, described in guc.c.
 */
#ifndef LAKE_GUC_H
#define LAKE_GUC_H

/* What a transaction locks before it writes */
typedef enum WriteLock
{
	WRITE_LOCK_OFF,
	WRITE_LOCK_KEY,				/* the rows of a table with a primary key */
	WRITE_LOCK_TABLE
} WriteLock;

extern bool lake_truncate_nanoseconds;
extern bool lake_enable_vectorized;
extern bool lake_use_mirrors;
extern int	lake_write_lock;	/* a WriteLock */
extern int	lake_write_memory_kb;
extern int	lake_commit_timeout_ms; /* 0 disables the timeout */
extern int	lake_deletion_delay_s;
extern int	lake_metadata_deletion_delay_s;
extern bool lake_auto_maintenance;
extern int	lake_maintenance_lock_timeout_ms;
extern int	lake_maintenance_max_workers;
extern int	lake_maintenance_naptime_ms;
extern int	lake_max_recalled_rows;
extern int	lake_mirror_interval_ms;	/* 0 if no worker refreshes mirrors */
extern char *lake_allowed_endpoints;
extern char *lake_default_server;	/* empty if not set */
extern char *lake_as_of;		/* parsed on use; empty if not set */
extern char *lake_branch;		/* empty means main */
extern char *lake_wap_id;		/* empty if writes are not staged */
extern char *lake_commit_message;	/* empty if there is none */

/* Registers the parameters and reserve their prefix, at library load. */
extern void guc_define(void);

/* Is lakefdw.as_of or lakefdw.branch set? */
extern bool guc_selects_version(void);

#endif							/* LAKE_GUC_H */
