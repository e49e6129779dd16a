/*
 * What is known about the order of a collation.
 */
#ifndef LAKE_COLLATION_ORDER_H
#define LAKE_COLLATION_ORDER_H

/* Does a valid collation order strings as memcmp() does? */
extern bool collation_is_bytewise(Oid collation);

#endif							/* LAKE_COLLATION_ORDER_H */
