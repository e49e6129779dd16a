/*
 * Converting a json-c value to text, with a check for lack of memory.
 */
#include <errno.h>
#include <json-c/json.h>

#include "base/json_serialize.h"

/*
 * If its buffer cannot grow, json-c may omit text and report success, so errno has to tell.  But
 * malloc also sets errno when it succeeds with mmap after brk has failed.  The buffer is then large
 * enough, so a second attempt allocates nothing.
 */
const char *
json_serialize(struct json_object *value, bool escapes_slashes, size_t *length)
{
	int			flags = escapes_slashes ? JSON_C_TO_STRING_PLAIN : JSON_C_TO_STRING_NOSLASHESCAPE;

	for (int attempt = 0; attempt < 2; attempt++)
	{
		const char *text;

		errno = 0;
		text = json_object_to_json_string_length(value, flags, length);
		if (text != NULL && errno != ENOMEM && errno != EFBIG)
			return text;
	}
	lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory while building JSON");
}
