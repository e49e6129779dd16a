/*
 * Deciding which data files a dynamic partition overwrite replaces.
 *
 * A file of another partition spec is compared on the fields that both specs have.
 */
#include "base/bytes_map.h"
#include "compute/partition_key.h"
#include "data/write/replaced_partitions.h"

/* The new partitions, reduced to the fields that an existing file's spec has */
typedef struct SharedFields
{
	const LakePartitionSpec *spec;	/* of the new files */
	const LakePartitionSpec *old_spec;
	int		   *old_index;		/* for each field of spec; -1 if not shared */
	bool		is_complete;	/* are all fields shared? */
	BytesMap	keys;
	LakeBuffer	key;
} SharedFields;

/* Returns the index of the equivalent field in spec, or -1. */
static int
find_field(const LakePartitionSpec *spec, const PartitionField *field)
{
	lake_check_interrupts();
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *other = &spec->fields[i];

		if (other->source_id == field->source_id &&
			other->transform.kind == field->transform.kind &&
			other->transform.parameter == field->transform.parameter &&
			partition_form(other) == partition_form(field))
			return i;
	}
	return -1;
}

/* Encodes a tuple's shared fields.  The key is valid until the next call. */
static LakeBytes
make_key(SharedFields *shared, const LakeValue *values, bool is_old)
{
	shared->key.len = 0;
	buffer_append_byte(&shared->key, 0);	/* there may be no fields */
	for (int i = 0; i < shared->spec->field_count; i++)
	{
		if (shared->old_index[i] >= 0)
			partition_key_append(&shared->key, partition_form(&shared->spec->fields[i]),
								 &values[is_old ? shared->old_index[i] : i]);
	}
	return (LakeBytes) {shared->key.data, shared->key.len};
}

static SharedFields *
share_fields(LakeArena *arena, const WrittenFile *const *files, int count,
			 const LakePartitionSpec *old)
{
	SharedFields *shared = lake_alloc(arena, sizeof *shared);
	const LakePartitionSpec *spec = files[0]->spec;

	shared->spec = spec;
	shared->old_spec = old;
	shared->old_index = lake_alloc_array(arena, (size_t) spec->field_count + 1, sizeof(int));
	shared->is_complete = true;
	for (int i = 0; i < spec->field_count; i++)
	{
		bool		is_void = spec->fields[i].transform.kind == TRANSFORM_VOID;

		shared->old_index[i] = is_void ? -1 : find_field(old, &spec->fields[i]);
		shared->is_complete &= is_void || shared->old_index[i] >= 0;
	}
	bytes_map_init(&shared->keys, arena);
	buffer_init(&shared->key, arena);
	for (int i = 0; i < count; i++)
	{
		LakeBytes	key = make_key(shared, files[i]->partition, false);

		if (bytes_map_find(&shared->keys, key) != NULL)
			continue;
		key.data = memcpy(lake_alloc(arena, key.len), key.data, key.len);
		bytes_map_add(&shared->keys, key, shared);
	}
	return shared;
}

const PartitionOverlap *
replaced_partitions_find(LakeArena *arena, const WrittenFile *const *files, int count,
						 const ScanPlan *plan)
{
	PartitionOverlap *result = lake_alloc_array(arena, (size_t) plan->task_count + 1,
												sizeof *result);
	LakeArena  *scratch = lake_arena_create(arena, "replaced partitions");
	SharedFields *shared = NULL;

	for (int i = 0; i < plan->task_count; i++)
	{
		const ScanTask *task = &plan->tasks[i];

		lake_check_interrupts();
		/* Tasks come in long runs of one spec. */
		if (shared == NULL || !partition_specs_equal(shared->old_spec, task->spec))
		{
			lake_arena_reset(scratch);
			shared = share_fields(scratch, files, count, task->spec);
		}
		if (bytes_map_find(&shared->keys, make_key(shared, task->partition, true)) == NULL)
			result[i] = OVERLAP_NONE;
		else
			result[i] = shared->is_complete ? OVERLAP_ALL : OVERLAP_UNKNOWN;
	}
	lake_arena_destroy(scratch);
	return result;
}
