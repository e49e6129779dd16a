/*
 * Naming columns after the fields of files, and matching the two.
 */
#include "postgres.h"

#include "catalog/heap.h"
#include "mb/pg_wchar.h"
#include "parser/scansup.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/csv_json/column_names.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

char	  **
column_names_choose(char *const *fields, int count)
{
	char	  **names;
	BytesMap	taken;

	if (count > MaxHeapAttributeNumber)
		ereport(ERROR,
				errcode(ERRCODE_TOO_MANY_COLUMNS),
				errmsg("files can have at most %d columns", MaxHeapAttributeNumber));
	names = palloc_array(char *, count);
	bytes_map_init(&taken, lake_current_arena());
	for (int i = 0; i < count; i++)
	{
		const char *stem = fields[i] == NULL || fields[i][0] == '\0' ?
			psprintf("column%d", i + 1) : fields[i];
		int			len = strlen(stem);

		names[i] = len < NAMEDATALEN ?
			pstrdup(stem) : downcase_truncate_identifier(stem, len, false);
		for (int n = i + 1; bytes_map_find(&taken, text_as_bytes(names[i])) != NULL ||
			 SystemAttributeByName(names[i]) != NULL; n++)
			names[i] = psprintf("%.*s_%d",
								pg_mbcliplen(stem, len, NAMEDATALEN - sizeof "_9999"), stem, n);
		bytes_map_add(&taken, text_as_bytes(names[i]), names[i]);
	}
	return names;
}

const char *
column_names_original(const char *name)
{
	const char *suffix = strchr(name, '_');
	const char *stem;

	if (suffix == NULL || suffix[1] == '\0' || suffix[1 + strspn(suffix + 1, "0123456789")] != '\0')
		return name;
	stem = pnstrdup(name, suffix - name);
	return SystemAttributeByName(stem) != NULL ? stem : name;
}

/* Returns the index of the only field that resembles a column's name, or -1.  Skips NULLs. */
static int
find_similar(const char *column, const char *const *fields, int count)
{
	const char *name = column_names_original(column);
	int			found = -1;

	for (int i = 0; i < count; i++)
	{
		if (fields[i] == NULL || pg_strcasecmp(name, fields[i]) != 0)
			continue;
		if (found >= 0)
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_COLUMN),
					errmsg("column \"%s\" could refer to \"%s\" or \"%s\"",
						   column, fields[found], fields[i]));
		found = i;
	}
	return found;
}

int *
column_names_match(char *const *columns, int column_count, char *const *fields, int field_count)
{
	int		   *positions = palloc_array(int, column_count);
	const char **remaining = palloc_array(const char *, field_count);

	for (int j = 0; j < field_count; j++)
		remaining[j] = column_names_original(fields[j]);
	for (int i = 0; i < column_count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		positions[i] = -1;
		for (int j = 0; j < field_count && positions[i] < 0; j++)
		{
			if (remaining[j] != NULL && strcmp(columns[i], fields[j]) == 0)
				remaining[positions[i] = j] = NULL;
		}
	}
	for (int i = 0; i < column_count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (positions[i] < 0 &&
			(positions[i] = find_similar(columns[i], remaining, field_count)) >= 0)
			remaining[positions[i]] = NULL;
	}
	pfree(remaining);
	return positions;
}

void
column_names_warn_unmatched(const char *column)
{
	ereport(WARNING,
			errmsg("column \"%s\" is null for files whose header lacks it", column),
			errdetail("The header has other columns, which are not loaded."),
			errhint("To match columns by position, set header to false and skip to 1."));
}
