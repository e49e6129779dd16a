/*
 * The state of a commit, and its relation to earlier commits of the transaction.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"
#include "table/format.h"

/* ---- the transaction's own work, and others' ---- */

static size_t
base_count(const LakeCommit *commit)
{
	return commit->bases.len / sizeof(CommitBase);
}

static const CommitBase *
bases_of(const LakeCommit *commit)
{
	return (const void *) commit->bases.data;
}

/* NULL: the snapshot is of no earlier commit of the transaction */
static const LakeCommit *
find_maker(const LakeCommit *commit, int64_t snapshot_id)
{
	const LakeCommit *previous = commit->options->previous;

	while (previous != NULL && (previous->snapshot_id != snapshot_id ||
								base_count(previous) == 0))
		previous = previous->options->previous;
	return previous;
}

bool
commit_is_own(const LakeCommit *commit, int64_t snapshot_id)
{
	return find_maker(commit, snapshot_id) != NULL;
}

CommitBase
commit_base(const LakeCommit *commit, const LakeSnapshot *snapshot)
{
	CommitBase	base = {.snapshot_id = -1};
	const LakeCommit *maker;

	if (snapshot == NULL)
		return base;
	maker = find_maker(commit, snapshot->id);
	if (maker != NULL)
		return bases_of(maker)[base_count(maker) - 1];
	base.snapshot_id = snapshot->id;
	base.sequence_number = snapshot->sequence_number;
	return base;
}

/*
 * A statement that has read the transaction's own snapshot has seen what was
 * below it then, which its sequence number tells.  Where that leaves a choice, as
 * in v1, it is the oldest: who has seen less finds more conflicts.
 */
CommitBase
commit_seen_base(const LakeCommit *commit)
{
	const ChangeSet *changes = commit->changes;
	const LakeCommit *maker = find_maker(commit, changes->base_snapshot_id);
	CommitBase	base = {.snapshot_id = changes->base_snapshot_id,
	.sequence_number = changes->base_sequence_number};

	if (maker == NULL)
		return base;
	for (size_t i = 0; i < base_count(maker); i++)
	{
		if (bases_of(maker)[i].own_number == changes->base_sequence_number)
			return bases_of(maker)[i];
	}
	return bases_of(maker)[0];
}

const Conflict *
conflict_make(LakeArena *arena, ConflictKind kind, const char *format,...)
{
	Conflict   *conflict = lake_alloc(arena, sizeof *conflict);
	char	   *text;
	va_list		args;
	int			length;

	va_start(args, format);
	length = vsnprintf(NULL, 0, format, args);
	va_end(args);
	text = lake_alloc(arena, (size_t) length + 1);
	va_start(args, format);
	vsnprintf(text, (size_t) length + 1, format, args);
	va_end(args);
	conflict->kind = kind;
	conflict->text = text;
	return conflict;
}
