/*
 * A table's history as logs of version control print it: a line a snapshot, the
 * newest first, beside lanes that lead down to what each one follows.
 *
 * A snapshot follows one other at most, so lanes only ever join, to the left:
 * as soon as two of them lead to the same snapshot.  The leftmost is main's.  A
 * lane keeps its column as long as it lives, which makes each line's cost that
 * of the lanes that are open; there is a limit to those.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "io/store.h"
#include "table/format.h"
#include "table/history_diagram.h"
#include "table/history_label.h"
#include "table/history_lanes.h"
#include "table/history_tree.h"

/* snapshots for which none is left are shown beside them, without a line */
#define MAX_LANES	12

/*
 * What fits into a terminal of 120 columns, with psql's margins.  Authors get
 * what is left, but no less than so many characters.
 */
#define LINE_WIDTH	118
#define MIN_AUTHOR	12

/* the nodes are places in the tree; HISTORY_NONE: the lane is free */
typedef struct Lanes
{
	size_t		leads_to[MAX_LANES];
	int8_t	   *lane_of;		/* by place: which lane leads there; -1 none */
	int			ended;			/* in the line before, -1: none; what stands
								 * below it would look like its parent */
} Lanes;

/* a line of the picture */
typedef struct GraphLine
{
	size_t		place;			/* HISTORY_NONE: lanes alone; behind what is
								 * shown: the last line, of the rest */
	bool		is_apart;		/* no lane was left for the snapshot */
	char		lanes[2 * MAX_LANES + 2];
} GraphLine;

/* what the columns of the shown snapshots have in them */
typedef struct Columns
{
	int			lanes;
	int			time;
	int			operation;
	int			added;
	int			removed;
} Columns;

/* ---- lanes ---- */

/* the lanes as they run, cut behind the last one */
static void
draw_lanes(const Lanes *lanes, char *line)
{
	int			used = 0;

	for (int i = 0; i < MAX_LANES; i++)
	{
		bool		is_open = lanes->leads_to[i] != HISTORY_NONE;

		line[2 * i] = is_open ? '|' : ' ';
		line[2 * i + 1] = ' ';
		if (is_open)
			used = 2 * i + 1;
	}
	line[used] = '\0';
}

/* puts a mark into a line that may end before it */
static void
put_mark(char *line, int column, char mark)
{
	size_t		len = strlen(line);

	if (len <= (size_t) column)
	{
		memset(line + len, ' ', (size_t) column - len);
		line[column + 1] = '\0';
	}
	line[column] = mark;
}

/* '*' what some ref leads to, 'o' staged, 'x' the rest */
static char
node_mark(const HistoryNode *node)
{
	if ((node->marks & (HISTORY_IS_MAIN | HISTORY_IS_REFERENCED)) != 0)
		return '*';
	if ((node->marks & HISTORY_WAS_MAIN) == 0 &&
		node->details->wap_id != NULL)
		return 'o';
	return 'x';
}

/* the lane that a snapshot is on; MAX_LANES: there is none left */
static int
find_lane(const Lanes *lanes, const HistoryTree *tree, size_t place)
{
	int			lane = tree->main_head == HISTORY_NONE ? 0 : 1;

	if ((tree->nodes[place].marks & HISTORY_IS_MAIN) != 0)
		return 0;
	if (lanes->lane_of[place] >= 0)
		return lanes->lane_of[place];
	while (lane < MAX_LANES &&
		   (lanes->leads_to[lane] != HISTORY_NONE || lane == lanes->ended))
		lane++;
	return lane;
}

/* draws how the lane from goes over into another one to its left */
static void
draw_join(const Lanes *lanes, int from, int to, char *line)
{
	draw_lanes(lanes, line);
	put_mark(line, 2 * from, ' ');
	for (int column = 2 * to + 1; column < 2 * from - 1; column++)
	{
		if (line[column] == ' ')
			line[column] = '_';
	}
	line[2 * from - 1] = '/';
	for (size_t len = strlen(line); line[len - 1] == ' '; len--)
		line[len - 1] = '\0';
}

/*
 * Leads the lane of a snapshot on to its parent.  True: that took a line, since
 * another lane leads there, or will: main's head is on the first.
 */
static bool
lead_on(Lanes *lanes, const HistoryTree *tree, int lane, size_t parent,
		char *line)
{
	int			other = parent == tree->main_head ? 0 : lanes->lane_of[parent];
	int			left = other >= 0 && other < lane ? other : lane;

	lanes->leads_to[lane] = parent;
	if (other >= 0)
	{
		draw_join(lanes, lane + other - left, left, line);
		lanes->leads_to[lane + other - left] = HISTORY_NONE;
	}
	lanes->leads_to[left] = parent;
	lanes->lane_of[parent] = (int8_t) left;
	return other >= 0;
}

/* draws all lines: two at most for each snapshot, and one for the rest */
static size_t
draw_graph(LakeArena *arena, const HistoryTree *tree, GraphLine *lines)
{
	Lanes		lanes;
	size_t		count = 0;

	lanes.lane_of = lake_alloc_raw(arena, tree->count + 1);
	memset(lanes.lane_of, -1, tree->count + 1);
	lanes.ended = -1;
	for (int i = 0; i < MAX_LANES; i++)
		lanes.leads_to[i] = HISTORY_NONE;
	for (size_t i = 0; i < tree->shown; i++)
	{
		const HistoryNode *node = &tree->nodes[i];
		int			lane = find_lane(&lanes, tree, i);
		GraphLine  *line = &lines[count++];

		line->place = i;
		draw_lanes(&lanes, line->lanes);
		put_mark(line->lanes, 2 * lane, node_mark(node));
		lanes.ended = -1;
		line->is_apart = lane == MAX_LANES;
		if (line->is_apart)
			continue;
		lanes.leads_to[lane] = HISTORY_NONE;
		if (node->parent == HISTORY_NONE)
			lanes.ended = lane;
		else if (lead_on(&lanes, tree, lane, node->parent,
						 lines[count].lanes))
			lines[count++].place = HISTORY_NONE;
	}
	if (tree->count > tree->shown)
	{
		lines[count].place = tree->shown;
		draw_lanes(&lanes, lines[count].lanes);
		for (char *c = lines[count++].lanes; *c != '\0'; c++)
			*c = *c == '|' ? ':' : *c;
	}
	lake_free(arena, lanes.lane_of);
	return count;
}

