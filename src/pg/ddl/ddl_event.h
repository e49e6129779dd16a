/*
 * The objects that the command of the current event trigger has affected.
 */
#ifndef LAKE_DDL_EVENT_H
#define LAKE_DDL_EVENT_H

#include "catalog/objectaddress.h"

typedef enum EventObjects
{
	EVENT_CHANGED,				/* at ddl_command_end: created or altered */
	EVENT_DROPPED,				/* at sql_drop */
	EVENT_DROPPED_DIRECTLY		/* likewise, but without dependent objects */
} EventObjects;

/*
 * Returns a new list of ObjectAddress pointers, which may have duplicates.  Throws 39P03 unless
 * an event trigger of the right kind is running.
 */
extern List *ddl_event_objects(EventObjects kind);

/*
 * Returns the object that an ALTER command has changed, or InvalidOid.  Looking up its name again
 * could find another role's, because the command's functions can rename it or set search_path.
 */
extern Oid	ddl_event_target(void);

/*
 * Raises 55000 under lakefdw.branch or lakefdw.wap_id, because all branches share the definition
 * of a lake table.  action is a verb, such as "drop".
 */
extern void ddl_protect_main(const char *action, const char *table);

/*
 * Calls that before a command that changes a lake table or its parent.  At its end, a detached
 * partition would no longer be found, and DETACH CONCURRENTLY would have committed.
 */
extern void ddl_protect_main_from(const Node *statement);

#endif							/* LAKE_DDL_EVENT_H */
