/*
 * Tests for the order of system calls when writing local files, and for the
 * handling of their failures.
 *
 * This program overrides write(), fsync() and linkat() so that a test can make
 * them fail.  Calls to fsync() and linkat() are also logged.
 */
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "local_fixture.h"
#include "unit.h"

typedef enum Call
{
	CALL_WRITE,
	CALL_FSYNC,
	CALL_LINK
} Call;

/* For each Call, a countdown to the call that fails; 0 disables the fault. */
static int	fail_at[3];
static int	fail_errno;

/* If set, a failing linkat() still takes effect, as if its reply were lost. */
static bool fails_afterwards;

/* The calls made so far, one per line: "fsync /path" or "link name". */
static char call_log[16384];

static void
log_call(const char *what, const char *name)
{
	size_t		len = strlen(call_log);

	snprintf(call_log + len, sizeof call_log - len, "%s %s\n", what, name);
}

static bool
should_fail(Call call)
{
	if (fail_at[call] == 0 || --fail_at[call] > 0)
		return false;
	errno = fail_errno;
	return true;
}

static void
log_fd_call(const char *what, int fd)
{
	char		link[64];
	char		path[4096];
	ssize_t		len;

	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	len = readlink(link, path, sizeof path - 1);
	path[len < 0 ? 0 : len] = '\0';
	log_call(what, path);
}

ssize_t
write(int fd, const void *data, size_t size)
{
	if (fd > STDERR_FILENO && should_fail(CALL_WRITE))
		return -1;
	return syscall(SYS_write, fd, data, size);
}

int
fsync(int fd)
{
	log_fd_call("fsync", fd);
	if (should_fail(CALL_FSYNC))
		return -1;
	return 0;
}

int
linkat(int from_fd, const char *from, int to_fd, const char *to, int flags)
{
	log_call("link", to);
	if (should_fail(CALL_LINK))
	{
		if (fails_afterwards)
			(void) syscall(SYS_linkat, from_fd, from, to_fd, to, flags);
		errno = fail_errno;
		return -1;
	}
	return (int) syscall(SYS_linkat, from_fd, from, to_fd, to, flags);
}

/* ---- test setup ---- */

typedef struct Scratch
{
	LakeArena  *arena;
	char	   *top;
	char	   *lake;			/* the only allowed directory */
	LakePathRules rules;
	LakeArena  *transaction;	/* owns the store and uncommitted files */
	ObjectStore *store;
} Scratch;

static void
remove_scratch(void *arg)
{
	char		command[256];

	snprintf(command, sizeof command, "chmod -R u+w '%s'; rm -rf '%s'",
			 (char *) arg, (char *) arg);
	if (system(command) != 0)
		abort();
}

static Scratch *
scratch(LakeArena *arena)
{
	Scratch    *s = lake_alloc(arena, sizeof *s);
	const char *tmp = getenv("TMPDIR");

	s->arena = arena;
	s->top = lake_printf(arena, "%s/lake_unit_XXXXXX",
						 tmp == NULL ? "/tmp" : tmp);
	if (mkdtemp(s->top) == NULL || chmod(s->top, 0755) != 0)
		abort();
	lake_defer(arena, remove_scratch, s->top);
	s->lake = lake_printf(arena, "%s/lake", s->top);
	if (mkdir(s->lake, 0755) != 0)
		abort();
	path_rules_allow(arena, &s->rules, s->lake);
	s->transaction = lake_arena_create(arena, "transaction");
	s->store = local_store_create(lake_arena_create(s->transaction, "store"),
								  &s->rules);
	s->store->durable = true;
	s->store->uncommitted = uncommitted_create(s->transaction);
	memset(fail_at, 0, sizeof fail_at);
	fails_afterwards = false;
	call_log[0] = '\0';
	return s;
}

static char *
at(const Scratch *s, const char *name)
{
	return lake_printf(s->arena, "%s/%s", s->lake, name);
}

