/*
 * The container and the account in an Azure location.  Private to this folder.
 */
#ifndef LAKE_AZURE_ROOT_H
#define LAKE_AZURE_ROOT_H

#include "runtime/runtime.h"

/* The parts of "abfss://container@label.dfs.domain". */
typedef struct AzureRoot
{
	const char *container;
	const char *label;
	const char *domain;
	const char *account;		/* the label, or "onelake" for any of its
								 * hosts */
	bool		is_onelake;
} AzureRoot;

/* Parses the root of a normalized location into arena.  Throws INVALID. */
extern AzureRoot azure_root_parse(LakeArena *arena, const char *root);

#endif							/* LAKE_AZURE_ROOT_H */
