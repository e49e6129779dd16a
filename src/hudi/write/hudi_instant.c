/*
 * A write to a Hudi table, from the request of its instant to its completion.
 *
 * 1. Under the lock, choose an instant, and create its heartbeat and its "requested" and
 *    "inflight" files.  Other writers roll it back if the heartbeat expires.
 * 2. Create a marker before each data file, so that such a rollback finds the file.
 * 3. Under the lock again, check for conflicts, commit to the metadata table, and create the
 *    completed file.  That is the commit point.
 * 4. Release the lock, and delete the markers and the heartbeat.
 *
 * A file whose instant is not on the timeline passes for committed once later commits have
 * been archived.  An abandoned instant is therefore removed only after all that it wrote;
 * otherwise it is left for Hudi's rollback.  Hudi technical specification, "Writer
 * Expectations".
 */
#include <string.h>

#include "base/random.h"
#include "base/text.h"
#include "hudi/hudi_slice.h"
#include "hudi/hudi_time.h"
#include "hudi/write/hudi_instant.h"
#include "hudi/write/hudi_lock.h"
#include "io/file.h"
#include "io/http/http.h"
#include "io/uncommitted_files.h"
#include "runtime/array.h"

/* By default, Hudi considers a writer dead 120 seconds after its last heartbeat. */
#define HEARTBEAT_INTERVAL_MS	10000
#define HEARTBEAT_TIMEOUT_MS	110000

/* The default of hoodie.time.generator.max_expected_clock_skew_ms */
#define CLOCK_SKEW_MS			200

#define MAX_LOCK_POLL_MS		250
#define INSTANT_DIGITS			17
#define LAST_INSTANT			INT64_C(99990101000000000)

typedef struct MarkedFile
{
	const char *marker;
	const char *location;
	bool		is_shared;		/* do others use it before it is committed? */
} MarkedFile;

struct HudiInstant
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *location;		/* of the table */
	const char *timeline;
	const char *action;
	bool		has_completion_times;
	int64_t		zone_offset_ms;
	HudiLock	lock;
	int64_t		id;				/* 0 until it is chosen */
	const char *requested;		/* the names of its files in the timeline */
	const char *inflight;
	const char *heartbeat;		/* location; NULL until it may exist */
	int64_t		heartbeat_ms;	/* when it was last renewed */
	const char *marker_directory;
	LAKE_ARRAY(MarkedFile) files;
	BytesMap	partitions;		/* those known to have a metadata file */
	bool		is_behind;		/* could the clock yield its id again? */
	bool		is_requested;	/* may it be on the timeline? */
	bool		needs_rollback; /* has it left something that we cannot
								 * remove? */
	bool		may_be_complete;
	bool		is_ended;
};

int64_t
hudi_instant_id(const HudiInstant *instant)
{
	return instant->id;
}

bool
hudi_create_file(ObjectStore *store, LakeArena *arena, const char *location, LakeBytes contents)
{
	StoreError	error;
	PutResult	result = lake_store_put_if_absent(store, arena, location, contents, &error);
	InputFile  *file;

	if (result == PUT_OK)
		return true;

	/* It is not the outcome of the commit that is unknown. */
	if (result == PUT_UNKNOWN)
	{
		/* A cancel may have ended the request. */
		lake_check_interrupts();
		lake_throw(LAKE_ERROR_IO, "%s", error.message);
	}
	if (result != PUT_EXISTS)
		store_error_throw(&error);
	file = contents.len == 0 ? NULL : lake_file_find(store, arena, location);
	return file != NULL && file->size == contents.len &&
		memcmp(lake_file_read_all(file, arena, contents.len).data, contents.data,
			   contents.len) == 0;
}

static bool
create_file(HudiInstant *instant, LakeArena *arena, const char *location, const char *text)
{
	return hudi_create_file(instant->store, arena, location, text_as_bytes(text));
}

static void
remove_file(HudiInstant *instant, LakeArena *arena, const char *location)
{
	lake_store_remove(instant->store, arena, lake_store_new_path(instant->store, arena, location));
}

/* ---- the heartbeat and the lock ---- */

