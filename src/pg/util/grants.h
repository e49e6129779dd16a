/*
 * Listing and revoking the privileges on a relation, its columns and its owned sequences.
 *
 * The caller must have locked the relation.  These functions check no privileges.
 */
#ifndef LAKE_GRANTS_H
#define LAKE_GRANTS_H

/*
 * Returns a palloc'd list of what roles other than the owner have been granted, or NULL if there
 * is nothing.  For example: "INSERT, SELECT ON public.t TO bob; UPDATE (a) ON public.t TO PUBLIC".
 */
extern char *relation_describe_grants(Oid relid);

/* Revokes all of that, whoever has granted it, and gives the owner its default privileges. */
extern void relation_revoke_all(Oid relid);

#endif							/* LAKE_GRANTS_H */
