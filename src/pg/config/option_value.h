/*
 * Lookups and checks that apply to options of all kinds.
 */
#ifndef LAKE_OPTION_VALUE_H
#define LAKE_OPTION_VALUE_H

#include "nodes/pg_list.h"

/* Returns an option's value in UTF-8, or NULL if no DefElem has that name. */
extern const char *options_find(List *options, const char *name);

/* Likewise in the database's encoding, for an option that names a PostgreSQL object. */
extern const char *options_find_local(List *options, const char *name);

/* Appends a palloc'd DefElem with copies of the strings, unless the list has one of that name. */
extern void options_set_default(List **options, const char *name, const char *value);

/* Raises 22023 unless value is one of words, which have the form "a|b|c". */
extern void options_check_word(const char *name, const char *value,
							   const char *words);

/* Is value one of words, which have the form "a|b|c" or are NULL? */
extern bool options_is_word(const char *words, const char *value);

/* Formats "a|b|c" as a palloc'd list of quoted words, for a message. */
extern char *options_quote_words(const char *words, const char *separator);

/*
 * Raises 42501 unless the current user may set an option that names a local
 * file.  As in file_fdw, that requires pg_read_server_files.
 */
extern void options_check_file_role(const char *name);

#endif							/* LAKE_OPTION_VALUE_H */
