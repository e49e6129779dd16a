/*
 * Access tokens for Google Cloud.
 */
#ifndef LAKE_GOOGLE_IDENTITY_H
#define LAKE_GOOGLE_IDENTITY_H

#include "base/property_map.h"
#include "io/http/oauth2.h"

#define GOOGLE_STORAGE_SCOPE	"https://www.googleapis.com/auth/devstorage.read_write"
#define GOOGLE_PLATFORM_SCOPE	"https://www.googleapis.com/auth/cloud-platform"

/*
 * Returns the grant for a scope that the properties select, in arena, or NULL if there
 * is none.  Makes no request.  The arguments must outlive the result.
 *
 * gcs.service-account-key is the text of a key file, and gcs.oauth2.server-uri replaces
 * its token service.  Without a key, client.use-server-credentials selects this machine's
 * service account.  Throws AUTH for an unusable key, and UNSUPPORTED for credentials of
 * another type.
 */
extern OAuth2Grant *google_identity_grant(LakeArena *arena, const Properties *properties,
										  const char *scope, const HttpOptions *http);

#endif							/* LAKE_GOOGLE_IDENTITY_H */
