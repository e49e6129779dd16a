"""Finds uses of server facilities that are safe only in the module that wraps them."""

import re
from collections import namedtuple

# "allowed" lists prefixes of paths under src/pg.  "example" is code that the rule must reject.
Rule = namedtuple("Rule", "pattern allowed advice example")

RULES = [
    Rule(r"BOOTSTRAP_SUPERUSERID", [],
         "run as the owner of the object, or write to the catalog from C",
         "role = BOOTSTRAP_SUPERUSERID;"),
    Rule(r"SetUserIdAnd\w*Context|SwitchToUntrustedUser|SetCurrentRoleId|GetOuterUserId",
         ["util/identity.c"], "use pg/util/identity.h",
         "SetUserIdAndSecContext(role, 0);"),
    Rule(r'(?<!")\b(check_function_bodies|row_security)\b',
         ["catalog/catalog_identity.c", "catalog/registry.c"],
         "another role can choose this setting; use pg/catalog/catalog_identity.h",
         "if (!check_function_bodies)"),
    Rule(r"RelationGetPartition(Key|Desc|Qual)|get_partition_qual_relid|get_qual_from_partbound"
         r"|pg_get_partconstrdef_string|pg_get_partition_constraintdef|PartitionDirectoryLookup"
         r"|ExecSetupPartitionTupleRouting",
         # The planner's two only look at what it has loaded for the query.  The mirror's two are a
         # write, and DDL for which the server has loaded the key.
         ["relation/trusted_constraint.c", "planner/hooks/member_placeholders.c",
          "planner/hooks/indexed_members.c", "mirror/cold/row_router.c",
          "mirror/transparent/verify_rows.c"],
         "loading a partition key runs its owner's code; use trusted_partition_qual()",
         "key = RelationGetPartitionKey(rel);"),
    Rule(r"DomainHasConstraints", [],
         "loading a domain runs its owner's code; use typemap_has_constraints()",
         "return DomainHasConstraints(type);"),
    Rule(r"ExecPartitionCheck", ["executor/modify/", "mirror/tiering/hot_table.c"],
         "only a write may evaluate a partition key",
         "ExecPartitionCheck(result, slot, estate, true);"),
    Rule(r"SPI_(exec|prepare|cursor_open|cursor_parse)\w*", [],
         "use pg/util/internal_query.h or pg/util/ddl_command.h",
         "SPI_execute_with_args(sql, 0, NULL, NULL, NULL, true, 0);"),
    Rule(r"CacheRegisterRelcacheCallback", ["util/relcache_listener.c"], "use relcache_listen()",
         "CacheRegisterRelcacheCallback(forget, 0);"),
    Rule(r"ProcessUtility", ["util/ddl_command.c"], "use pg/util/ddl_command.h",
         "ProcessUtility(plan, sql, false, context, NULL, NULL, dest, NULL);"),
    Rule(r"standard_ProcessUtility", ["hooks.c", "table_syntax/hook_chain.c", "table_syntax/table_statements.c"],
         "use pg/util/ddl_command.h",
         "next = standard_ProcessUtility;"),
    Rule(r"raw_parser|pg_parse_query|parse_analyze\w*|pg_analyze_and_rewrite\w*",
         ["util/internal_query.c", "util/sql_text.c"],
         "use pg/util/internal_query.h, or pg/util/sql_text.h for a user's text",
         "list = pg_parse_query(sql);"),
    Rule(r"(makeRangeVar\(|quote_qualified_identifier\(|schemaname =)\s*get_namespace_name\w*",
         # These only output the name.
         ["maintenance/maintenance_records.c", "mirror/ddl/mirror_dump.c"],
         "the schema can be renamed; use ddl_schema_name() or ddl_quoted_name()",
         "makeRangeVar(\n\tget_namespace_name(schema), name, -1);"),
]

COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'""", re.S)


def violations(path, text):
    """Yields (line number, message) for a C file."""
    code = COMMENT_OR_LITERAL.sub(lambda found: "\n" * found[0].count("\n"), text)
    for rule in RULES:
        if not any(path.startswith("src/pg/" + prefix) for prefix in rule.allowed):
            for found in re.finditer(r"\b(%s)\b" % rule.pattern, code):
                yield (code.count("\n", 0, found.start()) + 1,
                       "%s: %s" % (found[0].split()[-1], rule.advice))
