/*
 * Dividing files into the splits of a parallel scan.
 */
#ifndef LAKE_SPLIT_SIZE_H
#define LAKE_SPLIT_SIZE_H

/* about how many units files of so many bytes are cut into */
extern double parallel_splits(double files, double bytes, int process_count);

/* Returns the smallest worthwhile split size under the current settings. */
extern int64 split_min_bytes(void);

/* Returns the split size for scanning bytes in total; least is its minimum. */
extern int64 split_bytes(int64 bytes, int process_count, int64 least);

/* Returns how many splits of the given bytes a file of this size yields. */
extern int64 split_count(int64 size, int64 bytes);

#endif							/* LAKE_SPLIT_SIZE_H */
