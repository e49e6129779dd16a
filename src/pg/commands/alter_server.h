/*
 * Protection of user mappings against changes to their server.
 */
#ifndef LAKE_ALTER_SERVER_H
#define LAKE_ALTER_SERVER_H

#include "catalog/objectaccess.h"

/*
 * Checks a changed server or user mapping, and raises an error if the change is
 * not allowed.  Called from object_access_hook.
 */
extern void alter_server_object_accessed(ObjectAccessType access, Oid class_id, Oid object_id);

#endif							/* LAKE_ALTER_SERVER_H */
