/*
 * Building the writer of a column, recursively for arrays and composite
 * types.
 *
 * An array must have one dimension for each level of list nesting in the lake
 * type.  Struct fields that the composite type does not declare are set to
 * their write-default, or NULL.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "mb/pg_wchar.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/adapters/embedding.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/adapters/spatial_form.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/from_datum_scalar.h"
#include "pg/datum/from_jsonb.h"
#include "pg/datum/text_form.h"
#include "pg/datum/typemap.h"
#include "pg/util/runtime_pg.h"
#include "table/write_default.h"
#include "types/row_buffer.h"
#include "types/vector.h"

struct ArrayWriter
{
	DatumWriter *element;		/* NULL for a map, which uses entry instead */
	CompositeWriter *entry;
	int			dimensions;
	Oid			element_oid;
	int16		element_len;
	bool		element_by_value;
	char		element_align;
};

/* Source of the values of one struct field */
typedef struct CompositeField
{
	int			attribute;		/* index in the tuple, or -1 if undeclared */
	DatumWriter *writer;		/* if undeclared, accepts only NULL */
	const LakeVector *write_default;	/* if undeclared, the default, if any */
} CompositeField;

struct CompositeWriter
{
	TupleDesc	desc;
	int			field_count;
	CompositeField *fields;		/* one per struct field */
	Datum	   *values;			/* workspace for one row */
	bool	   *nulls;
};

/* ---- composites ---- */

/* Extracts a composite Datum's attributes into the workspace. */
static void
deform(const CompositeWriter *composite, Datum datum)
{
	HeapTupleHeader header = DatumGetHeapTupleHeader(datum);
	HeapTupleData tuple = {
		.t_len = HeapTupleHeaderGetDatumLength(header),
		.t_data = header
	};

	ItemPointerSetInvalid(&tuple.t_self);
	heap_deform_tuple(&tuple, composite->desc, composite->values,
					  composite->nulls);
}

/* Appends one field of the most recently deformed row. */
static void
put_field(const CompositeWriter *composite, int field, VectorBuilder *out)
{
	const CompositeField *source = &composite->fields[field];
	bool		is_null = source->attribute < 0 ||
		composite->nulls[source->attribute];

	if (source->write_default != NULL)
	{
		vector_append_copy(out, source->write_default, 0);
		return;
	}
	datum_writer_put(source->writer,
					 is_null ? 0 : composite->values[source->attribute],
					 is_null, out);
}

/* Appends a composite value as a struct. */
static void
write_composite(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	const CompositeWriter *composite = writer->composite;

	deform(composite, datum);
	vector_append_struct(out);
	for (int i = 0; i < composite->field_count; i++)
		put_field(composite, i, vector_child(out, i));
}

/* Creates the writer of a struct field; attribute is -1 if undeclared. */
static DatumWriter *
field_writer(const CompositeWriter *composite, int attribute,
			 const LakeField *field, const char *name)
{
	Form_pg_attribute form;
	DatumWriter *writer;

	name = psprintf("%s.%s", name, name_from_lake(field->name));
	if (attribute >= 0)
	{
		form = TupleDescAttr(composite->desc, attribute);
		return datum_writer_create(field->type, field->required,
								   form->atttypid, form->atttypmod, name);
	}
	writer = palloc0(sizeof *writer);
	writer->name = name;
	writer->required = field->required;
	return writer;
}

/*
 * Matches a composite type's attributes to a struct's fields by name.  Every
 * attribute must match a different field.
 */
