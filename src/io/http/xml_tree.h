/*
 * A read-only tree for the XML responses of object stores.
 *
 * The lookup functions accept a NULL element, so that calls can be chained.
 */
#ifndef LAKE_XML_TREE_H
#define LAKE_XML_TREE_H

#include "base/bytes.h"

#define XML_TREE_MAX_SIZE	((size_t) 32 << 20)
#define XML_TREE_MAX_DEPTH	32
#define XML_TREE_MAX_NODES	500000	/* elements and attributes */

typedef struct XmlElement
{
	const char *name;			/* without a namespace prefix */
	const char *text;			/* UTF-8, not trimmed; "" if it has children */
	struct XmlElement *attributes;	/* list with only name and text set */
	struct XmlElement *children;
	struct XmlElement *next;	/* sibling */
} XmlElement;

/*
 * Parses a document into arena and returns its root.  Throws CORRUPT if it is
 * malformed or has a DOCTYPE, and LIMIT beyond the limits above.  what names
 * the document in messages.
 */
extern const XmlElement *xml_tree_parse(LakeArena *arena, LakeBytes text,
										const char *what);

/* Likewise, but return NULL instead; error responses need not be XML. */
extern const XmlElement *xml_tree_try_parse(LakeArena *arena, LakeBytes text);

/* Returns the first child with this name, or NULL. */
extern const XmlElement *xml_child(const XmlElement *parent, const char *name);

/* Returns the value of an attribute, or NULL. */
extern const char *xml_attribute(const XmlElement *element, const char *name);

/* Returns the text of the first child with this name, or NULL. */
extern const char *xml_find_text(const XmlElement *parent, const char *name);

/* Likewise, but throw CORRUPT if there is no such child. */
extern const char *xml_get_text(const XmlElement *parent, const char *name);

/* Returns a child's value.  Throws CORRUPT unless it is an integer >= 0. */
extern int64_t xml_get_size(const XmlElement *parent, const char *name);

/* Appends <name>text</name> to out, escaping text. */
extern void xml_append_element(LakeBuffer *out, const char *name,
							   const char *text);

#endif							/* LAKE_XML_TREE_H */
