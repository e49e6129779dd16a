/*
 * Settings: one table of them.
 */
#ifndef LAKE_GUC_H
#define LAKE_GUC_H

extern bool lake_truncate_nanoseconds;
extern bool lake_write_lock;
extern int	lake_write_memory_kb;
extern int	lake_commit_timeout_ms; /* 0: none */
extern int	lake_deletion_delay_s;
extern int	lake_min_expire_age_s;
extern char *lake_as_of;		/* text, parsed when it is used; "": unset */
extern char *lake_branch;		/* "": main */
extern char *lake_wap_id;		/* "": writes are not staged for an audit */
extern void guc_define(void);

#endif							/* LAKE_GUC_H */
