/*
 * Reading of position delete files into one bitmap per data file.
 */
#ifndef LAKE_POSITION_DELETES_H
#define LAKE_POSITION_DELETES_H

#include "base/roaring/bitmap.h"
#include "data/read/delete_scan.h"
#include "table/name_mapping.h"

/*
 * Maximum number of 65536-row bitmap blocks that a delete file may have for
 * one data file.  A block takes about 80 to 8,300 bytes.
 */
#define DELETES_MAX_BLOCKS		((size_t) 1 << 20)

/* The contents of a position delete file: one bitmap per data file. */
typedef struct PositionFile PositionFile;

/* Returns the static name mapping for position delete files without ids. */
extern const NameMapping *position_file_mapping(void);

/*
 * Reads a whole position delete file, opened by delete_scan_open, into arena.
 * Throws CORRUPT if any row has a NULL, a negative position or a path with a
 * zero byte, and LIMIT beyond DELETES_MAX_BLOCKS.
 *
 * Iceberg spec, "Position Delete Files".
 */
extern PositionFile *position_file_read(LakeArena *arena, DeleteScan *scan);

/* Returns the approximate memory used by the loaded file, in bytes. */
extern uint64_t position_file_size(const PositionFile *file);

/*
 * Returns the deleted positions of a data file, or NULL if there are none.
 * data_path must come from location_comparable.  The bitmap belongs to file.
 */
extern LakeBitmap *position_file_find(const PositionFile *file,
									  const char *data_path);

/* Returns the comparable path of the data file at index, in arena, or NULL past the last one. */
extern const char *position_file_path(LakeArena *arena, const PositionFile *file, uint32_t index);

/*
 * Reads only the positions of data_path (from location_comparable) into a
 * bitmap in arena, which may be empty.  Throws CORRUPT for an invalid row,
 * and LIMIT beyond DELETES_MAX_BLOCKS.
 */
extern LakeBitmap *position_file_read_path(LakeArena *arena, DeleteScan *scan,
										   const char *data_path);

#endif							/* LAKE_POSITION_DELETES_H */
