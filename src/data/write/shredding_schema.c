/*
 * Choosing the fields of a variant that a new file stores as columns of their own.
 *
 * The paths in a sample of the documents are counted, and the most frequent ones are shredded, each
 * as the class that most of its values have.  An array gets a column, but stays encoded.
 */
#include "base/decimal.h"
#include "base/sort.h"
#include "base/text.h"
#include "data/write/parquet_fields.h"
#include "data/write/shredding_schema.h"
#include "runtime/array.h"
#include "types/value.h"

/* A decimal is shredded if it fits a 64-bit column. */
#define DECIMAL_DIGITS		18
#define CLASS_COUNT			(CLASS_DECIMAL + DECIMAL_DIGITS + 1)

/* A field is shredded if at least one in this many documents has it. */
#define MAX_RARITY			50

/*
 * Each column costs time and memory for every row.  So a file has at most SPARE_FIELDS more than
 * twice as many as an average document, and never more than MAX_FIELDS.
 */
#define SPARE_FIELDS		32
#define MAX_FIELDS			300

/* Paths beyond these limits are not counted. */
#define MAX_CANDIDATES		4096
#define MAX_DEPTH			8
#define MAX_NAME_BYTES		128

/* A path that occurs in the sample */
typedef struct Candidate
{
	LakeBytes	key;
	struct Candidate *parent;
	uint32_t	number;			/* in order of appearance */
	uint32_t	count;			/* of documents that have it */
	uint32_t	class_counts[CLASS_COUNT];
	BytesMap	members;
	LAKE_ARRAY(struct Candidate *) chosen;	/* the members to shred */
	bool		is_chosen;
} Candidate;

typedef struct Census
{
	LakeArena  *arena;
	VariantKeys keys;			/* of the current document */
	size_t		bytes_left;		/* limits the members of that document */
	size_t		member_count;	/* in all documents */
	LAKE_ARRAY(Candidate *) candidates;
} Census;

static ValueClass
classify_decimal(LakeBytes value)
{
	uint8_t		scale = value.data[1];

	if (scale > DECIMAL_DIGITS || !decimal_fits(variant_signed(value, 2), DECIMAL_DIGITS))
		return CLASS_NONE;
	return CLASS_DECIMAL + scale;
}

ValueClass
shredding_classify(LakeBytes value)
{
	PrimitiveType type = value.data[0] >> 2;

	switch ((BasicType) (value.data[0] & 3))
	{
		case BASIC_SHORT_STRING:
			return PRIMITIVE_STRING;
		case BASIC_OBJECT:
			return CLASS_OBJECT;
		case BASIC_ARRAY:
			return CLASS_NONE;
		case BASIC_PRIMITIVE:
			break;
	}
	if (type == PRIMITIVE_FALSE)
		return PRIMITIVE_TRUE;
	if (type >= PRIMITIVE_INT8 && type <= PRIMITIVE_INT64)
		return PRIMITIVE_INT64;
	if (type >= PRIMITIVE_DECIMAL4 && type <= PRIMITIVE_DECIMAL16)
		return classify_decimal(value);
	return (ValueClass) type;
}

/* ---- counting ---- */

static bool
is_column_name(LakeBytes key)
{
	return key.len > 0 && key.len <= MAX_NAME_BYTES && memchr(key.data, 0, key.len) == NULL &&
		text_is_valid(key);
}

/* Returns the candidate for a member of an object, or NULL if it is not counted. */
static Candidate *
find_member(Census *census, Candidate *object, LakeBytes key)
{
	Candidate  *member;

	if (!is_column_name(key))
		return NULL;
	if (object->members.arena == NULL)
		bytes_map_init(&object->members, census->arena);
	member = bytes_map_find(&object->members, key);
	if (member != NULL || census->candidates.count == MAX_CANDIDATES)
		return member;
	member = lake_alloc(census->arena, sizeof *member);
	member->key = key;
	member->parent = object;
	member->number = (uint32_t) census->candidates.count;
	lake_array_init(&member->chosen, census->arena);
	lake_array_append(&census->candidates, member);
	bytes_map_add(&object->members, key, member);
	return member;
}

