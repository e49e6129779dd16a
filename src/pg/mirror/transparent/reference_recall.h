/*
 * Recalling the cold row that a foreign key refers to, if the server checks that without a query.
 */
#ifndef LAKE_REFERENCE_RECALL_H
#define LAKE_REFERENCE_RECALL_H

#include "nodes/pg_list.h"

/* Prepares for such a check, if one is verifying its privileges on this range table. */
extern void reference_recall_prepare(const List *range_table);

#endif							/* LAKE_REFERENCE_RECALL_H */
