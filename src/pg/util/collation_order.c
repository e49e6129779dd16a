/*
 * Recognizing the collations that order strings by their bytes, as lake files do.
 *
 * The server knows that only of "C" and its own locales.  But since glibc 2.35, C.UTF-8 compares
 * with strcmp() too, and it is the default on many systems.
 */
#include "postgres.h"

#ifdef __GLIBC__
#include <gnu/libc-version.h>
#endif

#include "catalog/pg_collation.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

#include "pg/util/collation_order.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"

static bool
libc_has_bytewise_utf8(void)
{
#ifdef __GLIBC__
	return strverscmp(gnu_get_libc_version(), "2.35") >= 0;
#else
	return false;
#endif
}

/* Returns the palloc'd name of a collation's locale, or NULL unless the C library provides it. */
static const char *
libc_locale_of(Oid collation)
{
	bool		is_default = collation == DEFAULT_COLLATION_OID;
	int			cache = is_default ? DATABASEOID : COLLOID;
	HeapTuple	row = system_cached_row(cache, is_default ? MyDatabaseId : collation);
	char		provider = is_default ? ((Form_pg_database) GETSTRUCT(row))->datlocprovider :
		((Form_pg_collation) GETSTRUCT(row))->collprovider;
	bool		is_null;
	Datum		name = SysCacheGetAttr(cache, row, is_default ? Anum_pg_database_datcollate :
									   Anum_pg_collation_collcollate, &is_null);

	return provider != COLLPROVIDER_LIBC || is_null ? NULL : TextDatumGetCString(name);
}

bool
collation_is_bytewise(Oid collation)
{
	const char *locale;

	if (compat_collation_is_c(collation))
		return true;
	locale = libc_has_bytewise_utf8() ? libc_locale_of(collation) : NULL;
	return locale != NULL && (strcmp(locale, "C.UTF-8") == 0 || strcmp(locale, "C.utf8") == 0);
}