static void
count_value(Census *census, Candidate *candidate, LakeBytes value, int depth)
{
	ValueClass	class = shredding_classify(value);
	VariantContainer object;

	candidate->count++;
	candidate->class_counts[class]++;
	if (class != CLASS_OBJECT || depth == MAX_DEPTH)
		return;
	variant_container_open(&object, value);
	for (uint32_t i = 0; i < object.count; i++)
	{
		LakeBytes	key = variant_key(&census->keys, variant_member_id(&object, i));
		Candidate  *member = find_member(census, candidate, key);

		lake_check_interrupts();
		if (census->bytes_left-- == 0)
			lake_throw(LAKE_ERROR_CORRUPT, "variant values overlap");
		if (member == NULL)
			continue;
		census->member_count++;
		count_value(census, member, variant_member(&object, i), depth + 1);
	}
}

static void
count_documents(Census *census, Candidate *root, const LakeVector *sample)
{
	for (uint32_t row = 0; row < sample->count; row++)
	{
		LakeBytes	metadata;
		LakeBytes	value;

		if (vector_is_null(sample, row))
			continue;
		metadata = *(const LakeBytes *) vector_value(sample->children[0], row);
		variant_keys_open(&census->keys, metadata);
		value = variant_value(*(const LakeBytes *) vector_value(sample->children[1], row));
		census->bytes_left = value.len;
		count_value(census, root, value, 0);
	}
}

/* ---- choosing ---- */

/* Returns the most frequent class.  Nulls are not counted, since they stay encoded in any case. */
static ValueClass
usual_class(const Candidate *candidate)
{
	ValueClass	best = CLASS_NONE;
	uint32_t	best_count = 0;

	for (ValueClass class = CLASS_NONE + 1; class < CLASS_COUNT; class++)
	{
		if (candidate->class_counts[class] > best_count)
		{
			best = class;
			best_count = candidate->class_counts[class];
		}
	}
	return best;
}

/* Orders by descending frequency, and thus puts an object before its members. */
static int
compare_frequencies(const void *a, const void *b)
{
	const Candidate *x = *(Candidate *const *) a;
	const Candidate *y = *(Candidate *const *) b;

	if (x->count != y->count)
		return x->count > y->count ? -1 : 1;
	return (x->number > y->number) - (x->number < y->number);
}

static int
compare_keys(const void *a, const void *b)
{
	return value_compare_bytes((*(Candidate *const *) a)->key, (*(Candidate *const *) b)->key);
}

static const char *
name_of(LakeArena *arena, const Candidate *candidate)
{
	return lake_strndup(arena, (const char *) candidate->key.data, candidate->key.len);
}

/* Other engines cannot tell two columns apart whose names differ only in case. */
static bool
has_chosen_namesake(LakeArena *arena, const Candidate *member)
{
	for (size_t i = 0; i < member->parent->chosen.count; i++)
	{
		const Candidate *sibling = member->parent->chosen.items[i];

		if (sibling->key.len == member->key.len &&
			text_equal_ignore_case(name_of(arena, sibling), name_of(arena, member)))
			return true;
	}
	return false;
}

static void
choose_members(Census *census, uint32_t documents)
{
	size_t		room = SPARE_FIELDS + 2 * census->member_count / documents;

	if (room > MAX_FIELDS)
		room = MAX_FIELDS;
	lake_sort(census->candidates.items, census->candidates.count, sizeof(Candidate *),
			  compare_frequencies);
	for (size_t i = 0; i < census->candidates.count && room > 0; i++)
	{
		Candidate  *member = census->candidates.items[i];

		if ((uint64_t) member->count * MAX_RARITY < documents || !member->parent->is_chosen ||
			usual_class(member->parent) != CLASS_OBJECT ||
			has_chosen_namesake(census->arena, member))
			continue;
		member->is_chosen = true;
		lake_array_append(&member->parent->chosen, member);
		room--;
	}
}

/* Copies a candidate and its chosen members to arena. */
static void
copy_chosen(LakeArena *arena, Candidate *candidate, ShreddedField *field)
{
	size_t		count = candidate->chosen.count;

	field->name = name_of(arena, candidate);
	field->class = usual_class(candidate);
	if (count == 0)
	{
		/* Parquet has no empty groups. */
		if (field->class == CLASS_OBJECT)
			field->class = CLASS_NONE;
		return;
	}
	lake_sort(candidate->chosen.items, count, sizeof(Candidate *), compare_keys);
	field->child_count = (int) count;
	field->children = lake_alloc_array(arena, count, sizeof *field->children);
	bytes_map_init(&field->by_name, arena);
	for (size_t i = 0; i < count; i++)
	{
		ShreddedField *child = &field->children[i];

		copy_chosen(arena, candidate->chosen.items[i], child);
		bytes_map_add(&field->by_name, text_as_bytes(child->name), child);
	}
}

