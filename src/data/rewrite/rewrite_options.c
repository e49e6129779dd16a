/*
 * Parsing and validating the options of compaction.
 *
 * Each option is removed from a copy of the settings when it is read, so any
 * that remain are unknown.
 */
#include <stdlib.h>

#include "base/text.h"
#include "data/rewrite/rewrite_options.h"

static const char *
take_text(Properties *unread, const char *key)
{
	const char *value = properties_get(unread, key);

	if (value == NULL)
		return NULL;
	value = lake_strdup(unread->arena, value);
	properties_set(unread, key, NULL);
	return value;
}

static int64_t
take_int(Properties *unread, const char *key, int64_t min, int64_t fallback)
{
	const char *value = take_text(unread, key);
	int64_t		number;

	if (value == NULL)
		return fallback;
	if (!text_to_int64(value, &number) || number < min)
		lake_throw(LAKE_ERROR_INVALID, "option \"%s\" must be an integer of at least %lld",
				   key, (long long) min);
	return number;
}

static bool
take_bool(Properties *unread, const char *key, bool fallback)
{
	const char *value = take_text(unread, key);

	if (value == NULL)
		return fallback;
	if (text_equal_ignore_case(value, "true"))
		return true;
	if (!text_equal_ignore_case(value, "false"))
		lake_throw(LAKE_ERROR_INVALID, "option \"%s\" must be true or false", key);
	return false;
}

static double
take_ratio(Properties *unread, const char *key, double fallback)
{
	const char *value = take_text(unread, key);
	char	   *end;
	double		ratio;

	if (value == NULL)
		return fallback;
	ratio = strtod(value, &end);
	if (*end != '\0' || !(ratio > 0 && ratio <= 1))
		lake_throw(LAKE_ERROR_INVALID,
				   "option \"%s\" must be greater than 0 and at most 1", key);
	return ratio;
}

static RewriteOrder
take_order(Properties *unread, const char *key)
{
	static const char *const names[] = {
		"none", "bytes-asc", "bytes-desc", "files-asc", "files-desc"
	};
	const char *value = take_text(unread, key);

	if (value == NULL)
		return REWRITE_ORDER_NONE;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
	{
		if (text_equal_ignore_case(value, names[i]))
			return (RewriteOrder) i;
	}
	lake_throw_hint(LAKE_ERROR_INVALID,
					"Valid values are none, bytes-asc, bytes-desc, files-asc, and files-desc.",
					"invalid value for option \"%s\": \"%s\"", key, value);
}

static void
take_sizes(Properties *unread, uint64_t table_target, RewriteOptions *options)
{
	int64_t		target = take_int(unread, "target-file-size-bytes", 1,
								  (int64_t) table_target);

	options->target_bytes = target;
	options->min_bytes = take_int(unread, "min-file-size-bytes", 0, target / 4 * 3);
	options->max_bytes = take_int(unread, "max-file-size-bytes", 1,
								  target > INT64_MAX / 2 ? INT64_MAX :
								  2 * target - target / 5);
	if (options->min_bytes >= target)
		lake_throw(LAKE_ERROR_INVALID,
				   "option \"min-file-size-bytes\" must be less than the target file size (%lld)",
				   (long long) target);
	if (options->max_bytes <= target && options->max_bytes < INT64_MAX)
		lake_throw(LAKE_ERROR_INVALID,
				   "option \"max-file-size-bytes\" must be greater than the target file size (%lld)",
				   (long long) target);
}

static void
take_data_options(Properties *unread, const WriteOptions *write, RewriteOptions *options)
{
	options->max_group_bytes = take_int(unread, "max-file-group-size-bytes", 1,
										INT64_C(100) << 30);
	options->max_group_files = take_int(unread, "max-file-group-input-files", 1, INT64_MAX);
	options->max_files = take_int(unread, "max-files-to-rewrite", 1, INT64_MAX);
	options->delete_file_threshold = take_int(unread, "delete-file-threshold", 0, INT32_MAX);
	options->delete_ratio_threshold = take_ratio(unread, "delete-ratio-threshold", 0.3);
	options->uses_starting_sequence = take_bool(unread, "use-starting-sequence-number", true);
	if (take_int(unread, "output-spec-id", 0, write->spec->id) != write->spec->id)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "option \"output-spec-id\" must be the table's current partition spec (%d)",
				   write->spec->id);
}

RewriteOptions
rewrite_options_parse(LakeArena *arena, RewriteKind kind, const WriteOptions *write,
					  const Properties *settings)
{
	Properties *unread = properties_copy(arena, settings);
	RewriteOptions options = {
		.kind = kind,
		.max_files = INT64_MAX,
		.max_replan_bytes = INT64_MAX
	};

	take_sizes(unread, kind == REWRITE_DATA ? write->target_file_bytes :
			   write->target_delete_bytes, &options);
	options.min_input_files = take_int(unread, "min-input-files", 1, 5);
	options.rewrite_all = take_bool(unread, "rewrite-all", false);
	options.order = take_order(unread, "rewrite-job-order");
	options.removes_dangling = take_bool(unread, "remove-dangling-deletes", true);
	if (kind == REWRITE_DATA)
		take_data_options(unread, write, &options);

	/* Groups are rewritten one at a time, which satisfies any maximum. */
	(void) take_int(unread, "max-concurrent-file-group-rewrites", 1, 1);
	if (take_bool(unread, "partial-progress.enabled", false))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Use CALL lake.maintain(), which commits each partition separately.",
						"option \"partial-progress.enabled\" is not supported");
	if (unread->count > 0 && strchr(unread->items[0].key, '_') != NULL)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Option names are written with hyphens, not underscores.",
						"unrecognized option \"%s\"", unread->items[0].key);
	if (unread->count > 0)
		lake_throw(LAKE_ERROR_INVALID, "unrecognized option \"%s\"", unread->items[0].key);
	return options;
}
