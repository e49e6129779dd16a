/*
 * Recognition and parsing of the names of table metadata files.
 */
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/sort.h"
#include "table/metadata_name.h"

/* 16 bits; see metadata_name_set_instance() */
static unsigned current_instance;

/* A longer version number could overflow int64_t. */
#define MAX_VERSION_DIGITS 18

const char *const metadata_suffixes[METADATA_SUFFIX_COUNT] = {
	".metadata.json", ".gz.metadata.json", ".metadata.json.gz"
};

int64_t
parse_version_digits(const char *text, size_t *length)
{
	int64_t		number = 0;
	size_t		len = strspn(text, "0123456789");

	*length = 0;
	if (len == 0 || len > MAX_VERSION_DIGITS)
		return 0;
	for (size_t i = 0; i < len; i++)
		number = number * 10 + (text[i] - '0');
	*length = len;
	return number;
}

bool
name_has_suffix(const char *name, const char *suffix)
{
	size_t		len = strlen(name);
	size_t		suffix_len = strlen(suffix);

	return len >= suffix_len && strcmp(name + len - suffix_len, suffix) == 0;
}

/*
 * Does the name start with a UUID?  Iceberg's HadoopCatalog uses such names
 * for temporary metadata files, and one that begins with eight decimal digits
 * would otherwise look like a numbered version.
 */
static bool
is_uuid(const char *name)
{
	static const size_t lengths[] = {8, 4, 4, 4, 12};

	for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++)
	{
		if (strspn(name, "0123456789abcdef") != lengths[i])
			return false;
		name += lengths[i];
		if (*name++ != (i == 4 ? '.' : '-'))
			return false;
	}
	return true;
}

const char *
metadata_name_prefix(const char *name, MetadataName *result)
{
	size_t		digits;

	if (is_uuid(name))
		return NULL;
	result->is_versioned = name[0] == 'v';
	name += result->is_versioned ? 1 : 0;
	result->number = parse_version_digits(name, &digits);
	return digits == 0 ? NULL : name + digits;
}

bool
metadata_name_parse(const char *name, MetadataName *result)
{
	const char *rest = metadata_name_prefix(name, result);

	if (rest == NULL)
		return false;
	if (!result->is_versioned)
		return rest[0] == '-' && (name_has_suffix(rest, metadata_suffixes[0]) ||
								  name_has_suffix(rest, metadata_suffixes[2]));
	return names_contain(metadata_suffixes, METADATA_SUFFIX_COUNT, rest);
}

bool
is_metadata_file(const LakeListEntry *entry)
{
	const char *suffix = strstr(entry->name, ".metadata.json");

	return !entry->is_directory && entry->name[0] != '.' && suffix != NULL &&
		(strcmp(suffix, ".metadata.json") == 0 ||
		 strcmp(suffix, ".metadata.json.gz") == 0);
}

bool
has_metadata_name(const char *name)
{
	return strstr(name, ".metadata.json") != NULL;
}

uint64_t
metadata_name_writer(const char *name)
{
	unsigned long long id;

	return sscanf(name, "%*[0-9]-%*8x-%*4x-8%*3x-%*4x-%12llx", &id) == 1 ? id : 0;
}

void
metadata_name_set_instance(uint64_t instance)
{
	current_instance = hash_xxh64(&instance, sizeof instance, 0) & 0xffff;
}

/* The result is a custom UUID (RFC 9562, version 8). */
void
metadata_name_sign(char *uuid, uint64_t writer_id)
{
	char		text[sizeof "xxxx-8xxxxxxxxxxxx"];

	snprintf(text, sizeof text, "%04x-8%012llx", current_instance & 0xffff,
			 (unsigned long long) writer_id & 0xffffffffffff);
	memcpy(uuid + 9, text, 6);
	memcpy(uuid + 24, text + 6, 12);
}

bool
metadata_name_is_other_instance(const char *name, uint64_t writer_id)
{
	unsigned	instance;

	return writer_id != 0 && metadata_name_writer(name) == writer_id &&
		sscanf(name, "%*[0-9]-%*8x-%4x", &instance) == 1 && instance != current_instance;
}
