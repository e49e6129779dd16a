/*
 * Reusable jsonb objects with a fixed set of keys.
 *
 * jsonb requires an object's keys to be sorted by length, then bytewise.  We
 * sort them once, so that only the values have to be set for each row.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/sort.h"
#include "base/text.h"
#include "pg/datum/json_scalar.h"
#include "pg/functions/inspect/json_object.h"

typedef struct Member
{
	JsonbValue	name;
	int			position;		/* index in the caller's array of names */
} Member;

static int
compare_members(const void *a, const void *b)
{
	return json_compare_keys(&((const Member *) a)->name, &((const Member *) b)->name);
}

/*
 * Sorts the members and makes their names unique.  A duplicate gets its number
 * as a suffix, and then its position for as long as it still collides.
 */
static void
sort_members(Member *members, const int32 *numbers, int count)
{
	bool		is_unique = false;

	for (int pass = 0; !is_unique; pass++)
	{
		CHECK_FOR_INTERRUPTS();
		lake_sort(members, count, sizeof(Member), compare_members);
		is_unique = true;
		for (int i = count - 1; i > 0; i--)
		{
			int			position = members[i].position;
			JsonbValue *name = &members[i].name;

			if (compare_members(&members[i - 1], &members[i]) != 0)
				continue;
			is_unique = false;
			name->val.string.val =
				psprintf("%.*s_%d", name->val.string.len, name->val.string.val,
						 pass == 0 ? numbers[position] : position);
			name->val.string.len = strlen(name->val.string.val);
		}
	}
}

void
json_object_init(JsonObject *object, const char *const *names,
				 const int32 *numbers, int count)
{
	Member	   *members = palloc(sizeof(Member) * count);
	JsonbPair  *pairs = palloc0(sizeof(JsonbPair) * count);

	for (int i = 0; i < count; i++)
	{
		json_set_string(&members[i].name, text_as_bytes(names[i]));
		members[i].position = i;
	}
	sort_members(members, numbers, count);
	object->members = palloc(sizeof(JsonbValue *) * count);
	for (int i = 0; i < count; i++)
	{
		pairs[i].key = members[i].name;
		pairs[i].value.type = jbvNull;
		object->members[members[i].position] = &pairs[i].value;
	}
	object->value.type = jbvObject;
	object->value.val.object.nPairs = count;
	object->value.val.object.pairs = pairs;
	pfree(members);
}

Datum
json_object_datum(JsonObject *object)
{
	return JsonbPGetDatum(JsonbValueToJsonb(&object->value));
}
