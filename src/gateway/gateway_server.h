/*
 * Serving clients with libmicrohttpd.
 */
#ifndef LAKE_GATEWAY_SERVER_H
#define LAKE_GATEWAY_SERVER_H

/*
 * Serves a listening socket in other threads, or exits.  The certificate and its key are in
 * PEM format and must stay valid, or are NULL for plain HTTP.
 */
extern void server_start(int listener, const char *certificate, const char *key);

/* Disconnects clients that are past their deadline.  Returns whether any request is running. */
extern bool server_enforce_deadlines(void);

/* Refuses new requests, waits until those that are running have been answered, and stops. */
extern void server_stop(void);

#endif							/* LAKE_GATEWAY_SERVER_H */
