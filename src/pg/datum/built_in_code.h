/*
 * Recognizing the constraints that any role can evaluate, although they are not immutable.
 */
#ifndef LAKE_BUILT_IN_CODE_H
#define LAKE_BUILT_IN_CODE_H

#include "nodes/nodes.h"

/*
 * Does an expression call only built-in and C functions that change nothing and run no query?  It
 * must still be planned and evaluated under identity_forbid_user_code().
 */
extern bool expression_is_harmless(Node *expression);

#endif							/* LAKE_BUILT_IN_CODE_H */
