/*
 * Running code as another role, and finding the role on whose behalf code runs.
 */
#ifndef LAKE_IDENTITY_H
#define LAKE_IDENTITY_H

#include "nodes/parsenodes.h"

/* The state that identity_restore() returns to */
typedef struct SavedIdentity
{
	Oid			user;
	int			security_context;
	int			guc_nest_level;
	CommandId	command;
	uint64		objects_created;
	int			cursors;
} SavedIdentity;

/*
 * Each of the next four functions starts a security-restricted operation, whose code cannot leave
 * anything behind that would run as the caller: deferred triggers, temporary objects, cursors or
 * settings.  identity_restore() ends it, and so does aborting the (sub)transaction.
 */

/*
 * Starts work of our own, such as a refresh, as the owner of its table or server.  Until it ends,
 * calling a function that identity_trusts_function() rejects raises 42501.  This is the only
 * switch that can gain privileges.
 */
extern SavedIdentity identity_begin_work(Oid owner);

/*
 * Likewise for saved DDL, whose names any role may have taken since.  Parsing a literal can check
 * that role's domain, and built-in functions can write files, so only immutable ones may run.
 */
extern SavedIdentity identity_begin_parsing(Oid owner);

/*
 * Continues the user's statement as a role whose privileges the caller has verified that user to
 * have, with a search_path that no other role controls.
 */
extern SavedIdentity identity_restrict(Oid role);

/*
 * Prepares to evaluate an owner's expressions for the user's statement: as that owner if the user
 * has its privileges, and otherwise as the user.  Keeps search_path, on which they may rely.  Does
 * nothing for a superuser's expressions, or if owner is InvalidOid.
 */
extern SavedIdentity identity_reduce(Oid owner);

/*
 * Returns the least privileged owner of the domains and composites among type OIDs, or InvalidOid.
 * Raises 42501 if another owner would gain its privileges, or if the user cannot SET ROLE to it.
 */
extern Oid	identity_owner_of_domains(const List *types);

/*
 * Is this the current user, with no other role to return to?  After SET ROLE or SET SESSION
 * AUTHORIZATION, unrestricted code could use RESET to become the role that has logged in.
 */
extern bool identity_is_confined_to(Oid role);

/* Has every role on whose behalf this code runs the privileges of a role? */
extern bool identity_callers_have(Oid role);

/* Is that false for the current user, or is this a SECURITY DEFINER function? */
extern bool identity_has_other_caller(void);

/*
 * Is a function absent, built in or written in C?  No role can then change what it does, even in
 * its own session.
 */
extern bool identity_trusts_function(Oid function);

/* Are other functions forbidden? */
extern bool identity_forbids_user_code(void);

/* Changes that until the operation ends, and returns the previous value. */
extern bool identity_forbid_user_code(bool forbid);

/* Must fmgr_hook see the calls of this function? */
extern bool identity_must_watch(Oid function);

/* Enforces the ban.  fmgr_hook calls this at the start and the end of a function. */
extern void identity_watch_function(Oid function, bool is_start);

/* Enforces identity_begin_parsing().  The object access hook calls this for each function. */
extern void identity_check_volatility(Oid function);

/* Changes a user setting until the operation, or the caller's NewGUCNestLevel(), ends. */
extern void setting_override(const char *name, const char *value);

/* The object access hook counts here, so that most operations can skip the next function. */
extern uint64 identity_objects_created;

/*
 * Raises 42501 if this command of the transaction, or a later one, has created
 * a temporary object.
 */
extern void identity_check_temporary_objects(CommandId start);

/* Ends the operation with that check, and discards the settings that were changed during it. */
extern void identity_restore(const SavedIdentity *saved);

/*
 * Does test() hold for every role that could have chosen the current settings, or
 * could catch an error?  SECURITY DEFINER functions do not count, because their
 * callers could.
 */
extern bool identity_callers_satisfy(bool (*test) (Oid role, void *arg), void *arg);

#endif							/* LAKE_IDENTITY_H */
