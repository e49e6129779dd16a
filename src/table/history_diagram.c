/*
 * A table's history for documents: Mermaid flowcharts and Graphviz.
 *
 * Both are boxes and arrows from a snapshot to what followed it, upwards; refs
 * are round.  They differ in spelling alone, of which there is a table.
 */
#include <string.h>

#include "base/bytes.h"
#include "table/history_diagram.h"
#include "table/history_label.h"
#include "table/history_tree.h"

/* what stands before and after something */
typedef struct Brackets
{
	const char *before;
	const char *after;
} Brackets;

typedef struct Syntax
{
	const char *const *head;	/* lines, up to NULL */
	Brackets	main;			/* around labels of main's snapshots */
	Brackets	branch;			/* others, and what is not shown */
	Brackets	gone;			/* those that no ref leads to */
	Brackets	ref;
	Brackets	next;			/* around the box that an arrow points to */
	Brackets	named;			/* the same from a snapshot to its ref */
	const char *line_end;		/* in labels */
	const char *end;			/* the last line, NULL: none */
	void		(*append) (LakeBuffer *out, char c);
} Syntax;

/* ---- spelling ---- */

/* by number whatever might have a meaning, in labels or in Markdown */
static void
append_mermaid(LakeBuffer *out, char c)
{
	if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
		(c >= '0' && c <= '9') || (c & 0x80) != 0 ||
		strchr(" .,:+-/@()?_", c) != NULL)
		buffer_append_byte(out, (uint8_t) c);
	else
		buffer_printf(out, "#%d;", c);
}

/* labels know HTML's names of characters */
static void
append_dot(LakeBuffer *out, char c)
{
	if (c == '&')
		buffer_append_text(out, "&amp;");
	else if (c == '"' || c == '\\')
		buffer_printf(out, "\\%c", c);
	else
		buffer_append_byte(out, (uint8_t) c);
}

static const char *const mermaid_head[] = {
	"flowchart BT",
	"  classDef gone stroke-dasharray:4 4",
	NULL
};

static const char *const dot_head[] = {
	"digraph history {",
	"  rankdir=BT;",
	"  node [shape=box, fontname=\"sans-serif\", fontsize=10];",
	NULL
};

static const Syntax mermaid = {
	.head = mermaid_head,
	.main = {"[\"", "\"]"},
	.branch = {"[\"", "\"]"},
	.gone = {"[\"", "\"]:::gone"},
	.ref = {"([\"", "\"])"},
	.next = {" --> ", ""},
	.named = {" -.- ", ""},
	.line_end = "<br/>",
	.append = append_mermaid
};

static const Syntax dot = {
	.head = dot_head,
	.main = {" [group=main, label=\"", "\"];"},
	.branch = {" [label=\"", "\"];"},
	.gone = {" [style=dashed, label=\"", "\"];"},
	.ref = {" [shape=ellipse, label=\"", "\"];"},
	.next = {" -> ", ";"},
	.named = {" -> ", " [style=dotted, dir=none];"},
	.line_end = "\\n",
	.end = "}",
	.append = append_dot
};

/* ---- boxes and arrows ---- */

/* in an arena that is reset with each snapshot */
typedef struct Diagram
{
	LakeArena  *arena;
	const Syntax *syntax;
	const HistoryPicture *picture;
} Diagram;

static void
append_line(LakeBuffer *label, const Syntax *syntax, const char *text)
{
	if (text[0] == '\0')
		return;
	if (label->len > 0)
		buffer_append_text(label, syntax->line_end);
	for (; *text != '\0'; text++)
		syntax->append(label, *text);
}

static void
put_box(const Diagram *diagram, const char *name, const Brackets *brackets,
		LakeBuffer *label)
{
	diagram->picture->put_line(diagram->picture->arg,
							   lake_printf(diagram->arena, "  %s%s%.*s%s",
										   name, brackets->before,
										   (int) label->len,
										   (const char *) label->data,
										   brackets->after));
}

static void
put_arrow(const Diagram *diagram, const char *from, const char *to,
		  const Brackets *brackets)
{
	diagram->picture->put_line(diagram->picture->arg,
							   lake_printf(diagram->arena, "  %s%s%s%s", from,
										   brackets->before, to,
										   brackets->after));
}

static const char *
box_name(const Diagram *diagram, const HistoryTree *tree, size_t place)
{
	return place >= tree->shown ? "older" :
		lake_printf(diagram->arena, "s%zu", place);
}

static void
put_snapshot(const Diagram *diagram, const HistoryTree *tree, size_t place)
{
	LakeArena  *arena = diagram->arena;
	const HistoryPicture *picture = diagram->picture;
	const HistoryNode *node = &tree->nodes[place];
	const HistoryDetails *details = node->details;
	const char *name = box_name(diagram, tree, place);
	const char *added = history_count_text(arena, '+',
										   details->counts.rows_added);
	const char *removed = history_count_text(arena, '-',
											 details->counts.rows_removed);
	const Brackets *brackets =
		(node->marks & HISTORY_IS_MAIN) != 0 ? &diagram->syntax->main :
		(node->marks & HISTORY_IS_REFERENCED) != 0 ? &diagram->syntax->branch :
		&diagram->syntax->gone;
	LakeBuffer	label;

	buffer_init(&label, arena);
	append_line(&label, diagram->syntax,
				picture->time_text(arena, node->info->timestamp_ms));
	append_line(&label, diagram->syntax,
				lake_printf(arena, "%lld", (long long) node->info->id));
	append_line(&label, diagram->syntax,
				lake_printf(arena, "%s%s%s%s%s",
							history_operation_text(details),
							added[0] == '\0' ? "" : " ", added,
							removed[0] == '\0' ? "" : " ", removed));
	append_line(&label, diagram->syntax,
				history_notes_text(arena, tree, node, picture));
	append_line(&label, diagram->syntax,
				history_author_text(arena, details, picture->is_ascii));
	put_box(diagram, name, brackets, &label);
	if (node->parent != HISTORY_NONE)
		put_arrow(diagram, box_name(diagram, tree, node->parent), name,
				  &diagram->syntax->next);
	if (node->ref_count > 0)
	{
		const char *refs = lake_printf(arena, "%s_refs", name);

		label.len = 0;
		append_line(&label, diagram->syntax,
					history_refs_text(arena, node->refs, node->ref_count,
									  picture->is_ascii));
		put_box(diagram, refs, &diagram->syntax->ref, &label);
		put_arrow(diagram, name, refs, &diagram->syntax->named);
	}
}

void
history_draw_diagram(LakeArena *arena, const HistoryTree *tree,
					 const HistoryPicture *picture)
{
	Diagram		diagram = {
		.arena = lake_arena_create(arena, "snapshot"),
		.syntax = picture->format == HISTORY_MERMAID ? &mermaid : &dot,
		.picture = picture
	};

	for (const char *const *line = diagram.syntax->head; *line != NULL; line++)
		picture->put_line(picture->arg, *line);
	for (size_t i = 0; i < tree->shown; i++)
	{
		lake_check_interrupts();
		put_snapshot(&diagram, tree, i);
		lake_arena_reset(diagram.arena);
	}
	if (tree->shown < tree->count)
	{
		LakeBuffer	label;

		buffer_init(&label, diagram.arena);
		append_line(&label, diagram.syntax,
					history_rest_text(diagram.arena, tree, picture));
		put_box(&diagram, "older", &diagram.syntax->branch, &label);
	}
	if (diagram.syntax->end != NULL)
		picture->put_line(picture->arg, diagram.syntax->end);
	lake_arena_destroy(diagram.arena);
}
