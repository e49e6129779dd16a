"""Runs the statements of several sessions in an order that does not depend on timing.

After each step, every session is idle, or pg_locks shows it waiting.  One session may be
paused and one other may wait for a lock.  A second waiter is canceled, because a commit
could wake both in either order.  That also resolves deadlocks.
"""
import collections
import select

import psycopg2
from psycopg2 import extensions

import twins

CANCELED = "canceled"       # in place of a SQLSTATE
POLL_SECONDS = 0.01         # affects only how soon a wait is noticed

# Eviction and maintenance request some locks with a short timeout.  They are canceled
# rather than left to race with it, unless the request is known to have none.
# The wait of a parallel worker counts as its leader's.
WAITS = """SELECT coalesce(leader_pid, pid), locktype,
        mode = 'AccessShareLock' OR relation IN (SELECT ftrelid FROM pg_foreign_table) AS is_untimed,
        array_to_string(pg_blocking_pids(pid), ' ')
    FROM pg_locks LEFT JOIN pg_stat_get_activity(NULL) USING (pid) WHERE NOT granted"""


class Session:
    """An asynchronous connection."""

    def __init__(self, name, database):
        self.name = name
        self.connection = psycopg2.connect(dbname=database, async_=True)
        while self.connection.poll() != extensions.POLL_OK:
            select.select([self.connection], [], [], POLL_SECONDS)
        self.connection.notices = collections.deque()
        self.pid = str(self.connection.info.backend_pid)
        self.cursor = self.connection.cursor()
        self.sql = self.result = None
        self.is_canceled = False

    def send(self, sql):
        self.sql, self.result, self.is_canceled = sql, None, False
        self.connection.notices.clear()
        self.cursor.execute(sql)

    def poll(self):
        """Returns the statement's Result, or None while it is running."""
        try:
            if not self.result and self.connection.poll() == extensions.POLL_OK:
                self.result = twins.Result(None, "", self.cursor.statusmessage,
                                           self.cursor.fetchall() if self.cursor.description else [])
        except psycopg2.Error as error:
            if self.connection.closed or not error.pgcode:
                raise twins.Failure("crash", str(error)) from None
            state = CANCELED if self.is_canceled and error.pgcode == "57014" else error.pgcode
            self.result = twins.Result(state, str(error).strip(), None, [])
        return self.result

    def run(self, sql):
        """Runs a command that neither waits nor fails."""
        self.send(sql)
        while not self.poll():
            select.select([self.connection], [], [], POLL_SECONDS)
        if self.result.state:
            raise twins.Failure(f"{self.result.state} in {sql}", self.result.message)

    def in_transaction(self):
        return self.connection.info.transaction_status != extensions.TRANSACTION_STATUS_IDLE

    def is_procedure(self):
        """Whether the statement is a refresh or maintenance, which commit as they go."""
        return self.sql.startswith(("CALL lake.", "VACUUM"))


class Scheduler:
    def __init__(self, database, on_wait):
        """on_wait is called with a session, the type of the lock, and the blocking sessions."""
        self.database = database
        self.on_wait = on_wait
        self.monitor = twins.connect(database)
        self.sessions = {}
        self.running = []       # a session precedes those that it can wake
        self.paused = None

    def close(self):
        for session in self.sessions.values():
            session.connection.close()
        self.monitor.close()

    def session(self, name):
        if name not in self.sessions:
            self.sessions[name] = Session(name, self.database)
        return self.sessions[name]

    def start(self, session, sql, point=None):
        """Sends a statement, which pauses at an injection point unless another is paused."""
        if point and not self.paused:
            self.paused = session
            twins.execute(self.monitor, f"SELECT pg_advisory_lock(hashtext('{point}'))")
        # A rollback can bring back an earlier value.
        if not sql.startswith("ROLLBACK"):
            session.run(f"SET lakefdw.injection_point = '{point if self.paused is session else ''}'")
        session.send(sql)
        self.running.insert(0, session)

    def resume(self):
        self.running.sort(key=lambda session: session is not self.paused)
        self.paused = None
        twins.execute(self.monitor, "SELECT pg_advisory_unlock_all()")

    def await_standstill(self):
        """Returns (session, lock type, is_untimed, blocking pids) for each unfinished statement."""
        while busy := [session for session in self.running if not session.poll()]:
            if select.select([session.connection for session in busy], [], [], POLL_SECONDS)[0]:
                continue
            locks = {pid: (kind, is_untimed == "t", blockers.split())
                     for pid, kind, is_untimed, blockers in twins.execute(self.monitor, WAITS).rows if blockers}
            if all(session.pid in locks for session in busy):
                return [(session, *locks[session.pid]) for session in busy]
        return []

    def choose_victim(self):
        """Returns a session that must not go on waiting, or None."""
        waiters = []
        for session, kind, is_untimed, pids in self.await_standstill():
            blockers = [other for other in self.sessions.values() if other.pid in pids]
            self.on_wait(session, kind if blockers else "pause", blockers)
            if blockers and session.is_procedure() and not is_untimed:
                return session
            if blockers:
                waiters.append(session)
        return waiters[0] if len(waiters) > 1 else None

    def settle(self):
        """Returns the sessions whose statements have ended, in the order of their effects."""
        while victim := self.choose_victim():
            victim.is_canceled = True
            twins.execute(self.monitor, f"SELECT pg_cancel_backend({victim.pid})")
        ended = [session for session in self.running if session.result]
        self.running = [session for session in self.running if not session.result]
        if self.paused in ended:
            self.resume()
        return ended
