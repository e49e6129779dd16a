/*
 * Shortcuts for the input functions on which COPY spends most of its time.
 */
#ifndef LAKE_FAST_INPUT_H
#define LAKE_FAST_INPUT_H

#include "fmgr.h"

/* Makes a type's input function faster, if we know how.  Its results and errors stay the same. */
extern void fast_input_install(FmgrInfo *function);

#endif							/* LAKE_FAST_INPUT_H */
