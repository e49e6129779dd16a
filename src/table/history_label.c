/*
 * What pictures of a table's history say of a snapshot, in words.
 *
 * Names of refs, users and jobs are what anybody may have written.  Characters
 * that would end a line, move a cursor or turn the direction of writing are
 * shown by their numbers; long names are cut.
 */
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "table/history.h"
#include "table/history_label.h"
#include "table/history_tree.h"

/* characters of a name that are shown */
#define NAME_MAX_SHOWN	40

/* bytes of a list of refs after which no further one begins */
#define REFS_MAX_SHOWN	24

/* ---- names ---- */

/* ranges that print nothing, or change how their neighbours are shown */
static const struct
{
	uint32_t	first;
	uint32_t	last;
}			hidden[] = {
	{0x00, 0x1f}, {0x7f, 0x9f}, {0xad, 0xad}, {0x61c, 0x61c},
	{0x115f, 0x1160}, {0x180b, 0x180f}, {0x200b, 0x200f}, {0x2028, 0x202e},
	{0x2060, 0x206f}, {0x3164, 0x3164}, {0xfe00, 0xfe0f}, {0xfeff, 0xfeff},
	{0xffa0, 0xffa0}, {0xfff0, 0xfffb}, {0xe0000, 0xe0fff}
};

static bool
is_hidden(uint32_t code)
{
	for (size_t i = 0; i < sizeof hidden / sizeof hidden[0]; i++)
	{
		if (code >= hidden[i].first && code <= hidden[i].last)
			return true;
	}
	return false;
}

/* length of the character at pos; 0: it is none */
static size_t
character_length(const char *pos)
{
	size_t		left = strnlen(pos, 4);

	for (size_t len = 1; len <= left; len++)
	{
		if (text_is_valid((LakeBytes) {(const uint8_t *) pos, len}))
			return len;
	}
	return 0;
}

/* appends one character of text and returns its length */
static size_t
append_character(LakeBuffer *out, const char *text, bool is_ascii)
{
	size_t		len = character_length(text);
	uint32_t	code;

	if (len == 0)
	{
		buffer_printf(out, "\\x%02x", (uint8_t) text[0]);
		return 1;
	}
	code = text_code_point((const uint8_t *) text, len);
	if (!is_hidden(code) && (code < 0x80 || !is_ascii))
		buffer_append(out, text, len);
	else if (code < 0x100)
		buffer_printf(out, "\\x%02x", (unsigned) code);
	else
		buffer_printf(out, "\\u{%x}", (unsigned) code);
	return len;
}

static void
append_name(LakeBuffer *out, const char *name, bool is_ascii)
{
	for (int shown = 0; *name != '\0'; shown++)
	{
		if (shown == NAME_MAX_SHOWN)
		{
			buffer_append_text(out, "...");
			return;
		}
		name += append_character(out, name, is_ascii);
	}
}

static const char *
finish(LakeBuffer *out)
{
	buffer_append_byte(out, '\0');
	return (const char *) out->data;
}

/* one that cannot be taken for anything else stands without quotes */
static bool
needs_quotes(const char *name)
{
	if (*name == '\0')
		return true;
	for (; *name != '\0'; name++)
	{
		bool		is_plain = (*name >= 'a' && *name <= 'z') ||
			(*name >= 'A' && *name <= 'Z') || (*name >= '0' && *name <= '9') ||
			(*name & 0x80) != 0 || strchr("_-./@+=#%~", *name) != NULL;

		if (!is_plain)
			return true;
	}
	return false;
}

/* quotes inside are doubled, as in SQL */
static const char *
quote_name(LakeArena *arena, const char *name, bool is_ascii)
{
	LakeBuffer	shown;
	LakeBuffer	quoted;
	const char *text;

	buffer_init(&shown, arena);
	append_name(&shown, name, is_ascii);
	text = finish(&shown);
	if (!needs_quotes(name))
		return text;
	buffer_init(&quoted, arena);
	buffer_append_byte(&quoted, '"');
	for (; *text != '\0'; text++)
	{
		if (*text == '"')
			buffer_append_byte(&quoted, '"');
		buffer_append_byte(&quoted, (uint8_t) *text);
	}
	buffer_append_byte(&quoted, '"');
	return finish(&quoted);
}

/* ---- parts of a snapshot's text ---- */

const char *
history_ref_text(LakeArena *arena, const SnapshotRef *ref, bool is_ascii)
{
	return lake_printf(arena, "%s%s", ref->is_tag ? "tag: " : "",
					   quote_name(arena, ref->name, is_ascii));
}

const char *
history_refs_text(LakeArena *arena, const SnapshotRef *const *refs,
				  size_t count, bool is_ascii)
{
	LakeBuffer	out;

	buffer_init(&out, arena);
	for (size_t i = 0; i < count; i++)
	{
		const char *separator = i == 0 ? "" : ", ";

		if (out.len > REFS_MAX_SHOWN)
		{
			buffer_printf(&out, ", %zu more", count - i);
			break;
		}
		buffer_printf(&out, "%s%s", separator,
					  history_ref_text(arena, refs[i], is_ascii));
	}
	return finish(&out);
}

/* in quotes if it would look like what stands before it */
static const char *
author_name(LakeArena *arena, const char *name, bool is_ascii)
{
	LakeBuffer	out;

	if (strchr("([\" ", name[0]) != NULL)
		return quote_name(arena, name, is_ascii);
	buffer_init(&out, arena);
	append_name(&out, name, is_ascii);
	return finish(&out);
}

