/*
 * In-memory representation of Roaring bitmaps, private to the bitmap code.
 *
 * A bitmap is a sorted array of containers.  Each container covers 65536
 * positions and stores their low 16 bits as a sorted array, a list of runs or
 * a bitset.  Runs are not expanded on input, so a parsed bitmap occupies at
 * most a small multiple of its serialized size.
 */
#ifndef LAKE_BITMAP_INT_H
#define LAKE_BITMAP_INT_H

#include "base/roaring/bitmap.h"

#define CONTAINER_BITS		16
#define CONTAINER_SIZE		65536
#define CONTAINER_WORDS		(CONTAINER_SIZE / 64)
/* With more values or runs than this, an 8192-byte bitset is smaller. */
#define ARRAY_MAX			4096
#define RUN_MAX				2047

/* The values from start to start + more inclusive, as in the file format. */
typedef struct BitmapRun
{
	uint16_t	start;
	uint16_t	more;
} BitmapRun;

typedef enum ContainerKind
{
	CONTAINER_ARRAY,			/* ascending values */
	CONTAINER_RUN,				/* ascending runs that do not overlap */
	CONTAINER_BITSET
} ContainerKind;

typedef struct BitmapContainer
{
	uint64_t	key;			/* position >> CONTAINER_BITS */
	ContainerKind kind;
	uint32_t	cardinality;	/* 1..65536 */
	uint32_t	count;			/* number of values or runs in use */
	uint32_t	capacity;		/* number allocated; 0 for bitsets */
	union
	{
		uint16_t   *values;
		BitmapRun  *runs;
		uint64_t   *words;
	};
} BitmapContainer;

struct LakeBitmap
{
	LakeArena  *arena;
	BitmapContainer *containers;	/* sorted by ascending key */
	size_t		count;
	size_t		capacity;
};

/* Returns the last value of a run plus one. */
static inline uint32_t
run_end(const BitmapRun *run)
{
	return (uint32_t) run->start + run->more + 1;
}

/*
 * Returns the index of the first container whose key is >= key, or
 * bitmap->count if there is none.
 */
extern size_t bitmap_lower_container(const LakeBitmap *bitmap, uint64_t key);

/*
 * Returns the index of an array container's first element >= value, or
 * container->count if there is none.
 */
extern uint32_t container_lower_value(const BitmapContainer *container,
									  uint32_t value);

/*
 * Returns the index of the first run that contains or follows value, or
 * container->count if there is none.
 */
extern uint32_t container_lower_run(const BitmapContainer *container,
									uint32_t value);

#endif							/* LAKE_BITMAP_INT_H */
