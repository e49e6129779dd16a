/*
 * Dividing the input of a parallel-aware node among the processes, by the hashes of keys.
 */
#ifndef LAKE_EXCHANGE_H
#define LAKE_EXCHANGE_H

#include "pg/vector/node/vector_node.h"

typedef struct Exchange
{
	VectorNode *node;
	BatchSource *shared;		/* has the keys, and then the other columns */
	BatchSource *written;		/* the input in that order */
	BatchSource *claimed;		/* the current partition, with the input's
								 * columns */
	int		   *positions;		/* of each input column in "shared" */
	bool		is_filled;
	double		partition_rows; /* on average */
	int			partition;
} Exchange;

/*
 * Returns a palloc'd exchange for an input that has the first "width" attributes of the
 * node's scan tuple.  keys has expressions on them, and key_types their types.
 */
extern Exchange *exchange_create(VectorNode *node, BatchSource *input, int width, const List *keys,
								 const WordType *const *key_types);

/* Is there an exchange, and can workers take part?  If not, the node reads its own input. */
extern bool exchange_is_active(const Exchange *exchange);

/*
 * Claims a partition, which can be empty, or returns false if none is left.  The first
 * call writes this process's input, and waits for the others.
 */
extern bool exchange_next(Exchange *exchange);

/* Prepares for a rescan.  exchange may be NULL. */
extern void exchange_rewind(Exchange *exchange);

#endif							/* LAKE_EXCHANGE_H */
