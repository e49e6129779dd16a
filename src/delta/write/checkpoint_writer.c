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
#include "delta/log/file_stats.h"
#include "delta/log/log_replay.h"
#include "delta/write/checkpoint_writer.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_updates.h"
#include "delta/write/parsed_stats.h"
#include "io/uncommitted_files.h"
#include "parquet/write/parquet_writer.h"
#include "types/batch.h"
#include "types/row_buffer.h"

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

#define ADD_COLUMN 1			/* in row_type */

/* ---- JSON to vectors ---- */

/* Appends a JSON value other than null to a vector of a primitive type. */
typedef void (*AppendScalar) (LakeArena *scratch, VectorBuilder *builder, const LakeType *type,
							  LakeBytes json);

static void append_json(LakeArena *scratch, VectorBuilder *builder, const LakeType *type,
						LakeBytes json, AppendScalar append_scalar);

static void
append_action_member(LakeArena *scratch, VectorBuilder *builder, const LakeType *type,
					 LakeBytes json)
{
	LakeValue	value = {0};

	if (type->kind == LAKE_BOOLEAN)
		value.i = token_is(json, "true");
	else if (type->kind != LAKE_STRING)
		value.i = token_int64(json, "member of an action");
	else if (token_is_string(json))
		value.bytes = token_string(scratch, json, "member of an action");
	else
		value.bytes = json;
	vector_append_value(builder, type, &value);
}

/* A statistic that does not fit its type becomes NULL, which means that it is unknown. */
static void
append_statistic(LakeArena *scratch, VectorBuilder *builder, const LakeType *type, LakeBytes json)
{
	LakeValue	value = {0};

	if (!stats_parse_bound(scratch, type, json, &value) ||
		(type->kind == LAKE_STRING && !text_is_valid(value.bytes)))
		value.is_null = true;
	vector_append_value(builder, type, &value);
}

/* Appends a struct, and the values of its first count fields. */
static void
append_struct(LakeArena *scratch, VectorBuilder *builder, const LakeField *fields, int count,
			  LakeBytes json, AppendScalar append_scalar)
{
	LakeBytes  *members = lake_alloc_array(scratch, (size_t) count, sizeof *members);
	int			next = 0;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	/* The members are usually in the order of the fields, of which there can be many. */
	for (json_scan_begin_object(&scan, json); json_scan_next_member(&scan, &key, &value);)
	{
		bool		is_found = false;

		key = token_unescape(scratch, key);
		for (int tried = 0; tried < count && !is_found; tried++)
		{
			is_found = token_is(key, fields[next].name);
			if (is_found)
				members[next] = value;
			next = next + 1 == count ? 0 : next + 1;
		}
	}
	vector_append_struct(builder);
	for (int i = 0; i < count; i++)
		append_json(scratch, vector_child(builder, i), fields[i].type, members[i], append_scalar);
}

/* Appends a list or a map of strings. */
static void
append_repeated(LakeArena *scratch, VectorBuilder *builder, const LakeType *type, LakeBytes json)
{
	uint32_t	count = 0;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	if (type->kind == LAKE_LIST)
	{
		for (json_scan_begin(&scan, json); json_scan_next(&scan, &value); count++)
			append_json(scratch, vector_child(builder, 0), &string, value, append_action_member);
	}
	else
	{
		json_scan_begin_object(&scan, json);
		for (; json_scan_next_member(&scan, &key, &value); count++)
		{
			vector_append_bytes(vector_child(builder, 0), token_unescape(scratch, key));
			append_json(scratch, vector_child(builder, 1), &string, value, append_action_member);
		}
	}
	vector_append_list(builder, count);
}

/* The data of json is NULL for an absent value. */
static void
append_json(LakeArena *scratch, VectorBuilder *builder, const LakeType *type, LakeBytes json,
			AppendScalar append_scalar)
{
	if (json.data == NULL || json_scan_is_null(json) ||
		(append_scalar == append_statistic && type->kind == LAKE_STRUCT && json.data[0] != '{'))
		vector_append_null(builder);
	else if (type->kind == LAKE_STRUCT)
		append_struct(scratch, builder, type->fields, type->field_count, json, append_scalar);
	else if (lake_type_is_nested(type))
		append_repeated(scratch, builder, type, json);
	else
		append_scalar(scratch, builder, type, json);
}

/* ---- the file ---- */

typedef struct CheckpointWriter
{
	ActionVisitor base;
	const DeltaDefinition *definition;
	LakeSchema	schema;
	/* The last members of "add", or NULL for those that it lacks */
	const LakeType *stats_type;
	const LakeType *partition_type;
	ParquetWriter *parquet;
	RowBuffer  *batch;
	LakeArena  *scratch;
	int64_t		expired_ms;		/* tombstones older than this are dropped */
	int64_t		rows;
	int64_t		files;
} CheckpointWriter;

static void
flush_batch(CheckpointWriter *writer)
{
	const LakeVector *const *columns;
	uint32_t	count = row_buffer_batch(writer->batch, 0, &columns);

	if (count > 0)
		parquet_writer_write(writer->parquet, columns, NULL, count);
	row_buffer_reuse(writer->batch);
}

