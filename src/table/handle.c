/*
 * Copying and serialization of table handles.
 *
 * Each string is packed with its terminator.  No string of a handle can be
 * empty, so an empty one stands for NULL.
 */
#include <string.h>

#include "table/handle.h"

static size_t
string_size(const char *text)
{
	return text == NULL ? 1 : strlen(text) + 1;
}

static void
pack_string(char **position, const char *text)
{
	size_t		size = string_size(text);

	memcpy(*position, text == NULL ? "" : text, size);
	*position += size;
}

static const char *
unpack_string(const char **position)
{
	const char *text = *position;

	*position += strlen(text) + 1;
	return text[0] == '\0' ? NULL : text;
}

size_t
handle_packed_size(const TableHandle *handle)
{
	return string_size(handle->location) + string_size(handle->token) +
		string_size(handle->metadata) + string_size(handle->storage_config);
}

void
handle_pack(const TableHandle *handle, char *buffer)
{
	pack_string(&buffer, handle->location);
	pack_string(&buffer, handle->token);
	pack_string(&buffer, handle->metadata);
	pack_string(&buffer, handle->storage_config);
}

TableHandle
handle_unpack(const struct TableFormat *format, const char *buffer)
{
	TableHandle handle = {.format = format};

	handle.location = unpack_string(&buffer);
	handle.token = unpack_string(&buffer);
	handle.metadata = unpack_string(&buffer);
	handle.storage_config = unpack_string(&buffer);
	return handle;
}

TableHandle
handle_copy(LakeArena *arena, const TableHandle *handle)
{
	char	   *buffer = lake_alloc_raw(arena, handle_packed_size(handle));

	handle_pack(handle, buffer);
	return handle_unpack(handle->format, buffer);
}
