/*
 * Catching the errors of an expression that is evaluated before the query needs it.
 */
#ifndef LAKE_EARLY_ERROR_H
#define LAKE_EARLY_ERROR_H

#include "nodes/nodes.h"

/*
 * Does an expression use only built-in types, and built-in functions that run no query?  It may
 * also read values of domains over those types, and test enums for equality.
 */
extern bool early_is_builtin(Node *expr);

/* Can an expression's errors be caught?  In parallel mode, it must be built in. */
extern bool early_can_try(Node *expr);

/*
 * Calls function(arg), which executes expr and must not run a subplan.  Returns false if it
 * fails, or unless early_can_try().  In parallel mode, only bad arguments are caught.
 */
extern bool early_try(Node *expr, void (*function) (void *arg), void *arg);

#endif							/* LAKE_EARLY_ERROR_H */
