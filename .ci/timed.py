"""Runs a command, and appends its elapsed time, CPU time and outcome to a file.

    timed.py FILE NAME COMMAND ...

Unlike time(1), this counts the servers that the command starts, although they detach from it.
"""
import ctypes
import os
import resource
import signal
import subprocess
import sys
import time

PR_SET_CHILD_SUBREAPER = 36


def main(path, name, *command):
    started = time.monotonic()
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))
    # The shell makes its background jobs ignore Ctrl-C.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    process = subprocess.Popen(command)
    pid = None
    while pid != process.pid:
        pid, status = os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    with open(path, "a") as file:
        print(f"{name:<12}{time.monotonic() - started:6.0f} s elapsed"
              f"{usage.ru_utime + usage.ru_stime:6.0f} s CPU  {'FAILED' if status else 'ok'}",
              file=file)
    return 1 if status else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
