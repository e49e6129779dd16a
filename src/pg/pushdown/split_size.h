/*
 * Dividing files into the splits of a parallel scan.
 */
#ifndef LAKE_SPLIT_SIZE_H
#define LAKE_SPLIT_SIZE_H

/* Estimates the number of splits for files with a total size of bytes. */
extern double parallel_splits(double files, double bytes, int process_count);

/* Returns the smallest worthwhile split size under the current settings. */
extern int64 split_min_bytes(void);

/* Returns the target split size for a scan of the given total size. */
extern int64 split_bytes(int64 bytes, int process_count, int64 min_bytes);

/*
 * Returns the number of splits of about "bytes" each in a file of this size.
 */
extern int64 split_count(int64 size, int64 bytes);

#endif							/* LAKE_SPLIT_SIZE_H */
