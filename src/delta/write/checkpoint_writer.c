/*
 * Writing Delta checkpoints.
 *
 * We write classic single-file checkpoints, which are valid in every table, even one
 * with V2 checkpoints.  The log is replayed for this, because a loaded version has
 * neither tombstones nor the original statistics.  Each action's JSON is then taken
 * apart into the columns of the checkpoint.
 *
 * Delta protocol, "Checkpoint Schema" and "Last Checkpoint File".
 */
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "data/write/parquet_fields.h"
#include "delta/log/delta_definition.h"
#include "delta/log/log_replay.h"
#include "delta/write/checkpoint_writer.h"
#include "delta/write/delta_updates.h"
#include "io/uncommitted_files.h"
#include "parquet/write/parquet_writer.h"

#define BATCH_ROWS 1024
#define DEFAULT_RETENTION "interval 1 week"

/* ---- the schema ---- */

#define FIELD(name_, type_) {.id = -1, .name = name_, .type = &type_}
#define NESTED(kind_, ...) { \
	.kind = kind_, .fields = (LakeField[]) {__VA_ARGS__}, \
	.field_count = sizeof((LakeField[]) {__VA_ARGS__}) / sizeof(LakeField) \
}

static const LakeType boolean = {.kind = LAKE_BOOLEAN};
static const LakeType int32 = {.kind = LAKE_INT};
static const LakeType int64 = {.kind = LAKE_LONG};
static const LakeType string = {.kind = LAKE_STRING};
static const LakeType strings = NESTED(LAKE_LIST, FIELD("element", string));
static const LakeType map =
NESTED(LAKE_MAP, {.id = -1, .name = "key", .type = &string, .required = true},
	FIELD("value", string));
static const LakeType vector_type =
NESTED(LAKE_STRUCT, FIELD("storageType", string), FIELD("pathOrInlineDv", string),
	FIELD("offset", int32),
	   FIELD("sizeInBytes", int32), FIELD("cardinality", int64));
static const LakeType add_type =
NESTED(LAKE_STRUCT, FIELD("path", string), FIELD("partitionValues", map), FIELD("size", int64),
	   FIELD("modificationTime", int64), FIELD("dataChange", boolean), FIELD("stats", string),
	   FIELD("tags", map), FIELD("deletionVector", vector_type),
	   	FIELD("clusteringProvider", string),
	   FIELD("baseRowId", int64), FIELD("defaultRowCommitVersion", int64));
static const LakeType remove_type =
NESTED(LAKE_STRUCT, FIELD("path", string), FIELD("deletionTimestamp", int64),
	FIELD("dataChange", boolean),
	   FIELD("extendedFileMetadata", boolean), FIELD("partitionValues", map), FIELD("size", int64),
	   FIELD("deletionVector", vector_type), FIELD("baseRowId", int64),
	   	FIELD("defaultRowCommitVersion", int64));
static const LakeType format_type = NESTED(LAKE_STRUCT, FIELD("provider", string),
	FIELD("options", map));
static const LakeType metadata_type =
NESTED(LAKE_STRUCT, FIELD("id", string), FIELD("name", string), FIELD("description", string),
	   FIELD("format", format_type), FIELD("schemaString", string),
	   	FIELD("partitionColumns", strings),
	   FIELD("configuration", map), FIELD("createdTime", int64));
static const LakeType protocol_type =
NESTED(LAKE_STRUCT, FIELD("minReaderVersion", int32), FIELD("minWriterVersion", int32),
	   FIELD("readerFeatures", strings), FIELD("writerFeatures", strings));
static const LakeType txn_type =
NESTED(LAKE_STRUCT, FIELD("appId", string), FIELD("version", int64), FIELD("lastUpdated", int64));
static const LakeType domain_type =
NESTED(LAKE_STRUCT, FIELD("domain", string), FIELD("configuration", string),
	FIELD("removed", boolean));
static const LakeType row_type =
NESTED(LAKE_STRUCT, FIELD("txn", txn_type), FIELD("add", add_type), FIELD("remove", remove_type),
	   FIELD("metaData", metadata_type), FIELD("protocol", protocol_type),
	   	FIELD("domainMetadata", domain_type));

#define MAX_MEMBERS 16

/* ---- JSON to vectors ---- */

typedef struct ColumnBuilder
{
	const LakeType *type;
	LakeBuffer	nulls;
	LakeBuffer	values;			/* or the offsets of a list or map */
	struct ColumnBuilder *children;
} ColumnBuilder;

