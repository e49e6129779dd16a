/*
 * Definitions of the lakefdw.* configuration parameters.
 */
#include "postgres.h"

#include <limits.h>

#include "datatype/timestamp.h"
#include "utils/guc.h"
#include "utils/plancache.h"

#include "io/http/http.h"
#include "pg/config/guc.h"
#include "pg/util/memory_budget.h"

bool		lake_truncate_nanoseconds = false;
bool		lake_enable_vectorized = true;
bool		lake_use_mirrors = false;
int			lake_write_lock = WRITE_LOCK_KEY;
int			lake_write_memory_kb = 262144;
int			lake_commit_timeout_ms = 0;
int			lake_deletion_delay_s = 8 * SECS_PER_DAY;
int			lake_metadata_deletion_delay_s = 0;
bool		lake_auto_maintenance = true;
int			lake_maintenance_lock_timeout_ms = 2000;
int			lake_maintenance_max_workers = 2;
int			lake_maintenance_naptime_ms = 15000;
int			lake_max_recalled_rows = 10000000;
int			lake_mirror_interval_ms = 10000;
char	   *lake_allowed_endpoints = "";
char	   *lake_default_server = "";
char	   *lake_as_of = "";
char	   *lake_branch = "";
char	   *lake_wap_id = "";
char	   *lake_commit_message = "";

/* Each version of a table repeats the messages of a thousand snapshots. */
#define MAX_MESSAGE_BYTES 1000

/* A parameter definition.  The variable's initial value is the default. */
typedef struct LakeSetting
{
	const char *name;
	const char *summary;
	const char *detail;
	bool	   *bool_value;		/* exactly one of the three is set */
	int		   *int_value;
	char	  **string_value;
	GucBoolAssignHook assign_bool;
	GucStringCheckHook check_string;
	GucStringAssignHook assign_string;
	const struct config_enum_entry *choices;	/* names for int_value, or
												 * NULL */
	int			min;
	int			max;
	int			flags;
	bool		superuser_only;
	bool		server_wide;	/* set only in the configuration file? */
} LakeSetting;

/*
 * Assign hook for the settings that select other versions.  Cached plans may rely on
 * CHECK constraints, which those versions need not satisfy; see planner_hook.c.
 */
static void
assign_version(const char *value, void *extra)
{
	if (value[0] != '\0' && !guc_selects_version())
		ResetPlanCache();
}

static bool
check_commit_message(char **value, void **extra, GucSource source)
{
	GUC_check_errdetail("A commit message can have at most %d bytes.", MAX_MESSAGE_BYTES);
	return strlen(*value) <= MAX_MESSAGE_BYTES;
}

static void
assign_use_mirrors(bool value, void *extra)
{
	if (value != lake_use_mirrors)
		ResetPlanCache();
}

bool
guc_selects_version(void)
{
	return lake_as_of[0] != '\0' || lake_branch[0] != '\0';
}

static const struct config_enum_entry write_lock_choices[] = {
	{"key", WRITE_LOCK_KEY}, {"table", WRITE_LOCK_TABLE}, {"off", WRITE_LOCK_OFF},
	{NULL}
};

