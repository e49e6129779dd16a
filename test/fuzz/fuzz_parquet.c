/*
 * Fuzzer for the Parquet reader, which reads columns in batches of random
 * size.
 *
 * Skipping rows must not change the values of the rows that are read.
 *
 * Input: a Parquet file.
 */
#include "io/file.h"
#include "io/store.h"
#include "parquet/encoding/encoding.h"
#include "parquet/format/parquet.h"
#include "parquet/read/footer.h"
#include "memory_file.h"

#include "parquet_check.h"
#include "runtime_std.h"

#define ALLOC_CEILING ((size_t) 32 << 20)
/* Limit the work, since a small file can have many columns and row groups. */
#define MAX_COLUMNS 40
#define MAX_GROUPS 4

/* Check one column, catching errors so that the others are still checked. */
static void
try_column(LakeArena *arena, const ParquetFile *file, int group,
		   const ParquetField *field)
{
	int64_t		rows = parquet_row_group_rows(file, group);
	LakeArena  *inner = lake_arena_create(arena, "column");
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		parquet_check_column(inner, file, group, field, rows);
		lake_try_end(&try);
	}
	lake_arena_destroy(inner);
}

static void
run(LakeArena *arena, LakeBytes bytes)
{
	InputFile  *memory = lake_file_from_memory(arena, "fuzz", bytes);
	ParquetFile *file = parquet_file_open(arena, memory);
	const ParquetField *const *fields;
	int			count = parquet_file_fields(file, &fields);

	for (int group = 0; group < parquet_file_row_groups(file) &&
		 group < MAX_GROUPS; group++)
	{
		for (int i = 0; i < count && i < MAX_COLUMNS; i++)
			try_column(arena, file, group, fields[i]);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeTry		try;

	lake_alloc_ceiling = ALLOC_CEILING;
	if (lake_try_begin(&try))
	{
		run(arena, encoding_bytes(data, size));
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
