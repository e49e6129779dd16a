/*
 * Calling PostgreSQL's aggregate support functions outside an Agg node.
 *
 * The treatment of strict functions and initial values follows nodeAgg.c.  The
 * functions find the memory context of their state through AggCheckCallContext(),
 * so they are given an otherwise empty AggState.  That suffices for built-in
 * aggregates, and the planner admits no others.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_aggregate.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "parser/parse_agg.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/util/system_scan.h"
#include "pg/vector/agg/transition.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/function/ascii_order.h"

#define SEEN_BITS 8

/* The meaning of AggregateState.count */
typedef enum TransitionStatus
{
	STATE_NEW,					/* the initial value has not been stored */
	STATE_UNSET,				/* null, until a strict function sees a row */
	STATE_NULL,
	STATE_SET
} TransitionStatus;

struct Transition
{
	int			arg_count;
	VectorType **arg_types;
	int16		state_length;
	bool		state_by_value;
	Datum		initial_value;
	bool		has_initial_value;
	AsciiOrder *order;			/* for min() or max() of text, or else NULL */
	bool		wants_max;
	FunctionCallInfo advance;
	FunctionCallInfo finish;	/* the final function, or NULL */
};

/* Returns the call context that makes functions keep their state in context. */
static Node *
call_context(MemoryContext context)
{
	static ExprContext econtext = {T_ExprContext};
	static AggState state =
	{
		.ss.ps.type = T_AggState, .curaggcontext = &econtext
	};

	econtext.ecxt_per_tuple_memory = context;
	return (Node *) &state;
}

Datum
transition_call(PGFunction function, Datum state, Datum value, MemoryContext context)
{
	LOCAL_FCINFO(call, 2);
	Datum		result;

	InitFunctionCallInfoData(*call, NULL, 2, InvalidOid, call_context(context), NULL);
	call->args[0] = (NullableDatum) {state, state == 0};
	call->args[1] = (NullableDatum) {value, false};
	result = function(call);
	if (call->isnull)
		elog(ERROR, "aggregate support function returned NULL");
	return result;
}

/* ---- setup ---- */

/* Prepares a call with all arguments null.  expr is the function's FuncExpr. */
static FunctionCallInfo
prepare_call(Expr *expr, Oid collation)
{
	int			arg_count = list_length(castNode(FuncExpr, expr)->args);
	FunctionCallInfo call = palloc0(SizeForFunctionCallInfo(arg_count));
	FmgrInfo   *function = palloc(sizeof *function);

	fmgr_info(castNode(FuncExpr, expr)->funcid, function);
	fmgr_info_set_expr((Node *) expr, function);
	InitFunctionCallInfoData(*call, function, arg_count, collation, NULL, NULL);
	for (int i = 0; i < arg_count; i++)
		call->args[i].isnull = true;
	return call;
}

static void
read_initial_value(Transition *transition, HeapTuple tuple, Oid type)
{
	bool		is_null;
	Datum		input = SysCacheGetAttr(AGGFNOID, tuple, Anum_pg_aggregate_agginitval, &is_null);
	Oid			function;
	Oid			io_param;

	if (is_null)
		return;
	getTypeInputInfo(type, &function, &io_param);
	transition->initial_value = OidInputFunctionCall(function, TextDatumGetCString(input), io_param,
													 -1);
	transition->has_initial_value = true;
}

Transition *
transition_create(const Aggref *aggref, bool combines)
{
	Transition *transition = palloc0(sizeof *transition);
	HeapTuple	tuple = system_cached_row(AGGFNOID, aggref->aggfnoid);
	Form_pg_aggregate form;
	Oid			types[FUNC_MAX_ARGS];
	int			count = get_aggregate_argtypes(unconstify(Aggref *, aggref), types);
	Oid		   *arg_types = combines ? unconstify(Oid *, &aggref->aggtranstype) : types;
	Expr	   *expr = NULL;

	form = (Form_pg_aggregate) GETSTRUCT(tuple);
	transition->arg_count = combines ? 1 : count;
	transition->arg_types = palloc(sizeof *transition->arg_types * transition->arg_count);
	for (int i = 0; i < transition->arg_count; i++)
		transition->arg_types[i] = vector_type_create(arg_types[i]);
	transition->wants_max = aggref->aggfnoid == F_MAX_TEXT;
	if (aggref->aggfnoid == F_MIN_TEXT || aggref->aggfnoid == F_MAX_TEXT)
		transition->order = ascii_order_create(aggref->inputcollid);
	get_typlenbyval(aggref->aggtranstype, &transition->state_length, &transition->state_by_value);
	read_initial_value(transition, tuple, aggref->aggtranstype);

	build_aggregate_transfn_expr(arg_types, transition->arg_count, 0, aggref->aggvariadic,
								 aggref->aggtranstype, aggref->inputcollid,
								 combines ? form->aggcombinefn : form->aggtransfn, InvalidOid,
								 &expr, NULL);
	transition->advance = prepare_call(expr, aggref->inputcollid);
	expr = NULL;
	if (!DO_AGGSPLIT_SKIPFINAL(aggref->aggsplit) && OidIsValid(form->aggfinalfn))
		build_aggregate_finalfn_expr(types, form->aggfinalextra ? count + 1 : 1,
									 aggref->aggtranstype, aggref->aggtype, aggref->inputcollid,
									 form->aggfinalfn, &expr);
	if (expr != NULL)
		transition->finish = prepare_call(expr, aggref->inputcollid);
	return transition;
}

