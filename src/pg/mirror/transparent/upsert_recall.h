/*
 * Recalling the cold rows that INSERT ... ON CONFLICT collides with.
 */
#ifndef LAKE_UPSERT_RECALL_H
#define LAKE_UPSERT_RECALL_H

#include "nodes/parsenodes.h"

/* Makes a query level do so if it is such an INSERT into a transparent table or its partition. */
extern void upsert_recall_add(Query *query);

#endif							/* LAKE_UPSERT_RECALL_H */
