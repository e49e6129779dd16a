/*
 * Running our utility statements after the hooks of all other extensions.
 *
 * Extensions that audit, time or forbid statements must enclose those that we run in place of
 * the server.  But the hook of a library that was loaded before ours calls
 * standard_ProcessUtility() directly, and PostgreSQL offers no way to reorder hooks.
 *
 * That function begins by copying a read-only PlannedStmt, and copying an extensible node calls
 * its extension.  So we put such a node in a field that is copied before utilityStmt.  Its
 * callback runs or edits the statement, and leaves the server whatever remains to be done.
 *
 * If another hook copies the PlannedStmt first, we run at that point of the
 * chain instead.  One that cleared readOnlyTree without copying would skip us,
 * as does one that calls no further hook.
 */
#include "postgres.h"

#include "nodes/extensible.h"

#include "pg/table_syntax/hook_chain.h"
#include "pg/table_syntax/table_statements.h"

#define CHAIN_END_NAME "LakeChainEnd"

typedef struct ChainEnd
{
	ExtensibleNode node;
	UtilityCall *call;			/* NULL in a copy, and once it has been run */
	PlannedStmt *passed;		/* the statement that contains this node */
} ChainEnd;

/* Without options, this does nothing.  Any role can run it, even on a standby. */
static VariableSetStmt no_operation =
{
	.type = T_VariableSetStmt, .kind = VAR_SET_MULTI, .name = "SESSION CHARACTERISTICS"
};

static void
reach_chain_end(ExtensibleNode *copy, const ExtensibleNode *original)
{
	ChainEnd   *end = (ChainEnd *) original;
	UtilityCall *call = end->call;
	MemoryContext caller = CurrentMemoryContext;
	const PlannedStmt *original_statement;

	if (call == NULL)
		return;
	end->call = NULL;
	original_statement = call->statement;
	if (table_statement_run(call))
		end->passed->utilityStmt = (Node *) &no_operation;
	else if (call->statement != original_statement)
		end->passed->utilityStmt = call->statement->utilityStmt;
	MemoryContextSwitchTo(caller);
}

/* A hook may print the statement. */
static void
print_chain_end(StringInfo output, const ExtensibleNode *node)
{
}

void
hook_chain_init(void)
{
	static const ExtensibleNodeMethods methods = {
		CHAIN_END_NAME, sizeof(ChainEnd), .nodeCopy = reach_chain_end, .nodeOut = print_chain_end
	};

	RegisterExtensibleNodeMethods(&methods);
}

void
hook_chain_run(ProcessUtility_hook_type next, UtilityCall *call, bool is_read_only_tree)
{
	PlannedStmt passed = *call->statement;
	ChainEnd	end = {{T_ExtensibleNode, CHAIN_END_NAME}, call, &passed};

	if (next != standard_ProcessUtility)
	{
		Assert(passed.appendRelations == NIL);
		passed.appendRelations = list_make1(&end);
		next(&passed, call->source, true, call->context, call->params, call->environment,
			 call->dest, call->completion);
	}
	else if (!table_statement_run(call))
		next(call->statement, call->source, is_read_only_tree, call->context, call->params,
			 call->environment, call->dest, call->completion);
}
