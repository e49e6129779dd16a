/*
 * Tests that the core's assertions are enabled, and of its check before a deletion.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "io/uncommitted_files.h"
#include "runtime/assertion.h"

#include "local_fixture.h"
#include "unit.h"

/* This violates an assertion of the library, whose flags could differ from those of the test. */
static void
a_failed_assertion_aborts(LakeArena *arena)
{
	const char *setting = getenv("LAKE_ASSERTIONS");
	pid_t		child = fork();
	int			status;

	if (child == 0)
	{
		setrlimit(RLIMIT_CORE, &(struct rlimit) {0, 0});
		close(STDERR_FILENO);
		uncommitted_discard_since(uncommitted_create(arena), 1);
		_exit(0);
	}
	CHECK(waitpid(child, &status, 0) == child);
	CHECK_INT(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT,
			  setting != NULL && strcmp(setting, "1") == 0);
}

static void
only_files_are_deleted(LakeArena *arena)
{
	LakePathRules rules = {0};
	ObjectStore *store = local_store_create(arena, &rules);
	const char *paths[] = {"/nonexistent/t/a", "/nonexistent/t/"};

	path_rules_allow(arena, &rules, "/nonexistent");
	lake_store_remove_all(store, arena, paths, 1);
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "not a file", lake_store_remove_all(store, arena, paths, 2));
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "not a file", lake_store_remove(store, arena, paths[1]));
}

static const UnitTest tests[] = {UNIT(a_failed_assertion_aborts), UNIT(only_files_are_deleted)};

UNIT_MAIN(tests)
