/*
 * Pictures of a table's history: which lines lead where, what is said of a
 * snapshot, and metadata that is wrong or means harm.
 */
#include <stdlib.h>

#include "base/bytes.h"
#include "base/text.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/table_history.h"
#include "table/format.h"
#include "table/history_lanes.h"
#include "table/history_tree.h"
#include "encode.h"
#include "memory_store.h"
#include "unit.h"

#define LOCATION "/lake/t/metadata/v1.metadata.json"

#define TABLE "\"format-version\":1,\"location\":\"/lake/t\"," \
	"\"last-updated-ms\":9000,\"last-column-id\":1,\"schema\":" \
	"{\"type\":\"struct\",\"fields\":[{\"id\":1,\"name\":\"a\"," \
	"\"required\":true,\"type\":\"long\"}]},\"partition-spec\":[]"

/* a snapshot at a time, of a parent, with more members */
#define ROOT(id, time, summary) "{\"snapshot-id\":" #id ",\"timestamp-ms\":" \
	#time ",\"manifest-list\":\"l\",\"summary\":{" summary "}}"
#define CHILD(id, parent, time, summary) "{\"snapshot-id\":" #id \
	",\"parent-snapshot-id\":" #parent ",\"timestamp-ms\":" #time \
	",\"manifest-list\":\"l\",\"summary\":{" summary "}}"
#define APPEND(rows) "\"operation\":\"append\",\"added-records\":\"" #rows "\""
#define REF(name, id, type) "\"" name "\":{\"snapshot-id\":" #id \
	",\"type\":\"" type "\"}"
#define LOGGED(id, time) "{\"snapshot-id\":" #id ",\"timestamp-ms\":" #time "}"

static const LakeTable *
open_table(LakeArena *arena, const char *members)
{
	MemoryStore *memory = memory_store_create(arena);
	char	   *text = lake_printf(arena, "{" TABLE ",%s}", members);

	memory_store_put(memory, LOCATION,
					 (LakeBytes) {(const uint8_t *) text, strlen(text)});
	return format_open_file(&iceberg_format, arena, &memory->store, LOCATION);
}

/* before the space is the date, which is not said twice */
static const char *
time_text(LakeArena *arena, int64_t milliseconds)
{
	return lake_printf(arena, "%s %lld", milliseconds < 100 ? "day" : "night",
					   (long long) milliseconds);
}

static void
put_line(void *arg, const char *line)
{
	buffer_append_text(arg, line);
	buffer_append_byte(arg, '\n');
}

static const char *
draw(LakeArena *arena, const LakeTable *table, HistoryFormat format,
	 size_t limit, bool is_ascii)
{
	LakeBuffer	out;
	HistoryGraphOptions picture = {
		.format = format,
		.limit = limit,
		.is_ascii = is_ascii,
		.time_text = time_text,
		.put_line = put_line,
		.arg = &out
	};

	buffer_init(&out, arena);
	history_draw(arena, table, NULL, &picture);
	buffer_append_byte(&out, '\0');
	return (const char *) out.data;
}

static const char *
draw_text(LakeArena *arena, const char *members)
{
	return draw(arena, open_table(arena, members), HISTORY_TEXT, SIZE_MAX,
				false);
}

/* ---- lanes ---- */

static void
branches_join_at_their_parent(LakeArena *arena)
{
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":4,\"snapshots\":["
						   ROOT(1, 1, APPEND(10)) ","
						   CHILD(2, 1, 2, APPEND(20)) ","
						   CHILD(3, 1, 3, APPEND(30)) ","
						   CHILD(4, 2, 4, APPEND(4000)) "],\"refs\":{"
						   REF("v1", 1, "tag") "," REF("audit", 3, "branch") ","
						   REF("main", 4, "branch") "}"),
				 "*    day 4  4                    append  +4000   (main)\n"
				 "| *  day 3  3                    append    +30   (audit)\n"
				 "* |  day 2  2                    append    +20\n"
				 "|/\n"
				 "*    day 1  1                    append    +10   (tag: v1)\n");
}