static void
put(const Scratch *s, const char *name, const char *text)
{
	LakeBytes	bytes = {(const uint8_t *) text, strlen(text)};

	lake_store_put(s->store, at(s, name), bytes);
}

/* Make the nth call of this kind from now on fail with the given errno. */
static void
inject_fault(Call call, int nth, int error)
{
	fail_at[call] = nth;
	fail_errno = error;
}

/* Recursively count the files under path. */
static int
count_files(const char *path)
{
	DIR		   *dir = opendir(path);
	struct dirent *entry;
	int			count = 0;

	if (dir == NULL)
		abort();
	while ((entry = readdir(dir)) != NULL)
	{
		char		child[4096];

		if (strcmp(entry->d_name, ".") == 0 ||
			strcmp(entry->d_name, "..") == 0)
			continue;
		snprintf(child, sizeof child, "%s/%s", path, entry->d_name);
		if (entry->d_type == DT_DIR)
			count += count_files(child);
		else
			count++;
	}
	closedir(dir);
	return count;
}

static void
end_transaction(Scratch *s)
{
	lake_arena_destroy(s->transaction);
	s->store = NULL;
}

/* Return the offset of a call in the log.  Fails the test if it is absent. */
static size_t
call_offset(const Scratch *s, const char *what, const char *name)
{
	const char *line = lake_printf(s->arena, "%s %s\n", what, name);
	const char *found = strstr(call_log, line);

	CHECK(found != NULL);
	return found == NULL ? 0 : (size_t) (found - call_log);
}

/* ---- tests ---- */

static void
full_disk_leaves_nothing(LakeArena *arena)
{
	static const int errors[] = {ENOSPC, EDQUOT};

	for (size_t i = 0; i < 2; i++)
	{
		Scratch    *s = scratch(arena);

		put(s, "a", "first");
		inject_fault(CALL_WRITE, 1, errors[i]);
		CHECK_THROWS_HINT(LAKE_ERROR_IO, "lake/b", "Free space",
						  put(s, "b", "second"));
		end_transaction(s);
		CHECK_INT(count_files(s->lake), 0);
	}
}

static void
exceeding_the_file_size_limit_is_an_error(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	struct rlimit old;
	struct rlimit small;
	OutputFile *output = lake_output_create(s->store, at(s, "a"));
	uint8_t    *data = lake_alloc(arena, 100000);

	if (getrlimit(RLIMIT_FSIZE, &old) != 0)
		abort();
	small = old;
	small.rlim_cur = 50000;
	signal(SIGXFSZ, SIG_IGN);
	if (setrlimit(RLIMIT_FSIZE, &small) != 0)
		abort();
	CHECK_THROWS(LAKE_ERROR_IO, "lake/a",
				 lake_output_write(output, data, 100000));
	if (setrlimit(RLIMIT_FSIZE, &old) != 0)
		abort();
	end_transaction(s);
	CHECK_INT(count_files(s->lake), 0);
}

static void
unwritable_directory_is_denied(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	bool		is_root = geteuid() == 0;

	if (chmod(s->lake, 0555) != 0 || (is_root && seteuid(65534) != 0))
		abort();
	CHECK_THROWS_HINT(LAKE_ERROR_DENIED, "lake/a", "user that runs",
					  put(s, "a", "1"));
	CHECK_THROWS_HINT(LAKE_ERROR_DENIED, "lake/new", "user that runs",
					  put(s, "new/a", "1"));
	if (is_root && seteuid(0) != 0)
		abort();
}

