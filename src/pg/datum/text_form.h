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

/* Do the stored values of this type contain names of database objects or roles? */
extern bool text_form_names_objects(Oid type_oid);

#endif							/* LAKE_TEXT_FORM_H */