static CompositeWriter *
create_composite(const LakeType *type, Oid row_oid, const char *name)
{
	CompositeWriter *composite = palloc0(sizeof *composite);
	TupleDesc	desc = lookup_rowtype_tupdesc_copy(row_oid, -1);
	int		   *attributes = palloc(sizeof(int) * (type->field_count + 1));

	composite->desc = desc;
	composite->values = palloc(sizeof(Datum) * (desc->natts + 1));
	composite->nulls = palloc(sizeof(bool) * (desc->natts + 1));
	composite->field_count = type->field_count;
	composite->fields = palloc0(sizeof(CompositeField) *
								(type->field_count + 1));
	for (int i = 0; i < type->field_count; i++)
		attributes[i] = -1;
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute form = TupleDescAttr(desc, i);
		int			field;

		if (form->attisdropped)
			continue;
		field = struct_field_index(type, NameStr(form->attname));
		if (field < 0)
			struct_throw_no_field(type, name, row_oid, NameStr(form->attname));
		if (attributes[field] >= 0)
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_COLUMN),
					errmsg("more than one attribute of type %s matches field \"%s\" of column \"%s\"",
						   format_type_be(row_oid),
						   name_from_lake(type->fields[field].name), name));
		attributes[field] = i;
	}
	for (int i = 0; i < type->field_count; i++)
	{
		composite->fields[i].attribute = attributes[i];
		composite->fields[i].writer = field_writer(composite, attributes[i],
												   &type->fields[i], name);
		if (attributes[i] < 0)
			composite->fields[i].write_default =
				write_default_vector(lake_arena_of(CurrentMemoryContext),
									 &type->fields[i]);
	}
	pfree(attributes);
	return composite;
}

static void
datum_writer_init_composite(DatumWriter *writer, Oid row_oid)
{
	writer->write = write_composite;
	writer->composite = create_composite(writer->type, row_oid, writer->name);
}

/* ---- arrays ---- */

typedef struct ArrayElements
{
	ArrayType  *array;
	Datum	   *values;
	bool	   *nulls;
	int			count;
	int			next;
} ArrayElements;

/* Detoasts an array and extract its elements. */
static void
open_array(const ArrayWriter *writer, Datum datum, ArrayElements *elements)
{
	elements->array = DatumGetArrayTypeP(datum);
	elements->next = 0;
	deconstruct_array(elements->array, writer->element_oid,
					  writer->element_len, writer->element_by_value,
					  writer->element_align, &elements->values,
					  &elements->nulls, &elements->count);
}

/* Rejects dimensions and lower bounds that the list cannot represent. */
static void
check_shape(const DatumWriter *writer, ArrayType *array)
{
	int			dimensions = ARR_NDIM(array);

	if (dimensions == 0)
		return;
	if (dimensions != writer->array->dimensions)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot store a %d-dimensional array in column \"%s\"",
					   dimensions, writer->name),
				errdetail("The column's lake type requires a %d-dimensional array.",
						  writer->array->dimensions),
				errhint("The dimensions are those declared when the lake column was created, such as two for integer[][]."));
	for (int i = 0; i < dimensions; i++)
	{
		if (ARR_LBOUND(array)[i] != 1)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("lower bound of array in column \"%s\" must be 1, not %d",
						   writer->name, ARR_LBOUND(array)[i]));
	}
}

/* Appends the next slice of the given dimension as a list, recursively. */
static void
put_list(const ArrayWriter *writer, ArrayElements *elements, int dimension,
		 VectorBuilder *out)
{
	int			count = ARR_DIMS(elements->array)[dimension];
	VectorBuilder *child;

	vector_append_list(out, (uint32) count);
	child = vector_child(out, 0);
	if (dimension + 1 < writer->dimensions)
	{
		for (int i = 0; i < count; i++)
			put_list(writer, elements, dimension + 1, child);
		return;
	}
	datum_writer_put_column(writer->element, elements->values + elements->next,
							elements->nulls + elements->next, (uint32) count, child);
	elements->next += count;
}

/* Appends a one-dimensional array of numbers without NULLs, directly from its data. */
static void
put_numbers(const ArrayWriter *writer, ArrayType *array, VectorBuilder *out)
{
	const char *data = ARR_DATA_PTR(array);
	size_t		count = (size_t) ARR_DIMS(array)[0];
	VectorBuilder *child;

	vector_append_list(out, (uint32) count);
	child = vector_child(out, 0);
	if (writer->element_len == sizeof(int32))
	{
		for (size_t i = 0; i < count; i++)
			memcpy(vector_builder_next(child, sizeof(int32)), data + i * sizeof(int32),
				   sizeof(int32));
	}
	else
	{
		for (size_t i = 0; i < count; i++)
			memcpy(vector_builder_next(child, sizeof(int64)), data + i * sizeof(int64),
				   sizeof(int64));
	}
}

