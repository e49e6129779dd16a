/*
 * Microsoft Entra tokens for Azure Storage and OneLake.
 */
#ifndef LAKE_AZURE_IDENTITY_H
#define LAKE_AZURE_IDENTITY_H

#include "base/property_map.h"
#include "io/http/oauth2.h"

/*
 * Returns the grant that the properties select, in arena, or NULL if there is none.
 * Makes no request.  properties and http must outlive the result.
 *
 * adls.client-secret, adls.client-id and adls.tenant-id select a service principal.
 * Otherwise client.use-server-credentials selects an identity of this machine, whose
 * IDs come from those properties or else from the environment.  adls.authority-host
 * replaces the token service.  Throws AUTH if an ID is missing or invalid.
 */
extern OAuth2Grant *azure_identity_grant(LakeArena *arena, const Properties *properties,
										 const HttpOptions *http);

#endif							/* LAKE_AZURE_IDENTITY_H */
