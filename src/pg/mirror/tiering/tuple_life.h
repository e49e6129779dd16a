/*
 * Reading who has inserted and deleted a heap tuple.
 */
#ifndef LAKE_TUPLE_LIFE_H
#define LAKE_TUPLE_LIFE_H

#include "executor/tuptable.h"

/* What a tuple's header says of its life */
typedef struct TupleLife
{
	TransactionId inserter;
	TransactionId deleter;		/* invalid unless it has one, which may abort */
	bool		is_moved;		/* was it deleted by an eviction? */
	CommandId	own_deletion;	/* invalid unless we are the deleter */
} TupleLife;

/* Examines the tuple that a scan has stored in a slot. */
extern TupleLife tuple_life_read(TupleTableSlot *slot);

#endif							/* LAKE_TUPLE_LIFE_H */
