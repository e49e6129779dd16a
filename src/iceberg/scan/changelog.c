/*
 * Finding the files in which two snapshots differ.
 *
 * Manifests never change, so those that both snapshots list say nothing here.
 * The files of the others are compared by their paths; what entries say of the
 * snapshot that added or deleted a file is not asked, since it is lost when
 * manifests are merged, and does not help over several snapshots.
 *
 * A file that stays may lose rows to new delete files, which can be any file of
 * their partition: only then are all manifests planned.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "compute/predicate.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/scan/changelog.h"
#include "iceberg/scan/scan_plan.h"
#include "io/location.h"
#include "io/store.h"
#include "table/format.h"
#include "table/history.h"
#include "table/task.h"

#include <stdlib.h>

/* ---- manifests ---- */

/* those of one snapshot */
typedef struct Side
{
	const LakeSnapshot *snapshot;	/* NULL: an empty table */
	size_t		count;
	const ManifestFile *manifests;
	/* without data manifests that the other side has too */
	size_t		own_count;
	ManifestFile *own;
	const ScanPlan *plan;
} Side;

static LakeBytes
text_key(const char *text)
{
	return (LakeBytes)
	{
		(const uint8_t *) text, strlen(text)
	};
}

static void
read_side(Side *side, LakeArena *arena, ObjectStore *store,
		  const LakeSnapshot *snapshot)
{
	memset(side, 0, sizeof *side);
	side->snapshot = snapshot;
	if (snapshot != NULL)
		side->manifests = manifest_list_read(arena, store, snapshot,
											 &side->count);
	side->own = lake_alloc_array(arena, side->count, sizeof *side->own);
}

/*
 * A list that takes a manifest of deletes for one of data (there are writers of
 * such) has none for the deletes that its snapshot counts.
 */
static bool
hides_deletes(const Side *side)
{
	const LakeSnapshot *snapshot = side->snapshot;

	if (snapshot == NULL || (snapshot->total_position_deletes <= 0 &&
							 snapshot->total_equality_deletes <= 0))
		return false;
	for (size_t i = 0; i < side->count; i++)
	{
		if (side->manifests[i].has_deletes &&
			side->manifests[i].live_files != 0)
			return false;
	}
	return true;
}

/*
 * Sets own.  Returns true if all manifests must be compared: the side has live
 * delete files that the other may not have, or the other lists a manifest twice.
 */
static bool
find_own(Side *side, const Side *other, LakeArena *arena)
{
	BytesMap	known;
	bool		needs_all = false;

	bytes_map_init(&known, arena);
	for (size_t i = 0; i < other->count; i++)
	{
		LakeBytes	key = text_key(other->manifests[i].path);

		if (bytes_map_find(&known, key) == NULL)
			bytes_map_add(&known, key, (void *) &other->manifests[i]);
		else
			needs_all = true;
	}
	for (size_t i = 0; i < side->count; i++)
	{
		const ManifestFile *manifest = &side->manifests[i];
		const ManifestFile *same = bytes_map_find(&known,
												  text_key(manifest->path));
		bool		is_common = same != NULL &&
			same->sequence_number == manifest->sequence_number;

		lake_check_interrupts();
		if (manifest->has_deletes)
			needs_all = needs_all ||
				(!is_common && manifest->live_files != 0);
		if (manifest->has_deletes || !is_common)
			side->own[side->own_count++] = *manifest;
	}
	return needs_all;
}

static void
plan_side(Side *side, LakeArena *arena, const LakeTable *table,
		  ObjectStore *store, const Predicate *predicate, bool all)
{
	if (all)
		side->plan = plan_manifest_files(arena, table, store, side->manifests,
										 side->count, predicate);
	else
		side->plan = plan_manifest_files(arena, table, store, side->own,
										 side->own_count, predicate);
}

/* ---- files ---- */

/* a file of the older snapshot; one path may be there several times */
typedef struct KnownFile
{
	const ScanTask *task;		/* NULL: the newer one has it, too */
	struct KnownFile *next;		/* of the same path */
} KnownFile;

typedef struct Comparison
{
	LakeArena  *arena;
	LakeArena  *scratch;
	BytesMap	by_path;		/* comparable path -> KnownFile */
	LakeBuffer	gone;			/* of ChangedFile */
	LakeBuffer	added;
	double		rows;
	double		bytes;
} Comparison;

static LakeBytes
path_key(const Comparison *comparison, const ScanTask *task)
{
	return text_key(location_comparable(comparison->scratch, task->path));
}