void
hudi_instant_heartbeat(HudiInstant *instant)
{
	int64_t		now = lake_now_ms();
	LakeArena  *scratch;

	if (instant->heartbeat == NULL || now - instant->heartbeat_ms < HEARTBEAT_INTERVAL_MS)
		return;
	if (now - instant->heartbeat_ms >= HEARTBEAT_TIMEOUT_MS &&
		instant->lock.provider != HUDI_LOCK_NONE)
		lake_throw(LAKE_ERROR_CONFLICT, "heartbeat of Hudi instant %lld has expired",
				   (long long) instant->id);
	scratch = lake_arena_create(instant->arena, "Hudi heartbeat");
	if (!lake_store_try_overwrite(instant->store, scratch, instant->heartbeat, text_as_bytes("")))
		lake_throw(LAKE_ERROR_IO, "could not write Hudi heartbeat \"%s\"", instant->heartbeat);
	lake_arena_destroy(scratch);
	instant->heartbeat_ms = now;
}

bool
hudi_instant_lock(HudiInstant *instant)
{
	LakeArena  *scratch = lake_arena_create(instant->arena, "Hudi lock");
	int64_t		start = lake_now_ms();

	for (int delay = 10; !hudi_lock_try(&instant->lock, scratch); delay += delay / 2)
	{
		hudi_lock_check_timeout(&instant->lock, start);
		hudi_instant_heartbeat(instant);
		delay = delay < MAX_LOCK_POLL_MS ? delay : MAX_LOCK_POLL_MS;
		if (!lake_sleep(delay))
			return false;
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return true;
}

void
hudi_instant_unlock(HudiInstant *instant, LakeArena *arena)
{
	hudi_lock_release(&instant->lock, arena);
}

/* ---- choosing times ---- */

/*
 * Returns the offset from UTC of the clock that instants come from.  If ours were ahead of
 * another writer's, that writer's next files would be taken for older versions than ours.
 * Being behind does no such harm: our times still follow all those on the timeline, and Hudi
 * plans compactions under the lock.  The timeline can reveal a zone's past offset, but not
 * whether daylight saving time has ended since, so only UTC is inferred.
 */
static int64_t
choose_zone_offset(const HudiTable *table, const HudiOptions *options)
{
	const char *zone = properties_get(table->config->properties, "hoodie.table.timeline.timezone");

	if (zone != NULL && text_equal_ignore_case(zone, "UTC"))
		return 0;
	if (options->has_zone)
		return options->zone_offset * INT64_C(1000);
	for (int i = table->timeline->commit_count - 1; i >= table->first_snapshot; i--)
	{
		const HudiSnapshot *snapshot = &table->snapshots[i];

		if (snapshot->base.timestamp_ms == hudi_instant_time(snapshot->commit->completed))
			return 0;
		if (snapshot->base.timestamp_ms != LAKE_UNKNOWN_TIME)
			break;
	}
	return HUDI_MIN_ZONE_OFFSET;
}

/*
 * Raises *arg to the instant and the completion time in the name of a file.  As
 * OmittedFiles.contains, this spares a listing the sizes and times of the files.
 */
static bool
note_times(void *arg, const char *name)
{
	int64_t    *latest = arg;

	for (size_t len; (len = strspn(name, "0123456789")) > 0; name += len + (name[len] == '_'))
	{
		int64_t		time = hudi_instant_parse(name, len < INSTANT_DIGITS ? len : INSTANT_DIGITS);

		*latest = time > *latest ? time : *latest;
	}
	return true;
}

/* Returns the greatest of latest and the instants and completion times in a listing. */
static int64_t
find_latest(const LakeListEntry *entries, size_t count, int64_t latest)
{
	for (size_t i = 0; i < count; i++)
		(void) note_times(&latest, entries[i].name);
	return latest;
}

/* Likewise for the files of a directory. */
static int64_t
list_latest(HudiInstant *instant, LakeArena *arena, const char *directory, int64_t latest)
{
	const OmittedFiles all = {note_times, &latest};
	LakeListEntry *others;
	size_t		count;

	if (!lake_store_list_with(instant->store, arena, directory, (ListOptions) {.omitted = &all},
							  &others, &count))
		return latest;
	return find_latest(others, count, latest);
}

/*
 * Skips a millisecond, because Hudi may compact the metadata table at the one before a
 * pending instant, which must not be another commit's.
 */
static int64_t
time_after(int64_t time)
{
	int64_t		next = time < LAST_INSTANT ? hudi_instant_at(hudi_instant_time(time) + 2) : time;

	if (next <= time || next >= LAST_INSTANT)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi instant %lld is not a valid time", (long long) time);
	return next;
}

/*
 * Returns a time that follows latest, the greatest one on the timeline.  From version 8, a log
 * file is ignored if it completed before a compaction that lacks it, also in the metadata
 * table.  Hudi's writers rely on their clocks for that, so like them, we keep the lock until
 * every clock has passed our time.
 */
static int64_t
choose_time(HudiInstant *instant, LakeArena *arena, int64_t latest)
{
	int64_t		now = lake_now_ms();
	int64_t		time = hudi_instant_at(now + instant->zone_offset_ms);
	int64_t		left;

	if (instant->has_completion_times)
		latest = list_latest(instant, arena,
							 location_join(arena, instant->location,
										   ".hoodie/metadata/.hoodie/timeline"), latest);
	if (time <= latest + 1)
	{
		time = time_after(latest);
		instant->is_behind = true;
	}
	while (instant->has_completion_times && instant->lock.provider != HUDI_LOCK_NONE &&
		   (left = now + CLOCK_SKEW_MS - lake_now_ms()) > 0 && left <= CLOCK_SKEW_MS)
		(void) lake_sleep((int) left);
	return time;
}

/* ---- ending ---- */

static void
release_lock(LakeArena *arena, void *arg)
{
	hudi_instant_unlock(arg, arena);
}

static void
remove_markers(HudiInstant *instant, LakeArena *arena)
{
	size_t		count = instant->files.count;
	const char **paths = lake_alloc_array(arena, count + 1, sizeof *paths);

	for (size_t i = 0; i < count; i++)
		paths[i] = lake_store_new_path(instant->store, arena, instant->files.items[i].marker);
	lake_store_remove_all(instant->store, arena, paths, count);
	for (size_t i = 0; i < count; i++)
	{
		char	   *directory = lake_strdup(arena, instant->files.items[i].marker);

		while (strlen(directory) > strlen(instant->marker_directory))
		{
			*strrchr(directory, '/') = '\0';
			lake_store_remove_directory(instant->store, arena,
										lake_store_new_path(instant->store, arena, directory));
		}
	}
}

/*
 * Without a heartbeat, an instant that remains pending is rolled back by Hudi's next write.
 * If a removed instant's id were used again, lake.resolve_commits() would take that commit for
 * ours.  Its heartbeat remains to prevent this, unless the clock does.
 */
static void
remove_traces(LakeArena *arena, void *arg)
{
	HudiInstant *instant = arg;

	if (!instant->needs_rollback)
		remove_markers(instant, arena);
	if (!instant->needs_rollback && instant->is_requested)
	{
		remove_file(instant, arena, location_join(arena, instant->timeline, instant->inflight));
		remove_file(instant, arena, location_join(arena, instant->timeline, instant->requested));
		if (instant->is_behind)
			return;
	}
	if (instant->heartbeat != NULL)
		remove_file(instant, arena, instant->heartbeat);
}

static void
end_instant(HudiInstant *instant)
{
	StoreError	error;

	instant->is_ended = true;
	if (!http_run_cleanup(release_lock, instant, &error) && instant->lock.location != NULL)
		lake_log(LAKE_LOG_WARNING, "could not release Hudi lock \"%s\": %s",
				 instant->lock.location, error.message);
	if (!http_run_cleanup(remove_traces, instant, &error))
		lake_log(LAKE_LOG_DEBUG, "could not clean up Hudi instant %lld: %s",
				 (long long) instant->id, error.message);
}

/*
 * The DiscardHook.  While the request that completes the instant may be on its way, other
 * writers must not validate their commits, so the lock is left to expire.
 */
static void
abandon_instant(void *arg, FilesState state)
{
	HudiInstant *instant = arg;
	UncommittedFiles *set;

	if (instant->store == NULL || instant->is_ended ||
		(instant->may_be_complete && state != FILES_DISPOSABLE))
		return;
	set = instant->store->uncommitted;
	instant->needs_rollback |= state != FILES_DISPOSABLE;
	for (size_t i = 0; state == FILES_DISPOSABLE && i < instant->files.count; i++)
	{
		const MarkedFile *file = &instant->files.items[i];

		if (file->is_shared && uncommitted_keep(set, file->location))
			instant->needs_rollback = true;
		else
			uncommitted_queue_discard(set, file->location);
	}
	instant->needs_rollback |= uncommitted_flush_discards(set) > 0;
	end_instant(instant);
}

/* ---- beginning ---- */

/* Creates the heartbeat and the "requested" file.  Returns false if the id has been used. */
static bool
claim_id(HudiInstant *instant, LakeArena *scratch, long long id)
{
	LakeArena  *arena = instant->arena;
	const char *heartbeat = lake_printf(arena, "%s/.hoodie/.heartbeat/%lld", instant->location, id);
	char		token[37];

	instant->id = id;
	instant->requested = lake_printf(arena, "%lld.%s.requested", id, instant->action);
	instant->inflight = strcmp(instant->action, "commit") == 0 ?
		lake_printf(arena, "%lld.inflight", id) :
		lake_printf(arena, "%lld.%s.inflight", id, instant->action);
	instant->marker_directory = lake_printf(arena, "%s/.hoodie/.temp/%lld", instant->location, id);
	instant->heartbeat_ms = lake_now_ms();

	/*
	 * Hudi ignores the contents, which tell a repeated request from another
	 * writer's.
	 */
	random_uuid(token);
	if (!create_file(instant, scratch, heartbeat, token))
		return false;
	instant->heartbeat = heartbeat;
	instant->is_requested = true;

	/*
	 * Without a lock, another session can have ended this instant since our
	 * listing.
	 */
	if (create_file(instant, scratch,
					location_join(scratch, instant->timeline, instant->requested), "") ||
		lake_file_find(instant->store, scratch,
					   location_join(scratch, instant->timeline, instant->inflight)) == NULL)
		return true;
	instant->heartbeat = NULL;
	instant->is_requested = false;
	return false;
}

static void
request_instant(HudiInstant *instant, LakeArena *scratch)
{
	int64_t		id = choose_time(instant, scratch,
								 list_latest(instant, scratch, instant->timeline, 0));

	for (; !claim_id(instant, scratch, id); id = time_after(id))
		lake_check_interrupts();
	(void) create_file(instant, scratch,
					   location_join(scratch, instant->timeline, instant->inflight), "");
}

HudiInstant *
hudi_instant_begin(ObjectStore *store, const HudiTable *head, const HudiOptions *options,
				   bool is_replace)
{
	LakeArena  *arena;
	HudiInstant *instant = uncommitted_add_hook(store->uncommitted, abandon_instant,
												sizeof *instant, &arena);
	LakeArena  *scratch = lake_arena_create(arena, "Hudi instant");

	instant->arena = arena;
	instant->location = lake_strdup(arena, head->base.location);
	instant->timeline = location_join(arena, instant->location, head->config->timeline_path);
	instant->action = is_replace ? "replacecommit" :
		head->config->is_merge_on_read ? "deltacommit" : "commit";
	instant->has_completion_times = head->config->has_completion_times;
	instant->zone_offset_ms = choose_zone_offset(head, options);
	lake_array_init(&instant->files, arena);
	bytes_map_init(&instant->partitions, arena);
	hudi_lock_init(&instant->lock, arena, store, instant->location, options);
	instant->store = store;
	if (!hudi_instant_lock(instant))
		lake_throw(LAKE_ERROR_LOCKED, "wait for Hudi lock \"%s\" was canceled",
				   instant->lock.location);
	request_instant(instant, scratch);
	hudi_instant_unlock(instant, scratch);
	lake_arena_destroy(scratch);
	return instant;
}

/* ---- files ---- */

/* Readers recognize a partition by this file.  Like Hudi, we keep it after a failure. */
static void
create_partition(HudiInstant *instant, LakeArena *scratch, const char *partition,
				 const char *directory)
{
	int			depth = partition[0] != '\0';

	if (bytes_map_find(&instant->partitions, text_as_bytes(partition)) != NULL)
		return;
	for (const char *next = partition; *next != '\0'; next++)
		depth += *next == '/';
	(void) create_file(instant, scratch,
					   location_join(scratch, directory, ".hoodie_partition_metadata"),
					   lake_printf(scratch, "commitTime=%lld\npartitionDepth=%d\n",
								   (long long) instant->id, depth));
	bytes_map_add(&instant->partitions, text_as_bytes(partition), instant);
}

/* Completes a file that has a name, and creates its marker. */
static HudiWrittenFile
mark_file(HudiInstant *instant, HudiWrittenFile file, const char *partition, const char *type)
{
	LakeArena  *arena = instant->arena;
	LakeArena  *scratch = lake_arena_create(arena, "Hudi marker");
	const char *path = lake_printf(scratch, "%s%s%s", partition, partition[0] == '\0' ? "" : "/",
								   file.name);
	MarkedFile	marked = {
		.marker = lake_printf(arena, "%s/%s.marker.%s", instant->marker_directory, path, type),
		.location = location_join(arena, instant->location, path),

		/*
		 * Before version 8, scans and compactions open the logs of pending
		 * writes.
		 */
		.is_shared = file.is_log && !instant->has_completion_times
	};

	hudi_instant_heartbeat(instant);
	file.partition = lake_strdup(arena, partition);
	file.location = marked.location;
	lake_array_append(&instant->files, marked);
	(void) create_file(instant, scratch, marked.marker, "");
	if (file.previous == HUDI_NO_INSTANT)
		create_partition(instant, scratch, file.partition, location_parent(scratch, file.location));
	lake_arena_destroy(scratch);
	return file;
}

HudiWrittenFile
hudi_instant_new_base(HudiInstant *instant, const char *partition, const char *file_id,
					  int64_t previous)
{
	HudiWrittenFile file = {.previous = previous};
	char		uuid[37];

	random_uuid(uuid);
	file.file_id = file_id == NULL ? lake_printf(instant->arena, "%s-0", uuid) :
		lake_strdup(instant->arena, file_id);
	file.name = lake_printf(instant->arena, "%s_0-0-0_%lld.parquet", file.file_id,
							(long long) instant->id);
	return mark_file(instant, file, partition, file_id == NULL ? "CREATE" : "MERGE");
}

/*
 * Before version 8, a log is named after its slice, and concurrent writers choose the same
 * version.  Our write token, whose parts must be Java integers, makes the name unique.
 */
HudiWrittenFile
hudi_instant_new_log(HudiInstant *instant, const HudiSlice *slice)
{
	LakeArena  *arena = instant->arena;
	long long	id = instant->id;
	HudiWrittenFile file = {
		.file_id = lake_strdup(arena, slice->group->file_id),
		.is_log = true,
		.previous = slice->base != NULL ? slice->base->instant : slice->logs[0]->instant,
		.log_version = 1,
		.base_name = slice->base == NULL ? NULL : lake_strdup(arena, slice->base->name)
	};

	if (instant->has_completion_times)
	{
		file.name = lake_printf(arena, ".%s_%lld.log.1_0-0-0", file.file_id, id);
		return mark_file(instant, file, slice->group->partition, "CREATE");
	}
	for (const HudiFile *log = slice->group->files; log != NULL; log = log->next)
	{
		if (log->is_log && log->instant == file.previous && log->version >= file.log_version &&
			log->version < INT32_MAX)
			file.log_version = log->version + 1;
	}
	file.name = lake_printf(arena, ".%s_%017lld.log.%lld_0-%lld-%lld", file.file_id,
							(long long) file.previous, (long long) file.log_version,
							id / 1000000000, id % 1000000000);
	return mark_file(instant, file, slice->group->partition, "APPEND");
}

/* ---- completing ---- */

int64_t
hudi_instant_validate(HudiInstant *instant, LakeArena *arena, const HudiListing *listing,
					  const HudiUpdates *updates)
{
	const LakeListEntry *entries = listing->entries;
	size_t		count = listing->count;
	int			found = 0;

	for (size_t i = 0; i < count; i++)
		found += strcmp(entries[i].name, instant->requested) == 0 ||
			strcmp(entries[i].name, instant->inflight) == 0;
	if (found < 2)
		lake_throw_hint(LAKE_ERROR_CONFLICT,
						"All writers of the table must set hoodie.write.concurrency.mode to optimistic_concurrency_control.",
						"Hudi instant %lld has been rolled back by another writer",
						(long long) instant->id);
	hudi_check_pending(arena, instant->store, instant->timeline, listing, instant->id, updates);
	hudi_instant_heartbeat(instant);
	return instant->has_completion_times ?
		choose_time(instant, arena, find_latest(entries, count, 0)) : instant->id;
}

void
hudi_instant_require_rollback(HudiInstant *instant)
{
	if (instant->needs_rollback)
		lake_throw(LAKE_ERROR_CONFLICT, "Hudi instant %lld could not be completed",
				   (long long) instant->id);
	instant->needs_rollback = true;
}

const char *
hudi_instant_prepare(HudiInstant *instant, LakeArena *arena, const HudiConfig *config,
					 const HudiUpdates *updates, int64_t completed, LakeBytes *contents)
{
	const char *suffix = instant->has_completion_times ?
		lake_printf(arena, "_%lld", (long long) completed) : "";
	const char *location = lake_printf(arena, "%s/%lld%s.%s", instant->timeline,
									   (long long) instant->id, suffix, instant->action);

	*contents = hudi_commit_encode(arena, config, updates,
								   strcmp(instant->action, "replacecommit") == 0);
	hudi_lock_renew(&instant->lock, arena);
	hudi_instant_heartbeat(instant);
	instant->may_be_complete = true;
	return location;
}

void
hudi_instant_finish(HudiInstant *instant)
{
	instant->needs_rollback = instant->is_requested = false;
	end_instant(instant);
}

const char *
hudi_commit_evidence(LakeArena *arena, const TableUpdates *updates)
{
	return lake_printf(arena, "%lld", (long long) hudi_instant_id(hudi_updates(updates)->instant));
}
