/*
 * Compiler from a projected Avro schema to a flat decoding program.
 *
 * Fields that are not projected must still be parsed, so skipping them is made
 * cheap: adjacent skips of varints or of fixed-size values are merged, and the
 * item layouts of Iceberg's column metrics are marked for the decoder's
 * specialized loops (AvroItemShape).
 */
#include <stdlib.h>

#include "avro/avro_program.h"
#include "base/sort.h"
#include "runtime/array.h"

typedef struct Compiler
{
	LAKE_ARRAY(AvroOp) ops;		/* latest jump target; skips must not be
								 * merged across it */
	size_t		label;
} Compiler;

static void compile(Compiler *compiler, AvroNode *node);

/* Returns the index of the next operation to be emitted. */
static size_t
here(const Compiler *compiler)
{
	return compiler->ops.count;
}

static size_t
emit(Compiler *compiler, AvroOpCode code, uint64_t number, int slot)
{
	AvroOp		op = {.code = code, .number = number, .slot = slot};

	lake_array_append(&compiler->ops, op);
	return here(compiler) - 1;
}

/* Makes operation "from" jump to the next operation to be emitted. */
static void
patch_jump(Compiler *compiler, size_t from)
{
	compiler->ops.items[from].jump = (uint32_t) (here(compiler) - from);
	compiler->label = here(compiler);
}

/* Emits a skip, merging it into the previous operation if possible. */
static void
emit_skip(Compiler *compiler, AvroOpCode code, uint64_t number)
{
	size_t		next = here(compiler);

	if (number == 0)
		return;
	if (next > compiler->label && compiler->ops.items[next - 1].code == code)
		compiler->ops.items[next - 1].number += number;
	else
		emit(compiler, code, number, -1);
}

/* Classifies an item's program; count includes the final AVRO_OP_END. */
static AvroItemShape
item_shape(const AvroOp *ops, size_t count)
{
	if (count == 1)
		return AVRO_ITEM_EMPTY;
	if (count == 2 && ops[0].code == AVRO_OP_SKIP_VARINTS)
		return AVRO_ITEM_VARINTS;
	if (count == 2 && ops[0].code == AVRO_OP_SKIP_FIXED)
		return AVRO_ITEM_FIXED;
	if (count == 2 && ops[0].code == AVRO_OP_SKIP_BYTES)
		return AVRO_ITEM_BYTES;
	if (count == 3 && ops[0].code == AVRO_OP_SKIP_VARINTS &&
		ops[0].number == 1 && ops[1].code == AVRO_OP_SKIP_BYTES)
		return AVRO_ITEM_INT_BYTES;
	if (count == 3 && ops[0].code == AVRO_OP_READ_INT && ops[0].slot == 0 &&
		ops[1].slot == 1)
	{
		if (ops[1].code == AVRO_OP_READ_BYTES)
			return AVRO_ITEM_INT_BYTES;
		if (ops[1].code == AVRO_OP_READ_LONG)
			return AVRO_ITEM_INT_LONG;
	}
	return AVRO_ITEM_ANY;
}

COMPARE_BY_NUMBER(compare_keys, AvroMapKey, key);

/* Emits the loop for an array or map, followed by the program for an item. */
static void
compile_collection(Compiler *compiler, AvroNode *node)
{
	AvroOpCode	code = AVRO_OP_SKIP_ITEMS;
	size_t		start;

	if (node->key_count > 0)
	{
		code = AVRO_OP_FIND;
		qsort(node->keys, (size_t) node->key_count, sizeof(AvroMapKey),
			  compare_keys);
	}
	else if (node->width > 0)
		code = AVRO_OP_LIST;
	start = emit(compiler, code, (uint64_t) node->width, node->slot);
	compiler->ops.items[start].node = node;
	compiler->label = here(compiler);
	if (node->type == AVRO_TYPE_MAP)
		emit(compiler, AVRO_OP_SKIP_BYTES, 0, -1);
	compile(compiler, node->children[0]);
	emit(compiler, AVRO_OP_END, 0, -1);
	compiler->ops.items[start].shape =
		item_shape(&compiler->ops.items[start + 1], here(compiler) - start - 1);
	patch_jump(compiler, start);
}

/* Compiles a union of null and one other type. */
static void
compile_optional(Compiler *compiler, AvroNode *node)
{
	int			null_index = node->children[0]->type != AVRO_TYPE_NULL;
	size_t		start = emit(compiler, AVRO_OP_OPTIONAL, (uint64_t) null_index,
							 -1);

	compiler->label = here(compiler);
	compile(compiler, node->children[1 - null_index]);
	patch_jump(compiler, start);
}

