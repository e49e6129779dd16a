/*
 * The names by which we recognize the data and delete files that we have written.
 */
#include <string.h>

#include "table/file_name.h"

bool
file_name_is_ours(LakeBytes location)
{
	size_t		prefix_len = strlen(LAKE_FILE_PREFIX);
	size_t		name = location.len;

	while (name > 0 && location.data[name - 1] != '/')
		name--;
	/* Iceberg's layout for object stores can put the bits of a hash in front. */
	while (name < location.len && memchr("01-", location.data[name], 3) != NULL)
		name++;
	return location.len - name >= prefix_len &&
		memcmp(location.data + name, LAKE_FILE_PREFIX, prefix_len) == 0;
}
