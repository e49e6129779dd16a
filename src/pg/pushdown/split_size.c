/*
 * Dividing files into the splits of a parallel scan.
 */
#include "postgres.h"

#include "optimizer/paths.h"

#include "pg/pushdown/split_size.h"

/*
 * Splits should be small enough that all processes finish at about the same
 * time, but large enough that the cost of opening a file for each is
 * negligible.  The minimum is half of min_parallel_table_scan_size.
 */
#define SPLITS_PER_PROCESS	16

#define SPLIT_BYTES_MAX		((int64) 64 << 20)

/* Guards against an implausible file size in a manifest. */
#define SPLITS_PER_FILE_MAX	4096

int64
split_min_bytes(void)
{
	return Max((int64) min_parallel_table_scan_size * BLCKSZ / 2, 1);
}

int64
split_bytes(int64 bytes, int process_count, int64 min_bytes)
{
	int64		wanted = bytes / ((int64) process_count * SPLITS_PER_PROCESS);

	return Min(Max(wanted, min_bytes), SPLIT_BYTES_MAX);
}

/* Rounds to nearest, so a file is divided once it exceeds 1.5 splits. */
int64
split_count(int64 size, int64 bytes)
{
	int64		count = size / bytes + (size % bytes > bytes / 2 ? 1 : 0);

	return Max(Min(count, SPLITS_PER_FILE_MAX), 1);
}

double
parallel_splits(double files, double bytes, int process_count)
{
	int64		total = Min(bytes, (double) PG_INT64_MAX / 2);
	int64		size = total / Max(files, 1);

	return files * split_count(size, split_bytes(total, process_count,
												 split_min_bytes()));
}