static void
column_init(ColumnBuilder *column, LakeArena *arena, const LakeType *type)
{
	static const uint32_t zero = 0;

	column->type = type;
	buffer_init(&column->nulls, arena);
	buffer_init(&column->values, arena);
	if (type->kind == LAKE_LIST || type->kind == LAKE_MAP)
		buffer_append(&column->values, &zero, sizeof zero);
	column->children = lake_alloc_array(arena, (size_t) type->field_count, sizeof *column);
	for (int i = 0; i < type->field_count; i++)
		column_init(&column->children[i], arena, type->fields[i].type);
}

static void column_append(ColumnBuilder *column, LakeBytes json);

static void
append_struct(ColumnBuilder *column, LakeBytes json)
{
	const LakeType *type = column->type;
	LakeBytes	members[MAX_MEMBERS] = {0};
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	if (json.data != NULL)
		json_scan_begin_object(&scan, json);
	while (json.data != NULL && json_scan_next_member(&scan, &key, &value))
	{
		for (int i = 0; i < type->field_count; i++)
		{
			if (token_is(key, type->fields[i].name))
				members[i] = value;
		}
	}
	for (int i = 0; i < type->field_count; i++)
		column_append(&column->children[i], members[i]);
}

static void
append_repeated(ColumnBuilder *column, LakeBytes json)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;
	uint32_t	end;

	if (json.data != NULL && column->type->kind == LAKE_LIST)
	{
		for (json_scan_begin(&scan, json); json_scan_next(&scan, &value);)
			column_append(&column->children[0], value);
	}
	else if (json.data != NULL)
	{
		for (json_scan_begin_object(&scan, json); json_scan_next_member(&scan, &key, &value);)
		{
			column_append(&column->children[0], (LakeBytes) {key.data - 1, key.len + 2});
			column_append(&column->children[1], value);
		}
	}
	end = (uint32_t) column->children[0].nulls.len;
	buffer_append(&column->values, &end, sizeof end);
}

/* json is borrowed until the batch is written.  Its data is NULL for an absent value. */
static void
column_append(ColumnBuilder *column, LakeBytes json)
{
	LakeTypeKind kind = column->type->kind;
	int64_t		number;
	int32_t		narrow;

	if (json_scan_is_null(json))
		json = (LakeBytes) {0};
	buffer_append_byte(&column->nulls, json.data == NULL);
	number = json.data != NULL && (kind == LAKE_INT || kind == LAKE_LONG) ?
		token_int64(json, "member of an action") : 0;
	narrow = (int32_t) number;
	if (kind == LAKE_STRING && token_is_string(json))
		json = token_string(column->values.arena, json, "member of an action");
	if (kind == LAKE_STRUCT)
		append_struct(column, json);
	else if (kind == LAKE_LIST || kind == LAKE_MAP)
		append_repeated(column, json);
	else if (kind == LAKE_BOOLEAN)
		buffer_append_byte(&column->values, token_is(json, "true"));
	else if (kind == LAKE_INT)
		buffer_append(&column->values, &narrow, sizeof narrow);
	else if (kind == LAKE_LONG)
		buffer_append(&column->values, &number, sizeof number);
	else
		buffer_append(&column->values, &json, sizeof json);
}

static LakeVector *
column_finish(const ColumnBuilder *column, LakeArena *arena)
{
	LakeVector *vector = lake_alloc(arena, sizeof *vector);

	vector->layout = lake_type_layout(column->type);
	vector->count = (uint32_t) column->nulls.len;
	vector->nulls = column->nulls.data;
	if (lake_type_is_nested(column->type))
		vector->offsets = (const uint32_t *) (void *) column->values.data;
	else
		vector->values = column->values.data;
	vector->child_count = (uint32_t) column->type->field_count;
	vector->children = lake_alloc_array(arena, vector->child_count, sizeof *vector->children);
	for (uint32_t i = 0; i < vector->child_count; i++)
		vector->children[i] = column_finish(&column->children[i], arena);
	return vector;
}

/* ---- the file ---- */

typedef struct CheckpointWriter
{
	ActionVisitor base;
	ParquetWriter *parquet;
	LakeArena  *batch;
	ColumnBuilder root;
	int64_t		expired_ms;		/* tombstones older than this are dropped */
	int64_t		rows;
	int64_t		files;
} CheckpointWriter;

static void
flush_batch(CheckpointWriter *writer)
{
	const LakeVector *root = column_finish(&writer->root, writer->batch);

	if (root->count > 0)
		parquet_writer_write(writer->parquet, (const LakeVector *const *) root->children, NULL,
			root->count);
	lake_arena_reset(writer->batch);
	column_init(&writer->root, writer->batch, &row_type);
}