static void
all_files_are_fsynced_before_linking(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	size_t		first_link;
	int			file_count = 0;

	put(s, "t/data/p=1/x", "1");
	put(s, "t/data/p=2/y", "2");
	put(s, "t/metadata/z", "3");
	CHECK_STRING(call_log, "");
	uncommitted_sync(s->store, s->store->uncommitted);
	first_link = (size_t) (strstr(call_log, "link ") - call_log);
	/* Files are fsynced under their temporary names, before any link. */
	for (const char *line = call_log; *line != '\0';
		 line = strchr(line, '\n') + 1)
	{
		bool		is_file = strncmp(line, "fsync", 5) == 0 &&
			strstr(line, ".tmp\n") != NULL &&
			strchr(line, '\n') == strstr(line, ".tmp\n") + 4;

		CHECK(!is_file || (size_t) (line - call_log) < first_link);
		file_count += is_file;
	}
	CHECK_INT(file_count, 3);
	CHECK(call_offset(s, "link", "x") < call_offset(s, "fsync", at(s, "t/data/p=1")));
	CHECK(call_offset(s, "link", "y") < call_offset(s, "fsync", at(s, "t/data/p=2")));
	CHECK(call_offset(s, "link", "z") < call_offset(s, "fsync", at(s, "t/metadata")));
}

/* Return how often a call appears in the log. */
static int
call_count(const Scratch *s, const char *what, const char *name)
{
	const char *line = lake_printf(s->arena, "%s %s\n", what, name);
	int			count = 0;

	for (const char *found = call_log; (found = strstr(found, line)) != NULL;
		 found++)
		count++;
	return count;
}

static void
every_directory_up_to_the_prefix_is_flushed_once(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	/* Another process may have created these without fsyncing them. */
	if (mkdir(at(s, "t"), 0755) != 0 || mkdir(at(s, "t/data"), 0755) != 0)
		abort();
	put(s, "t/data/p=1/x", "1");
	put(s, "t/data/p=1/y", "2");
	put(s, "t/data/p=2/x", "2");
	put(s, "t/metadata/z", "3");
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK_INT(call_count(s, "fsync", at(s, "t/data/p=1")), 1);
	CHECK_INT(call_count(s, "fsync", at(s, "t/data/p=2")), 1);
	CHECK_INT(call_count(s, "fsync", at(s, "t/data")), 1);
	CHECK_INT(call_count(s, "fsync", at(s, "t/metadata")), 1);
	CHECK_INT(call_count(s, "fsync", at(s, "t")), 1);
	CHECK_INT(call_count(s, "fsync", s->lake), 1);
	CHECK_INT(call_count(s, "fsync", s->top), 0);
}

static void
non_durable_store_skips_fsync(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	s->store->durable = false;
	put(s, "t/x", "1");
	uncommitted_sync(s->store, s->store->uncommitted);
	CHECK_STRING(call_log, "link x\n");
}

static void
failed_file_fsync_prevents_linking(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	put(s, "a", "1");
	put(s, "b", "2");
	inject_fault(CALL_FSYNC, 2, EIO);
	CHECK_THROWS(LAKE_ERROR_IO, "could not fsync \"",
				 uncommitted_sync(s->store, s->store->uncommitted));
	CHECK(strstr(call_log, "link") == NULL);
	end_transaction(s);
	CHECK_INT(count_files(s->lake), 0);
}

static void
failed_directory_fsync_removes_links(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	put(s, "p/a", "1");
	put(s, "q/b", "2");
	inject_fault(CALL_FSYNC, 4, EIO);
	CHECK_THROWS(LAKE_ERROR_IO, "fsync directory",
				 uncommitted_sync(s->store, s->store->uncommitted));
	CHECK(strstr(call_log, "link b") != NULL);
	end_transaction(s);
	CHECK_INT(count_files(s->lake), 0);
}

static void
failed_link_removes_earlier_links(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	for (int i = 0; i < 5; i++)
		put(s, lake_printf(arena, "p%d/f", i), "1");
	inject_fault(CALL_LINK, 4, ENOSPC);
	CHECK_THROWS_HINT(LAKE_ERROR_IO, "p3/f", "Free space",
					  uncommitted_sync(s->store, s->store->uncommitted));
	end_transaction(s);
	CHECK_INT(count_files(s->lake), 0);
}

