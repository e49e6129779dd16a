/*
 * Naming columns after the fields of files, and matching the two.
 *
 * Names are in the database encoding, and results are palloc'd.
 */
#ifndef LAKE_COLUMN_NAMES_H
#define LAKE_COLUMN_NAMES_H

/*
 * Returns distinct keys for the count fields of a CSV header, which may be NULL.  A key is the
 * whole name without outer spaces, and "v__2" for the second "v", so that it means the same in
 * every file.
 */
extern char **column_names_of_header(char *const *fields, int count);

/* Returns distinct, valid column names for count fields, which may be NULL. */
extern char **column_names_choose(char *const *fields, int count);

/* Returns the reserved name that a name such as xmin_3 replaces, or else name itself. */
extern const char *column_names_original(const char *name);

/*
 * Do two names differ only in case, outer spaces, and the encoding of accents and spaces, or in
 * that one replaces a reserved name?
 */
extern bool column_names_are_similar(const char *a, const char *b);

/* Do two names differ only in ASCII case and inner separators, as user_id and userId do? */
extern bool column_names_look_alike(const char *a, const char *b);

/* Can a column stand for a field?  Its name must be similar, or the truncation of a long one. */
extern bool column_names_fit(const char *column, const char *field);

/*
 * Returns the index of each column's field, or -1.  A column takes the field of the same name.
 * Failing that, it takes a remaining one that it fits.  Raises 42702 if there are several.
 */
extern int *column_names_match(char *const *columns, int column_count, char *const *fields,
							   int field_count);

/* Likewise for the fields of two files.  Neither has truncated names, so they must be similar. */
extern int *column_names_match_keys(char *const *keys, int key_count, char *const *others,
									int other_count);

/* Raises 42702 if a column without a field has a name that column_names_choose() has numbered. */
extern void column_names_check_missing(const char *column, char *const *fields, int count);

/*
 * Like column_names_match(), for the keys of a header.  A similar key without a column of its own
 * is ambiguous even beside an exact match, because it would fill the column in a file that lacks
 * the other.  A column of type InvalidOid causes no errors.
 */
extern int *column_names_match_header(char *const *columns, const Oid *types, int column_count,
									  char *const *keys, int key_count);

/* Raises 42702 for a column that two fields of a header or record match. */
extern void column_names_report_ambiguous(const char *column, const char *first,
										  const char *second);

/*
 * Raises 42703 for a column that has no field, while a field has no column.  If the two only differ
 * in spelling, the values would otherwise be lost silently.
 */
[[noreturn]] extern void column_names_report_unmatched(const char *column, const char *field);

/* Likewise if only some files lack the column.  location, in UTF-8, is one that has the field. */
[[noreturn]] extern void column_names_report_renamed(const char *column, const char *field,
													 const char *location);

#endif							/* LAKE_COLUMN_NAMES_H */