/* ---- execution ---- */

/* Replaces the state's value with a copy of another in context. */
static void
store_value(const Transition *transition, AggregateState *state, Datum value, bool is_null,
			MemoryContext context)
{
	bool		had_value = state->count == STATE_SET;

	if (!transition->state_by_value && !(had_value && !is_null && value == (Datum) state->value))
	{
		MemoryContext caller = MemoryContextSwitchTo(context);

		if (!is_null)
			value = datumCopy(value, false, transition->state_length);
		if (had_value)
			pfree(word_to_pointer(state->value));
		MemoryContextSwitchTo(caller);
	}
	state->value = is_null ? 0 : (Word) value;
	state->count = is_null ? STATE_NULL : STATE_SET;
}

static void
initialize_state(const Transition *transition, AggregateState *state, MemoryContext context)
{
	if (transition->has_initial_value)
		store_value(transition, state, transition->initial_value, false, context);
	else
		state->count = STATE_UNSET;
}

/* Sets the arguments of the transition function.  Returns false if one is null. */
static bool
set_arguments(const Transition *transition, const WordColumn *args, uint32 row)
{
	bool		has_null = false;

	for (int i = 0; i < transition->arg_count; i++)
	{
		NullableDatum *arg = &transition->advance->args[i + 1];

		arg->value = vector_type_datum(transition->arg_types[i], args[i].values[row]);
		arg->isnull = word_is_null(&args[i], row);
		has_null |= arg->isnull;
	}
	return !has_null;
}

/* Adds a value to a minimum or maximum of text.  Returns false if that takes the collation. */
static inline bool
advance_extreme(const Transition *transition, AggregateState *state, Word value,
				MemoryContext context)
{
	int			order = ascii_order_compare(transition->order, value, state->value);

	if (transition->wants_max ? order > 0 : order < 0)
		store_value(transition, state, (Datum) value, false, context);
	return order != 0;
}

void
transition_advance(Transition *transition, const AccumulateRows *rows, const WordColumn *args,
				   MemoryContext context)
{
	FunctionCallInfo call = transition->advance;
	bool		is_strict = call->flinfo->fn_strict;
	bool		skips = transition->order != NULL && args[0].generation != GENERATION_NONE;
	struct
	{
		AggregateState *state;
		Word		value;
	}			seen[1 << SEEN_BITS];

	if (skips)
		memset(seen, 0, sizeof seen);
	call->context = call_context(context);
	for (uint32 row = 0; row < rows->count; row++)
	{
		AggregateState *state =
			(AggregateState *) (rows->groups[rows->is_one_group ? 0 : row] + rows->offset);
		Datum		value;

		/* Equal strings from a dictionary have the same address. */
		if (skips)
		{
			int			slot = word_mix((uintptr_t) state << 20, args[0].values[row]) >>
			(64 - SEEN_BITS);

			if (seen[slot].state == state && seen[slot].value == args[0].values[row])
				continue;
			seen[slot].state = state;
			seen[slot].value = args[0].values[row];
		}
		CHECK_FOR_INTERRUPTS();
		if (transition->order != NULL && state->count == STATE_SET && !word_is_null(args, row) &&
			advance_extreme(transition, state, args->values[row], context))
			continue;
		if (!set_arguments(transition, args, row) && is_strict)
			continue;
		if (state->count == STATE_NEW)
			initialize_state(transition, state, context);
		if (is_strict && state->count != STATE_SET)
		{
			if (state->count == STATE_UNSET)
				store_value(transition, state, call->args[1].value, false, context);
			continue;
		}
		call->args[0] = (NullableDatum) {(Datum) state->value, state->count != STATE_SET};
		call->isnull = false;
		value = FunctionCallInvoke(call);
		store_value(transition, state, value, call->isnull, context);
	}
}

Datum
transition_finish(Transition *transition, AggregateState *state, MemoryContext context,
				  bool *is_null)
{
	FunctionCallInfo call = transition->finish;
	Datum		result;

	if (state->count == STATE_NEW)
		initialize_state(transition, state, context);
	*is_null = state->count != STATE_SET;
	if (call == NULL)
		return (Datum) state->value;
	if (call->flinfo->fn_strict && (*is_null || call->nargs > 1))
	{
		*is_null = true;
		return 0;
	}
	call->context = call_context(context);
	call->args[0] = (NullableDatum) {(Datum) state->value, *is_null};
	call->isnull = false;
	result = FunctionCallInvoke(call);
	*is_null = call->isnull;
	return result;
}