/* ---- text ---- */

static void
widen(int *width, const char *text)
{
	int			len = (int) strlen(text);

	if (len > *width)
		*width = len;
}

static void
measure(LakeArena *arena, const HistoryTree *tree, const GraphLine *lines,
		size_t count, const HistoryPicture *picture, Columns *columns)
{
	LakeArena  *each = lake_arena_create(arena, "snapshot");

	memset(columns, 0, sizeof *columns);
	for (size_t i = 0; i < count; i++)
	{
		const HistoryNode *node;
		const HistoryDetails *details;

		widen(&columns->lanes, lines[i].lanes);
		if (lines[i].place >= tree->shown)
			continue;
		node = &tree->nodes[lines[i].place];
		details = node->details;
		widen(&columns->time,
			  picture->time_text(each, node->info->timestamp_ms));
		widen(&columns->operation, history_operation_text(details));
		widen(&columns->added,
			  history_count_text(each, '+', details->counts.rows_added));
		widen(&columns->removed,
			  history_count_text(each, '-', details->counts.rows_removed));
		lake_arena_reset(each);
	}
	lake_arena_destroy(each);
}

/*
 * The text, or its start and its end where it has more characters than there is
 * room for: ids of jobs differ in their last digits.
 */
static const char *
shorten(LakeArena *arena, const char *text, size_t room)
{
	LakeBytes	bytes = {(const uint8_t *) text, strlen(text)};
	size_t		count = 0;
	size_t		start;
	size_t		end;

	for (const char *c = text; *c != '\0'; c++)
		count += (*c & 0xc0) != 0x80;
	if (count <= room)
		return text;
	start = text_prefix(bytes, (room - 3) / 2);
	end = text_prefix(bytes, count - (room - 3 - (room - 3) / 2));
	return lake_printf(arena, "%.*s...%s", (int) start, text, text + end);
}

static void
put_snapshot(LakeArena *arena, const HistoryTree *tree, const GraphLine *line,
			 const Columns *columns, const HistoryPicture *picture)
{
	const HistoryNode *node = &tree->nodes[line->place];
	const HistoryDetails *details = node->details;
	const char *notes = history_notes_text(arena, tree, node, picture);
	const char *author = history_author_text(arena, details,
											 picture->is_ascii);
	LakeBuffer	out;

	buffer_init(&out, arena);
	buffer_printf(&out, "%-*s  %-*s  %-19lld  %-*s  %*s %*s  ",
				  columns->lanes, line->lanes, columns->time,
				  picture->time_text(arena, node->info->timestamp_ms),
				  (long long) node->info->id, columns->operation,
				  history_operation_text(details), columns->added,
				  history_count_text(arena, '+', details->counts.rows_added),
				  columns->removed,
				  history_count_text(arena, '-',
									 details->counts.rows_removed));
	if (node->ref_count > 0)
		buffer_printf(&out, "(%s) ",
					  history_refs_text(arena, node->refs, node->ref_count,
										picture->is_ascii));
	if (line->is_apart && node->parent != HISTORY_NONE)
		buffer_printf(&out, "[follows %lld] ",
					  (long long) node->info->parent_id);
	if (notes[0] != '\0')
		buffer_printf(&out, "[%s] ", notes);
	buffer_append_text(&out,
					   shorten(arena, author, out.len + MIN_AUTHOR < LINE_WIDTH ?
							   LINE_WIDTH - out.len : MIN_AUTHOR));
	while (out.data[out.len - 1] == ' ')
		out.len--;
	buffer_append_byte(&out, '\0');
	picture->put_line(picture->arg, (const char *) out.data);
}

static void
draw_text(LakeArena *arena, const HistoryTree *tree,
		  const HistoryPicture *picture)
{
	GraphLine  *lines = lake_alloc_array(arena, tree->shown * 2 + 1,
										 sizeof *lines);
	size_t		count = draw_graph(arena, tree, lines);
	LakeArena  *each = lake_arena_create(arena, "line");
	Columns		columns;

	measure(arena, tree, lines, count, picture, &columns);
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		if (lines[i].place == tree->shown)
			picture->put_line(picture->arg,
							  lake_printf(each, "%-*s  %s", columns.lanes,
										  lines[i].lanes,
										  history_rest_text(each, tree,
															picture)));
		else if (lines[i].place == HISTORY_NONE)
			picture->put_line(picture->arg, lines[i].lanes);
		else
			put_snapshot(each, tree, &lines[i], &columns, picture);
		lake_arena_reset(each);
	}
	lake_arena_destroy(each);
}

void
history_draw(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const HistoryPicture *picture)
{
	const HistoryTree *tree = history_tree_create(arena, table, store,
												  picture->limit);

	if (picture->format == HISTORY_TEXT)
		draw_text(arena, tree, picture);
	else
		history_draw_diagram(arena, tree, picture);
}
