/*
 * Which tables must have all constraints of their domains checked when they are read.
 */
#ifndef LAKE_DOMAIN_TRUST_H
#define LAKE_DOMAIN_TRUST_H

#include "pg/relation/relation.h"

/*
 * Must values be read with column_converter_check_all()?  A table that PostgreSQL defines has been
 * checked when it was written, and reading it runs no user-defined code.
 */
static inline bool
relation_has_unchecked_domains(const LakeRelation *relation)
{
	return !relation->options->shares_schema && !relation->is_replica;
}

#endif							/* LAKE_DOMAIN_TRUST_H */
