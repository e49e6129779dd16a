/*
 * The limit on the memory that a process derives from files.
 *
 * A small hostile file can expand to gigabytes, and the OOM killer would then restart
 * the whole server.
 *
 * Memory contexts are freed in bulk and without our knowledge, so there is no
 * running total.  Allocations only count the bytes that they request.  When
 * these could have used up the headroom, we walk the tree of memory contexts
 * and measure what is really held:
 *
 * - Our own contexts count in full.  They are the arenas, and the contexts
 * whose names start with "lake".
 *
 * - Any other context counts up to the bytes that we have requested in it, which
 * are sampled.  PostgreSQL's own sorts and hash tables therefore never count.
 *
 * - lake_arena_charge() adds memory, and lake_arena_exempt() deducts it.
 *
 * What a transaction retains from earlier statements is deducted too, or else a
 * long transaction would eventually fail.  Open cursors do count, because a
 * cursor could otherwise grow with every FETCH.
 */
#include "postgres.h"

#include "access/xact.h"
#include "common/pg_prng.h"
#include "miscadmin.h"

#include "pg/util/memory_budget.h"

/* Average of the requested bytes between two calls of the slow path */
#define SAMPLE_BYTES ((Size) 1 << 20)

/*
 * Most requested bytes between two measurements.  Contexts also grow through
 * palloc and rounding, so the whole headroom would be too much.
 */
#define MEASURE_BYTES ((Size) 16 << 20)

/* Added to that for each context, so that the walk takes a constant share. */
#define MEASURE_BYTES_PER_CONTEXT 1024

/*
 * Adjustments for one memory context.  They are kept in its list of reset
 * callbacks, and so vanish together with the memory that they describe.
 */
typedef struct Adjustment
{
	MemoryContextCallback callback;
	Size		requested;		/* estimate of our share of the context */
	Size		charged;		/* held outside of the context */
	Size		exempt;			/* of the context and its descendants */
} Adjustment;

int			memory_budget_kb = 1280 * 1024;
Size		memory_budget_credit = SAMPLE_BYTES;
bool		memory_budget_starts_small = false;
const char	memory_budget_ident[] = "lakefdw";

static Size until_measurement;
static Size contexts_visited;

/* The statement of the last measurement, and what it inherited */
static TimestampTz measured_statement;
static Size inherited;

/* Reset callback whose address identifies an Adjustment. */
static void
forget_adjustment(void *arg)
{
	((Adjustment *) arg)->requested = 0;
}

static Adjustment *
as_adjustment(const MemoryContextCallback *callback)
{
	return callback != NULL && callback->func == forget_adjustment ? callback->arg : NULL;
}

/*
 * Returns an Adjustment of the context, or NULL if out of memory and flags allow
 * that.  The list can be long, so only its head is reused.
 */
static Adjustment *
get_adjustment(MemoryContext context, int flags)
{
	Adjustment *adjustment = as_adjustment(context->reset_cbs);

	if (adjustment != NULL)
		return adjustment;
	adjustment = MemoryContextAllocExtended(context, sizeof *adjustment, flags);
	if (adjustment != NULL)
	{
		*adjustment = (Adjustment) {.callback = {.func = forget_adjustment, .arg = adjustment}};
		MemoryContextRegisterResetCallback(context, &adjustment->callback);
	}
	return adjustment;
}

static bool
is_ours(MemoryContext context)
{
	return context->ident == memory_budget_ident || strncmp(context->name, "lake", 4) == 0;
}

/* Returns the size of a subtree; if for_budget, only the part that counts. */
static Size
measure(MemoryContext context, bool for_budget)
{
	Size		total = 0;
	Size		requested = 0;
	Size		exempt = 0;

	for (MemoryContextCallback *callback = context->reset_cbs; callback != NULL;
		 callback = callback->next)
	{
		const Adjustment *adjustment = as_adjustment(callback);

		if (adjustment == NULL)
			continue;
		total += adjustment->charged;
		requested += adjustment->requested;
		exempt = Max(exempt, adjustment->exempt);
	}
	for (MemoryContext child = context->firstchild; child != NULL; child = child->nextchild)
		total += measure(child, for_budget);
	if (!for_budget)
		return total + context->mem_allocated;
	contexts_visited++;
	total += is_ours(context) ? context->mem_allocated : Min(context->mem_allocated, requested);
	return total - Min(total, exempt);
}

/* Returns the bytes that count against the budget of the current statement. */
static Size
measure_statement(void)
{
	Size		own = 0;
	Size		lasting = 0;

	contexts_visited = 0;
	for (MemoryContext child = TopMemoryContext->firstchild; child != NULL;
		 child = child->nextchild)
	{
		if (child == MessageContext || strcmp(child->name, "TopPortalContext") == 0)
			own += measure(child, true);
		else
			lasting += measure(child, true);
	}
	if (measured_statement != GetCurrentStatementStartTimestamp() || lasting < inherited)
		inherited = lasting;
	measured_statement = GetCurrentStatementStartTimestamp();
	return own + lasting - inherited;
}

/* Returns how much a context can grow before its exemptions are used up. */
static Size
exempt_headroom(MemoryContext context)
{
	Size		headroom = 0;

	for (; context != NULL; context = context->parent)
	{
		for (MemoryContextCallback *callback = context->reset_cbs; callback != NULL;
			 callback = callback->next)
		{
			const Adjustment *adjustment = as_adjustment(callback);
			Size		used;

			if (adjustment == NULL || adjustment->exempt <= headroom)
				continue;
			used = measure(context, false);
			if (used < adjustment->exempt)
				headroom = Max(headroom, adjustment->exempt - used);
		}
	}
	return headroom;
}

/*
 * Chooses the next sampling point, after a request has passed the current one.
 * Returns the bytes that this request stands for.
 *
 * The intervals do not restart at a request, and their length varies.  Otherwise
 * a loop could take all of its samples at a large temporary allocation, and none
 * at the small ones that it keeps.
 */
static Size
take_sample(void)
{
	Size		excess = Min(0 - memory_budget_credit, MaxAllocHugeSize);
	Size		interval = SAMPLE_BYTES / 2 + pg_prng_uint32(&pg_global_prng_state) % SAMPLE_BYTES;

	memory_budget_credit = interval - excess % interval;
	return excess + memory_budget_credit;
}

bool
memory_budget_admits(MemoryContext context, Size size)
{
	Size		limit = (Size) memory_budget_kb * 1024;
	Size		requested = take_sample();
	Adjustment *adjustment;

	if (requested < until_measurement)
		until_measurement -= requested;
	else
	{
		Size		held = measure_statement();

		/* Cleaning up after the error, or completing a commit, needs memory. */
		if (InterruptHoldoffCount > 0)
			limit += Max(limit / 4, MEASURE_BYTES);
		until_measurement = 0;
		if (held > limit || (size > limit - held &&
			size - (limit - held) > exempt_headroom(context)))
			return false;
		until_measurement = Min((limit - held) / 2,
								MEASURE_BYTES + contexts_visited * MEASURE_BYTES_PER_CONTEXT);
		until_measurement -= Min(until_measurement, size);
	}
	if (!is_ours(context) && (adjustment = get_adjustment(context, MCXT_ALLOC_NO_OOM)) != NULL)
		adjustment->requested += requested;
	return true;
}

Size
memory_budget_size(MemoryContext context)
{
	return measure(context, false);
}

void
memory_budget_charge(MemoryContext context, Size size)
{
	get_adjustment(context, 0)->charged += size;
}

void
memory_budget_exempt(MemoryContext context, Size size)
{
	get_adjustment(context, 0)->exempt = size;
}
