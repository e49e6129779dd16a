/*
 * External sorting of rows that arrive and leave as vectors.
 *
 * Each row becomes a record whose key is the group number followed by the
 * normalized sort fields, and whose payload is the packed row.
 *
 * Z-order keys can be computed only when all rows have been seen.  Until
 * then, the records are keyed by group alone and carry their coordinates in
 * front of the row.  They then move to a second record sorter.
 */
#include "base/bytes.h"
#include "data/sort/packed_row.h"
#include "data/sort/record_sorter.h"
#include "data/sort/row_sorter.h"
#include "data/sort/sort_key.h"
#include "data/sort/zorder.h"
#include "types/batch.h"
#include "types/row_buffer.h"

struct RowSorter
{
	LakeArena  *arena;
	LakeSchema	schema;
	int			field_count;
	const SortColumn **fields;
	ZOrder	   *zorder;			/* NULL for a lexicographic order */
	RecordSorter *records;
	size_t		record_memory;	/* bytes for each record sorter */
	LakeBuffer	key;			/* the record being built */
	LakeBuffer	payload;

	RowBuffer  *batch;			/* NULL until the first batch is fetched */
	size_t		batch_bytes;	/* size of the values at which a batch ends */
	bool		has_next;		/* has a record been read ahead? */
	uint32_t	next_group;
	LakeBytes	next_row;
};

static LakeBytes
contents(const LakeBuffer *buffer)
{
	return (LakeBytes) {buffer->data, buffer->len};
}

RowSorter *
row_sorter_create(LakeArena *arena, const LakeSchema *schema,
				  const LakeSortOrder *order, size_t memory)
{
	LakeArena  *own = lake_arena_create(arena, "lake row sorter");
	RowSorter  *sorter = lake_alloc(own, sizeof *sorter);

	sorter->arena = own;
	sorter->schema = *schema;
	sorter->field_count = order->field_count;
	sorter->fields = lake_alloc_array(own, (size_t) order->field_count,
									  sizeof *sorter->fields);
	for (int i = 0; i < order->field_count; i++)
	{
		sorter->fields[i] = sort_column_bind(own, schema, &order->fields[i]);
		if (sorter->fields[i] == NULL)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot sort by transform \"%s\" of field %d",
					   order->fields[i].transform.text, order->fields[i].source_id);
	}

	/*
	 * An eighth of the memory is for the batch, which can take four times the
	 * size of its values because its arrays grow by doubling.
	 */
	sorter->batch_bytes = memory / 32;
	sorter->record_memory = memory / 8 * 7;
	if (order->is_zorder && order->field_count > 1)
	{
		sorter->zorder = zorder_create(own, sorter->fields, order->field_count,
									   memory / 16);
		sorter->record_memory /= 2;
	}
	sorter->records = record_sorter_create(own, sorter->record_memory);
	buffer_init(&sorter->key, own);
	buffer_init(&sorter->payload, own);
	return sorter;
}

void
row_sorter_add(RowSorter *sorter, uint32_t group, const LakeVector *const *columns,
			   const uint32_t *selection, uint32_t count)
{
	uint32_t	prefix = __builtin_bswap32(group);

	lake_check_interrupts();
	sorter->key.len = 0;
	buffer_append(&sorter->key, &prefix, sizeof prefix);
	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = selection == NULL ? i : selection[i];

		sorter->key.len = sizeof prefix;
		sorter->payload.len = 0;
		if (sorter->zorder != NULL)
			zorder_observe(sorter->zorder, columns, row, &sorter->payload);
		else
		{
			for (int field = 0; field < sorter->field_count; field++)
				sort_column_append(sorter->fields[field], columns, row, &sorter->key);
		}
		row_pack(&sorter->payload, columns, sorter->schema.field_count, row);
		record_sorter_add(sorter->records, contents(&sorter->key),
						  contents(&sorter->payload));
	}
}

/* Moves the records to a new sorter, replacing coordinates with keys. */
static void
assign_zorder_keys(RowSorter *sorter)
{
	RecordSorter *keyed = record_sorter_create(sorter->arena, sorter->record_memory);
	LakeBytes	group;
	LakeBytes	payload;

	while (record_sorter_next(sorter->records, &group, &payload))
	{
		size_t		size;

		sorter->key.len = 0;
		buffer_append(&sorter->key, group.data, group.len);
		size = zorder_key(sorter->zorder, payload.data, &sorter->key);
		payload.data += size;
		payload.len -= size;
		record_sorter_add(keyed, contents(&sorter->key), payload);
	}
	record_sorter_destroy(sorter->records);
	sorter->records = keyed;
}

static void
read_ahead(RowSorter *sorter)
{
	LakeBytes	key;
	uint32_t	prefix;

	sorter->has_next = record_sorter_next(sorter->records, &key, &sorter->next_row);
	if (!sorter->has_next)
		return;
	memcpy(&prefix, key.data, sizeof prefix);
	sorter->next_group = __builtin_bswap32(prefix);
}

uint32_t
row_sorter_next(RowSorter *sorter, uint32_t *group, const LakeVector *const **columns)
{
	/* Even a NULL occupies a slot of its vector. */
	size_t		slot_bytes = (size_t) sorter->schema.field_count * sizeof(LakeBytes);
	size_t		bytes = 0;

	lake_check_interrupts();
	if (sorter->batch == NULL)
	{
		if (sorter->zorder != NULL)
			assign_zorder_keys(sorter);
		sorter->batch = row_buffer_create(sorter->arena, &sorter->schema);
		read_ahead(sorter);
	}
	row_buffer_truncate(sorter->batch, 0);
	*group = sorter->next_group;
	for (int i = 0; i < BATCH_MAX_ROWS && bytes <= sorter->batch_bytes &&
		 sorter->has_next && sorter->next_group == *group; i++)
	{
		row_unpack(sorter->batch, sorter->next_row.data);
		bytes += sorter->next_row.len + slot_bytes;
		read_ahead(sorter);
	}
	return row_buffer_batch(sorter->batch, 0, columns);
}

bool
row_sorter_has_spilled(const RowSorter *sorter)
{
	return record_sorter_has_spilled(sorter->records);
}

void
row_sorter_destroy(RowSorter *sorter)
{
	lake_arena_destroy(sorter->arena);
}
