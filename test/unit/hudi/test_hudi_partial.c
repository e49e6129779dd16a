/*
 * Compares partial updates, in memory and spilled, with a simple model.
 */
#include "unit.h"

#include "hudi_fixture.h"
#include "hudi_log_fixture.h"

#define KEYS	6000
#define BLOCKS	24
#define FIELD(name) ",{\"name\":\"" name "\",\"type\":\"long\"}"
#define FULL_SCHEMA HUDI_SCHEMA(HUDI_FIELDS FIELD("a") FIELD("b"))

typedef enum BlockKind
{
	SETS_A,
	SETS_B,
	SETS_BOTH,
	DELETES
} BlockKind;

/* Zero stands for a missing value.  A deleted record has only its time. */
typedef struct Record
{
	int			ts;
	int			a;
	int			b;
} Record;

static Record
merge_records(Record old, Record new, bool by_event_time)
{
	bool		new_wins = !by_event_time || new.ts >= old.ts;
	Record		winner = new_wins ? new : old;
	Record		loser = new_wins ? old : new;

	if (winner.a == 0 && winner.b == 0)
		return winner;
	return (Record) {winner.ts, winner.a != 0 ? winner.a : loser.a,
					 winner.b != 0 ? winner.b : loser.b};
}

static void
append_random_block(LakeBuffer *log, BlockKind kind, Record *model, bool by_event_time)
{
	static const char *const schemas[] = {
		HUDI_SCHEMA(HUDI_FIELDS FIELD("a")), HUDI_SCHEMA(HUDI_FIELDS FIELD("b")), FULL_SCHEMA,
		FULL_SCHEMA
	};
	LakeBuffer	text;

	buffer_init(&text, log->arena);
	for (int i = 0; i < KEYS / 3; i++)
	{
		int			key = rand() % KEYS;
		Record		record = {.ts = 1 + rand() % 6};

		buffer_printf(&text, " %d:%d", key, record.ts);
		if (kind == SETS_A || kind == SETS_BOTH)
			buffer_printf(&text, ":%d", record.a = 1 + rand() % 1000000);
		if (kind == SETS_B || kind == SETS_BOTH)
			buffer_printf(&text, ":%d", record.b = 1 + rand() % 1000000);
		model[key] = merge_records(model[key], record, by_event_time);
	}
	append_block_with_schema(log, kind == DELETES ? HUDI_BLOCK_DELETE : HUDI_BLOCK_AVRO,
							 "10", schemas[kind],
							 7, kind < SETS_BOTH ? "true" : "false", buffer_cstring(&text));
}

static void
check_random_log(LakeArena *arena, bool by_event_time)
{
	const char *properties = lake_printf(arena,
										 "hoodie.table.create.schema=%s\nhoodie.record.merge.mode=%s_TIME_ORDERING",
										 FULL_SCHEMA, by_event_time ? "EVENT" : "COMMIT");
	Record	   *model = lake_alloc_array(arena, KEYS, sizeof *model);
	const char *rows;
	int			missing = 0;
	int			extra = -1;
	LakeBuffer	log;

	srand(1);
	buffer_init(&log, arena);
	for (int i = 0; i < BLOCKS; i++)
		append_random_block(&log, (BlockKind) (i % 6 < 4 ? i % 6 : i % 2), model, by_event_time);
	rows = read_log(&log, properties, 0);
	CHECK(strcmp(rows, read_log(&log, properties, 1)) == 0);
	rows = lake_printf(arena, " %s ", rows);
	for (const char *c = rows; *c != '\0'; c++)
		extra += *c == ' ';
	for (const Record *record = model; record < model + KEYS; record++)
	{
		if (record->a == 0 && record->b == 0)
			continue;
		extra--;
		missing += strstr(rows, lake_printf(arena, " %d:%.0d:%.0d ",
											record->ts, record->a, record->b)) == NULL;
	}
	CHECK_INT(missing, 0);
	CHECK_INT(extra, 0);
}

static void
by_event_time(LakeArena *arena)
{
	check_random_log(arena, true);
}

static void
by_commit_time(LakeArena *arena)
{
	check_random_log(arena, false);
}

static void
the_ordering_field_is_required(LakeArena *arena)
{
	LakeBuffer	log;

	buffer_init(&log, arena);
	append_block_with_schema(&log, HUDI_BLOCK_AVRO, "10",
							 HUDI_SCHEMA("{\"name\":\"id\",\"type\":\"int\"}"), 7, "true", "1");
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "without ordering field \"ts\"", read_log(&log, "", 0));
}

static const UnitTest tests[] = {
	UNIT(by_event_time),
	UNIT(by_commit_time),
	UNIT(the_ordering_field_is_required),
};

UNIT_MAIN(tests)
