/*
 * The protocol of Google Cloud Storage.
 *
 * gcs.service.host replaces the service's URL, and gcs.user-project names the
 * project that pays for requests.  The credentials are one of:
 *
 *	gcs.hmac.access-id with gcs.hmac.secret
 *	gcs.oauth2.token
 *	those of google_identity.h
 *
 * Access without credentials requires client.anonymous.
 */
#ifndef LAKE_GCS_DIALECT_H
#define LAKE_GCS_DIALECT_H

#include "io/remote/dialect.h"

extern const RemoteDialect gcs_dialect;

#endif							/* LAKE_GCS_DIALECT_H */