static void
the_first_lane_is_main_s_whatever_is_newer(LakeArena *arena)
{
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":1,\"snapshots\":["
						   ROOT(1, 1, "") ","
						   CHILD(2, 1, 2, "\"wap.id\":\"w\"") ","
						   CHILD(3, 1, 3, "\"wap.id\":\"two words\"") "]"),
				 "  o  day 3  3                    overwrite  +? -?  "
				 "[staged as \"two words\"]\n"
				 " /\n"
				 "| o  day 2  2                    overwrite  +? -?  "
				 "[staged as w]\n"
				 "|/\n"
				 "*    day 1  1                    ?          +? -?  (main)\n");
}

static void
lanes_cross_others_on_their_way(LakeArena *arena)
{
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":3,\"snapshots\":["
						   ROOT(1, 1, APPEND(0)) ","
						   CHILD(2, 1, 2, APPEND(0)) ","
						   CHILD(3, 2, 5, APPEND(0)) ","
						   CHILD(4, 1, 6, APPEND(0)) ","
						   CHILD(5, 2, 4, APPEND(0)) "],\"refs\":{"
						   REF("a", 4, "branch") "," REF("b", 5, "branch") ","
						   REF("main", 3, "branch") "}"),
				 "  *    day 6  4                    append     (a)\n"
				 "* |    day 5  3                    append     (main)\n"
				 "| | *  day 4  5                    append     (b)\n"
				 "|_|/\n"
				 "* |    day 2  2                    append\n"
				 "|/\n"
				 "*      day 1  1                    append\n");
}

/* ---- lanes of random histories, followed as a reader's eye does ---- */

#define RANDOM_MAX	60

/* of snapshots that no lane was left for: words say what they follow */
#define LAST_COLUMN	24

/* a picture taken apart: for each line its lanes and its snapshot, -1 for none */
typedef struct Picture
{
	int			count;
	const char *lanes[2 * RANDOM_MAX + 1];
	int			ids[2 * RANDOM_MAX + 1];
	int			follows[2 * RANDOM_MAX + 1];	/* in words */
} Picture;

static void
take_apart(LakeArena *arena, const char *text, Picture *picture)
{
	picture->count = 0;
	while (*text != '\0')
	{
		const char *end = strchr(text, '\n');
		char	   *line = lake_strndup(arena, text, (size_t) (end - text));
		char	   *day = strstr(line, "  day ");
		int			i = picture->count++;

		picture->ids[i] = -1;
		picture->follows[i] = strstr(line, "[follows ") == NULL ? -1 :
			atoi(strstr(line, "[follows ") + 9);
		if (day != NULL)
		{
			picture->ids[i] = atoi(strchr(day + 6, ' '));
			*day = '\0';
		}
		picture->lanes[i] = line;
		text = end + 1;
	}
}

static char
lane_at(const Picture *picture, int line, int column)
{
	return line < picture->count && column >= 0 &&
		column < (int) strlen(picture->lanes[line]) ?
		picture->lanes[line][column] : ' ';
}

/* which snapshot the lane below a line's mark leads to; -1: it ends */
static int
follow(const Picture *picture, int line)
{
	int			column = (int) strcspn(picture->lanes[line], "*ox");

	if (column == LAST_COLUMN)
		return -1;
	for (line++; line < picture->count; line++)
	{
		if (picture->ids[line] >= 0)
		{
			if (strchr("*ox", lane_at(picture, line, column)) != NULL)
				return picture->ids[line];
		}
		else if (lane_at(picture, line, column - 1) == '/')
		{
			column -= 2;
			while (lane_at(picture, line, column - 1) == '_')
				column -= 2;
			continue;
		}
		if (lane_at(picture, line, column) != '|')
			return -1;
	}
	return -1;
}

