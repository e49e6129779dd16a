/*
 * Determining the outcome of a commit from the table's history.
 *
 * Later commits can undo its effects, for example by expiring its snapshot.
 * So it has failed only if none of the versions since its base shows them, or
 * if another commit has provably taken its place.
 */
#include <string.h>

#include "io/file.h"
#include "io/location.h"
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

/*
 * Returns the entries of head's metadata log that follow the file at location, or NULL
 * if it is not in the log.  Engines may spell its directory differently.
 */
static const MetadataLogEntry *
log_after(LakeArena *arena, const LakeTable *head, const char *location, size_t *count)
{
	const CleanupOps *cleanup = head->format->cleanup;
	const MetadataLogEntry *log;

	if (cleanup->metadata_log == NULL)
		return NULL;
	for (log = cleanup->metadata_log(arena, head, count); *count > 0; log++)
	{
		--*count;
		if (strcmp(location_name(log->file), location_name(location)) == 0)
			return log + 1;
	}
	return NULL;
}

/* Examines the versions between the base and head, like search_version(). */
static CommitOutcome
search_metadata_log(LakeArena *arena, ObjectStore *store, const LakeTable *head,
					const char *base_location, const char *evidence, CommitOutcome if_absent)
{
	size_t		count;
	const MetadataLogEntry *log = log_after(arena, head, base_location, &count);
	CommitOutcome outcome = if_absent;

	if (log == NULL)
		return OUTCOME_UNKNOWN;
	for (size_t i = 0; i < count && outcome != OUTCOME_COMMITTED; i++)
		outcome = search_version(arena, store, head->format, log[i].file, evidence, outcome);
	return outcome;
}

CommitOutcome
commit_outcome_find(LakeArena *arena, ObjectStore *store, const LakeTable *head,
					const char *base_location, const char *own_file, const char *evidence)
{
	const TableFormat *format = head->format;
	EvidenceMatch match = EVIDENCE_CONFLICTS;
	CommitOutcome if_absent;
	CommitOutcome outcome;
	size_t		count;

	if (strcmp(head->metadata_location, base_location) == 0)
		return OUTCOME_PENDING;

	/*
	 * Unlike its effects, a commit's file cannot be taken for that of
	 * another.
	 */
	if (own_file != NULL)
	{
		if (strcmp(location_name(head->metadata_location), location_name(own_file)) == 0 ||
			log_after(arena, head, own_file, &count) != NULL)
			return OUTCOME_COMMITTED;
		if (log_after(arena, head, base_location, &count) != NULL)
			return OUTCOME_FAILED;
	}
	if (format->match_evidence != NULL)
		match = format->match_evidence(arena, head, evidence);
	if (match == EVIDENCE_APPLIED)
		return OUTCOME_COMMITTED;
	if (match == EVIDENCE_REFUTED)
		return OUTCOME_FAILED;
	if_absent = match == EVIDENCE_APPLICABLE && own_file == NULL ? OUTCOME_PENDING : OUTCOME_FAILED;
	if (log_after(arena, head, base_location, &count) == NULL)
		head = format_open_complete(arena, store, head);
	outcome = search_metadata_log(arena, store, head, base_location, evidence, if_absent);
	if (outcome != OUTCOME_UNKNOWN || format->search_files == NULL)
		return outcome;
	match = format->search_files(arena, head, store, evidence);
	if (match == EVIDENCE_APPLIED)
		return OUTCOME_COMMITTED;
	return match == EVIDENCE_REFUTED ? if_absent : OUTCOME_UNKNOWN;
}
