/*
 * Casting stored strings in ALTER COLUMN TYPE.
 */
#ifndef LAKE_DDL_CAST_H
#define LAKE_DDL_CAST_H

#include "pg/commands/ddl_definition.h"

/*
 * Returns the expression that existing rows must be set to after the bound
 * column at this index has changed its type, or NULL if they can stay as they
 * are.  Raises 0A000 if the result of the cast cannot be reproduced.
 */
extern Node *ddl_cast_expression(const TableChange *change, int index);

#endif							/* LAKE_DDL_CAST_H */