/*
 * Cleanup must also work if the set's arena is destroyed before the store's.
 */
static void
links_are_removed_if_set_is_freed_first(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	LakeArena  *set_arena = lake_arena_create(s->transaction, "set");

	s->store->uncommitted = uncommitted_create(set_arena);
	put(s, "a", "1");
	put(s, "b", "2");
	inject_fault(CALL_LINK, 2, EIO);
	CHECK_THROWS(LAKE_ERROR_IO, "lake/b",
				 uncommitted_sync(s->store, s->store->uncommitted));
	lake_arena_destroy(set_arena);
	end_transaction(s);
	CHECK_INT(count_files(s->lake), 0);
}

/* ---- conditional put ---- */

static StoreError put_error;

static PutResult
commit(const Scratch *s)
{
	return lake_store_put_if_absent(s->store, s->arena, at(s, "v1"),
									(LakeBytes) {(const uint8_t *) "1", 1}, &put_error);
}

static void
put_that_fails_before_linking_leaves_nothing(LakeArena *arena)
{
	for (Call call = CALL_WRITE; call <= CALL_FSYNC; call++)
	{
		Scratch    *s = scratch(arena);

		inject_fault(call, 1, EIO);
		CHECK_INT(commit(s), PUT_FAILED);
		CHECK_THROWS(LAKE_ERROR_IO, "v1", store_error_throw(&put_error));
		CHECK(strstr(call_log, "link ") == NULL);
		CHECK_INT(count_files(s->lake), 0);
	}
}

static void
link_with_lost_reply_counts_as_success(LakeArena *arena)
{
	static const int errors[] = {EEXIST, EIO, ETIMEDOUT};

	for (size_t i = 0; i < sizeof errors / sizeof *errors; i++)
	{
		Scratch    *s = scratch(arena);

		put(s, ".next", "1");
		uncommitted_sync(s->store, s->store->uncommitted);
		fails_afterwards = true;
		inject_fault(CALL_LINK, 1, errors[i]);
		CHECK_INT(commit(s), PUT_OK);
		CHECK(access(at(s, "v1"), F_OK) == 0);
	}
}

static void
failed_link_can_have_an_unknown_outcome(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	inject_fault(CALL_LINK, 1, EIO);
	CHECK_INT(commit(s), PUT_UNKNOWN);
	CHECK_THROWS(LAKE_ERROR_UNKNOWN_OUTCOME, "v1", store_error_throw(&put_error));
}

static void
fsync_failure_after_link_has_an_unknown_outcome(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	inject_fault(CALL_FSYNC, 2, EIO);
	CHECK_INT(commit(s), PUT_UNKNOWN);
	CHECK_THROWS(LAKE_ERROR_IO, "fsync directory", store_error_throw(&put_error));
	CHECK(access(at(s, "v1"), F_OK) == 0);
}

static void
full_disk_is_a_definite_failure(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	inject_fault(CALL_LINK, 1, ENOSPC);
	CHECK_INT(commit(s), PUT_FAILED);
	CHECK_THROWS_HINT(LAKE_ERROR_IO, "v1", "Free space", store_error_throw(&put_error));
	CHECK_INT(count_files(s->lake), 0);
}