static void
check_random_history(LakeArena *arena, uint64_t *random)
{
	int			count = 1 + (int) (encode_random(random) % RANDOM_MAX);
	int			reach = 1 + (int) (encode_random(random) % 30);
	int			parents[RANDOM_MAX + 1];
	LakeBuffer	members;
	Picture		picture;
	int			seen = 0;

	buffer_init(&members, arena);
	buffer_printf(&members, "\"current-snapshot-id\":%d,\"snapshots\":[",
				  1 + (int) (encode_random(random) % (unsigned) count));
	for (int id = 1; id <= count; id++)
	{
		/* some have none, or one that has expired */
		parents[id] = id - 1 - (int) (encode_random(random) % (unsigned) reach);
		buffer_printf(&members, "%s{\"snapshot-id\":%d,\"timestamp-ms\":%d,"
					  "\"parent-snapshot-id\":%d,\"manifest-list\":\"l\"}",
					  id == 1 ? "" : ",", id,
					  (int) (encode_random(random) % 40),
					  parents[id] == 0 ? -1 : parents[id]);
	}
	buffer_append(&members, "]", 2);
	take_apart(arena, draw_text(arena, (const char *) members.data), &picture);
	for (int i = 0; i < picture.count; i++)
	{
		int			id = picture.ids[i];

		if (id < 0)
			continue;
		seen++;
		CHECK_INT(picture.follows[i] > 0 ? picture.follows[i] :
				  follow(&picture, i), parents[id] <= 0 ? -1 : parents[id]);
	}
	CHECK_INT(seen, count);
}

static void
lanes_lead_to_parents(LakeArena *arena)
{
	uint64_t	random = 88172645463325252u;

	for (int i = 0; i < 2000 && !unit_failed; i++)
	{
		LakeArena  *each = lake_arena_create(arena, "history");

		check_random_history(each, &random);
		lake_arena_destroy(each);
	}
}

/* ---- order ---- */

static void
clocks_never_put_a_parent_first(LakeArena *arena)
{
	/* 3 is from the future, 5 from the past */
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":5,\"snapshots\":["
						   ROOT(1, 10, APPEND(0)) ","
						   CHILD(2, 1, 10, APPEND(0)) ","
						   CHILD(3, 2, 99, APPEND(0)) ","
						   CHILD(4, 2, 50, APPEND(0)) ","
						   CHILD(5, 3, 2, APPEND(0)) "]"),
				 "*    day 2   5                    append     (main)\n"
				 "*    day 99  3                    append\n"
				 "| x  day 50  4                    append     [no ref]\n"
				 "|/\n"
				 "*    day 10  2                    append\n"
				 "*    day 10  1                    append\n");
}

static void
parents_that_are_gone_end_a_line(LakeArena *arena)
{
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":4,\"snapshots\":["
						   CHILD(3, 2, 3, APPEND(0)) ","
						   CHILD(4, 3, 4, APPEND(0)) "]"),
				 "*  day 4  4                    append     (main)\n"
				 "*  day 3  3                    append     [parent expired]\n");
	/* 1 follows 3, which follows 2, which follows 1; 9 follows itself */
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":3,\"snapshots\":["
						   CHILD(1, 3, 1, APPEND(0)) ","
						   CHILD(2, 1, 2, APPEND(0)) ","
						   CHILD(3, 2, 3, APPEND(0)) ","
						   CHILD(9, 9, 9, APPEND(0)) "]"),
				 "  x    day 9  9                    append     "
				 "[no ref, circular parents]\n"
				 "    x  day 1  1                    append     [no ref]\n"
				 " __/\n"
				 "*      day 3  3                    append     (main)\n"
				 "*      day 2  2                    append     "
				 "[circular parents]\n");
}

static void
the_newest_are_shown_and_the_rest_counted(LakeArena *arena)
{
	const LakeTable *table =
		open_table(arena, "\"current-snapshot-id\":3,\"snapshots\":["
			   ROOT(1, 1, APPEND(1)) "," CHILD(2, 1, 2, APPEND(1)) ","
			   CHILD(3, 2, 3, APPEND(1)) "," CHILD(4, 1, 4, APPEND(1))
			   "],\"refs\":{" REF("v1", 1, "tag") "," REF("main", 3, "branch")
			   "}");

	CHECK_STRING(draw(arena, table, HISTORY_TEXT, 2, false),
				 "  x  day 4  4                    append  +1   [no ref]\n"
				 "* |  day 3  3                    append  +1   (main)\n"
				 ": :  2 older snapshots (tag: v1)\n");
	CHECK_STRING(draw(arena, table, HISTORY_TEXT, 0, false),
				 "  4 older snapshots (main, tag: v1)\n");
	CHECK_STRING(draw(arena, table, HISTORY_DOT, 1, false),
				 "digraph history {\n"
				 "  rankdir=BT;\n"
				 "  node [shape=box, fontname=\"sans-serif\", fontsize=10];\n"
				 "  s0 [style=dashed, label=\"day 4\\n4\\nappend +1\\nno ref\"];\n"
				 "  older -> s0;\n"
				 "  older [label=\"3 older snapshots (main, tag: v1)\"];\n"
				 "}\n");
}

