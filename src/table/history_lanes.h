/*
 * A table's history as logs of version control print it: a line a snapshot, the
 * newest first, beside lanes that lead down to what each one follows.
 */
#ifndef LAKE_HISTORY_LANES_H
#define LAKE_HISTORY_LANES_H

#include "io/store.h"
#include "table/format.h"
#include "table/history_tree.h"

/*
 * What metadata calls its refs and writers is escaped: whatever it is, it
 * neither ends a line nor a label, nor moves a terminal's cursor.
 */
extern void history_draw(LakeArena *arena, const LakeTable *table,
						 ObjectStore *store, const HistoryPicture *picture);

#endif							/* LAKE_HISTORY_LANES_H */
