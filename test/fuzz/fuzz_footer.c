/*
 * Fuzzer for the Parquet footer parser.
 *
 * In any footer that is accepted, leaves must be numbered consecutively,
 * bounds must be ordered, and row counts must be non-negative and add up.
 *
 * Input: the footer's Thrift bytes, without the length and magic number.
 */
#include <math.h>

#include "encode.h"
#include "base/bytes.h"
#include "io/file.h"
#include "io/store.h"
#include "parquet/encoding/encoding.h"
#include "parquet/format/parquet.h"
#include "parquet/format/parquet_stats.h"
#include "parquet/read/footer.h"
#include "types/vector.h"
#include "memory_file.h"
#include "runtime_std.h"
#include "vector_check.h"

#define ALLOC_CEILING ((size_t) 32 << 20)
#define MAX_GROUPS 8

static LakeBytes
make_file(LakeArena *arena, const uint8_t *footer, size_t size)
{
	LakeBuffer	buffer;

	buffer_init(&buffer, arena);
	buffer_append_text(&buffer, "PAR1");
	buffer_append(&buffer, footer, size);
	encode_u32(&buffer, (uint32_t) size);
	buffer_append_text(&buffer, "PAR1");
	return encoding_bytes(buffer.data, buffer.len);
}

/* Check min <= max for signed 64-bit integers and doubles. */
static void
check_order(const ParquetField *field, const ParquetStatistics *statistics)
{
	const LakeVector *bounds = &statistics->bounds;
	int64_t		wide[2];
	double		real[2];

	if (!statistics->has_min || !statistics->has_max)
		return;
	if (bounds->layout == VECTOR_I64 &&
		field->logical != PARQUET_LOGICAL_INTEGER)
	{
		memcpy(wide, bounds->values, sizeof wide);
		if (wide[0] > wide[1])
			abort();
	}
	if (bounds->layout == VECTOR_F64)
	{
		memcpy(real, bounds->values, sizeof real);
		if (isnan(real[0]) || isnan(real[1]) || real[0] > real[1])
			abort();
	}
}

static void
check_statistics(LakeArena *arena, const ParquetFile *file, int group,
				 const ParquetField *field)
{
	ParquetStatistics statistics;

	parquet_statistics_get(file, arena, group, field, &statistics);
	if (statistics.null_count < -1)
		abort();
	if (statistics.has_min || statistics.has_max)
	{
		LakeBuffer	values;

		if (statistics.bounds.count != 2 ||
			statistics.bounds.layout != field->layout)
			abort();
		vector_check(&statistics.bounds);
		buffer_init(&values, arena);
		vector_append(&values, &statistics.bounds, 0);
		vector_append(&values, &statistics.bounds, 1);
		check_order(field, &statistics);
	}
}

/* Recursion is bounded by the reader's limit on schema depth. */
static void
check_field(LakeArena *arena, const ParquetFile *file, const ParquetField *field,
			bool in_list, int *leaf)
{
	bool		is_list = field->shape == PARQUET_LIST ||
		field->shape == PARQUET_MAP;

	if (field->name == NULL)
		abort();
	if (field->shape != PARQUET_PRIMITIVE)
	{
		if (field->leaf != -1 || vector_layout_width(field->layout) != 0)
			abort();
		for (int i = 0; i < field->child_count; i++)
		{
			if (field->children[i]->parent != field)
				abort();
			check_field(arena, file, field->children[i], in_list || is_list, leaf);
		}
		return;
	}
	if (field->leaf != (*leaf)++ || vector_layout_width(field->layout) == 0)
		abort();
	if (in_list)
		return;
	for (int g = 0; g < parquet_file_row_groups(file) && g < MAX_GROUPS; g++)
		check_statistics(arena, file, g, field);
}

static void
run(LakeArena *arena, const uint8_t *footer, size_t size)
{
	InputFile  *memory =
		lake_file_from_memory(arena, "fuzz", make_file(arena, footer, size));
	ParquetFile *file = parquet_file_open(arena, memory);
	const ParquetField *const *fields;
	int			count = parquet_file_fields(file, &fields);
	int64_t		rows = 0;
	int			leaf = 0;

	for (int g = 0; g < parquet_file_row_groups(file); g++)
	{
		if (parquet_row_group_first_row(file, g) != rows ||
			parquet_row_group_rows(file, g) < 0)
			abort();
		rows += parquet_row_group_rows(file, g);
	}
	if (rows != parquet_file_rows(file))
		abort();
	parquet_file_has_field_ids(file);
	for (int i = 0; i < count; i++)
		check_field(arena, file, fields[i], false, &leaf);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeTry		try;

	lake_alloc_ceiling = ALLOC_CEILING;
	if (lake_try_begin(&try))
	{
		run(arena, data, size);
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
