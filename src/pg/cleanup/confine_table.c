/*
 * Recording that a table may use only its own directories.
 */
#include "postgres.h"

#include "pg/cleanup/confine_table.h"

void
confine_table(const LakeRelation *relation)
{
}
