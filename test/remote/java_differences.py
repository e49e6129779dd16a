"""The reasons for every difference that java_requests.py finds."""

JAVA, LAKEFDW = "Java", "lakefdw"


class Justification:
    """Explains the facts that only one client has.

    "java" and "lakefdw" are regular expressions for those facts.  "operations" names the
    operations that may have them, by default all.  Each expression and each named operation
    must have such a fact.
    """

    def __init__(self, reason, operations=(), java=(), lakefdw=()):
        self.reason, self.operations = " ".join(reason.split()), operations
        self.patterns = {JAVA: java, LAKEFDW: lakefdw}


CREATIONS = ["create table", "create sorted table", "create table as"]
SUMMARY = r"add-snapshot\.snapshot\.summary\."

JUSTIFIED = [
    # Headers and parameters
    Justification(
        "Each client names itself, and the compression that it can read.",
        java=["header user-agent", "header x-client-", "header accept-encoding: gzip, "],
        lakefdw=["header user-agent: lakefdw/", "header accept-encoding: gzip$"]),
    Justification(
        "A request without a body has no content type.",
        java=["^(GET|DELETE) .*header content-type"]),
    Justification(
        """The Java client adds a configured header to all requests.  We ask for credentials
        only where we use them, because vending them is slow and can need more privileges.""",
        java=["header x-iceberg-access-delegation: vended-credentials$"]),
    Justification(
        "This is the specification's default, and PyIceberg omits it too.",
        java=["parameter snapshots=all$"]),
    Justification(
        """An empty token asks for pages.  Like PyIceberg, we ask for the whole listing, and
        follow pages if the server sends them anyway.""",
        ["list"], java=["parameter pageToken=$"]),
    Justification(
        "Like PyIceberg, we do not leave the deletion of files to the server's default.",
        ["drop table", "purge"], lakefdw=["parameter purgeRequested=false$"]),
    Justification(
        """The server asks for the separator %2E.  In a parameter, the Java client sends the dot
        that it stands for.""",
        ["list"], java=[r"parent=NS\.nested$"], lakefdw=["parent=NS%2Enested$"]),
    Justification(
        "Conditional requests are optional.  We load a table's metadata in full.",
        java=[r"^GET \S+: header if-none-match"]),

    # Requests that only one client makes
    Justification(
        "Reports of scans and commits are optional, and would slow down short queries.",
        java=[r"^POST \S+/metrics( again)*$"]),
    Justification(
        "Spark checks that a namespace is missing before creating it.  We rely on status 409.",
        ["connect and create namespace", "create nested namespace"],
        java=["^HEAD namespaces/NS(%2Enested)?$"]),
    Justification(
        "Spark checks that a table exists before dropping it.",
        ["drop table", "purge"], java=[r"^HEAD namespaces/NS/tables/\w+$"]),
    Justification(
        "Both clients check that a new table's name is free.  Spark uses HEAD, and we use GET.",
        ["create table", "create table as"],
        java=["^HEAD namespaces/NS/tables/(t|copy)$"], lakefdw=["^GET namespaces/NS/tables/(t|copy)$"]),
    Justification(
        "Spark's procedure runs in a new session, which connects again.",
        ["compact"], java=["^POST oauth/tokens$", "^GET config$"]),
    Justification(
        "Spark first takes the name of a branch for that of a table.",
        ["append to branch"], java=["^GET namespaces/NS%2Et/tables/branch_audit$"]),
    Justification(
        "We create a missing namespace, so we look it up first.",
        CREATIONS + ["create nested namespace", "rename table", "register"], lakefdw=["^GET namespaces/NS$"]),
    Justification(
        "lake.tables shows the metadata location of each table, and SHOW TABLES does not.",
        ["list"], lakefdw=[r"^GET namespaces/NS/tables/\w+$"]),
    Justification(
        "Like Spark's CREATE TABLE, but unlike the Java API, we check whether the table exists.",
        ["create sorted table"], lakefdw=["^GET namespaces/NS/tables/sorted$"]),

    # Creation
    Justification(
        "Spark records the operating system's user as the owner.",
        ["connect and create namespace", "create nested namespace", "create table",
         "create table as"],
        java=[r"body\.properties\.owner"], lakefdw=[r"body\.properties = \{\}"]),
    Justification(
        """Spark numbers the fields from 0, and expects the server to renumber them.  We send
        the numbers that the server will assign.""",
        CREATIONS, java=[r"body\..*\.(id|element-id|source-id) = "],
        lakefdw=[r"body\..*\.(id|element-id|source-id) = "]),
    Justification(
        "Like Spark's CREATE TABLE, but unlike the Java API, we send an empty partition spec.",
        ["create sorted table"], lakefdw=[r"body\.partition-spec"]),
    Justification(
        "Like PyIceberg, we send the order of an unsorted table too.",
        ["create table", "create table as"], lakefdw=[r"body\.write-order\.(order-id = 0|fields = \[\])"]),
    Justification(
        """Our tables have defaults that suit small commits, and those depend on the format
        version, so we cannot leave that to the server.""",
        CREATIONS, lakefdw=[rf"body\.properties\.{key} = " for key in (
            "format-version", "lakefdw.(maintenance.enabled|infinity)", "write.parquet.compression-codec",
            "write.(delete|update|merge).mode", "write.metadata.delete-after-commit.enabled",
            "write.metadata.previous-versions-max")]),
    Justification(
        """Spark stages the table, which S3 Tables and Glue do not support.  We send the requests
        of CREATE TABLE and INSERT, and drop the table if the transaction aborts.""",
        ["create table as"],
        java=["stage-create = true", "requirement assert-create",
              r"update (assign-uuid|upgrade-format-version|set-location|set-properties)\.",
              r"update (add|set-current|set-default)-(schema|spec|sort-order)\."],
        lakefdw=["stage-create = false", "requirement assert-(table-uuid|ref-snapshot-id)"]),

    # Commits.  The Java client sends each of these requirements in other operations.
    Justification(
        "The specification lets a commit repeat the table's name, and PyIceberg does so.",
        lakefdw=[r"body\.identifier\."]),
    Justification(
        """New rows have been checked against one schema.  Otherwise, they could have nulls in a
        column that a concurrent commit has made required.""",
        ["create table as", "first append", "append", "delete rows", "delete partition", "update",
         "overwrite", "overwrite partitions", "compact", "append to branch", "stage",
         "append after staging", "publish", "rewrite manifests", "append in version 3"],
        lakefdw=["requirement assert-current-schema-id"]),
    Justification(
        "A staged write is validated against main, like any other write.",
        ["stage"], lakefdw=['requirement assert-ref-snapshot-id {"ref": "main"']),
    Justification(
        "Dropping a ref that has moved would discard a commit that the user has not seen.",
        ["drop branch", "drop tag"], lakefdw=['requirement assert-ref-snapshot-id {"ref": "(audit|v1)"']),
    Justification(
        """The server would silently drop a ref that has moved to an expired snapshot, as in a
        concurrent rollback, and we would then delete its files.""",
        ["expire"], lakefdw=["requirement assert-ref-snapshot-id"]),
    Justification(
        "A snapshot's summary names its writer, and can have entries of the writer's own.",
        java=[SUMMARY + "(engine-name|engine-version|iceberg-version|app-id|app-name|spark.app.id) = "],
        lakefdw=[SUMMARY + "engine-name = ", SUMMARY + r"lakefdw\."]),
    Justification(
        "These counts are optional, and the engines need not group files into manifests alike.",
        java=[SUMMARY + "entries-processed = ", SUMMARY + "manifests-created = "],
        lakefdw=[SUMMARY + "manifests-created = "]),
]