static void
many_open_files_need_few_descriptors(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	struct rlimit old;
	struct rlimit small;
	OutputFile *outputs[1000];
	uint8_t    *data = lake_alloc(arena, 40000);

	if (getrlimit(RLIMIT_NOFILE, &old) != 0)
		abort();
	small = old;
	small.rlim_cur = 40;
	if (setrlimit(RLIMIT_NOFILE, &small) != 0)
		abort();
	for (int i = 0; i < 1000; i++)
		outputs[i] = lake_output_create(s->store,
										at(s, lake_printf(arena, "p=%d/f",
														  i)));
	for (int pass = 0; pass < 3; pass++)
	{
		for (int i = 0; i < 1000; i++)
			lake_output_write(outputs[i], data, pass == 1 ? 40000 : 10);
	}
	for (int i = 0; i < 1000; i++)
		lake_output_finish(outputs[i]);
	s->store->durable = false;
	uncommitted_sync(s->store, s->store->uncommitted);
	if (setrlimit(RLIMIT_NOFILE, &old) != 0)
		abort();
	CHECK_INT(count_files(s->lake), 1000);
	CHECK_INT(lake_file_open(s->store, arena, at(s, "p=999/f"), "file")->size,
			  40020);
}

/* Each process keeps removing the directories in which the others are about to create a file. */
static void
empty_partition_directories_are_removed(LakeArena *arena)
{
	enum
	{
		PROCESSES = 3, FILES = 1000
	};
	Scratch    *s = scratch(arena);
	int			status;

	for (int p = 0; p < PROCESSES; p++)
	{
		if (fork() != 0)
			continue;
		for (int i = 0; i < FILES; i++)
		{
			OutputFile *output = lake_output_create(s->store, at(s, "data/a=1/b=2/f"));

			lake_output_finish(output);
			lake_store_remove(s->store, arena, output->read_path);
			lake_store_remove_directory(s->store, arena, at(s, "data/a=1/b=2"));
			lake_store_remove_directory(s->store, arena, at(s, "data/a=1"));
			uncommitted_discard(s->store->uncommitted, output->location);
		}
		_exit(unit_failed);
	}
	while (wait(&status) > 0)
		CHECK_INT(status, 0);
	CHECK(access(at(s, "data/a=1"), F_OK) != 0);
	CHECK_INT(access(at(s, "data"), F_OK), 0);
}

static void
replaced_temporary_file_is_rejected(LakeArena *arena)
{
	Scratch    *s = scratch(arena);
	char	   *other = at(s, "other");
	OutputFile *output = lake_output_create(s->store, at(s, "a"));
	int			fd = open(other, O_CREAT | O_WRONLY, 0644);

	if (fd < 0 || close(fd) != 0 || rename(other, output->read_path) != 0)
		abort();
	CHECK_THROWS(LAKE_ERROR_IO, "was replaced", lake_output_finish(output));
}

static void
cleanup_at_transaction_end_is_limited(LakeArena *arena)
{
	Scratch    *s = scratch(arena);

	for (int i = 0; i < 100; i++)
		put(s, lake_printf(arena, "f%d", i), "1");
	end_transaction(s);
	CHECK_INT(count_files(s->lake), 100 - 64);
}

static const UnitTest tests[] = {
	UNIT(full_disk_leaves_nothing),
	UNIT(exceeding_the_file_size_limit_is_an_error),
	UNIT(unwritable_directory_is_denied),
	UNIT(all_files_are_fsynced_before_linking),
	UNIT(every_directory_up_to_the_prefix_is_flushed_once),
	UNIT(non_durable_store_skips_fsync),
	UNIT(failed_file_fsync_prevents_linking),
	UNIT(failed_directory_fsync_removes_links),
	UNIT(failed_link_removes_earlier_links),
	UNIT(put_that_fails_before_linking_leaves_nothing),
	UNIT(links_are_removed_if_set_is_freed_first),
	UNIT(link_with_lost_reply_counts_as_success),
	UNIT(failed_link_can_have_an_unknown_outcome),
	UNIT(fsync_failure_after_link_has_an_unknown_outcome),
	UNIT(full_disk_is_a_definite_failure),
	UNIT(many_open_files_need_few_descriptors),
	UNIT(empty_partition_directories_are_removed),
	UNIT(replaced_temporary_file_is_rejected),
	UNIT(cleanup_at_transaction_end_is_limited),
};

UNIT_MAIN(tests)
