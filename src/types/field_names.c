/*
 * Escaping the names of sibling fields without making two of them equal.
 */
#include <string.h>

#include "base/key_set.h"
#include "base/text.h"
#include "types/field_names.h"

/* Adds a name to the set; returns false if it is empty or already taken. */
static bool
claim_name(KeySet *taken, const char *name)
{
	uint32_t	count = key_set_count(taken);
	LakeBytes	key = text_as_bytes(name);

	return key.len > 0 && key_set_add(taken, key) == count;
}

const char **
field_names_escape(LakeArena *arena, const char *const *names, int count)
{
	LakeArena  *scratch = lake_arena_create(arena, "field names");
	KeySet	   *taken = key_set_create(scratch);
	bool	   *is_kept = lake_alloc_array(scratch, (size_t) count + 1,
										   sizeof *is_kept);
	const char **result = lake_alloc_array(arena, (size_t) count + 1,
										   sizeof *result);

	for (int i = 0; i < count; i++)
	{
		result[i] = text_avro_name(arena, names[i]);
		is_kept[i] = strcmp(result[i], names[i]) == 0 &&
			claim_name(taken, result[i]);
	}
	for (int i = 0; i < count; i++)
	{
		while (!is_kept[i] && !claim_name(taken, result[i]))
			result[i] = lake_printf(arena, "%s_%d", result[i], i + 1);
	}
	lake_arena_destroy(scratch);
	return result;
}