/* sorted out one by one: the order of equal paths does not matter */
static KnownFile *
know_files(Comparison *comparison, const ScanPlan *plan)
{
	KnownFile  *files = lake_alloc_array(comparison->scratch,
										 (size_t) plan->task_count,
										 sizeof *files);

	for (int i = 0; i < plan->task_count; i++)
	{
		LakeBytes	key = path_key(comparison, &plan->tasks[i]);
		KnownFile  *first = bytes_map_find(&comparison->by_path, key);

		lake_check_interrupts();
		files[i].task = &plan->tasks[i];
		if (first == NULL)
		{
			bytes_map_add(&comparison->by_path, key, &files[i]);
			continue;
		}
		files[i].next = first->next;
		first->next = &files[i];
	}
	return files;
}

/* those that are taken leave the list of their path, but for the first */
static const ScanTask *
take_known(Comparison *comparison, const ScanTask *task)
{
	KnownFile  *first = bytes_map_find(&comparison->by_path,
									   path_key(comparison, task));
	KnownFile  *known = first == NULL || first->task != NULL ? first :
		first->next;
	const ScanTask *found;

	if (known == NULL)
		return NULL;
	found = known->task;
	known->task = NULL;
	if (known != first)
		first->next = known->next;
	return found;
}

static bool
is_same_delete(const DeleteFile *a, const DeleteFile *b)
{
	return a->kind == b->kind && a->content_offset == b->content_offset &&
		strcmp(a->path, b->path) == 0;
}

/*
 * Does a task have all deletes of the other?  Both have them by kind and
 * sequence number; for equal numbers in another order the answer may be no,
 * which costs a look into the file.
 */
static bool
has_deletes_of(const ScanTask *task, const ScanTask *other)
{
	int			found = 0;

	for (int i = 0; i < task->delete_count && found < other->delete_count; i++)
		found += is_same_delete(task->deletes[i], other->deletes[found]);
	return found == other->delete_count;
}

static void
add_file(Comparison *comparison, bool is_added, const ScanTask *task,
		 const ScanTask *other)
{
	ChangedFile file = {is_added, task, other};

	buffer_append(is_added ? &comparison->added : &comparison->gone, &file,
				  sizeof file);
	comparison->bytes += (double) task->size;
	if (other == NULL && task->record_count > 0)
		comparison->rows += (double) task->record_count;
}

static void
compare_files(Comparison *comparison, const ScanPlan *before,
			  const ScanPlan *after)
{
	const KnownFile *known = know_files(comparison, before);

	for (int i = 0; i < after->task_count; i++)
	{
		const ScanTask *task = &after->tasks[i];
		const ScanTask *old = take_known(comparison, task);

		lake_check_interrupts();
		if (old == NULL || !has_deletes_of(old, task))
		{
			if (old != NULL)
				add_file(comparison, false, old, task);
			else
				add_file(comparison, true, task, NULL);
		}
		if (old != NULL && !has_deletes_of(task, old))
			add_file(comparison, true, task, old);
	}
	for (int i = 0; i < before->task_count; i++)
	{
		if (known[i].task != NULL)
			add_file(comparison, false, known[i].task, NULL);
	}
	/* what deletes are new takes rows from files that stay */
	if (after->rows_deleted > before->rows_deleted)
		comparison->rows += (double) (after->rows_deleted -
									  before->rows_deleted);
}

static const ChangePlan *
make_plan(Comparison *comparison)
{
	ChangePlan *plan = lake_alloc(comparison->arena, sizeof *plan);

	plan->added_count = (int) (comparison->added.len / sizeof(ChangedFile));
	buffer_append(&comparison->gone, comparison->added.data,
				  comparison->added.len);
	plan->files = (const ChangedFile *) (const void *) comparison->gone.data;
	plan->file_count = (int) (comparison->gone.len / sizeof(ChangedFile));
	plan->rows = comparison->rows;
	plan->bytes = comparison->bytes;
	return plan;
}

const ChangePlan *
iceberg_plan_changes(LakeArena *arena, const LakeTable *table,
					 ObjectStore *store, const LakeSnapshot *before,
					 const LakeSnapshot *after, const Predicate *predicate)
{
	Comparison	comparison = {.arena = arena};
	const ChangePlan *plan;
	Side		old;
	Side		new;
	bool		all;

	comparison.scratch = lake_arena_create(arena, "comparison of snapshots");
	bytes_map_init(&comparison.by_path, comparison.scratch);
	buffer_init(&comparison.gone, arena);
	buffer_init(&comparison.added, comparison.scratch);
	read_side(&old, comparison.scratch, store, before);
	read_side(&new, comparison.scratch, store, after);
	all = find_own(&old, &new, comparison.scratch);
	all = find_own(&new, &old, comparison.scratch) || all ||
		hides_deletes(&old) || hides_deletes(&new);
	plan_side(&old, arena, table, store, predicate, all);
	plan_side(&new, arena, table, store, predicate, all);
	compare_files(&comparison, old.plan, new.plan);
	plan = make_plan(&comparison);
	lake_arena_destroy(comparison.scratch);
	return plan;
}
