/*
 * Passing the descriptions of data files between processes of one server.
 *
 * Each struct or array is copied as it is, and is followed by what it points to.
 */
#include "compute/partition_key.h"
#include "data/write/written_file.h"

/* A missing bound differs from an empty one, so the length is stored plus one. */
static void
pack(LakeBuffer *out, const void *data, size_t size)
{
	buffer_append_varint(out, data == NULL ? 0 : size + 1);
	if (data != NULL)
		buffer_append(out, data, size);
}

static void *
unpack(LakeArena *arena, ByteCursor *in)
{
	uint64_t	size = cursor_varint(in);
	const uint8_t *data = size == 0 ? NULL : cursor_take(in, size - 1);

	return data == NULL ? NULL : memcpy(lake_alloc(arena, size), data, size - 1);
}

static bool
has_bytes(const PartitionField *field, const LakeValue *value)
{
	return partition_form(field) == VALUE_BYTES && !value->is_null;
}

void
written_file_pack(LakeBuffer *out, const WrittenFile *file)
{
	pack(out, file, sizeof *file);
	pack(out, file->path, strlen(file->path));
	pack(out, file->split_offsets, (size_t) file->split_count * sizeof *file->split_offsets);
	pack(out, file->metrics, (size_t) file->metric_count * sizeof *file->metrics);
	for (int i = 0; i < file->metric_count; i++)
	{
		pack(out, file->metrics[i].lower.data, file->metrics[i].lower.len);
		pack(out, file->metrics[i].upper.data, file->metrics[i].upper.len);
	}
	pack(out, file->partition, (size_t) file->spec->field_count * sizeof *file->partition);
	for (int i = 0; i < file->spec->field_count; i++)
	{
		if (has_bytes(&file->spec->fields[i], &file->partition[i]))
			pack(out, file->partition[i].bytes.data, file->partition[i].bytes.len);
	}
}

WrittenFile *
written_file_unpack(LakeArena *arena, ByteCursor *in, const LakePartitionSpec *spec)
{
	WrittenFile *file = unpack(arena, in);
	ColumnMetrics *metrics;
	LakeValue  *partition;

	file->path = unpack(arena, in);
	file->split_offsets = unpack(arena, in);
	file->metrics = metrics = unpack(arena, in);
	for (int i = 0; i < file->metric_count; i++)
	{
		metrics[i].lower.data = unpack(arena, in);
		metrics[i].upper.data = unpack(arena, in);
	}
	file->spec = spec;
	file->partition = partition = unpack(arena, in);
	for (int i = 0; i < spec->field_count; i++)
	{
		if (has_bytes(&spec->fields[i], &partition[i]))
			partition[i].bytes.data = unpack(arena, in);
	}
	return file;
}
