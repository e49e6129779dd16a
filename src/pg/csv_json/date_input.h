/*
 * Keeping DateStyle from deciding what the dates of a file mean.
 */
#ifndef LAKE_DATE_INPUT_H
#define LAKE_DATE_INPUT_H

#include "fmgr.h"

#include "plain_files/spelling.h"

/*
 * If a type has dates, also in arrays, ranges or attributes, makes its input function use the order
 * in *spelling, which is borrowed.  If that is not known, a value whose meaning depends on it
 * raises 22007.  Allocates in the current memory context.
 */
extern void date_input_install(FmgrInfo *function, Oid type, const Spelling *spelling);

#endif							/* LAKE_DATE_INPUT_H */
