/*
 * The probe that a store must pass before its credentials are vended.
 */
#ifndef LAKE_S3_PROBE_H
#define LAKE_S3_PROBE_H

#include "base/property_map.h"

/*
 * Returns only if credentials from s3_vend() work in their directory, and are refused elsewhere and
 * by AssumeRole.  Creates and deletes a few objects with random names below location, an S3 URL.
 * Unless force is set, reuses this process's recent result for the same properties and location.
 *
 * Throws UNSUPPORTED if the credentials can escape.  If the probe is inconclusive, throws
 * CONNECTION for a missing response, AUTH for rejected credentials, and otherwise IO.
 */
extern void s3_probe_vending(LakeArena *arena, const Properties *properties, const char *location,
							 bool force);

#endif							/* LAKE_S3_PROBE_H */