static void
write_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	CheckpointWriter *writer = (CheckpointWriter *) visitor;
	DeltaAction row = *action;
	LakeBytes	removed;
	LakeBuffer	line;

	(void) scratch;
	if ((action->kind == ACTION_REMOVE && action->time_ms < writer->expired_ms) ||
		(action->kind == ACTION_DOMAIN && json_scan_member(action->body, "removed", &removed) &&
		 token_is(removed, "true")))
		return;
	row.changes_data = false;
	buffer_init(&line, writer->batch);
	action_append(&line, &row);
	column_append(&writer->root, (LakeBytes) {line.data, line.len});
	writer->files += action->kind == ACTION_ADD;
	if (++writer->rows % BATCH_ROWS == 0)
		flush_batch(writer);
}

static void
begin_file(CheckpointWriter *writer, LakeArena *arena, OutputFile *output)
{
	static const ParquetWriterOptions options = {
		.codec = CODEC_SNAPPY, .level = CODEC_DEFAULT_LEVEL, .row_group_bytes = 32 << 20,
		.page_bytes = 1 << 20, .page_rows = 20000, .dictionary_bytes = 64 << 10,
		.created_by = "lakefdw version " LAKE_VERSION
	};
	int			leaf_count;
	const ParquetField *root = parquet_fields_create(arena, &row_type, &leaf_count);

	writer->parquet = parquet_writer_create(arena, output,
		(const ParquetField *const *) root->children,
											root->child_count, &options);
	writer->batch = lake_arena_create(arena, "Delta checkpoint batch");
	column_init(&writer->root, writer->batch, &row_type);
}

/* Failure is harmless, because readers list the log from an older hint. */
static void
write_hint(LakeArena *arena, ObjectStore *store, const char *table_location, int64_t version,
		   const CheckpointWriter *writer)
{
	const char *checksum = log_file_location(arena, table_location, "._last_checkpoint.crc");
	const char *text = lake_printf(arena,
		"{\"version\":%lld,\"size\":%lld,\"numOfAddFiles\":%lld}\n",
								   (long long) version, (long long) writer->rows,
								   	(long long) writer->files);

	/* Hadoop would compare the new contents with the checksum of the old. */
	if (!lake_store_is_remote(store, arena, checksum))
		(void) lake_store_try_remove(store, lake_store_new_path(store, arena, checksum));
	(void) lake_store_try_overwrite(store, arena,
		log_file_location(arena, table_location, "_last_checkpoint"),
									text_as_bytes(text));
}

void
checkpoint_write(LakeArena *arena, ObjectStore *store, const char *table_location, int64_t version)
{
	unsigned	kinds = FILE_ACTIONS | ACTION_BIT(ACTION_TXN) | ACTION_BIT(ACTION_DOMAIN);
	CheckpointWriter writer = {.base = {kinds, write_action}};
	const char *name = lake_printf(arena, "%020lld.checkpoint.parquet", (long long) version);
	const char *retention;
	int64_t		retention_ms;
	OutputFile *output;
	LogReplay	replay;

	replay_init(&replay, arena, store, &(DeltaLog) {.location = table_location}, kinds);
	replay_load(&replay, version);
	if (replay.checkpoint != NULL && replay.checkpoint->version == version)
		return;
	retention = properties_get(definition_parse(arena, replay.protocol,
		replay.metadata)->configuration,
							   "delta.deletedFileRetentionDuration");
	retention_ms = delta_parse_interval(retention != NULL ? retention : DEFAULT_RETENTION);
	writer.expired_ms = retention_ms < 0 ? INT64_MIN : lake_now_ms() - retention_ms;

	output = lake_output_create(store, log_file_location(arena, table_location, name));
	output->is_exclusive = true;
	begin_file(&writer, arena, output);
	write_action(&writer.base, NULL,
				 &(DeltaAction) {.kind = ACTION_PROTOCOL, .body = replay.protocol});
	write_action(&writer.base, NULL,
				 &(DeltaAction) {.kind = ACTION_METADATA, .body = replay.metadata});
	replay_visit(&replay, &writer.base);
	flush_batch(&writer);
	(void) parquet_writer_finish(writer.parquet);
	lake_output_finish(output);
	uncommitted_sync(store, store->uncommitted);
	if (!output->is_preempted)
		write_hint(arena, store, table_location, version, &writer);
}
