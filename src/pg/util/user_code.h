/*
 * Finding user-defined code in the definition of a table.
 */
#ifndef LAKE_USER_CODE_H
#define LAKE_USER_CODE_H

#include "utils/relcache.h"

/*
 * Could a write by the table's owner use a function, operator or type that is not
 * built in?  This examines its columns, defaults, constraints, indexes and the like.
 */
extern bool user_code_in_table(Relation rel);

#endif							/* LAKE_USER_CODE_H */
