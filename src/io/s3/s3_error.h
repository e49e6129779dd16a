/*
 * Interpretation of S3 responses.  Private to this folder.
 */
#ifndef LAKE_S3_ERROR_H
#define LAKE_S3_ERROR_H

#include "io/remote/dialect.h"

/* The classify operation of RemoteDialect. */
extern RemoteVerdict s3_classify(RemoteBucket *remote, LakeArena *arena,
								 const HttpRequest *request,
								 const HttpResponse *response);

#endif							/* LAKE_S3_ERROR_H */
