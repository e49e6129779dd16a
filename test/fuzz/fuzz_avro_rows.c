/*
 * Fuzzer for the decoding of Avro records into vectors.
 *
 * If a file can be decoded, skipping all columns must yield as many rows.
 *
 * Input: an Avro object container file.
 */
#include <stdlib.h>

#include "runtime_std.h"

#include "data/avro/avro_rows.h"
#include "memory_file.h"

#define MAX_ROWS 100000

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_vector(const LakeVector *vector, const ParquetField *field, uint32_t count)
{
	if (vector->count != count || vector->layout != field->layout ||
		(int) vector->child_count != field->child_count)
		abort();
	if (field->shape != PARQUET_STRUCT && field->child_count > 0)
		count = count == 0 ? 0 : vector->offsets[count];
	for (int i = 0; i < field->child_count; i++)
		check_vector(vector->children[i], field->children[i], count);
}

static uint64_t
count_rows(LakeArena *arena, LakeBytes input, bool decode)
{
	AvroRows   *rows = avro_rows_open(arena, lake_file_from_memory(arena, "input", input),
									  "data file");
	const ParquetField *root = avro_rows_fields(rows);
	uint64_t	total = 0;
	uint32_t	count;

	for (int i = 0; decode && i < root->child_count; i++)
		avro_rows_project(rows, i);
	while (total < MAX_ROWS && (count = avro_rows_next(rows)) > 0)
	{
		for (int i = 0; decode && i < root->child_count; i++)
			check_vector(avro_rows_column(rows, i), root->children[i], count);
		total += count;
	}
	return total < MAX_ROWS ? total : MAX_ROWS;
}

static void
run(LakeArena *arena, void *arg)
{
	const LakeBytes *input = arg;

	if (count_rows(arena, *input, true) != count_rows(arena, *input, false))
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	input = {data, size};
	LakeCaughtError error;

	if (!lake_run_guarded(run, &input, &error) && error.code == LAKE_ERROR_INTERNAL)
		abort();
	return 0;
}
