/*
 * The strings that store values of types without a lake equivalent.
 */
#ifndef LAKE_TEXT_FORM_H
#define LAKE_TEXT_FORM_H

#include "pg/datum/converter.h"
#include "pg/datum/datum_writer.h"

/*
 * Sets up the conversion of lake strings to a base type for which
 * typemap_uses_text_form() holds.  State is allocated in the current memory
 * context.  A string that the type does not accept raises a data exception.
 */
extern void converter_init_text_form(ColumnConverter *converter, Oid base, int32 typmod);

/* Sets up the inverse of converter_init_text_form(). */
extern void datum_writer_init_text_form(DatumWriter *writer, Oid base);

/*
 * Raises 0A000, like those, if reading a range within this type could run an
 * untrusted role's code.
 */
extern void text_form_check_ranges(Oid type_oid);

/* Likewise if calling the input function of a base type could. */
extern void text_form_check_input(Oid base);

/* Do input functions use this SQLSTATE for a string that they do not accept? */
extern bool text_form_is_input_error(int sqlstate);

/* Do the stored values of this type contain names of database objects or roles? */
extern bool text_form_names_objects(Oid type_oid);

/* Might different values of the lake type be read as the same value of this type? */
extern bool text_form_has_spellings(const LakeType *type, Oid type_oid);

/*
 * Makes a new converter between such types raise 22P02 for a string that we would write
 * differently, such as a padded char(n).  Primary keys are looked up as they are stored, so such
 * a key would not be found, and its table could return it twice.
 */
extern void text_form_require_canonical(ColumnConverter *converter);

#endif							/* LAKE_TEXT_FORM_H */
