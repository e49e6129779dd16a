/*
 * A kernel that extracts a field from JSON text, without building a jsonb value.
 */
#ifndef LAKE_JSON_KERNEL_H
#define LAKE_JSON_KERNEL_H

#include "pg/vector/function/function_kernel.h"

/* Its only argument is the document, and its detail comes from json_kernel_match(). */
extern const KernelSpec json_kernel;

/*
 * Recognizes a chain of -> and #> with constant operands that ends in ->> or #>>, and
 * that starts from a json value or from a cast of text.  Returns the expression for that
 * value or text and sets *detail, which is palloc'd, or else returns NULL.
 */
extern Expr *json_kernel_match(Expr *expr, const void **detail);

#endif							/* LAKE_JSON_KERNEL_H */
