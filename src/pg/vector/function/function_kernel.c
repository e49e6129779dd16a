/*
 * Services for the kernels of built-in functions.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"
#include "utils/lsyscache.h"

#include "pg/vector/function/function_kernel.h"

#define MIN_BLOCK_BYTES 64
#define MAX_BLOCK_BYTES 8192

/* Blocks start small, because a cache keeps those of a call with only a few rows. */
void
kernel_add_block(FunctionKernel *kernel, Size size)
{
	size = Max(size, Min(kernel->allocated_bytes + MIN_BLOCK_BYTES, MAX_BLOCK_BYTES));
	kernel->free = MemoryContextAlloc(kernel->context, size);
	kernel->free_bytes = size;
	kernel->allocated_bytes += size;
}

bool
kernel_append(FunctionKernel *kernel, const void *data, Size len)
{
	if (kernel->buffer.len + len > KERNEL_MAX_BYTES)
		return false;
	appendBinaryStringInfoNT(&kernel->buffer, data, len);
	return true;
}

bool
kernel_is_usable(int flags, Oid collation)
{
	if ((flags & KERNEL_TEXT) != 0 && GetDatabaseEncoding() != PG_UTF8)
		return false;
	return (flags & KERNEL_BYTEWISE) != KERNEL_BYTEWISE ||
		(OidIsValid(collation) && get_collation_isdeterministic(collation));
}
