/*
 * Validating the schemas, partition specs and sort orders that a REST client sends.
 *
 * Everything is allocated in the arena of the updates.  For errors, see rest_updates.h.
 */
#ifndef LAKE_REST_DEFINITION_H
#define LAKE_REST_DEFINITION_H

#include "iceberg/update/table_update.h"

/* A table's definition after the updates so far */
typedef struct RestDefinition RestDefinition;

/* Starts from base, which is NULL for a new table.  Changes are added to updates. */
extern RestDefinition *rest_definition_create(TableUpdates *updates, const LakeTable *base);

/* Adds a version under the next id, unless the table has an equivalent one. */
extern void rest_definition_add(RestDefinition *definition, DefinitionPart part, LakeJson *json,
								int format_version);

/* Makes a version current.  id may be LAST_ADDED. */
extern void rest_definition_select(RestDefinition *definition, DefinitionPart part, int32_t id);

/* Removes a schema or partition spec, if it exists.  It must not be current. */
extern void rest_definition_remove(RestDefinition *definition, DefinitionPart part, int64_t id);

/* Adds and selects the three parts of a CreateTableRequest, with fresh field ids. */
extern void rest_definition_initialize(RestDefinition *definition, LakeJson *request,
									   int format_version);

/* Returns the current schema. */
extern const LakeSchema *rest_definition_schema(const RestDefinition *definition);

/*
 * Checks that the parts fit together after all updates, and returns the resulting table.  Its
 * schema must be able to read the rows of the schema "old", unless that is NULL.
 */
extern const LakeTable *rest_definition_finish(RestDefinition *definition, const LakeSchema *old);

#endif							/* LAKE_REST_DEFINITION_H */
