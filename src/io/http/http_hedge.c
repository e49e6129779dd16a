/*
 * Hedged requests (Dean and Barroso, "The Tail at Scale", 2013).
 *
 * A transfer that makes no progress for several times the usual latency gets a rival.  The first
 * to receive any part of a successful response stops the others, so they can share one
 * destination buffer.  A failure counts only for the last rival, since a service may refuse a
 * PUT merely because its duplicate arrived first.
 */
#include "io/http/http_hedge.h"
#include "io/http/http_pool.h"

/* A process duplicates at most 5% of its requests, plus a burst of ten. */
#define HEDGE_COST			20
#define MAX_BUDGET			(10 * HEDGE_COST)

#define MAX_HEDGES			3
#define LATENCY_SAMPLES		15
#define LATENCY_FACTOR		4
#define MIN_READ_DELAY_US	150000
#define MIN_OTHER_DELAY_US	400000
#define FIRST_DELAY_US		1000000

/*
 * A scan takes only a few round trips, so waiting for four more can double its time.  Reads are
 * therefore hedged in half the time, but only while this much of the budget is left.  Otherwise
 * ordinary jitter could spend it all, and leave nothing for a real stall.
 */
#define RESERVED_BUDGET		(MAX_BUDGET / 2)

/* A body can still be in the socket's buffer when libcurl reports it as sent. */
#define BODY_BYTES_PER_US	4

/* If more transfers than this are late, the service is busy, and we wait much longer. */
#define MAX_STRAGGLERS		4
#define BUSY_FACTOR			8

/* Times from the start of a transfer to its response.  A new one replaces the oldest. */
typedef struct Latencies
{
	int64_t		samples_us[LATENCY_SAMPLES];
	size_t		count;
	int64_t		median_us;
} Latencies;

static Latencies latencies[HEDGE_WRITE + 1];
static int	budget = MAX_BUDGET;

void
hedge_note_request(void)
{
	budget += budget < MAX_BUDGET;
}

static void
add_sample(Latencies *recent, int64_t sample_us)
{
	int64_t		sorted[LATENCY_SAMPLES];
	size_t		count = 0;

	recent->samples_us[recent->count++ % LATENCY_SAMPLES] = sample_us;
	do
	{
		size_t		at = count;

		for (; at > 0 && sorted[at - 1] > recent->samples_us[count]; at--)
			sorted[at] = sorted[at - 1];
		sorted[at] = recent->samples_us[count++];
	} while (count < recent->count && count < LATENCY_SAMPLES);
	recent->median_us = sorted[count / 2];
}

static bool
has_lost(const HttpTransfer *transfer)
{
	return transfer->failure_kind != HTTP_NO_FAILURE ||
		(transfer->state == TRANSFER_IDLE && !transfer_is_decisive(transfer));
}

/* Cancels the rival after a transfer, which inherits the knowledge of what was sent. */
static void
drop_rival(HttpTransfer *transfer)
{
	HttpTransfer *loser = transfer->rival;

	transfer->rival = loser->rival;
	loser->rival = loser;
	http_pool_cancel(loser, HTTP_TRANSIENT, "request was superseded");
	transfer->rival_sends += loser->sends + loser->rival_sends;
	lake_free(loser->arena, loser->body.data);
}

HttpTransfer *
hedge_settle(HttpTransfer *transfer)
{
	HttpTransfer *kept = transfer;

	/* The ring leads from the newest to the oldest, and on to newer ones. */
	for (HttpTransfer *t = transfer->rival; t != transfer && has_lost(transfer); t = t->rival)
	{
		if (!has_lost(t))
			kept = t;
	}
	for (HttpTransfer *t = kept; t->rival != kept;)
	{
		if (has_lost(t->rival) || kept->state == TRANSFER_IDLE)
			drop_rival(t);
		else
			t = t->rival;
	}
	if (kept->latency_us > 0)
		add_sample(&latencies[kept->request.hedge], kept->latency_us);
	kept->latency_us = 0;
	return kept;
}

int64_t
hedge_time_left_us(const HttpTransfer *transfer, int hedges)
{
	const HttpRequest *request = &transfer->request;
	const Latencies *recent = &latencies[request->hedge];
	int64_t		least = request->hedge == HEDGE_READ ? MIN_READ_DELAY_US : MIN_OTHER_DELAY_US;
	int64_t		delay = recent->count == 0 ? FIRST_DELAY_US : LATENCY_FACTOR * recent->median_us;

	if (request->hedge == HEDGE_NEVER || transfer->state != TRANSFER_ACTIVE ||
		hedges == MAX_HEDGES || budget < HEDGE_COST || !transfer_can_repeat(transfer))
		return INT64_MAX;
	delay = (delay > least ? delay : least) + (int64_t) request->body.len / BODY_BYTES_PER_US;
	if (request->hedge == HEDGE_READ && budget - HEDGE_COST >= RESERVED_BUDGET)
		delay /= 2;
	delay <<= hedges;
	if (transfer->stalled_us >= delay && http_pool_count_stalled(delay / 2) > MAX_STRAGGLERS)
		delay *= BUSY_FACTOR;
	return delay - transfer->stalled_us;
}

HttpTransfer *
hedge_start(HttpTransfer *transfer)
{
	HttpTransfer *copy = lake_alloc(transfer->arena, sizeof *copy);

	/* Join the ring first, so that an error cannot leak the handle. */
	copy->rival = transfer->rival;
	transfer->rival = copy;
	transfer_repeat(copy, transfer);

	/* This explains the duplicate in the service's access log. */
	(void) curl_easy_setopt(copy->easy, CURLOPT_USERAGENT, "lakefdw/" LAKE_VERSION " (hedge)");
	http_pool_submit(copy, true);
	budget -= HEDGE_COST;
	return copy;
}
