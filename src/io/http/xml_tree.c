/*
 * Builds XML trees with expat.  Its callbacks record errors and stop the
 * parser, because they must not throw.
 */
#include <expat.h>

#include "base/json_scan.h"
#include "base/text.h"
#include "io/http/xml_tree.h"
#include "runtime/interrupts.h"

/* Bytes of input between two checks for interrupts */
#define CHUNK_BYTES (1 << 20)

typedef struct TreeBuilder
{
	LakeArena  *arena;
	XML_Parser	parser;
	const char *error;			/* a static string, or NULL */
	LakeErrorCode code;
	XmlElement *root;
	int			nodes;
	int			depth;
	XmlElement *open[XML_TREE_MAX_DEPTH];
	XmlElement **tail;			/* where the next element is linked */
	char	   *text;			/* character data since the last start tag */
	size_t		text_len;
	size_t		text_capacity;
} TreeBuilder;

static void
stop(TreeBuilder *builder, LakeErrorCode code, const char *error)
{
	builder->code = code;
	builder->error = error;
	XML_StopParser(builder->parser, XML_FALSE);
}

static void *
allocate(TreeBuilder *builder, size_t size)
{
	void	   *memory = lake_alloc_try(builder->arena, size);

	if (memory == NULL)
		stop(builder, LAKE_ERROR_NO_MEMORY, "out of memory");
	return memory;
}

static const char *
copy_text(TreeBuilder *builder, const char *text, size_t len)
{
	char	   *copy = len == 0 ? NULL : allocate(builder, len + 1);

	if (copy == NULL)
		return "";
	copy[len] = '\0';
	return memcpy(copy, text, len);
}

/* Returns NULL after an error. */
static XmlElement *
make_node(TreeBuilder *builder, const char *name, const char *text)
{
	const char *colon = strchr(name, ':');
	XmlElement *node;

	if (++builder->nodes > XML_TREE_MAX_NODES)
		stop(builder, LAKE_ERROR_LIMIT, "too many elements");
	if (builder->error != NULL || (node = allocate(builder, sizeof *node)) == NULL)
		return NULL;
	if (colon != NULL)
		name = colon + 1;
	memset(node, 0, sizeof *node);
	node->name = copy_text(builder, name, strlen(name));
	node->text = copy_text(builder, text, strlen(text));
	return node;
}

static void
on_start(void *arg, const char *name, const char **attributes)
{
	TreeBuilder *builder = arg;
	XmlElement *element;

	if (builder->depth == XML_TREE_MAX_DEPTH)
		stop(builder, LAKE_ERROR_LIMIT, "elements are nested too deeply");
	element = make_node(builder, name, "");
	if (element == NULL)
		return;
	*builder->tail = element;
	builder->tail = &element->children;
	builder->open[builder->depth++] = element;
	builder->text_len = 0;
	for (; attributes[0] != NULL; attributes += 2)
	{
		XmlElement *attribute = make_node(builder, attributes[0], attributes[1]);

		if (attribute == NULL)
			return;
		attribute->next = element->attributes;
		element->attributes = attribute;
	}
}

static void
on_end(void *arg, const char *name)
{
	TreeBuilder *builder = arg;
	XmlElement *element;

	(void) name;
	if (builder->error != NULL)
		return;
	element = builder->open[--builder->depth];
	if (element->children == NULL)
		element->text = copy_text(builder, builder->text, builder->text_len);
	builder->tail = &element->next;
}

static void
on_text(void *arg, const char *text, int len)
{
	TreeBuilder *builder = arg;

	if ((size_t) len > builder->text_capacity - builder->text_len)
	{
		stop(builder, LAKE_ERROR_LIMIT, "text is too long");
		return;
	}
	memcpy(builder->text + builder->text_len, text, (size_t) len);
	builder->text_len += (size_t) len;
}

/* Without a DOCTYPE, there are no entities to expand or fetch. */
static void
on_doctype(void *arg, const char *name, const char *system_id,
		   const char *public_id, int has_subset)
{
	(void) name;
	(void) system_id;
	(void) public_id;
	(void) has_subset;
	stop(arg, LAKE_ERROR_CORRUPT, "DOCTYPE is not allowed");
}

static void
free_parser(void *parser)
{
	XML_ParserFree(*(XML_Parser *) parser);
}

static bool
parse_chunks(XML_Parser parser, LakeBytes text)
{
	for (; text.len > CHUNK_BYTES; text.data += CHUNK_BYTES, text.len -= CHUNK_BYTES)
	{
		if (XML_Parse(parser, (const char *) text.data, CHUNK_BYTES, XML_FALSE) != XML_STATUS_OK)
			return false;
		lake_check_interrupts();
	}
	return XML_Parse(parser, (const char *) text.data, (int) text.len, XML_TRUE) == XML_STATUS_OK;
}