static void
a_table_without_snapshots_is_an_empty_picture(LakeArena *arena)
{
	const LakeTable *table = open_table(arena, "\"snapshots\":[]");

	CHECK_STRING(draw(arena, table, HISTORY_TEXT, SIZE_MAX, false), "");
	CHECK_STRING(draw(arena, table, HISTORY_MERMAID, SIZE_MAX, false),
				 "flowchart BT\n"
				 "  classDef gone stroke-dasharray:4 4\n");
}

/* ---- what has become of a snapshot ---- */

static void
rolled_back_ones_say_when(LakeArena *arena)
{
	/* 2 and 3 were undone, then 4; 5 repeats 2 */
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":5,\"snapshots\":["
						   ROOT(1, 1, APPEND(0)) ","
						   CHILD(2, 1, 2, APPEND(0)) ","
						   CHILD(3, 2, 3, APPEND(0)) ","
						   CHILD(4, 1, 5, APPEND(0)) ","
						   CHILD(5, 1, 7, APPEND(0)
								 ",\"source-snapshot-id\":\"2\"")
						   "],\"snapshot-log\":["
						   LOGGED(1, 1) "," LOGGED(2, 2) "," LOGGED(3, 3) ","
						   LOGGED(1, 100) "," LOGGED(4, 101) "," LOGGED(1, 102) ","
						   LOGGED(5, 103) "]"),
				 "*    day 7  5                    append     "
				 "(main) [pick of 2]\n"
				 "| x  day 5  4                    append     "
				 "[rolled back night 102]\n"
				 "|/\n"
				 "| x  day 3  3                    append     "
				 "[rolled back night 100]\n"
				 "| x  day 2  2                    append     "
				 "[rolled back, picked]\n"
				 "|/\n"
				 "*    day 1  1                    append\n");
}

static void
what_a_branch_has_is_not_gone(LakeArena *arena)
{
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":1,\"snapshots\":["
						   ROOT(1, 1, APPEND(0)) ","
						   CHILD(2, 1, 2, APPEND(0)) "],\"snapshot-log\":["
						   LOGGED(1, 1) "," LOGGED(2, 2) "," LOGGED(1, 3)
						   "],\"refs\":{" REF("main", 1, "branch") ","
						   REF("fix", 2, "branch") "}"),
				 "  *  day 2  2                    append     "
				 "(fix) [rolled back 3]\n"
				 " /\n"
				 "*    day 1  1                    append     (main)\n");
}

static void
a_table_that_was_made_anew_replaces_the_old_one(LakeArena *arena)
{
	/* with a log, and with one that begins anew as well */
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":3,\"snapshots\":["
						   ROOT(1, 1, APPEND(0)) "," ROOT(2, 2, APPEND(0)) ","
						   ROOT(3, 3, APPEND(0)) "],\"snapshot-log\":["
						   LOGGED(2, 2) "," LOGGED(3, 3) "]"),
				 "*      day 3  3                    append     (main)\n"
				 "  x    day 2  2                    append     "
				 "[replaced 3]\n"
				 "    x  day 1  1                    append     [replaced]\n");
}

static void
published_ones_name_their_audit(LakeArena *arena)
{
	CHECK_STRING(draw_text(arena, "\"current-snapshot-id\":3,\"snapshots\":["
						   ROOT(1, 1, APPEND(0)) ","
						   CHILD(2, 1, 2, APPEND(0) ",\"wap.id\":\"w\"") ","
						   CHILD(3, 1, 3, APPEND(0)
								 ",\"source-snapshot-id\":\"2\","
								 "\"published-wap-id\":\"w\"") "]"),
				 "*    day 3  3                    append     "
				 "(main) [published w]\n"
				 "| o  day 2  2                    append     "
				 "[staged as w, picked]\n"
				 "|/\n"
				 "*    day 1  1                    append\n");
}

/* ---- summaries ---- */