const ShreddedField *
shredding_schema_choose(LakeArena *arena, const LakeVector *sample)
{
	Census		census = {.arena = lake_arena_create(arena, "variant paths")};
	Candidate	root = {.key = text_as_bytes(""), .is_chosen = true};
	ShreddedField *result = lake_alloc(arena, sizeof *result);

	lake_array_init(&census.candidates, census.arena);
	lake_array_init(&root.chosen, census.arena);
	count_documents(&census, &root, sample);
	if (root.count > 0)
		choose_members(&census, root.count);
	copy_chosen(arena, &root, result);
	lake_arena_destroy(census.arena);
	return result->class == CLASS_OBJECT ? result : NULL;
}

/* ---- the Parquet schema ---- */

static ParquetField *
new_field(LakeArena *arena, const ParquetField *parent, const char *name, bool is_optional)
{
	ParquetField *field = lake_alloc(arena, sizeof *field);

	field->name = name;
	field->field_id = -1;
	field->optional = is_optional;
	field->parent = parent;
	field->leaf = -1;
	field->shape = PARQUET_STRUCT;
	field->layout = VECTOR_STRUCT;
	return field;
}

/* Returns an optional column for the values of a class. */
static ParquetField *
new_leaf(LakeArena *arena, const ParquetField *parent, const char *name, ValueClass class)
{
	static const LakeTypeKind kinds[] = {
		[PRIMITIVE_TRUE] = LAKE_BOOLEAN,
		[PRIMITIVE_INT64] = LAKE_LONG,
		[PRIMITIVE_FLOAT] = LAKE_FLOAT,
		[PRIMITIVE_DOUBLE] = LAKE_DOUBLE,
		[PRIMITIVE_DATE] = LAKE_DATE,
		[PRIMITIVE_TIME] = LAKE_TIME,
		[PRIMITIVE_TIMESTAMP] = LAKE_TIMESTAMP,
		[PRIMITIVE_TIMESTAMPTZ] = LAKE_TIMESTAMPTZ,
		[PRIMITIVE_TIMESTAMP_NS] = LAKE_TIMESTAMP_NS,
		[PRIMITIVE_TIMESTAMPTZ_NS] = LAKE_TIMESTAMPTZ_NS,
		[PRIMITIVE_BINARY] = LAKE_BINARY,
		[PRIMITIVE_STRING] = LAKE_STRING,
		[PRIMITIVE_UUID] = LAKE_UUID
	};
	ParquetField *leaf = new_field(arena, parent, name, true);
	LakeType	type = {.kind = LAKE_DECIMAL, .precision = DECIMAL_DIGITS};

	if (class >= CLASS_DECIMAL)
		type.scale = class - CLASS_DECIMAL;
	else
		type = (LakeType) {.kind = kinds[class]};
	parquet_fields_set_primitive(leaf, &type);
	return leaf;
}

/* Fills in the children of a group, after the metadata if that is given. */
static void
set_parts(LakeArena *arena, ParquetField *group, const ShreddedField *field, ParquetField *metadata)
{
	ParquetField **parts = lake_alloc_array(arena, 3, sizeof *parts);

	group->children = parts;
	group->child_count = 0;
	if (metadata != NULL)
		parts[group->child_count++] = metadata;
	parts[group->child_count++] = new_leaf(arena, group, "value", PRIMITIVE_BINARY);
	if (field->class == CLASS_OBJECT)
	{
		ParquetField *typed = new_field(arena, group, "typed_value", true);
		ParquetField **members = lake_alloc_array(arena, (size_t) field->child_count,
												  sizeof *members);

		for (int i = 0; i < field->child_count; i++)
		{
			members[i] = new_field(arena, typed, field->children[i].name, false);
			set_parts(arena, members[i], &field->children[i], NULL);
		}
		typed->children = members;
		typed->child_count = field->child_count;
		parts[group->child_count++] = typed;
	}
	else if (field->class != CLASS_NONE)
		parts[group->child_count++] = new_leaf(arena, group, "typed_value", field->class);
}

const ParquetField *
shredding_schema_group(LakeArena *arena, const ParquetField *unshredded, const ShreddedField *root)
{
	ParquetField *group = lake_alloc(arena, sizeof *group);

	*group = *unshredded;
	set_parts(arena, group, root, unshredded->children[0]);
	return group;
}
