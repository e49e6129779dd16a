/*
 * Floating-point numbers in the notation of Java's toString() methods.
 */
#ifndef LAKE_FLOAT_TEXT_H
#define LAKE_FLOAT_TEXT_H

#include "runtime/runtime.h"

#define FLOAT_TEXT_SIZE 32

/*
 * Writes value like Double.toString(), or Float.toString() if is_single, as in
 * "0.1" or "1.0E10".  out needs FLOAT_TEXT_SIZE bytes.  Returns the length,
 * excluding the terminating NUL.
 */
extern size_t float_text_format(double value, bool is_single, char *out);

#endif							/* LAKE_FLOAT_TEXT_H */