/* Appends an array as a list. */
static void
write_array(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	ArrayType  *array = DatumGetArrayTypeP(datum);
	ArrayElements elements;

	check_shape(writer, array);
	if (ARR_NDIM(array) == 1 && !ARR_HASNULL(array) &&
		datum_writer_copies_numbers(writer->array->element))
	{
		put_numbers(writer->array, array, out);
		return;
	}
	open_array(writer->array, PointerGetDatum(array), &elements);
	if (elements.count == 0)
		vector_append_list(out, 0);
	else
		put_list(writer->array, &elements, 0, out);
}

/* Appends an array of (key, value) composites as a map. */
static void
write_map(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	const CompositeWriter *entry = writer->array->entry;
	ArrayElements elements;

	open_array(writer->array, datum, &elements);
	check_shape(writer, elements.array);
	vector_append_list(out, (uint32) elements.count);
	for (int i = 0; i < elements.count; i++)
	{
		if (elements.nulls[i])
			writer_throw_null(writer->name);
		deform(entry, elements.values[i]);
		put_field(entry, 0, vector_child(out, 0));
		put_field(entry, 1, vector_child(out, 1));
	}
}

/* Are the elements at the given depth of nested lists required? */
static bool
is_element_required(const LakeType *list, int dimensions)
{
	for (int i = 1; i < dimensions; i++)
		list = list->fields[0].type;
	return list->fields[0].required;
}

/* Sets up a writer from an array type to a list or map. */
static void
datum_writer_init_array(DatumWriter *writer, Oid array_oid, int32 typmod)
{
	ArrayWriter *array = palloc0(sizeof *array);
	const LakeType *type = writer->type;

	writer->array = array;
	array->element_oid = typemap_element_oid(array_oid);
	get_typlenbyvalalign(array->element_oid, &array->element_len,
						 &array->element_by_value, &array->element_align);
	array->dimensions = 1;
	if (type->kind == LAKE_MAP)
	{
		LakeField	fields[2] = {type->fields[0], type->fields[1]};
		LakeType	entry = {
			.kind = LAKE_STRUCT,
			.field_count = 2,
			.fields = fields
		};

		/* Map keys cannot be NULL, regardless of the schema. */
		fields[0].required = true;
		array->entry = create_composite(&entry,
										getBaseType(array->element_oid),
										writer->name);
		writer->write = write_map;
		return;
	}
	type = typemap_array_element(type, array->element_oid,
								 &array->dimensions);
	array->element = datum_writer_create(type,
										 is_element_required(writer->type,
															 array->dimensions),
										 array->element_oid, typmod,
										 writer->name);
	writer->write = write_array;
}

/* ---- embeddings and geometries ---- */

static void
write_embedding(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	embedding_put(writer->embedding, datum, out);
}

static void
datum_writer_init_embedding(DatumWriter *writer, Oid base)
{
	writer->embedding = embedding_form_create(writer->type, base, -1, writer->name);
	writer->write = write_embedding;
}

static void
write_spatial(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	spatial_put(writer->spatial, datum, out);
}

static void
write_wkb(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	const bytea *value = DatumGetByteaPP(datum);
	LakeBytes	bytes = {(const uint8 *) VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value)};

	spatial_put_wkb(writer->name, bytes, out);
}

static void
datum_writer_init_spatial(DatumWriter *writer, Oid base)
{
	if (base != BYTEAOID)
		writer->spatial = spatial_form_create(writer->type, base, writer->name);
	writer->write = base == BYTEAOID ? write_wkb : write_spatial;
}

/* ---- the part of a lake type that a column declares ---- */

