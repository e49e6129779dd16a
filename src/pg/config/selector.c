/*
 * Building selectors, which identify the version of a table to read.
 *
 * The precedence, highest first, is lake.at(), the foreign table's options,
 * and lakefdw.branch or lakefdw.as_of.
 */
#include "postgres.h"

#include "catalog/pg_database.h"
#include "common/int.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/config/option_value.h"
#include "pg/config/selector.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* Length of YYYYMMDDhhmmss.  Unix milliseconds reach it only in 2286. */
#define DATE_AND_TIME_DIGITS 14

#define EPOCH_DIFFERENCE \
	((POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY)

void
selector_set_time(LakeSelector *selector, TimestampTz time)
{
	selector->kind = LAKE_SELECT_TIME;
	if (TIMESTAMP_NOT_FINITE(time))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("cannot read a lake table as of \"%s\"",
					   TIMESTAMP_IS_NOBEGIN(time) ? "-infinity" : "infinity"));
	/* The last 30 years of the timestamptz range overflow; clamp them. */
	if (pg_add_s64_overflow(time, EPOCH_DIFFERENCE, &selector->time_us))
		selector->time_us = PG_INT64_MAX;
}

static bool
is_milliseconds(const char *text)
{
	return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0';
}

static TimestampTz
parse_timestamp(const char *text)
{
	return DatumGetTimestampTz(DirectFunctionCall3(timestamptz_in, CStringGetDatum(text),
												   ObjectIdGetDatum(InvalidOid),
												   Int32GetDatum(-1)));
}

void
selector_parse_time(LakeSelector *selector, const char *text)
{
	if (is_milliseconds(text))
	{
		int64		milliseconds;

		/* Read as milliseconds, a date would select the current snapshot. */
		if (strlen(text) == DATE_AND_TIME_DIGITS)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_DATETIME_FORMAT),
					errmsg("time \"%s\" could be a date or milliseconds since 1970",
						   text),
					errhint("Write it with separators, as in \"2026-12-31 23:59:59\"."));
		errno = 0;
		milliseconds = strtoll(text, NULL, 10);
		selector->kind = LAKE_SELECT_TIME;
		if (errno != 0 || pg_mul_s64_overflow(milliseconds, 1000,
											  &selector->time_us))
			ereport(ERROR,
					errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
					errmsg("time out of range: \"%s\"", text));
		return;
	}
	selector_set_time(selector, parse_timestamp(text));
}

char *
selector_absolute_time(const char *text)
{
	return pstrdup(is_milliseconds(text) ? text : timestamptz_to_str(parse_timestamp(text)));
}

void
selector_parse_snapshot(LakeSelector *selector, const char *text)
{
	selector->kind = LAKE_SELECT_SNAPSHOT;
	selector->snapshot_id =
		DatumGetInt64(DirectFunctionCall1(int8in, CStringGetDatum(text)));
}

LakeSelectorKind
selector_find_option(List *options, const char **value)
{
	static const struct
	{
		const char *name;
		LakeSelectorKind kind;
	}			known[] = {
		{"snapshot", LAKE_SELECT_SNAPSHOT},
		{"as_of", LAKE_SELECT_TIME},
		{"ref", LAKE_SELECT_REF},
	};
	int			found = -1;

	*value = NULL;
	for (int i = 0; i < lengthof(known); i++)
	{
		const char *text = options_find(options, known[i].name);

		if (text == NULL)
			continue;
		if (found >= 0)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("options \"%s\" and \"%s\" are mutually exclusive",
						   known[found].name, known[i].name));
		found = i;
		*value = text;
	}
	return found < 0 ? LAKE_SELECT_CURRENT : known[found].kind;
}

bool
selector_may_roll_back(Oid relid, Oid role)
{
	const AclMode needed = ACL_INSERT | ACL_UPDATE | ACL_DELETE | ACL_TRUNCATE;

	return pg_class_aclmask(relid, role, needed, ACLMASK_ALL) == needed;
}

typedef struct SettingUse
{
	Oid			relid;
	const char *name;
	Oid			denied;			/* the role that lacks the privilege, if known */
} SettingUse;

/*
 * A role that can roll the table back can already make any view or function see its old
 * rows.  It cannot divert what a function writes, as the other settings would.
 */
static bool
may_apply(Oid role, void *arg)
{
	SettingUse *use = arg;

	if (privilege_is_owner(use->relid, role) ||
		(strcmp(use->name, "lakefdw.as_of") == 0 && selector_may_roll_back(use->relid, role)) ||
		pg_parameter_aclcheck(use->name, role, ACL_SET) == ACLCHECK_OK)
		return true;
	use->denied = role;
	return false;
}

