/*
 * Fuzzer for the partition values in a file's path.
 */
#include "runtime_std.h"

#include "compute/hive_partition.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	const char *position = lake_strndup(arena, (const char *) data, size);
	const char *key;
	LakeValue	text;

	while (hive_next_partition(arena, &position, &key, &text))
	{
		for (LakeTypeKind kind = LAKE_BOOLEAN; kind <= LAKE_BINARY; kind++)
		{
			const LakeType type = {.kind = kind, .precision = 9, .scale = 2};
			LakeValue	value;

			if (hive_parse_value(arena, &type, &text, &value))
				(void) lake_value_text(arena, &type, &value);
		}
	}
	lake_arena_destroy(arena);
	return 0;
}