/* Compiles a general union as a jump table followed by the branches. */
static void
compile_union(Compiler *compiler, AvroNode *node)
{
	size_t		branches = emit(compiler, AVRO_OP_UNION,
								(uint64_t) node->child_count, -1) + 1;

	for (int i = 0; i < node->child_count; i++)
		emit(compiler, AVRO_OP_JUMP, 0, -1);
	for (int i = 0; i < node->child_count; i++)
	{
		patch_jump(compiler, branches + (size_t) i);
		compile(compiler, node->children[i]);
		/* Jump past the other branches; the target is filled in below. */
		emit(compiler, AVRO_OP_JUMP, 0, -1);
	}
	for (size_t i = branches + (size_t) node->child_count;
		 i < here(compiler); i++)
	{
		AvroOp	   *op = &compiler->ops.items[i];

		if (op->code == AVRO_OP_JUMP && op->jump == 0)
			patch_jump(compiler, i);
	}
}

static bool
is_optional(const AvroNode *node)
{
	return node->child_count == 2 &&
		(node->children[0]->type == AVRO_TYPE_NULL) !=
		(node->children[1]->type == AVRO_TYPE_NULL);
}

typedef struct ScalarOps
{
	AvroOpCode	read;
	AvroOpCode	skip;
	uint64_t	skip_number;
} ScalarOps;

static const ScalarOps scalar_ops[] = {
	[AVRO_TYPE_BOOLEAN] = {AVRO_OP_READ_BOOL, AVRO_OP_SKIP_FIXED, 1},
	[AVRO_TYPE_INT] = {AVRO_OP_READ_INT, AVRO_OP_SKIP_VARINTS, 1},
	[AVRO_TYPE_LONG] = {AVRO_OP_READ_LONG, AVRO_OP_SKIP_VARINTS, 1},
	[AVRO_TYPE_FLOAT] = {AVRO_OP_READ_FLOAT, AVRO_OP_SKIP_FIXED, 4},
	[AVRO_TYPE_DOUBLE] = {AVRO_OP_READ_DOUBLE, AVRO_OP_SKIP_FIXED, 8},
	[AVRO_TYPE_ENUM] = {AVRO_OP_READ_INT, AVRO_OP_SKIP_VARINTS, 1},
};

static void
compile(Compiler *compiler, AvroNode *node)
{
	switch (node->type)
	{
		case AVRO_TYPE_NULL:
			break;
		case AVRO_TYPE_BOOLEAN:
		case AVRO_TYPE_INT:
		case AVRO_TYPE_LONG:
		case AVRO_TYPE_FLOAT:
		case AVRO_TYPE_DOUBLE:
		case AVRO_TYPE_ENUM:
			if (node->slot >= 0)
				emit(compiler, scalar_ops[node->type].read, 0, node->slot);
			else
				emit_skip(compiler, scalar_ops[node->type].skip,
						  scalar_ops[node->type].skip_number);
			break;
		case AVRO_TYPE_BYTES:
		case AVRO_TYPE_STRING:
			emit(compiler, node->slot >= 0 ? AVRO_OP_READ_BYTES :
				 AVRO_OP_SKIP_BYTES, 0, node->slot);
			break;
		case AVRO_TYPE_FIXED:
			if (node->slot >= 0)
				emit(compiler, AVRO_OP_READ_FIXED, node->fixed_size,
					 node->slot);
			else
				emit_skip(compiler, AVRO_OP_SKIP_FIXED, node->fixed_size);
			break;
		case AVRO_TYPE_RECORD:
			for (int i = 0; i < node->child_count; i++)
				compile(compiler, node->children[i]);
			break;
		case AVRO_TYPE_ARRAY:
		case AVRO_TYPE_MAP:
			compile_collection(compiler, node);
			break;
		case AVRO_TYPE_UNION:
			if (is_optional(node))
				compile_optional(compiler, node);
			else
				compile_union(compiler, node);
			break;
	}
}

const AvroOp *
avro_program_compile(LakeArena *arena, AvroNode *top)
{
	Compiler	compiler = {.label = 0};

	lake_array_init(&compiler.ops, arena);
	compile(&compiler, top);
	emit(&compiler, AVRO_OP_END, 0, -1);
	return compiler.ops.items;
}
