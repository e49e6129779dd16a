/*
 * Runs the object store conformance suite on the local file system.
 */
#include "io/local/local_store.h"
#include "store_suite.h"

static void
run_command(void *command)
{
	if (system(command) != 0)
		abort();
}

static const char *
store_suite_setup(LakeArena *arena, const StoreScheme **schemes)
{
	static const StoreScheme local[] = {{"file", &local_store_ops, NULL, NULL}, {0}};
	const char *tmp = getenv("TMPDIR");
	char	   *directory = location_join(arena, tmp == NULL ? "/tmp" : tmp,
										  "lake_unit_XXXXXX");

	if (mkdtemp(directory) == NULL)
		abort();
	lake_defer(arena, run_command, lake_printf(arena, "rm -rf '%s'", directory));
	*schemes = local;
	return directory;
}

static const UnitTest tests[] = {STORE_SUITE_TESTS};

UNIT_MAIN(tests)
