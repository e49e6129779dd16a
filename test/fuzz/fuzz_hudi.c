/*
 * Fuzzer for Hudi's properties, actions, file names, log files and archives.
 *
 * The input replaces one part of a small table, which is then read.  Spilling
 * must not change the result.
 *
 * Input: a byte that selects the part, then its contents.
 */
#include <stdlib.h>

#include "runtime_std.h"

#include "hudi_fixture.h"
#include "io/file_slice.h"

#define COMMIT	"/lake/t/.hoodie/99999999999999999.deltacommit"
#define HISTORY	"/lake/t/.hoodie/timeline/history/"
#define MAX_NAMES 16
#define PROPERTIES \
	"hoodie.table.partition.fields=id\nhoodie.table.keygenerator.type=SIMPLE\nhoodie.table.create.schema=" \
	HUDI_SCHEMA(HUDI_FIELDS ",{\"name\":\"note\",\"type\":\"string\"}," \
				"{\"name\":\"list\",\"type\":{\"type\":\"array\",\"items\":\"int\"}}")

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Creates an empty file for each line. */
static void
put_names(MemoryStore *memory, LakeBytes text)
{
	char	   *name = strtok(lake_strndup(memory->arena, (const char *) text.data, text.len),
							  "\n");

	for (int i = 0; name != NULL && i < MAX_NAMES; i++, name = strtok(NULL, "\n"))
		hudi_put(memory, name, "");
}

/* Replaces one of the kinds of file that the archive of an upgraded table has. */
static void
read_archive(LakeArena *arena, int part, LakeBytes contents)
{
	static const char *const paths[] = {
		"/lake/t/.hoodie/archived/.commits_.archive.1_1-0-1",
		HISTORY "1_2_0.parquet", HISTORY "manifest_1"
	};
	MemoryStore *memory = hudi_create(arena, 8, PROPERTIES);

	hudi_put(memory, ".hoodie/timeline/99999999999999998_99999999999999999.deltacommit", "");
	memory_store_put_text(memory, HISTORY "manifest_1",
						  "{\"files\":[{\"fileName\":\"1_2_0.parquet\"}]}");
	if (part < 3)
		memory_store_put(memory, paths[part], contents);
	else
	{
		LakeBuffer	cleaned;

		buffer_init(&cleaned, arena);
		hudi_clean_read(arena, file_slice_of_bytes(arena, contents, "clean"), &cleaned);
		(void) hudi_commit_read_archived(arena, contents);
	}
	(void) hudi_scan(memory, hudi_pin(memory), 0);
}

static void
run(LakeArena *arena, void *arg)
{
	static const char *const paths[] = {
		"/lake/t/.hoodie/hoodie.properties", COMMIT, "/lake/t/.f_1.log.1_0"
	};
	const LakeBytes *input = arg;
	LakeBytes	contents = {input->data + 1, input->len - 1};
	MemoryStore *memory = hudi_create(arena, 6, PROPERTIES);
	int			part = input->data[0] % 4;

	if (input->data[0] >= 128)
	{
		read_archive(arena, part, contents);
		return;
	}
	memory_store_put_text(memory, COMMIT, "");
	if (part < 3)
		memory_store_put(memory, paths[part], contents);
	else
		put_names(memory, contents);
	if (strcmp(hudi_scan(memory, hudi_pin(memory), 0), hudi_scan(memory, hudi_pin(memory), 1)) != 0)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	input = {data, size};
	LakeCaughtError error;

	if (size > 0 && !lake_run_guarded(run, &input, &error) && error.code == LAKE_ERROR_INTERNAL)
		abort();
	return 0;
}
