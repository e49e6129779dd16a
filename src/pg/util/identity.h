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
 * Starts a security-restricted operation as the owner of a locked relation, with a
 * search_path that no other role controls.
 *
 * The role's code then cannot leave anything behind that
 * would run as the caller: deferred triggers, temporary objects, cursors or
 * settings.  Aborting the (sub)transaction undoes the switch.
 */
extern SavedIdentity identity_as_owner(Oid relid);

/*
 * The same, for callers that may lack the owner's privileges, including those of a SECURITY DEFINER
 * function.  In that case, functions that identity_trusts_function() rejects raise 42501 until it ends.
 */
extern SavedIdentity identity_borrow(Oid relid);

/*
 * Calls work(arg) as the current user.  The same restriction applies if a caller may lack that
 * user's privileges, as in a SECURITY DEFINER function.  After an error, the abort ends it.
 */
extern void identity_run_for_caller(void (*work) (void *arg), void *arg);

/* Does that restriction apply? */
extern bool identity_is_borrowing(void);

/* Is this a SECURITY DEFINER function, or the session of a role without the current user's privileges? */
extern bool identity_has_other_caller(void);

/* These enforce the restriction, from needs_fmgr_hook, and from fmgr_hook at the start and end of a call. */
extern bool identity_needs_fmgr_hook(Oid function);
extern void identity_watch_function(Oid function, bool is_start);

/* Must the planner do without the statistics of a column of this type, to enforce it? */
extern bool identity_hides_statistics(Oid type);

/* Call this before planning.  Enforces it for the partition keys of the query's tables. */
extern void identity_check_query(Query *query);

/* Like identity_as_owner(), for the owner of a foreign server. */
extern SavedIdentity identity_as_server_owner(Oid server);

/* The same, without changing the role. */
extern SavedIdentity identity_restrict(void);

/*
 * Is this the current user, with no other role to return to?  After SET ROLE or SET SESSION
 * AUTHORIZATION, unrestricted code could use RESET to become the role that has logged in.
 */
extern bool identity_is_confined_to(Oid role);

/* Starts an operation as the current user, unless it is already confined.  Keeps search_path. */
extern SavedIdentity identity_confine(void);

/*
 * Switches to a relation's owner if the current user has its privileges, and otherwise confines
 * the user.  One without them could gain them, for example through a temporary view that the
 * owner's functions find in place of their table.  Keeps search_path, on which they may rely.
 */
extern SavedIdentity identity_reduce_for_table(Oid relid);

/*
 * Likewise, for the least privileged owner of the domains and composites among type OIDs.  Raises
 * 42501 if another owner would gain that role's privileges, or if the user cannot SET ROLE to it.
 */
extern SavedIdentity identity_reduce_for_domains(const List *types);

/* Is a function absent, built in or written in C?  No role can then change what it does, even in its own session. */
extern bool identity_trusts_function(Oid function);

/* Changes a user setting until the operation, or the caller's NewGUCNestLevel(), ends. */
extern void setting_override(const char *name, const char *value);

/* The object access hook counts here, so that most operations can skip the next function. */
extern uint64 identity_objects_created;

/* Raises 42501 if this command of the transaction, or a later one, has created a temporary object. */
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
