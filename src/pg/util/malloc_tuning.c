/*
 * Tuning the C library's allocator for lake scans.
 *
 * At first, glibc returns memory to the kernel almost as soon as it is freed.  A scan then takes a
 * page fault for every 4 kB of its buffers, which can cost more than the work that it does there.
 * Once a large block has been freed, as after any sort, glibc keeps up to twice that much free
 * memory; see M_MMAP_THRESHOLD in mallopt(3).  So we allocate and free such a block, without
 * touching it.  Calling mallopt() instead would turn that adjustment off, and would override the
 * administrator's own settings.
 *
 * Huge pages would save more faults.  But finding a free one can take longer than the query, as in
 * a virtual machine that returns free memory to its host.
 */
#include "postgres.h"

#include "access/parallel.h"

#include "pg/util/malloc_tuning.h"

/* A backend may stay idle for long, so it keeps only enough for a lookup's pages. */
#define BACKEND_BLOCK_BYTES	((Size) 2 << 20)
/* A parallel worker exits with its query.  glibc ignores blocks of 32 MB or more. */
#define WORKER_BLOCK_BYTES	((Size) 31 << 20)

void
malloc_tune_for_scans(void)
{
	static bool is_tuned = false;
	void	   *volatile block; /* so that the compiler keeps the calls */

	if (is_tuned)
		return;
	is_tuned = true;
	block = malloc(IsParallelWorker() ? WORKER_BLOCK_BYTES : BACKEND_BLOCK_BYTES);
	free(block);
}
