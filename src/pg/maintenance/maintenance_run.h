/*
 * Maintaining one table, or the deletion queue of one server.
 */
#ifndef LAKE_MAINTENANCE_RUN_H
#define LAKE_MAINTENANCE_RUN_H

#include "pg/maintenance/maintenance_records.h"

typedef enum MaintenanceMode
{
	MAINTAIN_AUTOMATIC,			/* by the schedule, and throttled */
	MAINTAIN_ENABLED,			/* now, if the table has maintenance enabled */
	MAINTAIN_VACUUM,			/* now, if enabled; waits like MAINTAIN_NAMED */
	MAINTAIN_NAMED				/* now */
} MaintenanceMode;

typedef struct MaintenanceResult
{
	int			failure;		/* SQLSTATE of the last action that failed, or
								 * 0; being postponed is not a failure */
	bool		has_stalled;	/* did a step time out, or find no connection? */
	bool		has_reported;	/* was there any work or error? */
} MaintenanceResult;

/*
 * Does what the target needs in a series of transactions (see
 * maintenance_step), and updates its schedule.  Errors are logged and reported
 * as warnings.  Unless the mode is automatic, work is reported in notices.
 * The caller must have checked privileges.
 */
extern MaintenanceResult maintenance_run(MaintenanceTarget *target, MaintenanceMode mode);

#endif							/* LAKE_MAINTENANCE_RUN_H */
