/*
 * When a change may be sent to a REST catalog again.
 */
#ifndef LAKE_REST_IDEMPOTENCY_H
#define LAKE_REST_IDEMPOTENCY_H

#include "io/http/http_message.h"

/*
 * Returns a catalog's "idempotency-key-lifetime" in milliseconds.  Returns 0 if text is NULL, or
 * not an ISO 8601 duration in days, hours, minutes and seconds.
 */
extern int64_t rest_parse_key_lifetime(const char *text);

/*
 * Lets a change be repeated as the protocol permits.  If key_lifetime_ms is positive, the request
 * gets a new Idempotency-Key, in arena.
 */
extern void rest_allow_repeats(LakeArena *arena, HttpRequest *request, int64_t key_lifetime_ms);

#endif							/* LAKE_REST_IDEMPOTENCY_H */
