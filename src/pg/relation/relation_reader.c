/*
 * Creating readers for the data files of a relation.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "pg/config/guc.h"
#include "pg/relation/relation_reader.h"

TaskReaderOptions
relation_reader_options(const LakeRelation *relation, const LakeField *const *fields,
						int count, const Predicate *predicate)
{
	TaskReaderOptions options = {
		.store = relation->store,
		.schema = relation->schema,
		.schema_count = relation->table->schema_count,
		.schemas = relation->table->schemas,
		.column_count = count,
		.columns = fields,
		.predicate = predicate,
		.name_mapping = relation->table->name_mapping,
		.truncate_nanoseconds = lake_truncate_nanoseconds,
		.merge_memory = get_hash_memory_limit(),
	};

	return options;
}

TaskReader *
scan_reader_create(LakeArena *arena, const LakeRelation *relation,
				   const LakeField *const *fields, int count,
				   const Predicate *predicate)
{
	TaskReaderOptions options = relation_reader_options(relation, fields, count,
														predicate);

	return task_reader_create(arena, &options);
}

TaskReader *
scan_rewriter_create(LakeArena *arena, const LakeRelation *relation,
					 const LakeField *const *fields, int count)
{
	TaskReaderOptions options = relation_reader_options(relation, fields, count, NULL);

	options.truncate_nanoseconds = false;
	return task_reader_create(arena, &options);
}

TaskDifference *
scan_difference_create(LakeArena *arena, const LakeRelation *relation)
{
	TaskReaderOptions options = relation_reader_options(relation, NULL, 0, NULL);

	return task_difference_create(arena, &options);
}
