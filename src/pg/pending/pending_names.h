/*
 * Pending changes of tables that the transaction renames or drops.
 */
#ifndef LAKE_PENDING_NAMES_H
#define LAKE_PENDING_NAMES_H

#include "pg/config/option.h"

/*
 * Moves any changes of an entry of a transactional catalog to its new name.  If to is NULL,
 * the entry has been dropped, and they will not be committed.  Copies the arguments.
 * Raises 55006 if a running query uses the changes.
 */
extern void pending_rename(const LakeServerOptions *server, const LakeTableOptions *from,
						   const TableIdent *to);

/* Undoes a subtransaction's calls of pending_rename(), or passes them to its parent. */
extern void pending_names_end_subtransaction(bool is_commit, int nest_level);

/* At commit, removes the logs of dropped tables and deletes their files. */
extern void pending_discard_dropped(void);

#endif							/* LAKE_PENDING_NAMES_H */
