"""Network faults and crashes with a REST catalog.

Servers: rest
"""

import faults
import harness
from lifecycle_rest import RestSupport

setUpModule = harness.use_private_cluster


class Rest(faults.Retries, faults.Resources, faults.Interruptions, faults.UnknownOutcomes,
           faults.FaultTest):
    catalog = "rest"

    def resolve(self):
        return [row[0] for row in self.db.run(f"SELECT outcome FROM lake.resolve_commits('{self.name}')")]

    def test_throttled_commit_is_retried(self):
        rule = self.rest.inject(self.COMMIT, "status", status=429, times=2)
        self.db.run(self.change("t", "model"))
        self.assertEqual(rule.hits, 2)
        self.assertMatchesModel()

    def test_error_with_status_200_is_not_a_commit(self):
        self.rest.inject(self.COMMIT, "status", status=200, times=None)
        self.assertFails(self.change("t", "model"), "08007")
        self.assertMatchesModel()

    def test_conflict_reported_for_an_applied_commit(self):
        """A gateway that repeats a successful request receives a 409."""
        self.rest.inject(self.COMMIT, "status", status=409, code="CommitFailedException",
                         applied=True)
        self.db.run(self.change("t", "model"))
        self.assertMatchesModel()

    def test_conflict_with_a_copy_in_progress(self):
        """The first copy takes effect only after we have given up."""
        delayed = []

        def conflict(handler):
            delayed.append(handler.postpone())
            handler.fault_status(409, "CommitFailedException")

        self.create_table("u", properties='{"commit.retry.num-retries": "1"}')
        self.rest.inject("POST .*/transactions/commit", conflict, times=None)
        self.assertFails("INSERT INTO t VALUES (1, 1); INSERT INTO u VALUES (2, 2)", "58030", "409")
        self.assertEqual(len(delayed), 2)
        delayed[0]()
        self.assertEqual(self.resolve(), ["committed"] * 2)
        self.assertEqual((self.rows("t"), self.rows("u")), ([(0, 0), (1, 1)], [(2, 2)]))

    def test_copy_in_progress_arrives_before_the_retry(self):
        def conflict(handler):
            self.rest.inject("GET .*/tables/t$", faults.respond_after(handler.postpone()))
            handler.fault_status(409, "CommitFailedException")

        rule = self.rest.inject(self.COMMIT, conflict)
        self.db.run(self.change("t", "model"))
        self.assertEqual((rule.hits, self.resolve()), (1, []))
        self.assertMatchesModel()

        # Where the copy makes the retry fail, the error must not invite another one.
        for start in ("BEGIN ISOLATION LEVEL SERIALIZABLE", "BEGIN; SELECT * FROM t FOR UPDATE"):
            self.rest.inject(self.COMMIT, conflict)
            self.assertFails(f"{start}; {self.change('t', 'model')} COMMIT", "08007")
            self.assertEqual(self.resolve(), ["committed"])
            self.db.run(self.change("model"))
            self.assertMatchesModel()

    def test_copy_in_progress_loses_to_another_commit(self):
        def conflict(handler):
            self.rest.inject("GET .*/tables/t$",
                             faults.respond_after(lambda: self.run_elsewhere("INSERT INTO t VALUES (2, 2)")))
            handler.fault_status(409, "CommitFailedException")

        self.rest.inject(self.COMMIT, conflict)
        self.connect().run(self.change("t", "model") + "INSERT INTO model VALUES (2, 2)")
        self.assertEqual(self.resolve(), [])
        self.assertMatchesModel()

    def test_conflict_is_final_once_the_copy_has_lost(self):
        def race(get):
            self.run_elsewhere("INSERT INTO t VALUES (2, 2)")
            get.respond(*get.forward())

        def conflict(handler):
            self.rest.inject("GET .*/tables/t$", race, skip=1)
            handler.fault_status(409, "CommitFailedException")

        self.rest.inject(self.COMMIT, conflict)
        self.assertFails("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t VALUES (1, 1); COMMIT", "40001",
                         session=self.connect())
        self.assertEqual(self.resolve(), ["failed"])

    def test_record_of_a_late_copy_moves(self):
        """VACUUM FULL rewrites lake_private.commit_intents before the retry finds the copy applied."""
        def conflict(handler):
            first_copy = handler.postpone()

            def vacuum(get):
                self.connect().run("VACUUM FULL lake_private.commit_intents")
                first_copy()
                get.respond(*get.forward())
            self.rest.inject("GET .*/tables/t$", vacuum, skip=1)
            handler.fault_status(409, "CommitFailedException")

        self.rest.inject(self.COMMIT, conflict)
        self.db.run(f"BEGIN; {self.change('t', 'model')} COMMIT")
        self.assertEqual(self.resolve(), [])
        self.assertMatchesModel()

    def lose_race(self, other):
        """Lose to another engine's commit, and check that nothing of ours is kept."""
        def race(handler):
            self.run_elsewhere(other)
            handler.respond(*handler.forward())

        self.rest.inject(self.COMMIT, race)
        self.assertFails("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t VALUES (1, 1); COMMIT", "40001",
                         session=self.connect())
        self.assertEqual(self.resolve(), [])

    def test_conflict_with_a_schema_change_is_final(self):
        self.lose_race("ALTER FOREIGN TABLE t OPTIONS (schema_changes 'lake'); ALTER FOREIGN TABLE t ADD w int")

    def test_conflict_with_another_branch_is_final(self):
        self.db.run("SELECT lake.create_branch('t', 'b')")
        self.lose_race("SET lakefdw.branch = b; INSERT INTO t VALUES (2, 2)")

    def test_denial_during_other_commits_is_no_conflict(self):
        change = {"action": "set-properties", "updates": {"theirs": "1"}}
        self.rest.inject(self.COMMIT, lambda h: (RestSupport.request(self, "t", change), h.fault_status(403)))
        self.assertFails("INSERT INTO t VALUES (1, 1)", "28000")
        self.assertEqual((self.rows("t"), self.resolve()), ([(0, 0)], []))

    def test_denied_retry_does_not_rule_out_the_first_copy(self):
        delayed = []
        self.rest.inject(self.COMMIT, lambda h: (delayed.append(h.postpone()),
                                                 h.fault_status(409, "CommitFailedException")))
        self.rest.inject(self.COMMIT, "status", status=403)
        self.assertFails("INSERT INTO t VALUES (1, 1)", "28000", "403")
        delayed[0]()
        self.assertEqual((self.rows("t"), self.resolve()), ([(0, 0), (1, 1)], ["committed"]))

    def test_denial_after_a_renewal_is_final(self):
        self.db.run(f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS (credential 'id:test-secret')")
        before = self.objects()
        self.rest.inject(self.COMMIT, "expired_token")
        self.rest.inject(self.COMMIT, "status", status=403)
        self.assertFails("INSERT INTO t VALUES (1, 1)", "28000")
        self.assertEqual((self.objects(), self.resolve()), (before, []))

    def test_rejection_of_an_applied_multi_table_commit(self):
        self.create_table("u")
        self.db.run("INSERT INTO u TABLE model")
        self.rest.inject("POST .*/transactions/commit", "status", status=403, applied=True)
        self.db.run(self.change("t", "u", "model"))
        self.assertMatchesModel()
        self.assertEqual(self.rows("u"), self.rows("model"))

    def test_lost_response_to_a_rollback(self):
        first = self.db.value("SELECT snapshot_id FROM lake.snapshots('t')")
        self.db.run(self.change("t"))
        rule = self.rest.inject(self.COMMIT, "reset", applied=True)
        self.db.run(f"SELECT lake.rollback_to_snapshot('t', {first})")
        self.assertEqual(rule.hits, 1)
        self.assertMatchesModel()

    def test_lost_response_to_a_multi_table_commit(self):
        self.create_table("u")
        self.db.run("INSERT INTO u TABLE model")
        rule = self.rest.inject("POST .*/transactions/commit", "reset", applied=True)
        self.db.run(self.change("t", "u", "model"))
        self.assertEqual(rule.hits, 1)
        self.assertMatchesModel()
        self.assertEqual(self.rows("u"), self.rows("model"))

    def test_expired_token_is_replaced(self):
        self.db.run(f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} "
                    "OPTIONS (credential 'lake:oauth2-test-secret')")
        self.db.run("TABLE t")
        self.clear()
        self.rest.inject(self.COMMIT, "expired_token")
        self.db.run(self.change("t", "model"))
        self.assertIn("POST /v1/oauth/tokens", [entry.request for entry in self.rest.log])
        self.assertMatchesModel()

    def test_unreachable_catalog(self):
        self.alter_server("SET uri 'http://127.0.0.1:1', max_attempts '2'")
        self.assertFails("TABLE t", "08006")

    def test_endless_listing(self):
        self.check_endless_listing("GET .*/tables(?!/)")


if __name__ == "__main__":
    harness.main()
