/*
 * Keeps a cloned view from changing relations that are not clones.
 *
 * The copy of a view has no rules or triggers, so it can be written only if PostgreSQL passes the
 * write on to its one base relation.  If that is outside the new schema, it is the original, with
 * whatever rules and triggers it has.  Such a copy gets an INSTEAD OF trigger that fails.  The
 * trigger also stops the writes that views on the copy pass on, and is part of a dump.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/clone/view_guard.h"

PG_FUNCTION_INFO_V1(lakefdw_refuse_view_write);

void
view_guard_add(Oid view, Query *query)
{
	const RangeTblRef *base;
	CreateTrigStmt *trigger;
	Oid			function;

	if (view_query_is_auto_updatable(query, false) != NULL)
		return;
	base = linitial_node(RangeTblRef, query->jointree->fromlist);
	if (get_rel_namespace(rt_fetch(base->rtindex, query->rtable)->relid) == get_rel_namespace(view))
		return;
	function = GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid,
							   CStringGetDatum("lakefdw_refuse_view_write"),
							   PointerGetDatum(buildoidvector(NULL, 0)),
							   ObjectIdGetDatum(get_namespace_oid("lake", false)));
	trigger = makeNode(CreateTrigStmt);
	trigger->trigname = "lakefdw_read_only";
	trigger->row = true;
	trigger->timing = TRIGGER_TYPE_INSTEAD;
	trigger->events = TRIGGER_TYPE_INSERT | TRIGGER_TYPE_UPDATE | TRIGGER_TYPE_DELETE;
	(void) CreateTrigger(trigger, NULL, view, InvalidOid, InvalidOid, InvalidOid, function,
						 InvalidOid, NULL, false, false);
	CommandCounterIncrement();
}

/* The function of that trigger.  Raises 55000. */
Datum
lakefdw_refuse_view_write(PG_FUNCTION_ARGS)
{
	const TriggerData *trigger = (TriggerData *) fcinfo->context;

	if (!CALLED_AS_TRIGGER(fcinfo))
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("%s() must be called as a trigger", get_func_name(fcinfo->flinfo->fn_oid)));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change cloned view \"%s\"",
				   RelationGetRelationName(trigger->tg_relation)),
			errdetail("It reads a relation that has not been cloned, so the original would change."),
			errhint("To change the original, use the original view, or drop the trigger \"%s\" of this one.",
					trigger->tg_trigger->tgname));
	PG_RETURN_NULL();
}
