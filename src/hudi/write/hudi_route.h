/*
 * Assigning a transaction's staged rows to the file groups of a Hudi table.
 */
#ifndef LAKE_HUDI_ROUTE_H
#define LAKE_HUDI_ROUTE_H

#include "data/read/task_reader.h"
#include "data/sort/record_sorter.h"
#include "hudi/hudi_plan.h"
#include "hudi/write/hudi_layout.h"
#include "runtime/array.h"

/* An existing file group that may change */
typedef struct HudiTarget
{
	const HudiSliceTask *source;
	const WrittenFile *vector;	/* its staged deletes, or NULL */
	bool		is_emptied;		/* are all its rows deleted instead? */
	bool		needs_base;		/* must it get a base file, and not a log? */
	int64_t		updates;
	int64_t		deletes;
} HudiTarget;

/* A change to one record */
typedef struct HudiChange
{
	/* A position in targets, or else targets.count plus one in partitions */
	uint32_t	destination;
	uint64_t	position;		/* of the old row */
	bool		is_delete;
	LakeBytes	bytes;			/* the key of a delete, or else a packed row */
} HudiChange;

typedef struct HudiRoutes
{
	/* Set by the caller */
	LakeArena  *arena;
	ObjectStore *store;
	HudiLayout *layout;
	size_t		memory;			/* in bytes; half is used for sorting */

	/* Set by hudi_routes_find() */
	const HudiSliceTask *slices;	/* all of the table's */
	size_t		slice_count;
	LAKE_ARRAY(HudiTarget) targets;
	TaskReader *reader;			/* of all columns */

	/* Set by hudi_routes_sort() */
	LAKE_ARRAY(const char *) partitions;
	RecordSorter *sorter;
	bool		has_next;
	HudiChange	next;			/* valid until hudi_routes_advance() */
} HudiRoutes;

/*
 * Finds the file groups from which changes delete rows, without reading them.  Returns NULL, or
 * the path of a slice that is not current in the layout's version.
 */
extern const char *hudi_routes_find(HudiRoutes *routes, const ChangeSet *changes);

/*
 * Reads the staged and the deleted rows, completes the targets, and fetches the first change.
 * Changes are ordered by destination and position.  Their rows consist of the record key and
 * the columns after the meta fields.  Deletes may be omitted if the target needs a base file.
 * Throws the errors of task_reader_begin() and of hudi_keygen.h.
 */
extern void hudi_routes_sort(HudiRoutes *routes, const ChangeSet *changes);

/* Fetches the next change, or clears has_next. */
extern void hudi_routes_advance(HudiRoutes *routes);

/*
 * Begins reading the rows of a target that are deleted, or those that remain.  Returns false
 * if there are certainly none.  arena must last until they have been read.
 */
extern bool hudi_routes_read(HudiRoutes *routes, LakeArena *arena, const HudiTarget *target,
							 bool wants_deleted);

#endif							/* LAKE_HUDI_ROUTE_H */
