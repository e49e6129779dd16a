/*
 * The registry of the keys that we store in users' tables.
 */
#include <string.h>

#include "base/text.h"
#include "table/stored_keys.h"

#define KEY_NAMESPACE "lakefdw."

const StoredKey stored_keys[] = {
	{PROPERTY_INFINITY, PLACE_PROPERTY, STORED_BOOLEAN, ACCESS_SET, "0.7.0", true, false},
	{PROPERTY_MAINTENANCE, PLACE_PROPERTY, STORED_BOOLEAN, ACCESS_SET, "0.5.0", true, false},
	{PROPERTY_PREVIOUS_VERSIONS, PLACE_PROPERTY, STORED_COUNT, ACCESS_SET, "0.9.0", true, false},
	{PROPERTY_PURGE_AFTER, PLACE_PROPERTY, STORED_MILLISECONDS, ACCESS_SET, "0.9.0", true, false},
	{PROPERTY_SNAPSHOT_LIMIT, PLACE_PROPERTY, STORED_COUNT, ACCESS_SET, "0.9.0", true, false},
	{PROPERTY_ADDED_FILES, PLACE_PROPERTY, STORED_TEXT, ACCESS_REMOVE, "0.5.0", true, false},
	{PROPERTY_BRANCH_BASE, PLACE_PROPERTY, STORED_INTEGER, ACCESS_REMOVE, "0.9.0", false, true},
	{PROPERTY_CLONE_OF, PLACE_PROPERTY, STORED_TEXT, ACCESS_NONE, "0.8.0", false, true},
	{PROPERTY_DURATION_UNIT, PLACE_PROPERTY, STORED_COUNT, ACCESS_REMOVE, "0.11.0", true, false},
	{PROPERTY_EXPIRED_PICKS, PLACE_PROPERTY, STORED_TEXT, ACCESS_NONE, "0.11.0", false, true},
	{PROPERTY_FILL_VALUE, PLACE_PROPERTY, STORED_JSON, ACCESS_NONE, "0.8.0", true, false},
	{PROPERTY_HISTORY_INDEX, PLACE_PROPERTY, STORED_TEXT, ACCESS_NONE, "0.9.0", false, true},
	{PROPERTY_LAST_FILLED, PLACE_PROPERTY, STORED_INTEGER, ACCESS_NONE, "0.6.0", true, false},
	{PROPERTY_MIRROR_TIERED, PLACE_PROPERTY, STORED_BOOLEAN, ACCESS_NONE, "0.8.0", false, true},
	{PROPERTY_MIRROR_VERIFIED, PLACE_PROPERTY, STORED_TEXT, ACCESS_NONE, "0.7.0", false, false},
	{PROPERTY_MIRROR_WRITER, PLACE_PROPERTY, STORED_TEXT, ACCESS_REMOVE, "0.7.0", false, false},
	{PROPERTY_REPLACES, PLACE_PROPERTY, STORED_INTEGER, ACCESS_NONE, "0.6.0", true, false},
	{PROPERTY_TYPE, PLACE_PROPERTY, STORED_TEXT, ACCESS_REMOVE, "0.5.0", true, false},
	{SUMMARY_APPLICATION, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.2.0", false, false},
	{SUMMARY_MESSAGE, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.9.0", false, false},
	{SUMMARY_READS, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.6.0", true, false},
	{SUMMARY_CONSTRAINTS, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.7.0", false, false},
	{SUMMARY_COPIED_RECORDS, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_DELETED_POSITIONS, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_EMPTY_SINCE, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.8.0", false, false},
	{SUMMARY_INEXACT_REVERT, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_MERGED_BRANCH, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.8.0", false, false},
	{SUMMARY_MIRROR_COLD, PLACE_SUMMARY, STORED_BOOLEAN, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_MIRROR_REFRESH, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_MOVED_FROM_HEAP, PLACE_SUMMARY, STORED_BOOLEAN, ACCESS_NONE, "0.9.0", true, false},
	{SUMMARY_NEW_RECORDS, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_ORDINARY_TABLES, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.11.0", false, false},
	{SUMMARY_ORIGIN_ID, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.6.0", false, false},
	{SUMMARY_REFILLED, PLACE_SUMMARY, STORED_BOOLEAN, ACCESS_NONE, "0.11.0", false, false},
	{SUMMARY_RESTORED_ID, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.5.0", false, false},
	{SUMMARY_REVERTED_ID, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.5.0", false, false},
	{SUMMARY_REVERTED_THROUGH_ID, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.5.0", false,
	false},
	{SUMMARY_SOURCE_THROUGH_ID, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.8.0", false, false},
	{SUMMARY_TRANSACTION, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.8.0", false, false},
	{SUMMARY_USER, PLACE_SUMMARY, STORED_TEXT, ACCESS_NONE, "0.2.0", false, false},
	{SUMMARY_XID, PLACE_SUMMARY, STORED_INTEGER, ACCESS_NONE, "0.2.0", false, false},
	{DELTA_CONVERSIONS, PLACE_COLUMN, STORED_INTEGER, ACCESS_NONE, "0.7.0", false, false},
	{DELTA_LOG_ID, PLACE_TRANSACTION, STORED_INTEGER, ACCESS_NONE, "0.6.0", false, false},
	{DELTA_VACUUM_ID, PLACE_TRANSACTION, STORED_INTEGER, ACCESS_NONE, "0.6.0", false, false},
	{0}
};

const StoredKey *
stored_key_find(StoredPlace place, const char *key)
{
	if (!stored_key_is_ours(key))
		return NULL;
	for (const StoredKey *entry = stored_keys; entry->name != NULL; entry++)
	{
		size_t		length = strcspn(entry->name, "%");

		if (entry->place == place && strncmp(key, entry->name, length) == 0 &&
			(entry->name[length] == '%' || key[length] == '\0'))
			return entry;
	}
	return NULL;
}

bool
stored_key_is_ours(const char *key)
{
	return text_has_prefix(key, KEY_NAMESPACE);
}

bool
stored_key_is_client_record(const char *key)
{
	const StoredKey *entry = stored_key_find(PLACE_PROPERTY, key);

	return entry != NULL && entry->access != ACCESS_SET && !entry->is_hosted;
}

bool
stored_key_is_settable(const char *key)
{
	const StoredKey *entry = stored_key_find(PLACE_PROPERTY, key);

	return entry != NULL && entry->access == ACCESS_SET;
}
