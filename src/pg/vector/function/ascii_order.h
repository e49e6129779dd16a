/*
 * Comparing ASCII text without calling the collation's library.
 */
#ifndef LAKE_ASCII_ORDER_H
#define LAKE_ASCII_ORDER_H

#include "kernel/word.h"

/* The weight of a character that decides only between strings whose other weights tie */
#define ASCII_IGNORED 2

typedef struct AsciiOrder
{
	Oid			collation;
	bool		is_bytewise;
	bool		has_weights;
	int			calls_left;		/* until the weights are determined */
	uint8		weights[256];	/* primary weights; 0 if unknown */
	uint8		ranks[256];		/* a permutation, by the order of characters */
} AsciiOrder;

/* Returns a palloc'd order, or NULL if the collation is invalid or nondeterministic. */
extern AsciiOrder *ascii_order_create(Oid collation);

/*
 * Notes that count comparisons will call the collation, and determines the weights once those have
 * cost as much.  Returns true if the order has thereby gained weights.
 */
extern bool ascii_order_expect(AsciiOrder *order, uint32 count);

/*
 * Compares two non-null words of type text.  The result has the sign of bttextcmp()'s, or is 0
 * if the caller must ask the collation, as it must for equal strings.
 */
extern int	ascii_order_compare(AsciiOrder *order, Word a, Word b);

#endif							/* LAKE_ASCII_ORDER_H */