/* Appends an add action, whose body is json, with its parsed members. */
static void
append_add(CheckpointWriter *writer, VectorBuilder *builder, const DeltaAction *action,
		   LakeBytes json)
{
	const LakeType *type = writer->schema.fields[ADD_COLUMN].type;
	int			next = type->field_count - (writer->stats_type != NULL) -
		(writer->partition_type != NULL);

	append_struct(writer->scratch, builder, type->fields, next, json, append_action_member);
	if (writer->stats_type != NULL)
		append_json(writer->scratch, vector_child(builder, next++), writer->stats_type,
					stats_row_count(action->stats) < 0 ? (LakeBytes) {0} : action->stats,
					append_statistic);
	if (writer->partition_type != NULL)
	{
		VectorBuilder *partition = vector_child(builder, next);
		const LakeValue *values = definition_parse_partition(writer->definition, writer->scratch,
															 action->partition);

		vector_append_struct(partition);
		for (int i = 0; i < writer->partition_type->field_count; i++)
			vector_append_value(vector_child(partition, i), writer->partition_type->fields[i].type,
								&values[i]);
	}
}

static void
write_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	CheckpointWriter *writer = (CheckpointWriter *) visitor;
	DeltaAction row = *action;
	LakeBytes	removed;
	LakeBuffer	body;

	(void) scratch;
	if ((action->kind == ACTION_REMOVE && action->time_ms < writer->expired_ms) ||
		(action->kind == ACTION_DOMAIN && json_scan_member(action->body, "removed", &removed) &&
		 token_is(removed, "true")))
		return;
	row.changes_data = false;
	buffer_init(&body, writer->scratch);
	action_append_body(&body, &row);
	for (int i = 0; i < writer->schema.field_count; i++)
	{
		const LakeField *field = &writer->schema.fields[i];
		VectorBuilder *builder = row_buffer_column(writer->batch, i);
		LakeBytes	json = {body.data, body.len};

		if (strcmp(field->name, action_names[action->kind]) != 0)
			vector_append_null(builder);
		else if (action->kind == ACTION_ADD)
			append_add(writer, builder, action, json);
		else
			append_json(writer->scratch, builder, field->type, json, append_action_member);
	}
	row_buffer_end_row(writer->batch);
	lake_arena_reset(writer->scratch);
	writer->files += action->kind == ACTION_ADD;
	if (++writer->rows % BATCH_MAX_ROWS == 0)
		flush_batch(writer);
}

/*
 * Returns the type of "add" that the table's properties ask for.  Statistics are kept in at
 * least one form, because a file with a deletion vector must have a row count.
 */
static const LakeType *
choose_add_type(CheckpointWriter *writer, LakeArena *arena)
{
	const DeltaDefinition *definition = writer->definition;
	const char *as_json = properties_get(definition->configuration, DELTA_JSON_STATS_PROPERTY);
	LakeType   *type;

	if (!definition_is_enabled(definition, DELTA_STRUCT_STATS_PROPERTY))
		return &add_type;
	writer->stats_type = parsed_stats_type(arena, definition);
	writer->partition_type = parsed_partition_type(arena, definition);
	type = lake_alloc(arena, sizeof *type);
	type->kind = LAKE_STRUCT;
	type->fields = lake_alloc_array(arena, (size_t) add_type.field_count + 2, sizeof(LakeField));
	for (int i = 0; i < add_type.field_count; i++)
	{
		if (strcmp(add_type.fields[i].name, "stats") != 0 || as_json == NULL ||
			!text_equal_ignore_case(as_json, "false"))
			type->fields[type->field_count++] = add_type.fields[i];
	}
	type->fields[type->field_count++] = (LakeField) FIELD("stats_parsed", *writer->stats_type);
	if (writer->partition_type != NULL)
		type->fields[type->field_count++] =
			(LakeField) FIELD("partitionValues_parsed", *writer->partition_type);
	return type;
}

static void
begin_file(CheckpointWriter *writer, LakeArena *arena, OutputFile *output)
{
	ParquetWriterOptions *options = lake_alloc(arena, sizeof *options);
	LakeType	row = row_type;
	int			leaf_count;
	const ParquetField *root;

	*options = (ParquetWriterOptions)
	{
		.codec = delta_codec(writer->definition), .level = CODEC_DEFAULT_LEVEL,
			.row_group_bytes = 32 << 20, .page_bytes = 1 << 20, .page_rows = 20000,
			.dictionary_bytes = 64 << 10, .created_by = "lakefdw version " LAKE_VERSION,
			.metadata_count = 1, .metadata = &delta_footer_entry
	};
	row.fields = lake_alloc_array(arena, (size_t) row.field_count, sizeof *row.fields);
	memcpy(row.fields, row_type.fields, (size_t) row.field_count * sizeof *row.fields);
	row.fields[ADD_COLUMN].type = choose_add_type(writer, arena);
	root = parquet_fields_create(arena, &row, &leaf_count);
	parquet_fields_keep_names(root, &row);
	writer->parquet = parquet_writer_create(arena, output,
											(const ParquetField *const *) root->children,
											root->child_count, options);
	writer->schema = (LakeSchema) {.field_count = row.field_count, .fields = row.fields};
	writer->batch = row_buffer_create(arena, &writer->schema);
	writer->scratch = lake_arena_create(arena, "Delta checkpoint row");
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
	writer.definition = definition_parse(arena, replay.protocol, replay.metadata);
	retention = properties_get(writer.definition->configuration,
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
