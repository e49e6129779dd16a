/*
 * Conversion of column vectors to Datums.
 *
 * This file has the steps common to all types: NULLs, dictionaries, type
 * modifiers and domains.  to_datum.c chooses the type-specific functions.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#include "kernel/word.h"
#include "pg/datum/converter.h"
#include "pg/util/identity.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "types/selection_vector.h"

/*
 * Discards the Datums cached for the previous dictionary.  dict_id is set
 * last, so that an error cannot leave it referring to the wrong entries.
 */
static void
change_dictionary(ColumnConverter *converter, const LakeDictionary *dict)
{
	converter->dict_id = 0;
	MemoryContextReset(converter->dict_context);
	converter->entries = lake_alloc_array(lake_arena_of(converter->dict_context), dict->count,
										  sizeof(Datum));
	converter->dict_generation = word_new_generation();
	converter->dict_id = dict->id;
}

/* Converts and caches count dictionary entries, which are distinct. */
static void
convert_entries(ColumnConverter *converter, const LakeDictionary *dict, const uint32 *codes,
				uint32 count)
{
	static const bool no_nulls[VECTOR_ROWS];
	LakeVector	entries = {.layout = dict->layout, .count = dict->count, .values = dict->values};
	Datum		values[VECTOR_ROWS];

	converter->budget = SIZE_MAX;
	converter->done = count;
	converter->convert(converter, &entries, codes, count, converter->dict_context, values,
					   no_nulls);
	Assert(converter->done == count);
	if (converter->coercion != NULL)
		coercion_apply(converter->coercion, values, no_nulls, count, converter->dict_context);
	for (uint32 i = 0; i < count; i++)
		converter->entries[codes[i]] = values[i];
}

/*
 * Converts at most VECTOR_ROWS rows of a dictionary-encoded vector.  The entries that are new
 * are converted together, since a branch on that for each row could not be predicted.
 */
static void
convert_codes(ColumnConverter *converter, const LakeVector *vector, const uint32 *selection,
			  uint32 count, Datum *values, const bool *nulls)
{
	Datum	   *entries = converter->entries;
	uint8		is_new[VECTOR_ROWS];
	uint32		rows[VECTOR_ROWS];
	uint32		codes[VECTOR_ROWS];
	uint32		row_count;
	uint32		code_count = 0;

	for (uint32 i = 0; i < count; i++)
	{
		values[i] = nulls[i] ? 0 : entries[vector->codes[selection[i]]];
		is_new[i] = (values[i] == 0) & !nulls[i];
	}
	row_count = selection_keep(word_all_rows(), count, is_new, rows);
	if (row_count == 0)
		return;

	/*
	 * The marks that reveal repeated codes are removed before anything can
	 * fail.
	 */
	for (uint32 i = 0; i < row_count; i++)
	{
		uint32		code = vector->codes[selection[rows[i]]];

		codes[code_count] = code;
		code_count += entries[code] == 0;
		entries[code] = 1;
	}
	for (uint32 i = 0; i < code_count; i++)
		entries[codes[i]] = 0;
	convert_entries(converter, vector->dict, codes, code_count);
	for (uint32 i = 0; i < row_count; i++)
		values[rows[i]] = entries[vector->codes[selection[rows[i]]]];
}

/*
 * Converts a dictionary-encoded vector to a pass-by-reference type.  Each
 * dictionary entry is converted and coerced on first use, and then cached.
 */
static void
converter_dictionary_rows(ColumnConverter *converter,
						  const LakeVector *vector, const uint32 *selection,
						  uint32 count, Datum *values, const bool *nulls)
{
	MemoryContext caller;

	if (converter->dict_id != vector->dict->id)
		change_dictionary(converter, vector->dict);
	caller = MemoryContextSwitchTo(converter->dict_context);
	for (uint32 done = 0; done < count; done += VECTOR_ROWS)
		convert_codes(converter, vector, selection + done, Min(count - done, VECTOR_ROWS),
					  values + done, nulls + done);
	converter->generation = converter->dict_generation;
	MemoryContextSwitchTo(caller);
}

