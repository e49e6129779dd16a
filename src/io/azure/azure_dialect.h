/*
 * The protocol of Azure Blob Storage, which also serves accounts that have a
 * hierarchical namespace (Data Lake Storage Gen2).
 *
 * adls.endpoint replaces the URL of the account adls.account-name.  The
 * credentials are, in order of preference:
 *
 *	adls.sas-token.HOST or adls.sas-token.ACCOUNT
 *	adls.sas-token
 *	adls.token
 *	adls.account-key
 *	those of azure_identity.h
 *
 * All but the first are used only for adls.account-name, or for OneLake if that is
 * not set.  Access without credentials requires client.anonymous.
 */
#ifndef LAKE_AZURE_DIALECT_H
#define LAKE_AZURE_DIALECT_H

#include "io/remote/dialect.h"

extern const RemoteDialect azure_dialect;

#endif							/* LAKE_AZURE_DIALECT_H */
