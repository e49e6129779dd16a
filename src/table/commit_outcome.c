/*
 * Determining the outcome of a commit whose response was lost.
 *
 * Later commits can undo its effects, for example by expiring its snapshot.
 * So it has failed only if none of the versions since its base shows them, or
 * if another commit has provably taken its place.
 */
#include <string.h>

#include "io/file.h"
#include "table/cleanup.h"
#include "table/commit_outcome.h"

/* Examines an earlier version, and returns if_absent if it lacks the commit. */
static CommitOutcome
search_version(LakeArena *arena, ObjectStore *store, const TableFormat *format,
			   const char *location, const char *evidence, CommitOutcome if_absent)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake commit outcome");
	CommitOutcome outcome = if_absent;

	if (lake_file_find(store, scratch, location) == NULL)
		outcome = OUTCOME_UNKNOWN;
	else if (format->match_evidence(scratch,
									format_open_file(format, scratch, store, location),
									evidence) == EVIDENCE_APPLIED)
		outcome = OUTCOME_COMMITTED;
	lake_arena_destroy(scratch);
	return outcome;
}

/* Examines the versions between the base and head, like search_version(). */
static CommitOutcome
search_metadata_log(LakeArena *arena, ObjectStore *store, const LakeTable *head,
					const char *base_location, const char *evidence, CommitOutcome if_absent)
{
	const TableFormat *format = head->format;
	const MetadataLogEntry *log = NULL;
	CommitOutcome outcome = if_absent;
	size_t		count = 0;
	size_t		base = 0;

	if (format->cleanup->metadata_log != NULL)
		log = format->cleanup->metadata_log(arena, head, &count);
	while (base < count && strcmp(log[base].file, base_location) != 0)
		base++;
	if (base == count)
		return OUTCOME_UNKNOWN;
	for (size_t i = base + 1; i < count && outcome != OUTCOME_COMMITTED; i++)
		outcome = search_version(arena, store, format, log[i].file, evidence, outcome);
	return outcome;
}

CommitOutcome
commit_outcome_find(LakeArena *arena, ObjectStore *store, const LakeTable *head,
					const char *base_location, const char *evidence)
{
	const TableFormat *format = head->format;
	EvidenceMatch match = EVIDENCE_CONFLICTS;
	CommitOutcome if_absent;
	CommitOutcome outcome;

	if (strcmp(head->metadata_location, base_location) == 0)
		return OUTCOME_PENDING;
	if (format->match_evidence != NULL)
		match = format->match_evidence(arena, head, evidence);
	if (match == EVIDENCE_APPLIED)
		return OUTCOME_COMMITTED;
	if (match == EVIDENCE_REFUTED)
		return OUTCOME_FAILED;
	if_absent = match == EVIDENCE_APPLICABLE ? OUTCOME_PENDING : OUTCOME_FAILED;
	outcome = search_metadata_log(arena, store, head, base_location, evidence, if_absent);
	if (outcome != OUTCOME_UNKNOWN || format->search_files == NULL)
		return outcome;
	match = format->search_files(arena, head, store, evidence);
	if (match == EVIDENCE_APPLIED)
		return OUTCOME_COMMITTED;
	return match == EVIDENCE_REFUTED ? if_absent : OUTCOME_UNKNOWN;
}
