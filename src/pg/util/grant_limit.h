/*
 * Keeping the grants on one foreign table within those on another.
 */
#ifndef LAKE_GRANT_LIMIT_H
#define LAKE_GRANT_LIMIT_H

/* Returns the grants on a whole table as palloc'd UTF-8 text, which a dump can carry. */
extern const char *grant_limit_describe(Oid relid);

/*
 * Revokes from a new table of the current user whatever such a description lacks.  Returns whether
 * there was any.
 */
extern bool grant_limit_apply(Oid relid, const char *description);

/* Has every role at least the privileges on "wider" that it has on "relid" or its columns? */
extern bool grant_limit_covers(Oid wider, Oid relid);

#endif							/* LAKE_GRANT_LIMIT_H */
