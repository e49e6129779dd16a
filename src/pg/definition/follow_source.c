/*
 * Giving the foreign table of a clone the definition that its source has now.
 *
 * The table is altered in place, to keep its grants, triggers and views.  We reduce it to the
 * columns and sequences that it shares with the source, and write.c adds the rest.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/ruleutils.h"

#include "pg/ddl/ddl_definition.h"
#include "pg/definition/compare.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/follow_source.h"
#include "pg/definition/write.h"
#include "pg/util/compat.h"
#include "pg/util/try.h"

typedef struct Follower
{
	const Definition *clone;
	const Definition *source;
	const LakeSchema *base;
} Follower;

static void
alter(const Follower *follower, const char *verb, const char *name, const char *rest)
{
	ddl_run(psprintf("ALTER TABLE ONLY %s %s %s %s", ddl_quoted_name(follower->clone->relid), verb,
					 quote_identifier(name), rest));
}

/* Returns the source's column that one of the clone can be turned into, or NULL. */
static const DefinedColumn *
find_goal(const Follower *follower, const DefinedColumn *column)
{
	const DefinedColumn *goal = definition_counterpart(follower->source, column, follower->base);

	return goal == NULL || (goal->field == NULL) != (column->field == NULL) ||
		(goal->attribute.attgenerated && !column->attribute.attgenerated) ? NULL : goal;
}

/* Removes the expressions that could prevent dropping or retyping something else. */
static void
drop_expressions(const Follower *follower)
{
	foreach_ptr(const DefinedConstraint, constraint, follower->clone->constraints)
		alter(follower, "DROP CONSTRAINT", constraint->name, "");
	foreach_ptr(const DefinedColumn, column, follower->clone->columns)
	{
		const DefinedColumn *goal = find_goal(follower, column);

		if (column->expression == NULL)
			continue;
		if (!column->attribute.attgenerated)
			alter(follower, "ALTER", column->name, "DROP DEFAULT");
		else if (goal == NULL)
			alter(follower, "DROP", column->name, "");
		else if (!goal->attribute.attgenerated)
			alter(follower, "ALTER", column->name, "DROP EXPRESSION");
	}
}

static void
adapt_column(const Follower *follower, const DefinedColumn *column, const DefinedColumn *goal)
{
	const FormData_pg_attribute *old = &column->attribute;
	const FormData_pg_attribute *new = &goal->attribute;
	bool		keeps_sequences = old->attidentity == new->attidentity &&
		list_length(column->sequences) == list_length(goal->sequences);

	foreach_ptr(const DefinedSequence, sequence, keeps_sequences ? NIL : column->sequences)
	{
		if (sequence->is_identity)
			alter(follower, "ALTER", column->name, "DROP IDENTITY");
		else
			ddl_run(psprintf("DROP SEQUENCE %s", ddl_quoted_name(sequence->oid)));
	}
	if (old->atttypid != new->atttypid || old->atttypmod != new->atttypmod ||
		old->attcollation != new->attcollation)
		alter(follower, "ALTER", column->name,
			  psprintf("TYPE %s%s%s", ddl_column_type(new->atttypid, new->atttypmod),
					   OidIsValid(new->attcollation) ? " COLLATE " : "",
					   OidIsValid(new->attcollation) ?
					   generate_collation_name(new->attcollation) : ""));
	if (old->attnotnull != new->attnotnull)
		alter(follower, "ALTER", column->name, new->attnotnull ? "SET NOT NULL" : "DROP NOT NULL");
}

/* Columns can have exchanged their names. */
static char *
interim_name(const DefinedColumn *goal)
{
	return psprintf("lakefdw_renamed_%d", goal->attribute.attnum);
}

/* lake_try callback */
static void
follow(void *arg)
{
	const Follower *follower = arg;
	SavedIdentity caller = definition_begin(GetUserId());
	List	   *renamed = NIL;

	drop_expressions(follower);
	foreach_ptr(const DefinedColumn, column, follower->clone->columns)
	{
		const DefinedColumn *goal = find_goal(follower, column);

		if (goal != NULL)
			adapt_column(follower, column, goal);
		else if (!column->attribute.attgenerated)
			alter(follower, "DROP", column->name, "");
		if (goal == NULL || strcmp(goal->name, column->name) == 0)
			continue;
		alter(follower, "RENAME", column->name, psprintf("TO %s", interim_name(goal)));
		renamed = lappend(renamed, unconstify(DefinedColumn *, goal));
	}
	foreach_ptr(const DefinedColumn, goal, renamed)
		alter(follower, "RENAME", interim_name(goal),
			  psprintf("TO %s", quote_identifier(goal->name)));
	definition_extend(follower->source, definition_read(follower->clone->relid));
	identity_restore(&caller);
}

const char *
definition_follow(const Definition *clone, const Definition *source, const LakeSchema *base)
{
	Follower	follower = {clone, source, base};
	Oid			outer = ddl_detached_table;
	ErrorData  *volatile error = NULL;

	ddl_detached_table = clone->relid;
	PG_TRY();
	{
		error = lake_try(follow, &follower);
	}
	PG_FINALLY();
	{
		ddl_detached_table = outer;
	}
	PG_END_TRY();
	return error == NULL ? NULL :
		psprintf("The clone cannot be altered like its source: %s", error_text(error));
}

void
definition_follow_sequences(Oid relid, const Definition *source)
{
	const Definition *table = definition_read(relid);
	SavedIdentity caller = definition_begin(GetUserId());

	foreach_ptr(const DefinedColumn, column, table->columns)
	{
		const DefinedColumn *twin = definition_column(source, column->name);
		ListCell   *own;
		ListCell   *other;

		forboth(own, column->sequences, other, twin == NULL ? NIL : twin->sequences)
		{
			const DefinedSequence *goal = lfirst(other);

			ddl_run(psprintf("ALTER SEQUENCE %s %s RESTART %lld",
							 ddl_quoted_name(((DefinedSequence *) lfirst(own))->oid),
							 goal->parameters, (long long) goal->last_value));
		}
	}
	identity_restore(&caller);
}
