/*
 * Deriving a table schema from the schemas of Parquet files.
 */
#ifndef LAKE_SCHEMA_INFERENCE_H
#define LAKE_SCHEMA_INFERENCE_H

#include "data/column/column_map.h"

#define MAX_FILE_LAYOUTS 64

/* The distinct sets of top-level fields among some files.  The last one stands for all others. */
typedef struct FileLayouts
{
	int			count;
	uint64_t	hashes[MAX_FILE_LAYOUTS];
	const char *locations[MAX_FILE_LAYOUTS];	/* of the first file with each */
	int32_t		id_count;
	uint64_t   *by_field;		/* for each id, a bit for each layout with it */
} FileLayouts;

/* Initialize arena, and zero the rest. */
typedef struct SchemaInference
{
	LakeArena  *arena;			/* owns the fields */
	LakeType	row;			/* the top-level fields so far; all optional */
	int32_t		last_id;		/* fields are numbered from 1 */
	bool		has_mixed_types;	/* is any field's type is_mixed? */
	FileLayouts layouts;
} SchemaInference;

/*
 * Adds the columns of a file, matching them by name and widening their types as
 * needed.  Throws INVALID, naming the file, if it shares no column with earlier ones.
 */
extern void inference_add_file(SchemaInference *inference, LakeArena *scratch,
							   const FileSchema *file);

#endif							/* LAKE_SCHEMA_INFERENCE_H */