const char *
history_author_text(LakeArena *arena, const HistoryDetails *details,
					bool is_ascii)
{
	const char *user = details->user == NULL ? NULL :
		author_name(arena, details->user, is_ascii);
	const char *job = details->job == NULL ? NULL :
		author_name(arena, details->job, is_ascii);

	if (user == NULL || job == NULL)
		return user != NULL ? user : job != NULL ? job : "";
	return lake_printf(arena, "%s via %s", user, job);
}

/* did another table's life begin with main's first snapshot? */
static bool
is_replaced(const HistoryTree *tree, const HistoryNode *node)
{
	size_t		root = tree->main_head == HISTORY_NONE ? node->root :
		tree->nodes[tree->main_head].root;

	return root != node->root && !tree->nodes[root].info->has_parent &&
		!tree->nodes[node->root].info->has_parent;
}

/* a time, or its part after the date if it is on the same day */
static const char *
later_time_text(LakeArena *arena, const HistoryNode *node,
				const HistoryPicture *picture)
{
	const char *made = picture->time_text(arena, node->info->timestamp_ms);
	const char *left = picture->time_text(arena, node->left_main_ms);
	const char *space = strchr(left, ' ');

	return space != NULL && strncmp(made, left, (size_t) (space - left)) == 0 ?
		space + 1 : left;
}

/* of one that main does not have; NULL: a branch or tag does */
static const char *
fate_text(LakeArena *arena, const HistoryTree *tree, const HistoryNode *node,
		  const HistoryPicture *picture)
{
	const HistoryDetails *details = node->details;
	bool		was_main = (node->marks & HISTORY_WAS_MAIN) != 0;
	const char *fate;

	if (!was_main && (node->marks & HISTORY_IS_REFERENCED) != 0)
		return NULL;
	if (!was_main && details->wap_id != NULL)
		return lake_printf(arena, "staged as %s%s",
						   quote_name(arena, details->wap_id,
									  picture->is_ascii),
						   (node->marks & HISTORY_IS_PICKED) != 0 ?
						   ", picked" : "");
	fate = is_replaced(tree, node) ? "replaced" :
		was_main ? "rolled back" : "no ref";
	if (node->left_main_ms != HISTORY_NEVER)
		fate = lake_printf(arena, "%s %s", fate,
						   later_time_text(arena, node, picture));
	return (node->marks & HISTORY_IS_PICKED) == 0 ? fate :
		lake_printf(arena, "%s, picked", fate);
}

static void
append_note(LakeBuffer *notes, const char *note)
{
	buffer_printf(notes, "%s%s", notes->len == 0 ? "" : ", ", note);
}

const char *
history_notes_text(LakeArena *arena, const HistoryTree *tree,
				   const HistoryNode *node, const HistoryPicture *picture)
{
	const HistoryDetails *details = node->details;
	const char *fate = (node->marks & HISTORY_IS_MAIN) != 0 ? NULL :
		fate_text(arena, tree, node, picture);
	LakeBuffer	notes;

	buffer_init(&notes, arena);
	if (fate != NULL)
		append_note(&notes, fate);
	if (details->published_wap_id != NULL)
		append_note(&notes,
					lake_printf(arena, "published %s",
								quote_name(arena, details->published_wap_id,
										   picture->is_ascii)));
	else if (details->has_source)
		append_note(&notes, lake_printf(arena, "pick of %lld",
										(long long) details->source_id));
	if ((node->marks & HISTORY_IS_CIRCULAR) != 0)
		append_note(&notes, "circular parents");
	else if (node->parent == HISTORY_NONE && node->info->has_parent)
		append_note(&notes, "parent expired");
	return finish(&notes);
}

const char *
history_operation_text(const HistoryDetails *details)
{
	static const char *const known[] = {
		"append", "replace", "overwrite", "delete"
	};

	for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
	{
		if (details->operation != NULL &&
			strcmp(details->operation, known[i]) == 0)
			return known[i];
	}
	return "?";
}

const char *
history_count_text(LakeArena *arena, char sign, int64_t count)
{
	if (count == COUNT_UNKNOWN)
		return lake_printf(arena, "%c?", sign);
	return count == 0 ? "" : lake_printf(arena, "%c%lld", sign,
										 (long long) count);
}

const char *
history_rest_text(LakeArena *arena, const HistoryTree *tree,
				  const HistoryPicture *picture)
{
	size_t		rest = tree->count - tree->shown;
	size_t		count = 0;
	const SnapshotRef **refs;

	for (size_t i = tree->shown; i < tree->count; i++)
		count += tree->nodes[i].ref_count;
	if (count == 0)
		return lake_printf(arena, "%zu older snapshot%s", rest,
						   rest == 1 ? "" : "s");
	refs = lake_alloc_array(arena, count, sizeof *refs);
	count = 0;
	for (size_t i = tree->shown; i < tree->count; i++)
	{
		for (size_t j = 0; j < tree->nodes[i].ref_count; j++)
			refs[count++] = tree->nodes[i].refs[j];
	}
	return lake_printf(arena, "%zu older snapshot%s (%s)", rest,
					   rest == 1 ? "" : "s",
					   history_refs_text(arena, refs, count,
										 picture->is_ascii));
}
