/*
 * Protection of user mappings against changes to their server.
 */
#ifndef LAKE_ALTER_SERVER_H
#define LAKE_ALTER_SERVER_H

/* Installs the hook that checks ALTER SERVER, at library load. */
extern void alter_server_init(void);

#endif							/* LAKE_ALTER_SERVER_H */