static void
check_counts(LakeArena *arena, const char *summary, int64_t files_added,
			 int64_t files_removed, int64_t rows_added, int64_t rows_removed)
{
	const char *snapshot =
		lake_printf(arena, "\"snapshots\":[{\"snapshot-id\":1,"
				"\"timestamp-ms\":1,\"manifest-list\":\"l\","
				"\"summary\":{%s}}]", summary);
	SnapshotIterator *walk =
		iceberg_snapshot_iterator(arena, open_table(arena, snapshot));
	ChangeCounts counts;

	snapshot_count_changes(snapshot_iterator_next(walk, arena), &counts);
	CHECK_INT(counts.files_added, files_added);
	CHECK_INT(counts.files_removed, files_removed);
	CHECK_INT(counts.rows_added, rows_added);
	CHECK_INT(counts.rows_removed, rows_removed);
}

static void
changes_are_what_summaries_count(LakeArena *arena)
{
	check_counts(arena, APPEND(7) ",\"added-data-files\":\"2\"", 2, 0, 7, 0);
	/* copy-on-write */
	check_counts(arena, "\"operation\":\"overwrite\",\"added-data-files\":\"1\","
				 "\"deleted-data-files\":\"1\",\"added-records\":\"9\","
				 "\"deleted-records\":\"10\"", 1, 1, 9, 10);
	/* position deletes and vectors; the second replaces one of 3 rows */
	check_counts(arena, "\"operation\":\"delete\",\"added-delete-files\":\"1\","
				 "\"added-position-deletes\":\"3\"", 1, 0, 0, 3);
	check_counts(arena, "\"operation\":\"delete\",\"added-delete-files\":\"1\","
				 "\"removed-delete-files\":\"1\","
				 "\"added-position-deletes\":\"5\","
				 "\"removed-position-deletes\":\"3\"", 1, 1, 0, 2);
	/* a file goes of which 3 rows have gone before */
	check_counts(arena, "\"operation\":\"delete\",\"deleted-data-files\":\"1\","
				 "\"removed-delete-files\":\"1\",\"deleted-records\":\"10\","
				 "\"removed-position-deletes\":\"3\"", 0, 2, 0, 7);
	/* deletes that nothing was left of */
	check_counts(arena, "\"operation\":\"delete\",\"removed-delete-files\":\"1\","
				 "\"removed-position-deletes\":\"3\"", 0, 1, 0, 0);
	/* a key deletes any number of rows */
	check_counts(arena, APPEND(4) ",\"added-delete-files\":\"1\","
				 "\"added-equality-deletes\":\"4\"", 1, 0, 4, COUNT_UNKNOWN);
	/* a compaction */
	check_counts(arena, "\"operation\":\"replace\",\"added-data-files\":\"1\","
				 "\"deleted-data-files\":\"8\",\"added-records\":\"90\","
				 "\"deleted-records\":\"90\"", 1, 8, 0, 0);
	/* nothing has changed, and who counts says so */
	check_counts(arena, "\"operation\":\"append\","
				 "\"changed-partition-count\":\"0\"", 0, 0, 0, 0);
}

static void
counts_that_are_none_are_unknown(LakeArena *arena)
{
	check_counts(arena, "\"operation\":\"append\"", COUNT_UNKNOWN, COUNT_UNKNOWN,
				 COUNT_UNKNOWN, COUNT_UNKNOWN);
	check_counts(arena, "\"added-records\":\"-5\",\"deleted-records\":"
				 "\"9223372036854775808\",\"added-data-files\":\"1e5\","
				 "\"deleted-data-files\":null", COUNT_UNKNOWN, COUNT_UNKNOWN,
				 COUNT_UNKNOWN, COUNT_UNKNOWN);
	check_counts(arena, "\"deleted-records\":\"9223372036854775807\","
				 "\"added-position-deletes\":\"1\","
				 "\"added-data-files\":\" 1\"", COUNT_UNKNOWN, 0, 0,
				 COUNT_UNKNOWN);
}

