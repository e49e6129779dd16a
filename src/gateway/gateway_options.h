/*
 * The command line of lakefdw-rest.
 */
#ifndef LAKE_GATEWAY_OPTIONS_H
#define LAKE_GATEWAY_OPTIONS_H

/* Strings are NULL if they were not given and have no default. */
typedef struct GatewayOptions
{
	const char *dbname;			/* may be a connection string */
	const char *server;
	const char *listen;
	const char *tls_cert;
	const char *tls_key;
	const char *token_key;
	bool		allow_http;
	bool		allow_trust;
	bool		allow_superusers;
	int			port;
	int			max_clients;
	int			pool_size;
	int			max_request_mb;

	/* In seconds */
	int			token_lifetime;
	int			connection_lifetime;
	int			client_timeout;
	int			lock_timeout;
	int			statement_timeout;
} GatewayOptions;

/* Constant once threads have started */
extern GatewayOptions options;

/* Fills in "options".  Exits after --help, --version or an error. */
extern void options_parse(int argc, char **argv);

#endif							/* LAKE_GATEWAY_OPTIONS_H */
