/*
 * Feeding a reader's declared tasks to a SplitQueue.
 */
#include "data/read/task_list.h"
#include "runtime/array.h"

typedef struct ListedTask
{
	const ScanTask *task;
	const ScanTask *other;
} ListedTask;

struct TaskList
{
	TaskReaderOptions options;
	LAKE_ARRAY(ListedTask) tasks;
	size_t		reached;		/* tasks begun or skipped */
	size_t		pushed;
	SplitQueue *queue;			/* NULL while the files are local */
	bool		is_local;
};

TaskList *
task_list_create(LakeArena *arena, const TaskReaderOptions *options)
{
	TaskList   *list = lake_alloc(arena, sizeof *list);

	list->options = *options;
	lake_array_init(&list->tasks, arena);
	return list;
}

void
task_list_clear(TaskList *list)
{
	list->tasks.count = list->reached = list->pushed = 0;
	if (list->queue != NULL)
		split_queue_clear(list->queue);
}

void
task_list_add(TaskList *list, const ScanTask *task, const ScanTask *other)
{
	if (list->reached > 0)
		task_list_clear(list);
	lake_array_append(&list->tasks, (ListedTask) {task, other});
}

const ScanTask *
task_list_peek(const TaskList *list)
{
	return list->reached < list->tasks.count ? list->tasks.items[list->reached].task : NULL;
}

/* Advances the queue by one task.  Those before index "wanted" will not be read. */
static void
pop_task(TaskList *list, size_t wanted)
{
	TaskRange	range;

	for (; list->pushed < list->tasks.count && split_queue_has_room(list->queue, INT64_MAX);
		 list->pushed++)
	{
		const ListedTask *next = &list->tasks.items[list->pushed];

		split_queue_push(list->queue, (TaskRange) {next->task, 0, INT64_MAX},
						 list->pushed >= wanted);
		if (next->other != NULL)
			split_queue_add_deletes(list->queue, next->other);
	}
	(void) split_queue_pop(list->queue, &range);
}

SplitQueue *
task_list_advance(TaskList *list, const ScanTask *task)
{
	size_t		index = list->reached;

	while (index < list->tasks.count && list->tasks.items[index].task != task)
		index++;
	if (index == list->tasks.count)
		lake_throw(LAKE_ERROR_INTERNAL, "data file \"%s\" was not declared", task->path);
	if (list->queue == NULL && !list->is_local)
	{
		list->is_local = !lake_store_is_remote(list->options.store, list->tasks.arena, task->path);
		if (!list->is_local)
			list->queue = split_queue_create(list->tasks.arena, &list->options);
	}
	if (list->queue != NULL && list->reached == 0)
		split_queue_expect_all(list->queue, false);
	for (; list->reached <= index; list->reached++)
	{
		lake_check_interrupts();
		if (list->queue != NULL)
			pop_task(list, index);
	}
	return list->queue;
}
