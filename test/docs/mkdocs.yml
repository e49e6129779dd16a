# The configuration of "make docs".  Every page of doc/ must be listed in nav.
site_name: lakefdw
docs_dir: ../../doc
site_dir: ../../build/site

theme:
  name: material
  font: false
  features: [navigation.sections, toc.integrate]

markdown_extensions:
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences

nav:
  - Overview: index.md
  - install.md
  - choosing.md
  - Guides:
      - existing-lake.md
      - rollback.md
      - clones.md
      - mirrors.md
      - tiering.md
      - tables.md
      - files.md
      - json.md
      - operating.md
      - scale-out.md
      - managed-postgresql.md
  - Connecting:
      - catalogs.md
      - services.md
      - object-stores.md
      - rest-catalog.md
      - other-engines.md
      - clients.md
  - Using tables:
      - history.md
      - changing-tables.md
      - transactions.md
      - analytics.md
      - heap-differences.md
      - mirror-reference.md
      - archiving.md
      - file-reference.md
  - Other formats:
      - delta.md
      - hudi.md
  - Administration:
      - privileges.md
      - backup.md
      - troubleshooting.md
      - guarantees.md
      - benchmarks.md
      - update-from-0.8.md
  - Reference:
      - sql-reference.md
      - views.md
      - options.md
      - table-properties.md
      - types.md
      - features.md
