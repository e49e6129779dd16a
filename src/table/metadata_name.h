/*
 * Recognition and parsing of the names of table metadata files.
 */
#ifndef LAKE_METADATA_NAME_H
#define LAKE_METADATA_NAME_H

#include "io/backend.h"

/* Suffixes that can follow v<N>, in the order in which readers try them. */
#define METADATA_SUFFIX_COUNT 3

extern const char *const metadata_suffixes[METADATA_SUFFIX_COUNT];

typedef struct MetadataName
{
	bool		is_versioned;	/* true for v<N>, false for <N>-<anything> */
	int64_t		number;
} MetadataName;

/*
 * Parses a name such as v3.metadata.json or 00003-<uuid>.metadata.json, or
 * either gzip variant.  Returns false if it is not the name of a version.
 * Iceberg spec, "File System Tables" and "Metastore Tables".
 */
extern bool metadata_name_parse(const char *name, MetadataName *result);

/*
 * Parses only the leading "vN" or "N" of a name, for callers that must also
 * recognize nonstandard names.  Returns the rest of name, or NULL if it does
 * not start with a version.
 */
extern const char *metadata_name_prefix(const char *name, MetadataName *result);

/*
 * Parses the version number at the start of text.  *length receives its number
 * of digits, or 0 if there are none or too many.
 */
extern int64_t parse_version_digits(const char *text, size_t *length);

/* Does the file name end in suffix? */
extern bool name_has_suffix(const char *name, const char *suffix);

/* Is the directory entry a table metadata file that readers can discover? */
extern bool is_metadata_file(const LakeListEntry *entry);

/* Is this the name of a table metadata file, or of a temporary copy of one? */
extern bool has_metadata_name(const char *name);

/* Returns the writer id that metadata_file_write() embeds in a name, or 0. */
extern uint64_t metadata_name_writer(const char *name);

/*
 * Identifies the current run of the server, for the whole process.  A disk snapshot
 * has the writer id of its original, but not this value.
 */
extern void metadata_name_set_instance(uint64_t instance);

/* Embeds a nonzero writer id and the instance in the text of a random UUID. */
extern void metadata_name_sign(char *uuid, uint64_t writer_id);

/* Does a name have this writer id, but come from another instance? */
extern bool metadata_name_is_other_instance(const char *name, uint64_t writer_id);

#endif							/* LAKE_METADATA_NAME_H */
