/*
 * Comparing a replayed version with the totals that its writer recorded.
 *
 * A commit that has lost whole lines is still valid JSON, so nothing else reveals
 * that files are missing from the table, or have returned to it.
 */
#include "base/json_scan.h"
#include "base/json_token.h"
#include "delta/log/log_listing.h"
#include "delta/log/version_checksum.h"
#include "io/file.h"

/* A checksum file may repeat all add actions.  Files larger than this are ignored. */
#define MAX_CHECKSUM_BYTES ((size_t) 8 << 20)

typedef struct Verification
{
	LakeBytes	text;			/* of the checksum file */
	LakeBytes	commit_info;
	const LakeSnapshot *snapshot;

	/* The result; member is NULL unless it differs. */
	const char *member;
	int64_t		recorded;
	int64_t		actual;
} Verification;

static const char *
checksum_location(LakeArena *arena, const char *table_location, int64_t version)
{
	return log_file_location(arena, table_location,
							 lake_printf(arena, "%020lld.crc", (long long) version));
}

void
checksum_prefetch(LakeArena *arena, ObjectStore *store, const char *table_location, int64_t version)
{
	lake_file_find_ahead(store, arena, checksum_location(arena, table_location, version));
}

/* The file can outlive a commit that was deleted by hand, and whose version was reused. */
static bool
is_from_other_commit(const Verification *state)
{
	LakeBytes	recorded;
	LakeBytes	actual;

	if (state->commit_info.data == NULL || !json_scan_member(state->text, "txnId", &recorded) ||
		!token_is_string(recorded))
		return false;
	return !json_scan_member(state->commit_info, "txnId", &actual) || actual.len != recorded.len ||
		memcmp(actual.data, recorded.data, actual.len) != 0;
}

static bool
differs(Verification *state, const char *member, int64_t actual)
{
	LakeBytes	value;

	if (!json_scan_member(state->text, member, &value) ||
		!json_scan_int64(value, &state->recorded) ||
		state->recorded < 0 || state->recorded == actual)
		return false;
	state->member = member;
	state->actual = actual;
	return true;
}

static void
compare_totals(LakeArena *scratch, void *arg)
{
	Verification *state = arg;

	(void) scratch;
	if (!is_from_other_commit(state) &&
		!differs(state, "numFiles", state->snapshot->total_data_files) &&
		!differs(state, "tableSizeBytes", state->snapshot->total_size))
		(void) differs(state, "numDeletedRecordsOpt", state->snapshot->total_position_deletes);
}

void
checksum_verify(LakeArena *arena, ObjectStore *store, const char *table_location,
				const LakeSnapshot *snapshot, LakeBytes commit_info)
{
	const char *location = checksum_location(arena, table_location, snapshot->id);
	InputFile  *file = lake_file_find(store, arena, location);
	Verification state = {.commit_info = commit_info, .snapshot = snapshot};
	LakeCaughtError error;

	if (file == NULL || file->size == 0 || file->size > MAX_CHECKSUM_BYTES)
		return;
	state.text = lake_file_read_all(file, arena, MAX_CHECKSUM_BYTES);
	if (lake_run_guarded(compare_totals, &state, &error) && state.member != NULL)
		lake_throw_hint(LAKE_ERROR_CORRUPT,
						"A commit or checkpoint may have lost actions. If the log is correct, delete the checksum file.",
						"Delta log does not match checksum file \"%s\": %s is %lld instead of %lld",
						location, state.member, (long long) state.actual,
						(long long) state.recorded);
}
