/*
 * Tests of parsing and writing JSON when malloc() fails, or only seems to.
 */
#include "base/json_writer.h"
#include "base/text.h"

#include "failing_malloc.h"
#include "unit.h"

static const char *
sample(LakeArena *arena)
{
	return lake_printf(arena, "{\"a\":[1,2.5,true,null,\"%0100d\"],\"%0200d\":{\"b\":\"%0900d\"}}",
					   1, 2, 3);
}

static const char *
copy_json(LakeArena *arena, const char *text)
{
	text = json_to_cstring(arena, json_parse(arena, text_as_bytes(text), "sample"));
	return json_text(json_parse(arena, text_as_bytes(text), "copy"));
}

static void
errno_alone_is_no_failure(LakeArena *arena)
{
	const char *text = sample(arena);

	failing_malloc.sets_errno = true;
	CHECK_STRING(copy_json(arena, text), text);
	failing_malloc.sets_errno = false;
}

/* json-c can omit text and report success. */
static void
a_failure_never_changes_the_text(LakeArena *arena)
{
	const char *text = sample(arena);
	long		i = 0;

	failing_malloc.sets_errno = false;
	do
	{
		LakeTry		try;

		failing_malloc_start(1 + i / 2, i % 2 == 1);
		if (lake_try_begin(&try))
		{
			CHECK_STRING(copy_json(arena, text), text);
			lake_try_end(&try);
		}
		else
			CHECK_STRING(lake_error_name(try.code), "no_memory");
		i++;
	} while (failing_malloc_stop());
}

static const UnitTest tests[] = {
	UNIT(errno_alone_is_no_failure), UNIT(a_failure_never_changes_the_text)
};

UNIT_MAIN(tests)
