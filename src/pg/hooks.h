/*
 * The server hooks that the extension uses.
 */
#ifndef LAKE_HOOKS_H
#define LAKE_HOOKS_H

/* Installs all hooks.  Call once, from _PG_init(). */
extern void hooks_install(void);

#endif							/* LAKE_HOOKS_H */
