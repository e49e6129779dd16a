/*
 * Moving the cold rows of a tiered mirror back into its source.
 */
#ifndef LAKE_RECALL_H
#define LAKE_RECALL_H

#include "pg/mirror/mirror.h"

/*
 * Inserts all cold rows into the source of a mirror from refresh_lock(), and returns their number.
 * Locks both tables exclusively, and only reads the lake.  Raises the errors of the source's
 * constraints, 55000 if it lacks a column, and 0A000 outside READ COMMITTED.
 */
extern uint64 recall_cold_rows(const Mirror *mirror);

#endif							/* LAKE_RECALL_H */