static void
authors_are_users_and_their_jobs(LakeArena *arena)
{
	static const struct
	{
		const char *summary;
		const char *author;
	}			authors[] = {
		{"\"lakefdw.user\":\"alice\",\"lakefdw.application-name\":\"psql\","
		"\"engine-name\":\"postgres-lakefdw\"", "alice via psql"},
		{"\"lakefdw.user\":\"alice\",\"engine-name\":\"postgres-lakefdw\"",
		"alice via postgres-lakefdw"},
		{"\"trino_user\":\"bob\",\"trino_query_id\":\"2026_1\"",
		"bob via trino 2026_1"},
		{"\"engine-name\":\"spark\",\"spark.app.id\":\"local-1\"",
		"spark local-1"},
		{"\"flink.job-id\":\"89aa\"", "flink 89aa"},
		{"\"lakefdw.user\":\"\",\"app-id\":\"x\"", "x"},
		{"\"lakefdw.user\":\"(main)\"", "\"(main)\""},
	};

	for (size_t i = 0; i < sizeof authors / sizeof authors[0]; i++)
	{
		const char *text =
			draw_text(arena, lake_printf(arena, "\"snapshots\":[%s%s}}]",
									 "{\"snapshot-id\":1,"
									 "\"timestamp-ms\":1,"
									 "\"manifest-list\":\"l\","
									 "\"summary\":{",
									 authors[i].summary));

		CHECK_STRING(text, lake_printf(arena, "x  day 1  1                    "
									   "overwrite  +? -?  [no ref] %s\n",
									   authors[i].author));
	}
}

/* ---- names that mean harm ---- */

static void
names_neither_end_lines_nor_labels(LakeArena *arena)
{
	const LakeTable *table =
		open_table(arena, "\"current-snapshot-id\":1,\"snapshots\":["
			   ROOT(1, 1, APPEND(0) ",\"lakefdw.user\":\"<b>&\\\\\"")
			   "],\"refs\":{"
			   REF("a\\n\\u001b[2J", 1, "branch") ","
			   REF("b\\\"]\\u202e", 1, "branch") ","
			   REF("\xc3\xa4", 1, "tag") "}");

	CHECK_STRING(draw(arena, table, HISTORY_TEXT, SIZE_MAX, false),
				 "*  day 1  1                    append     (main, "
				 "\"a\\x0a\\x1b[2J\", \"b\"\"]\\u{202e}\", 1 more) <b>&\\\n");
	CHECK_STRING(draw(arena, table, HISTORY_MERMAID, SIZE_MAX, false),
				 "flowchart BT\n"
				 "  classDef gone stroke-dasharray:4 4\n"
				 "  s0[\"day 1<br/>1<br/>append<br/>#60;b#62;#38;#92;\"]\n"
				 "  s0_refs([\"main, #34;a#92;x0a#92;x1b#91;2J#34;, "
				 "#34;b#34;#34;#93;#92;u#123;202e#125;#34;, 1 more\"])\n"
				 "  s0 -.- s0_refs\n");
	CHECK_STRING(draw(arena, table, HISTORY_DOT, SIZE_MAX, false),
				 "digraph history {\n"
				 "  rankdir=BT;\n"
				 "  node [shape=box, fontname=\"sans-serif\", fontsize=10];\n"
				 "  s0 [group=main, label=\"day 1\\n1\\nappend\\n"
				 "<b>&amp;\\\\\"];\n"
				 "  s0_refs [shape=ellipse, label=\"main, "
				 "\\\"a\\\\x0a\\\\x1b[2J\\\", "
				 "\\\"b\\\"\\\"]\\\\u{202e}\\\", 1 more\"];\n"
				 "  s0 -> s0_refs [style=dotted, dir=none];\n"
				 "}\n");
}

static void
names_are_cut_and_may_be_ascii(LakeArena *arena)
{
	const LakeTable *table =
		open_table(arena, "\"current-snapshot-id\":1,\"snapshots\":["
			   ROOT(1, 1, APPEND(0)) "],\"refs\":{"
			   REF("\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80", 1, "tag") ","
			   REF("12345678901234567890123456789012345678901", 1, "branch")
			   "}");

	CHECK_STRING(draw(arena, table, HISTORY_TEXT, SIZE_MAX, true),
				 "*  day 1  1                    append     (main, "
				 "1234567890123456789012345678901234567890..., 1 more)\n");
	table = open_table(arena, "\"current-snapshot-id\":1,\"snapshots\":["
					   ROOT(1, 1, APPEND(0)) "],\"refs\":{"
					   REF("\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80", 1, "tag") "}");
	CHECK_STRING(draw(arena, table, HISTORY_TEXT, SIZE_MAX, true),
				 "*  day 1  1                    append     (main, "
				 "tag: \\xe4\\u{20ac}\\u{1f600})\n");
}