/* Returns the type of the attribute that maps to a field, or InvalidOid. */
static Oid
attribute_type(TupleDesc desc, const LakeType *type, int field)
{
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute form = TupleDescAttr(desc, i);

		if (!form->attisdropped &&
			struct_field_index(type, NameStr(form->attname)) == field)
			return form->atttypid;
	}
	return InvalidOid;
}

/* An inner list is either an element of the array or its next dimension. */
static Oid
list_child_type(const LakeType *list, Oid array_oid)
{
	Oid			element = typemap_element_oid(array_oid);
	int			dimensions;

	(void) typemap_array_element(list, element, &dimensions);
	return dimensions > 1 ? array_oid : element;
}

const LakeType *
row_writer_declared_type(const LakeType *type, Oid type_oid)
{
	Oid			base = getBaseType(type_oid);
	TupleDesc	desc = NULL;
	LakeType   *declared;
	bool		is_complete = true;

	/* row_writer_create reports types that do not match. */
	if (!lake_type_is_nested(type) || base == JSONBOID ||
		extension_type_is_embedding(type, base) || !typemap_is_readable(type, base, -1))
		return type;
	if (type->kind == LAKE_MAP)
		base = getBaseType(typemap_element_oid(base));
	if (type->kind != LAKE_LIST)
		desc = lookup_rowtype_tupdesc_copy(base, -1);
	declared = palloc0(sizeof *declared);
	declared->kind = type->kind;
	declared->fields = palloc(sizeof(LakeField) * type->field_count);
	for (int i = 0; i < type->field_count; i++)
	{
		LakeField	field = type->fields[i];
		Oid			oid = desc != NULL ? attribute_type(desc, type, i) :
			list_child_type(type, base);

		field.type = OidIsValid(oid) ?
			row_writer_declared_type(field.type, oid) : NULL;
		is_complete &= field.type == type->fields[i].type;
		if (field.type != NULL)
			declared->fields[declared->field_count++] = field;
		else if (OidIsValid(oid) || type->kind == LAKE_MAP)
			return NULL;
	}
	return is_complete ? type : declared;
}

static pg_noinline void
throw_not_writable(const LakeType *type, Oid type_oid, int32 typmod,
				   const char *name)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot write column \"%s\" of type %s as lake type %s",
				   name, format_type_with_typemod(type_oid, typmod),
				   name_from_lake(lake_type_text(arena, type))));
}

DatumWriter *
datum_writer_create(const LakeType *type, bool required, Oid type_oid,
					int32 typmod, const char *name)
{
	DatumWriter *writer = palloc0(sizeof *writer);
	Oid			base = getBaseTypeAndTypmod(type_oid, &typmod);

	if (!typemap_is_readable(type, type_oid, typmod))
		throw_not_writable(type, type_oid, typmod, name);
	if (GetDatabaseEncoding() == PG_SQL_ASCII &&
		(type->kind == LAKE_STRING || type->kind == LAKE_VARIANT || lake_type_is_nested(type)))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" cannot be written in a database with encoding SQL_ASCII",
					   name));
	writer->type = type;
	writer->required = required;
	writer->name = pstrdup(name);
	if (typemap_uses_text_form(type, base))
		datum_writer_init_text_form(writer, base);
	else if (extension_type_is_embedding(type, base))
		datum_writer_init_embedding(writer, base);
	else if (lake_type_is_spatial(type))
		datum_writer_init_spatial(writer, base);
	else if (base == JSONBOID)
		datum_writer_init_json(writer);
	else if (type->kind == LAKE_LIST || type->kind == LAKE_MAP)
		datum_writer_init_array(writer, base, typmod);
	else if (type->kind == LAKE_STRUCT)
		datum_writer_init_composite(writer, base);
	else if (base == BPCHAROID && typmod < 0)
		datum_writer_init_scalar(writer, TEXTOID);	/* blanks are not padding */
	else
		datum_writer_init_scalar(writer, base);
	return writer;
}
