"""The regression tests of DML and history, on S3.

Servers: s3
"""

import harness
import regression

setUpModule = harness.use_private_cluster


class S3(regression.RegressionTest):
    def test_hosted_catalog(self):
        self.check_on_s3("hosted", "insert", "update_delete", "constraints", "modify_joins",
                         "system_columns", "own_changes", "history", "publish",
                         sample_lake=True)

    def test_file_catalog(self):
        self.check_on_s3("file", "modify_joins", "publish")


if __name__ == "__main__":
    harness.main()