/* any bytes, which need be no text, or escapes of any characters */
static void
append_random_text(LakeBuffer *out, uint64_t *random)
{
	bool		is_escaped = encode_random(random) % 2 == 0;

	for (unsigned i = (unsigned) (encode_random(random) % 60); i > 0; i--)
	{
		unsigned	code = 1 + (unsigned) (encode_random(random) %
										   (i % 2 == 0 ? 0xd7ff : 0xff));

		if (is_escaped)
			buffer_printf(out, "\\u%04x", code);
		else if ((uint8_t) code >= 0x20 && (uint8_t) code != '"' &&
				 (uint8_t) code != '\\')
			buffer_append_byte(out, (uint8_t) code);
	}
}

/* quotes open and close once in each line, whatever stands between them */
static void
check_lines(const char *text, HistoryFormat format)
{
	int			quotes = 0;

	for (const char *c = text; *c != '\0'; c++)
	{
		CHECK((uint8_t) *c >= 0x20 || *c == '\n');
		CHECK(*c != 0x7f);
		if (*c == '\n')
		{
			CHECK(format == HISTORY_TEXT || quotes % 2 == 0);
			quotes = 0;
		}
		else if (format == HISTORY_DOT && *c == '\\')
			c++;
		else if (*c == '"')
			quotes++;
	}
	CHECK(text_is_valid((LakeBytes) {(const uint8_t *) text, strlen(text)}));
}

static void
random_names_leave_lines_whole(LakeArena *arena)
{
	uint64_t	random = 88172645463325252u;

	for (int i = 0; i < 2000 && !unit_failed; i++)
	{
		LakeArena  *each = lake_arena_create(arena, "history");
		const LakeTable *table;
		LakeBuffer	members;

		buffer_init(&members, each);
		buffer_append_text(&members, "\"snapshots\":[{\"snapshot-id\":1,"
						   "\"timestamp-ms\":1,\"manifest-list\":\"l\","
						   "\"summary\":{\"operation\":\"");
		append_random_text(&members, &random);
		buffer_append_text(&members, "\",\"lakefdw.user\":\"");
		append_random_text(&members, &random);
		buffer_append_text(&members, "\",\"wap.id\":\"");
		append_random_text(&members, &random);
		buffer_append_text(&members, "\"}}],\"refs\":{\"");
		if (i % 2 == 0)
			append_random_text(&members, &random);
		buffer_append_text(&members, "\":{\"snapshot-id\":1,"
						   "\"type\":\"tag\"}}");
		buffer_append_byte(&members, '\0');
		table = open_table(each, (const char *) members.data);
		for (int format = HISTORY_TEXT; format <= HISTORY_DOT; format++)
			check_lines(draw(each, table, (HistoryFormat) format, SIZE_MAX,
							 i % 4 == 0), (HistoryFormat) format);
		lake_arena_destroy(each);
	}
}

static const UnitTest tests[] = {
	UNIT(branches_join_at_their_parent),
	UNIT(the_first_lane_is_main_s_whatever_is_newer),
	UNIT(lanes_cross_others_on_their_way),
	UNIT(lanes_lead_to_parents),
	UNIT(clocks_never_put_a_parent_first),
	UNIT(parents_that_are_gone_end_a_line),
	UNIT(the_newest_are_shown_and_the_rest_counted),
	UNIT(a_table_without_snapshots_is_an_empty_picture),
	UNIT(rolled_back_ones_say_when),
	UNIT(what_a_branch_has_is_not_gone),
	UNIT(a_table_that_was_made_anew_replaces_the_old_one),
	UNIT(published_ones_name_their_audit),
	UNIT(changes_are_what_summaries_count),
	UNIT(counts_that_are_none_are_unknown),
	UNIT(authors_are_users_and_their_jobs),
	UNIT(names_neither_end_lines_nor_labels),
	UNIT(names_are_cut_and_may_be_ascii),
	UNIT(random_names_leave_lines_whole),
};

UNIT_MAIN(tests)
