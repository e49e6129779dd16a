/*
 * The record of the earlier names and parents of tables.
 *
 * Results are in the current memory context.  They show nothing that pg_class has not shown.
 */
#ifndef LAKE_PAST_PLACES_H
#define LAKE_PAST_PLACES_H

#include "catalog/objectaccess.h"
#include "datatype/timestamp.h"
#include "nodes/pg_list.h"

/* Where queries find a relation */
typedef struct Place
{
	Oid			relid;
	const char *schema;			/* NULL, like the name, if it does not exist */
	const char *name;
	const List *parents;		/* OIDs, by partitioning or inheritance */
	const char *lake_table;		/* its UUID or name; NULL for other tables */
} Place;

/* A row of lake_private.past_places */
typedef struct PastPlace
{
	Place		place;			/* which the relation had until the change */
	TimestampTz changed_at;
	const char *changed_by;		/* the session user */
	bool		is_remapped;	/* has it got another lake table? */
} PastPlace;

/* Returns the present place of a relation.  Other kinds of relations count as not existing. */
extern Place place_of(Oid relid);

/* The object access hook.  Notes the places of the relations that a command may be moving. */
extern void past_places_object_accessed(ObjectAccessType access, Oid class_id, Oid object_id,
										int sub_id);

/* Stores the places that this transaction has changed.  For time_ms, see xact_init(). */
extern void past_places_record(int64 time_ms);

/*
 * Returns the PastPlaces that were left after a time, oldest first, including those of this
 * transaction.  Raises 42704 if the record does not go back that far.
 */
extern List *past_places_since(TimestampTz since);

/* Records that the changes up to a time are unknown. */
extern void past_places_add_gap(TimestampTz until);

/* Returns the time of the newest row in the active snapshot, which must have one. */
extern TimestampTz past_places_last_change(void);

/* Deletes the rows that are too old to be kept. */
extern void past_places_prune(void);

#endif							/* LAKE_PAST_PLACES_H */
