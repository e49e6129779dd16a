/*
 * Settings: one table of them.
 */
#include "postgres.h"

#include <limits.h>

#include "datatype/timestamp.h"
#include "utils/guc.h"

#include "pg/config/guc.h"

bool		lake_truncate_nanoseconds = false;
bool		lake_write_lock = false;
int			lake_write_memory_kb = 262144;
int			lake_commit_timeout_ms = 0;
int			lake_deletion_delay_s = 3 * SECS_PER_DAY;
int			lake_min_expire_age_s = 3600;
char	   *lake_as_of = "";
char	   *lake_branch = "";
char	   *lake_wap_id = "";

typedef struct LakeSetting
{
	const char *name;
	const char *summary;
	const char *detail;
	bool	   *bool_value;		/* exactly one of the three is set */
	int		   *int_value;
	char	  **string_value;
	int			min;
	int			max;
	int			flags;
	bool		is_superusers;
} LakeSetting;

static const LakeSetting settings[] = {
	{
		/*
		 * Any text is accepted: a check hook's refusal of what was set before
		 * the library was loaded would leave the default, today's data.
		 */
		.name = "lakefdw.as_of",
		.summary = "Sets the time whose versions of lake tables are read.",
		.detail = "A timestamptz literal or milliseconds since 1970; empty: the newest. lake.at() and options of a table go before it.",
		.string_value = &lake_as_of
	},
	{
		.name = "lakefdw.branch",
		.summary = "Sets the branch of lake tables that is read and written.",
		.detail = "Empty: main. lake.at() and options of a table go before it. The branch must exist.",
		.string_value = &lake_branch
	},
	{
		.name = "lakefdw.commit_timeout",
		.summary = "Sets how long a commit may take to write metadata and to wait for others.",
		.detail = "statement_timeout does not cover commits. 0: as long as the table's properties allow.",
		.int_value = &lake_commit_timeout_ms,
		.max = INT_MAX,
		.flags = GUC_UNIT_MS
	},
	{
		.name = "lakefdw.deletion_delay",
		.summary = "Sets how long files stay in the deletion queue before they are deleted.",
		.detail = "Backups and standbys that are older than this may refer to deleted files.",
		.int_value = &lake_deletion_delay_s,
		.max = INT_MAX,
		.flags = GUC_UNIT_S,
		.is_superusers = true
	},
	{
		.name = "lakefdw.min_expire_age",
		.summary = "Sets the age from which snapshots are everybody's to expire who owns the table.",
		.detail = "Younger ones may be in use by other engines, and take the privileges of the server's owner.",
		.int_value = &lake_min_expire_age_s,
		.max = INT_MAX,
		.flags = GUC_UNIT_S,
		.is_superusers = true
	},
	{
		.name = "lakefdw.truncate_nanoseconds",
		.summary = "Reads nanosecond timestamps as microseconds, dropping the rest.",
		.detail = "When off, a value with a fraction of a microsecond is an error.",
		.bool_value = &lake_truncate_nanoseconds
	},
	{
		.name = "lakefdw.wap_id",
		.summary = "Stages what is written to lake tables for an audit, under this id.",
		.detail = "For tables whose property write.wap.enabled is true: nobody reads the rows before lake.publish_changes().",
		.string_value = &lake_wap_id
	},
	{
		.name = "lakefdw.write_lock",
		.summary = "Locks a lake table at the first statement of a transaction that writes to it.",
		.detail = "For tables whose writers collide often. Sessions of this database wait for each other; other engines do not.",
		.bool_value = &lake_write_lock
	},
	{
		.name = "lakefdw.write_memory",
		.summary = "Sets the memory for rows of lake tables that are not in files yet.",
		.detail = "Statements that add more rows write files before the commit.",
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
		GucContext	context = s->is_superusers ? PGC_SUSET : PGC_USERSET;

		if (s->bool_value != NULL)
			DefineCustomBoolVariable(s->name, s->summary, s->detail,
									 s->bool_value, *s->bool_value,
									 context, s->flags,
									 NULL, NULL, NULL);
		else if (s->string_value != NULL)
			DefineCustomStringVariable(s->name, s->summary, s->detail,
									   s->string_value, *s->string_value,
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