static const LakeSetting settings[] = {
	{
		.name = "lakefdw.abort_timeout",
		.summary = "Sets how long a rollback waits for an object store or catalog to delete what the transaction has created.",
		.detail = "The limit applies to each table, and to each batch of up to 100 files.",
		.int_value = &http_cleanup_timeout_ms,
		.min = 1,
		.max = INT_MAX,
		.flags = GUC_UNIT_MS,
		.superuser_only = true	/* the wait cannot be interrupted */
	},
	{
		.name = "lakefdw.allowed_endpoints",
		.summary = "Lists the URLs that any role may use as an endpoint of a foreign server.",
		.detail = "Only the scheme, host and port are compared. Roles that may set this parameter can use any URL.",
		.string_value = &lake_allowed_endpoints,
		.superuser_only = true
	},
	{
		/*
		 * There is deliberately no check hook.  If a hook rejected a value
		 * that was set before the library was loaded, the parameter would
		 * revert to its default and queries would read current data.
		 */
		.name = "lakefdw.as_of",
		.summary = "Sets the point in time as of which lake tables are read.",
		.detail = "The value is a timestamptz literal or milliseconds since 1970. An empty string means the current snapshot. lake.at() and table options take precedence.",
		.string_value = &lake_as_of,
		.assign_string = assign_version
	},
	{
		.name = "lakefdw.auto_maintenance",
		.summary = "Lets the background worker maintain lake tables.",
		.detail = "This applies to tables whose property lakefdw.maintenance.enabled is true, and requires lakefdw in shared_preload_libraries.",
		.bool_value = &lake_auto_maintenance,
		.superuser_only = true
	},
	{
		.name = "lakefdw.branch",
		.summary = "Sets the branch used to read and write lake tables.",
		.detail = "The branch must exist. An empty string means main. lake.at() and table options take precedence.",
		.string_value = &lake_branch,
		.assign_string = assign_version
	},
	{
		.name = "lakefdw.commit_message",
		.summary = "Sets the message that is recorded with changes to lake tables.",
		.detail = "Everyone who can read a table can read its messages.",
		.string_value = &lake_commit_message,
		.check_string = check_commit_message
	},
	{
		.name = "lakefdw.commit_timeout",
		.summary = "Sets the maximum time that a commit can spend writing metadata and waiting for other writers.",
		.detail = "statement_timeout does not cover commits. 0 means that only the limits in the table properties apply.",
		.int_value = &lake_commit_timeout_ms,
		.max = INT_MAX,
		.flags = GUC_UNIT_MS
	},
	{
		.name = "lakefdw.default_server",
		.summary = "Sets the foreign server on which CREATE TABLE creates lake tables.",
		.detail = "An empty string means the database's only lakefdw server.",
		.string_value = &lake_default_server
	},
	{
		.name = "lakefdw.deletion_delay",
		.summary = "Sets how long files stay in the deletion queue before they are deleted.",
		.detail = "Backups and standbys that are older than this may refer to deleted files.",
		.int_value = &lake_deletion_delay_s,
		.max = INT_MAX,
		.flags = GUC_UNIT_S,
		.superuser_only = true
	},
	{
		.name = "lakefdw.enable_vectorized",
		.summary = "Enables the planner's use of vectorized joins and aggregation.",
		.bool_value = &lake_enable_vectorized,
		.flags = GUC_EXPLAIN
	},
	{
		.name = "lakefdw.maintenance_lock_timeout",
		.summary = "Sets how long maintenance waits for other transactions before it is postponed.",
		.int_value = &lake_maintenance_lock_timeout_ms,
		.min = 1,
		.max = INT_MAX,
		.flags = GUC_UNIT_MS
	},
	{
		.name = "lakefdw.maintenance_max_workers",
		.summary = "Sets the maximum number of databases that are maintained at the same time.",
		.int_value = &lake_maintenance_max_workers,
		.max = 1024,
		.server_wide = true
	},
	{
		.name = "lakefdw.maintenance_naptime",
		.summary = "Sets the time between runs of the maintenance worker in a database.",
		.int_value = &lake_maintenance_naptime_ms,
		.min = 100,
		.max = SECS_PER_DAY * 1000,
		.flags = GUC_UNIT_MS,
		.server_wide = true
	},
	{
		.name = "lakefdw.max_file_memory",
		.summary = "Sets the maximum memory that a statement can use for the contents of lake files, in each process.",
		.detail = "Memory that work_mem, lakefdw.write_memory or another setting limits does not count.",
		.int_value = &memory_budget_kb,
		.min = 16384,
		.max = MAX_KILOBYTES,
		.flags = GUC_UNIT_KB,
		.superuser_only = true
	},
	{
		.name = "lakefdw.max_recalled_rows",
		.summary = "Sets the maximum number of cold rows that a statement can move back to their table.",
		.int_value = &lake_max_recalled_rows,
		.max = INT_MAX
	},
	{
		.name = "lakefdw.metadata_deletion_delay",
		.summary = "Sets how long redundant metadata files stay in the deletion queue.",
		.detail = "A backup that is older than this may be unreadable until it is claimed.",
		.int_value = &lake_metadata_deletion_delay_s,
		.max = INT_MAX,
		.flags = GUC_UNIT_S,
		.superuser_only = true
	},
	{
		.name = "lakefdw.mirror_interval",
		.summary = "Sets the time between refreshes of mirrors by the background worker.",
		.detail = "Zero turns them off.",
		.int_value = &lake_mirror_interval_ms,
		.max = SECS_PER_DAY * 1000,
		.flags = GUC_UNIT_MS,
		.superuser_only = true
	},
	{
		.name = "lakefdw.truncate_nanoseconds",
		.summary = "Truncates nanosecond timestamps to microseconds when reading them.",
		.detail = "When off, a value with a fraction of a microsecond is an error.",
		.bool_value = &lake_truncate_nanoseconds
	},
	{
		.name = "lakefdw.use_mirrors",
		.summary = "Lets queries on a mirrored table read its mirror when that is cheaper.",
		.bool_value = &lake_use_mirrors,
		.assign_bool = assign_use_mirrors,
		.flags = GUC_EXPLAIN
	},
	{
		.name = "lakefdw.wap_id",
		.summary = "Sets the write-audit-publish ID under which writes to lake tables are staged.",
		.detail = "This applies to tables whose property write.wap.enabled is true. Staged changes become visible when lake.publish_changes() is called.",
		.string_value = &lake_wap_id
	},
	{
		.name = "lakefdw.write_lock",
		.summary = "Sets what a transaction locks before it writes to a lake table.",
		.detail = "With key, it locks the rows of tables that have a primary key. With table, it locks every table. Sessions of this database wait for each other; other engines do not.",
		.int_value = &lake_write_lock,
		.choices = write_lock_choices
	},
	{
		.name = "lakefdw.write_memory",
		.summary = "Sets the maximum memory used to buffer rows written to lake tables.",
		.detail = "Beyond this limit, rows are written to files before the commit.",
		.int_value = &lake_write_memory_kb,
		.min = 1024,
		.max = MAX_KILOBYTES,
		.flags = GUC_UNIT_KB
	},
};

void
guc_define(void)
{
	for (size_t i = 0; i < lengthof(settings); i++)
	{
		const LakeSetting *s = &settings[i];
		GucContext	context = s->server_wide ? PGC_SIGHUP :
			s->superuser_only ? PGC_SUSET : PGC_USERSET;

		if (s->bool_value != NULL)
			DefineCustomBoolVariable(s->name, s->summary, s->detail,
									 s->bool_value, *s->bool_value,
									 context, s->flags,
									 NULL, s->assign_bool, NULL);
		else if (s->string_value != NULL)
			DefineCustomStringVariable(s->name, s->summary, s->detail,
									   s->string_value, *s->string_value,
									   context, s->flags,
									   s->check_string, s->assign_string, NULL);
		else if (s->choices != NULL)
			DefineCustomEnumVariable(s->name, s->summary, s->detail,
									 s->int_value, *s->int_value, s->choices,
									 context, s->flags,
									 NULL, NULL, NULL);
		else
			DefineCustomIntVariable(s->name, s->summary, s->detail,
									s->int_value, *s->int_value, s->min, s->max,
									context, s->flags,
									NULL, NULL, NULL);
	}
	MarkGUCPrefixReserved("lakefdw");
}