/* Sets nulls[] for the selected rows. */
static void
copy_nulls(const LakeVector *vector, const uint32 *selection, uint32 count,
		   bool *nulls)
{
	if (vector->nulls == NULL)
	{
		memset(nulls, false, count);
		return;
	}
	for (uint32 i = 0; i < count; i++)
		nulls[i] = vector->nulls[selection[i]] != 0;
}

/*
 * Prepares to run the user-defined code of domains.  Unless that code is a reader's own, its names
 * must not be looked up in the reader's search_path, where a third role could capture them.
 */
static SavedIdentity
begin_validation(const ColumnConverter *converter)
{
	Oid			owner = identity_owner_of_domains(converter->validated_types);
	bool		is_own = OidIsValid(owner) ? owner == GetUserId() : superuser();

	if (is_own || !converter->validates_for_reader)
		return identity_reduce(owner);
	return identity_restrict(OidIsValid(owner) && has_privs_of_role(GetUserId(), owner) ?
							 owner : GetUserId());
}

static void
check_domain(ColumnConverter *converter, const Datum *values, const bool *nulls, uint32 count)
{
	MemoryContext context = GetMemoryChunkContext(converter);

	if (converter->validated_types != NIL)
	{
		SavedIdentity caller = begin_validation(converter);

		for (uint32 i = 0; i < count; i++)
			domain_check(values[i], nulls[i], converter->type_oid,
						 &converter->domain_cache, context);
		identity_restore(&caller);
		return;
	}
	if (converter->trusted_check == NULL)
		converter->trusted_check = domain_check_create(context, converter->type_oid);
	domain_check_values(converter->trusted_check, values, nulls, count);
}

/* Does all of converter_convert() except checking the converter's own domain. */
static uint32
convert_to_base(ColumnConverter *converter, const LakeVector *vector, const uint32 *selection,
				uint32 count, Size budget, MemoryContext context, Datum *values, bool *nulls)
{
	if (vector->layout != converter->layout)
		elog(ERROR, "vector of column \"%s\" has layout %d, not %d",
			 converter->column_name, vector->layout, converter->layout);

	copy_nulls(vector, selection, count, nulls);
	converter->budget = budget;
	converter->done = count;
	if (vector->dict != NULL && converter->make != NULL)
		converter_dictionary_rows(converter, vector, selection, count, values,
								  nulls);
	else
	{
		converter->generation = GENERATION_NONE;
		converter->convert(converter, vector, selection, count, context,
						   values, nulls);
		count = converter->done;
		if (converter->coercion != NULL)
			coercion_apply(converter->coercion, values, nulls, count, context);
	}
	return count;
}

uint32
converter_convert(ColumnConverter *converter, const LakeVector *vector,
				  const uint32 *selection, uint32 count, Size budget,
				  MemoryContext context, Datum *values, bool *nulls)
{
	count = convert_to_base(converter, vector, selection, count, budget, context, values, nulls);
	if (converter->checks_domain)
		check_domain(converter, values, nulls, count);
	return count;
}

/* Converts within an error context that names the column and redacts its values. */
static uint32
convert_column(ColumnConverter *converter, const LakeVector *vector, const uint32 *selection,
			   uint32 count, Size budget, MemoryContext context, Datum *values, bool *nulls,
			   bool checks_domain)
{
	ErrorContextCallback redaction = {
		.previous = error_context_stack,
		.callback = redact_value_error
	};
	LakeErrorContext error_context;

	error_context_stack = &redaction;
	lake_context_push(&error_context, "converting column", converter->column_name);
	count = convert_to_base(converter, vector, selection, count, budget, context, values, nulls);
	if (checks_domain)
		check_domain(converter, values, nulls, count);
	lake_context_pop(&error_context);
	error_context_stack = redaction.previous;
	return count;
}

uint32_t
column_converter_convert(ColumnConverter *converter, const LakeVector *vector,
						 const uint32_t *selection, uint32_t count, Size budget,
						 MemoryContext context, Datum *values, bool *nulls)
{
	return convert_column(converter, vector, selection, count, budget, context, values, nulls,
						  converter->checks_domain);
}

uint32
column_converter_convert_base(ColumnConverter *converter, const LakeVector *vector,
							  const uint32 *selection, uint32 count, Size budget,
							  MemoryContext context, Datum *values, bool *nulls)
{
	return convert_column(converter, vector, selection, count, budget, context, values, nulls,
						  false);
}
