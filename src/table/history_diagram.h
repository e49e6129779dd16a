/*
 * A table's history for documents: Mermaid flowcharts and Graphviz.
 */
#ifndef LAKE_HISTORY_DIAGRAM_H
#define LAKE_HISTORY_DIAGRAM_H

#include "table/history_tree.h"

extern void history_draw_diagram(LakeArena *arena, const HistoryTree *tree,
								 const HistoryPicture *picture);

#endif							/* LAKE_HISTORY_DIAGRAM_H */
