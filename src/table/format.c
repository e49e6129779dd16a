/*
 * Checks that apply to every table format.
 */
#include "table/changes.h"
#include "table/format.h"

void
format_require(const TableFormat *format, bool is_supported, const char *feature)
{
	if (!is_supported)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "table format \"%s\" does not support %s", format->name,
				   feature);
}

void
format_require_writable(const TableFormat *format)
{
	format_require(format, format->commit_build != NULL, "writing");
}

const char *
write_options_conflict(LakeArena *arena, const WriteOptions *options,
					   const LakeTable *table, bool as_files)
{
	if (options->format_version == table->format_version ||
		(as_files && options->format_version < table->format_version))
		return NULL;
	return lake_printf(arena,
					   "Rows were written for format version %d, but the table now has version %d.",
					   options->format_version, table->format_version);
}