/* Returns the root, or NULL after setting builder->error. */
static const XmlElement *
build_tree(TreeBuilder *builder, LakeBytes text)
{
	LakeArena  *scratch;
	XML_Parser *parser;

	if (text.len > XML_TREE_MAX_SIZE)
	{
		builder->code = LAKE_ERROR_LIMIT;
		builder->error = "document is too large";
		return NULL;
	}
	/* S3 sends white space to keep the connection open during slow requests. */
	for (; text.len > 0 && memchr(" \t\r\n", text.data[0], 4) != NULL; text.len--, text.data++)
		lake_poll_interrupts();

	/* Decoding UTF-8 input never makes it longer. */
	builder->text_capacity = text.len;
	builder->text = lake_alloc_raw(builder->arena, text.len);
	builder->tail = &builder->root;
	scratch = lake_arena_create(builder->arena, "XML parser");

	/*
	 * Expat holds a whole tag, and some 20 bytes for each byte of its
	 * attributes.
	 */
	lake_arena_charge(scratch, text.len * 20);
	parser = lake_alloc(scratch, sizeof *parser);
	lake_defer(scratch, free_parser, parser);
	*parser = builder->parser = XML_ParserCreate("UTF-8");
	if (builder->parser == NULL)
		lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory");
	XML_SetUserData(builder->parser, builder);
	XML_SetElementHandler(builder->parser, on_start, on_end);
	XML_SetCharacterDataHandler(builder->parser, on_text);
	XML_SetStartDoctypeDeclHandler(builder->parser, on_doctype);
	if (!parse_chunks(builder->parser, text) && builder->error == NULL)
	{
		enum XML_Error error = XML_GetErrorCode(builder->parser);

		builder->code = error == XML_ERROR_NO_MEMORY ?
			LAKE_ERROR_NO_MEMORY : LAKE_ERROR_CORRUPT;
		builder->error = XML_ErrorString(error);
	}
	lake_arena_destroy(scratch);
	lake_free(builder->arena, builder->text);
	if (builder->code == LAKE_ERROR_NO_MEMORY)
		lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory");
	return builder->error == NULL ? builder->root : NULL;
}

const XmlElement *
xml_tree_parse(LakeArena *arena, LakeBytes text, const char *what)
{
	TreeBuilder builder = {.arena = arena};
	const XmlElement *root = build_tree(&builder, text);

	if (root == NULL)
		lake_throw(builder.code, "could not parse %s as XML: %s", what, builder.error);
	return root;
}

const XmlElement *
xml_tree_try_parse(LakeArena *arena, LakeBytes text)
{
	TreeBuilder builder = {.arena = arena};

	return build_tree(&builder, text);
}

static const XmlElement *
find_node(const XmlElement *list, const char *name)
{
	while (list != NULL && strcmp(list->name, name) != 0)
		list = list->next;
	return list;
}

static const char *
node_text(const XmlElement *node)
{
	return node == NULL ? NULL : node->text;
}

const XmlElement *
xml_child(const XmlElement *parent, const char *name)
{
	return parent == NULL ? NULL : find_node(parent->children, name);
}

const char *
xml_attribute(const XmlElement *element, const char *name)
{
	return element == NULL ? NULL : node_text(find_node(element->attributes, name));
}

const char *
xml_find_text(const XmlElement *parent, const char *name)
{
	return node_text(xml_child(parent, name));
}

const char *
xml_get_text(const XmlElement *parent, const char *name)
{
	const char *text = xml_find_text(parent, name);

	if (text == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "XML element \"%s\" is missing", name);
	return text;
}

int64_t
xml_get_size(const XmlElement *parent, const char *name)
{
	int64_t		value;

	if (!json_scan_int64(text_as_bytes(xml_get_text(parent, name)), &value) || value < 0)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "XML element \"%s\" is not a nonnegative integer", name);
	return value;
}

void
xml_append_element(LakeBuffer *out, const char *name, const char *text)
{
	buffer_printf(out, "<%s>", name);
	for (; *text != '\0'; text++)
	{
		if (*text == '&')
			buffer_append_text(out, "&amp;");
		else if (*text == '<')
			buffer_append_text(out, "&lt;");
		else if (*text == '>')
			buffer_append_text(out, "&gt;");
		else if ((uint8_t) *text < ' ')
			buffer_printf(out, "&#%d;", *text);
		else
			buffer_append_byte(out, (uint8_t) *text);
	}
	buffer_printf(out, "</%s>", name);
}
