/*
 * Altering a source that has cold rows in a copy of the database, which may not write to the lake.
 *
 * Migrations are rehearsed in such copies, and one may later replace its original.
 *
 * 1. A new column's constant value becomes its option missing_value.  Scans return that, until the
 * first refresh writes it (evolve.c).  This common migration must not load the whole archive.
 *
 * 2. Before any other command that would change the cold rows, they move back into the source.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"

#include "base/json_writer.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/column_field.h"
#include "pg/ddl/ddl_definition.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/recall.h"
#include "pg/mirror/tiering/unclaimed.h"
#include "pg/pending/open_relation.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

static bool is_in_trial = false;
static bool needs_write = false;

void
unclaimed_refuse_write(void)
{
	needs_write = true;
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change cold rows because this database might be a copy"),
			errhint("Move them back first, with lake.set_tiering(source, NULL)."));
}

static void
run_trial(void *statement)
{
	setting_override("client_min_messages", "error");
	utility_run(&(UtilityCall) {.source = ""}, statement, PROCESS_UTILITY_QUERY);
}

/*
 * Only running a command shows whether it changes cold rows, but afterwards they no longer fit the
 * source.  So we first run it in a subtransaction, and roll that back.
 */
void
unclaimed_prepare_alter(const Mirror *mirror, const Node *statement)
{
	ErrorData  *error;

	if (is_in_trial || !mirror_has_cold_rows(mirror) || catalog_identity_name() != NULL ||
		session_restores_dump())
		return;
	is_in_trial = true;
	needs_write = false;
	error = lake_try_and_undo(run_trial, copyObjectImpl(statement));
	is_in_trial = false;
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	if (!needs_write || !privilege_is_owner(mirror->source, GetUserId()))
		return;
	ereport(NOTICE,
			errmsg("moving the cold rows of \"%s\" back, because a copy of a database cannot change them in the lake",
				   get_rel_name(mirror->source)),
			errhint("To alter only the hot rows, call lake.drop_mirror() first."));
	(void) recall_cold_rows(refresh_lock(mirror->target));
}

/* Returns an expression's value as the JSON of an Iceberg default, or NULL if it has no such form. */
static const char *
constant_json(Node *value, const LakeType *type)
{
	static const LakeType string = {.kind = LAKE_STRING};
	static const LakeType wide = {.kind = LAKE_DOUBLE};
	bool		is_decimal = type->kind == LAKE_DECIMAL;
	const char *text;

	/* Spark cannot read a decimal default, but never sees this one. */
	LakeJson   *json = !IsA(value, Const) ? NULL :
		column_evaluate_default(value, is_decimal ? &string : type);

	if (json == NULL)
		return NULL;

	/* A real must keep its value if the column is widened later. */
	text = json_to_cstring(lake_current_arena(), column_widen_default(json, type, &wide));
	return is_decimal && strstr(text, "NaN") != NULL ? NULL : text;
}

void
unclaimed_add_column(const Mirror *mirror, const char *name, Node *value)
{
	AttrNumber	attnum;
	const LakeField *field;
	const char *json;

	mirror_copy_column(mirror, name);
	if (value == NULL)
		return;
	attnum = get_attnum(mirror->target, name);
	field = lake_relation_open(mirror->target, &(LakeOpen) {0})->columns[attnum - 1].field;
	json = constant_json(value, field->type);
	if (json == NULL)
		unclaimed_refuse_write();
	ddl_store_column_options(mirror->target, attnum, ddl_with_option(NIL, "missing_value", name_from_lake(json)));
}
