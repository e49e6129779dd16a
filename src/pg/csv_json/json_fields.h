/*
 * Splitting a JSON record into input for columns.
 *
 * All text is in the database encoding, and the caller must have verified it.  Results are
 * allocated in the current memory context, which should be reset after each line or batch.
 */
#ifndef LAKE_JSON_FIELDS_H
#define LAKE_JSON_FIELDS_H

#include "common/jsonapi.h"
#include "nodes/pg_list.h"

#include "runtime/runtime.h"

/* A member of an object, or an element of an array */
typedef struct JsonMember
{
	LakeBytes	key;			/* without quotes and escapes */
	LakeBytes	json;			/* the value as it is written */
	JsonTokenType token;		/* the value's first token */
} JsonMember;

typedef void (*JsonMemberVisitor) (void *arg, const JsonMember *member);

/*
 * Visits the members of a record of len bytes, without white space around it.  A record that is
 * not an object has itself as its only member, named "value".  Raises 22P02 for invalid JSON.
 */
extern void json_record_visit(const char *line, int len, JsonMemberVisitor visit, void *arg);

/* Returns the contents of a string, or the JSON text of another value. */
extern char *json_member_text(const JsonMember *member);

typedef struct JsonFields JsonFields;

/*
 * Prepares to extract count columns.  The names are borrowed.  A column of type InvalidOid is
 * matched, but stays NULL.  A key that is not the name of a column goes to one with a similar name,
 * and two different keys for one column raise 42702.  With rejects_unknown, such a key raises 22P04
 * instead, unless its value is null.
 */
extern JsonFields *json_fields_create(int count, const char *const *names, const Oid *types,
									  bool rejects_unknown);

/*
 * For each key of a record, sets its element of values[] to a string for the column's input
 * function, or to NULL.  The conversions are those of json_populate_record(), including arrays and
 * composite types.  Raises 42703 if the record lacks a column, but has a key without one that looks
 * like it.  Otherwise like json_record_visit().
 */
extern void json_fields_parse(JsonFields *fields, const char *line, int len, char **values);

/* Was the last value of a column a string? */
extern bool json_fields_is_string(const JsonFields *fields, int index);

/* Has any record had a key for a column? */
extern bool json_fields_was_supplied(const JsonFields *fields, int index);

/* Returns the first key that had a value but no column, cut to the length of a name, or "". */
extern const char *json_fields_unused_key(const JsonFields *fields);

/* Starts a file, whose unused keys are kept in the current memory context until the next call. */
extern void json_fields_begin_file(JsonFields *fields);

/* Does no record of the current file have a column? */
extern bool json_fields_file_lacks(const JsonFields *fields, int index);

/* Returns the KeyCount of each key without a column that most records of the current file have. */
extern List *json_fields_usual_unused_keys(const JsonFields *fields);

#endif							/* LAKE_JSON_FIELDS_H */
