"""Applies Django's usual migration operations to lake tables, and then reverses them."""

from decimal import Decimal

import django
from django.conf import settings
from django.db import IntegrityError, NotSupportedError, connection, migrations as m, models
from django.db.migrations.executor import MigrationExecutor
from django.db.migrations.state import ProjectState

from checks import check


def add_rows(apps, editor):
    audit = apps.get_model("app", "Audit")
    audit.objects.bulk_create([audit(count=1, note="7", code="1"), audit(count=2, note=None, code="22")])


def operations():
    key = ("id", models.AutoField(primary_key=True))
    return [
        m.CreateModel("Audit", [key, ("count", models.IntegerField()), ("code", models.CharField(max_length=5)),
                                ("note", models.CharField(max_length=5, null=True))]),
        m.RunPython(add_rows, m.RunPython.noop),
        m.AddField("audit", "seen", models.DateTimeField(null=True)),
        m.AddField("audit", "price", models.DecimalField(max_digits=5, decimal_places=2, default=Decimal("1.50"))),
        m.AddField("audit", "slug", models.SlugField(db_default="none")),
        m.AddField("audit", "stock", models.PositiveIntegerField(default=3)),
        m.AlterField("audit", "count", models.BigIntegerField()),
        m.AlterField("audit", "id", models.BigAutoField(primary_key=True)),
        m.AlterField("audit", "code", models.IntegerField()),
        m.AlterField("audit", "note", models.CharField(max_length=50, null=True, db_comment="free text")),
        m.AlterField("audit", "note", models.TextField(default="empty")),
        m.AlterField("audit", "price", models.DecimalField(max_digits=9, decimal_places=3, null=True)),
        m.RenameField("audit", "count", "total"),
        m.RemoveField("audit", "seen"),
        m.AddIndex("audit", models.Index(fields=["total"], name="by_total")),
        m.RemoveIndex("audit", "by_total"),
        m.AddConstraint("audit", models.CheckConstraint(condition=models.Q(total__gt=0), name="positive")),
        m.AlterModelTableComment("audit", "all events"),
        m.CreateModel("Line", [key, ("audit", models.ForeignKey("app.Audit", models.CASCADE, db_constraint=False))]),
        m.RenameModel("Audit", "Event"),
        m.AlterModelTable("event", "events"),
        m.DeleteModel("Line"),
    ]


def migration(number, steps):
    result = m.Migration(f"{number:04}", "app")
    result.operations = steps
    return result


def refuses(error, action):
    try:
        action()
    except error:
        return True
    return False


def test_django(configuration, expect):
    scope = {}
    exec(configuration, scope)
    settings.configure(DATABASES=scope["DATABASES"])
    django.setup()
    executor = MigrationExecutor(connection)
    tables = "SELECT table_name FROM lake.tables('lake') WHERE table_name ~ '^(app_|django_|events)'"

    # First each operation has a transaction of its own, and then all of them share one.
    for name, groups in ("separate", [[step] for step in operations()]), ("together", [operations()]):
        states = [ProjectState()]
        plan = [migration(number, steps) for number, steps in enumerate(groups)]
        for step in plan:
            states.append(executor.apply_migration(states[-1].clone(), step))
        event = states[-1].apps.get_model("app", "Event")
        event.objects.create(total=2**40, code=333)
        expect(f"Django, {name}: rows", "SELECT concat_ws(' ', id, total, code + 1, note, price, slug, stock) FROM events",
               "1 1 2 7 1.500 none 3", "2 2 23 empty 1.500 none 3", "3 1099511627776 334 empty none 3")
        expect(f"Django, {name}: lake tables", tables, "django_migrations", "events")
        check(f"Django, {name}: annotate()",
              [row.copies for row in event.objects.annotate(copies=models.Count("code"))] == [1, 1, 1])
        check(f"Django, {name}: CHECK", refuses(IntegrityError, lambda: event.objects.create(total=0, code=0)))
        unique = migration(99, [m.AlterUniqueTogether("event", {("total", "code")})])
        check(f"Django, {name}: UNIQUE",
              refuses(NotSupportedError, lambda: executor.apply_migration(states[-1].clone(), unique)))
        connection.cursor().execute("DELETE FROM events WHERE id = 3")
        for step, state in reversed(list(zip(plan, states))):
            executor.unapply_migration(state, step)
        expect(f"Django, {name}: reversed", tables, "django_migrations")
        expect(f"Django, {name}: recorded", "SELECT count(*) FROM django_migrations", 0)
