/*
 * Tests that rewriting the manifests and manifest lists of other engines
 * loses no information.  Run from the project root, to find test/data/lake.
 */
#include "manifest_fixture.h"
#include "catalogs/file_catalog.h"
#include "codec/codec.h"
#include "compute/transform.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_list_writer.h"
#include "iceberg/manifest/manifest_writer.h"
#include "iceberg/metadata/partition_spec.h"
#include "io/location.h"
#include "table/format.h"

static const char *const namespaces[] = {
	"shop", "cases", "transforms", "nested.deep", "py"
};

/* The sample lake ("directory"), a scratch table for output, and counters. */
typedef struct Sample
{
	Lake	   *lake;
	char	   *directory;
	int			lists;
	int			manifests;
	int			entries;
} Sample;

static void
free_memory(void *arg)
{
	free(arg);
}

static Sample
open_sample(LakeArena *arena)
{
	Sample		sample = {.lake = lake_create(arena, 3)};
	char	   *here = getcwd(NULL, 0);

	lake_defer(arena, free_memory, here);
	sample.directory = lake_printf(arena, "%s/test/data/lake", here);
	path_rules_add_map(arena, &sample.lake->rules,
					   lake_printf(arena, "file:///srv/lake=%s",
								   sample.directory));
	return sample;
}

static void
check_list(Sample *sample, const LakeTable *table,
		   const ManifestFile *manifests, size_t count)
{
	Lake	   *lake = sample->lake;
	ListedManifest *listed = lake_alloc_array(lake->arena, count,
											  sizeof *listed);
	const char *name = lake_printf(lake->arena, "list%d.avro",
								   sample->lists++);
	ManifestListHeader header = {.format_version = table->format_version,
	.snapshot_id = 1, .parent_id = -1, .sequence_number = 1000};
	const ManifestFile *written;
	size_t		found;

	for (size_t i = 0; i < count; i++)
		listed[i].old = &manifests[i];
	lake_write_list(lake, name, header, listed, count);
	written = lake_read_list(lake, name, &found);
	CHECK_INT(found, count);
	for (size_t i = 0; i < count && i < found; i++)
	{
		ManifestFile expected = manifests[i];

		/* Manifests that predate an upgrade to v3 are assigned row IDs. */
		if (expected.first_row_id == -1)
			expected.first_row_id = written[i].first_row_id;
		lake_check_row(&written[i], &expected);
	}
}

static EntryIterator *
open_entries(Sample *sample, const LakeTable *table, const ManifestFile *manifest)
{
	return entry_iterator_open(sample->lake->arena, table, sample->lake->store,
							   manifest,
							   iceberg_find_spec(table, manifest->spec_id), true);
}

/*
 * Rewrite a manifest as snapshot 1.  DELETED entries keep their status, and
 * all others become EXISTING.
 */
static ManifestFile
rewrite_manifest(Sample *sample, const LakeTable *table, const ManifestFile *manifest)
{
	Lake	   *lake = sample->lake;
	EntryIterator *entries = open_entries(sample, table, manifest);
	const char *name = lake_printf(lake->arena, "m%d.avro",
								   sample->manifests++);
	ManifestWriter *writer =
		manifest_writer_create(lake->arena, lake->store, lake_at(lake, name),
						   table->format_version, table->schema,
						   iceberg_find_spec(table, manifest->spec_id),
						   manifest->has_deletes, 1, CODEC_DEFLATE,
						   CODEC_DEFAULT_LEVEL);
	const IcebergEntry *entry;
	ManifestFile result;

	while ((entry = entry_iterator_next(entries)) != NULL)
		manifest_writer_add_existing(writer, entry,
									 entry_iterator_partition(entries, lake->arena),
									 entry->status == STATUS_DELETED ?
									 STATUS_DELETED : STATUS_EXISTING);
	result = manifest_writer_finish(writer)->file;
	/* Use distinctive values, to detect entries that wrongly inherit them. */
	result.sequence_number = table->format_version == 1 ? 0 : 1000;
	result.first_row_id = manifest->first_row_id == -1 ? -1 : 1000000;
	return result;
}

static void
check_summaries(const ManifestFile *a, const ManifestFile *b)
{
	CHECK_INT(a->summary_count, b->summary_count);
	for (int i = 0; i < a->summary_count && i < b->summary_count; i++)
	{
		CHECK_INT(a->summaries[i].has_null, b->summaries[i].has_null);
		CHECK(lake_is_same_bytes(a->summaries[i].lower,
								 b->summaries[i].lower));
		CHECK(lake_is_same_bytes(a->summaries[i].upper,
								 b->summaries[i].upper));
	}
}

static void
check_manifest(Sample *sample, const LakeTable *table,
			   const ManifestFile *manifest)
{
	const LakePartitionSpec *spec = iceberg_find_spec(table,
													  manifest->spec_id);
	ManifestFile rewritten = rewrite_manifest(sample, table, manifest);
	EntryIterator *before = open_entries(sample, table, manifest);
	EntryIterator *after = open_entries(sample, table, &rewritten);
	const IcebergEntry *old;

	while ((old = entry_iterator_next(before)) != NULL)
	{
		const IcebergEntry *entry = entry_iterator_next(after);

		CHECK(entry != NULL);
		if (entry == NULL)
			return;
		sample->entries++;
		lake_check_entry(old, entry);
		lake_check_partition(spec,
							 entry_iterator_partition(before, sample->lake->arena),
							 entry_iterator_partition(after, sample->lake->arena));
	}
	CHECK(entry_iterator_next(after) == NULL);
	if (manifest->has_summaries)
		check_summaries(&rewritten, manifest);
}

static void
check_table(Sample *sample, const LakeTable *table)
{
	const ManifestFile *manifests;
	size_t		count;

	if (table->current_snapshot == NULL)
		return;
	manifests = manifest_list_read(sample->lake->arena, sample->lake->store,
								   table->current_snapshot, &count);
	check_list(sample, table, manifests, count);
	for (size_t i = 0; i < count; i++)
		check_manifest(sample, table, &manifests[i]);
}

static void
rewrite_preserves_entries_of_other_engines(LakeArena *arena)
{
	Sample		sample = open_sample(arena);

	for (size_t i = 0; i < sizeof namespaces / sizeof namespaces[0]; i++)
	{
		CatalogEntry *tables;
		size_t		count;

		CHECK(file_catalog_list(arena, sample.lake->store, sample.directory,
								namespaces[i], NULL, false, &tables, &count));
		for (size_t j = 0; j < count; j++)
			check_table(&sample,
						format_open_file(&iceberg_format, arena, sample.lake->store,
										 file_catalog_find(arena,
														   sample.lake->store,
														   sample.directory,
														   namespaces[i],
														   tables[j].ident.name)));
	}
	CHECK(sample.lists > 20);
	CHECK(sample.manifests > 30);
	CHECK(sample.entries > 50);
}

static const UnitTest tests[] = {
	UNIT(rewrite_preserves_entries_of_other_engines),
};

UNIT_MAIN(tests)