/* With ALTER DATABASE SET, its owner chooses the value for the sessions of all roles. */
static bool
source_may_apply(SettingUse *use)
{
	return compat_setting_source(use->name) != PGC_S_DATABASE ||
		may_apply(GetSysCacheOid1(DATABASEOID, Anum_pg_database_datdba,
								  ObjectIdGetDatum(MyDatabaseId)), use);
}

/*
 * The settings apply inside views and SECURITY DEFINER functions too, so it is
 * their callers who need the privilege.  Making them PGC_SUSET would not do:
 * a value that was set before the library was loaded would then be discarded
 * with only a warning.
 */
void
selector_check_setting(Oid relid, const char *name, const char *value)
{
	SettingUse	use = {relid, name};

	if (value[0] == '\0' || may_apply(ACL_ID_PUBLIC, &use) ||
		(identity_callers_satisfy(may_apply, &use) && source_may_apply(&use)))
		return;
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("permission denied to apply parameter \"%s\" to foreign table \"%s\"",
				   name, get_rel_name(relid)),
			!OidIsValid(use.denied) ?
			errdetail("It does not apply to SECURITY DEFINER functions in a security-restricted operation.") :
			strcmp(name, "lakefdw.as_of") == 0 ?
			errdetail("Role \"%s\" may not roll the table back, and lacks the SET privilege on the parameter.",
					  GetUserNameFromId(use.denied, false)) :
			errdetail("Role \"%s\" neither owns the table nor has the SET privilege on the parameter.",
					  GetUserNameFromId(use.denied, false)),
			errhint("Reset the parameter, or have a superuser run GRANT SET ON PARAMETER %s. lake.at() and the table option \"ref\" do not need this privilege.",
					name));
}

void
selector_check_settings(Oid relid)
{
	selector_check_setting(relid, "lakefdw.branch", lake_branch);
	selector_check_setting(relid, "lakefdw.as_of", lake_as_of);
	selector_check_setting(relid, "lakefdw.wap_id", lake_wap_id);
}

void
selector_report_unused(const char *command)
{
	if (lake_branch[0] != '\0' || lake_as_of[0] != '\0')
		ereport(NOTICE,
				errmsg("parameter \"%s\" does not apply to %s",
					   lake_branch[0] != '\0' ? "lakefdw.branch" : "lakefdw.as_of",
					   command));
}

bool
selector_has_settings(void)
{
	return lake_as_of[0] != '\0' || lake_branch[0] != '\0' ||
		lake_wap_id[0] != '\0';
}

bool
selector_has_branch(void)
{
	return lake_branch[0] != '\0' && strcmp(lake_branch, "main") != 0;
}

const char *
selector_private_setting(void)
{
	return selector_has_branch() ? "lakefdw.branch" :
		lake_wap_id[0] != '\0' ? "lakefdw.wap_id" : NULL;
}

char *
selector_reset_command(const char *name)
{
	/* RESET would return to the default of the role or the database. */
	return GetConfigOptionResetString(name)[0] == '\0' ? psprintf("RESET %s", name) :
		psprintf("SET %s = ''", name);
}

void
selector_protect_main(const char *action, const char *table)
{
	const char *name = selector_private_setting();

	if (name != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				table == NULL ? errmsg("cannot call %s while %s is set", action, name) :
				errmsg("cannot %s lake table \"%s\" while %s is set", action, table, name),
				errdetail("The change would be visible to the readers of branch \"main\"."),
				errhint("Run %s first.", selector_reset_command(name)));
}

bool
selector_of_settings(Oid relid, LakeSelector *selector)
{
	LakeErrorContext error_context;

	selector_check_setting(relid, "lakefdw.as_of", lake_as_of);

	/* Only main has a log of which snapshot was current at each time. */
	if (selector_has_branch() && lake_as_of[0] != '\0')
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("lakefdw.as_of and lakefdw.branch cannot be used together"),
				errhint("Reset one of them.  To read an earlier version of a branch, find its "
						"snapshot with lake.ancestors_of(), and pass that to lake.at()."));
	if (selector_has_branch())
	{
		selector->kind = LAKE_SELECT_REF;
		selector->ref = pstrdup(name_to_lake(lake_branch));
		return true;
	}
	if (lake_as_of == NULL || lake_as_of[0] == '\0')
		return false;
	lake_context_push(&error_context, "reading setting", "lakefdw.as_of");
	selector_parse_time(selector, lake_as_of);
	lake_context_pop(&error_context);
	return true;
}
