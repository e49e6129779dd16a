# The parts that "make WITHOUT=..." can leave out; see pg/without/README.md.
#
# PART_name lists the modules that only this part uses.  A name that ends with a slash is a
# folder, and KEPT_MODULES has the exceptions.  test/lint/layers.py reads this file too.

OPTIONAL_PARTS = vector hudi rest

PART_vector = pg/vector/ kernel/ pg/datum/jsonb_elements
PART_hudi = hudi/ catalogs/hudi_catalog pg/catalog/hudi_entry avro/avro_json
PART_rest = pg/rest_server/ gateway/ iceberg/update/rest_definition iceberg/update/rest_updates \
	iceberg/inspect/client_snapshot iceberg/inspect/partition_check

KEPT_MODULES = kernel/word
