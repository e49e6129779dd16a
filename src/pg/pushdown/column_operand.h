/*
 * Recognizing the columns that can be operands of a pushed-down qual.
 */
#ifndef LAKE_COLUMN_OPERAND_H
#define LAKE_COLUMN_OPERAND_H

#include "pg/relation/relation.h"
#include "types/type.h"

/* A column reference in a qual */
typedef struct Operand
{
	const LakeField *field;
	Oid			type_oid;		/* after lossless casts */
} Operand;

/*
 * Returns true and fills *operand if node is a column of the relation, whose
 * Vars have the given varno, and its type and casts preserve every stored
 * value.
 */
extern bool column_operand_match(const LakeRelation *relation, Index varno,
								 Node *node, Operand *operand);

#endif							/* LAKE_COLUMN_OPERAND_H */
