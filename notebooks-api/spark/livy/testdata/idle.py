"""Prints whether a session with an idle timeout of one minute is overdue: one hour into a statement, and 59 and 61
seconds after the statement ends."""

import json
import os
import sys
import threading
import time
import traceback

import session

running = session.Session(idle=60.0)
running.names.update(session=running, time=time)


def probe():
    running.submit("session.overdue(time.monotonic() + 3600)", None, None)
    with running.changed:
        running.changed.wait_for(lambda: running.statements[0]["completed"])
        end = running.last_work
        output = json.loads(running.statements[0]["output"])
        print(output["data"]["text/plain"], repr(running.overdue(end + 59)), repr(running.overdue(end + 61)))
        running.ended = "the test is done"
        running.changed.notify_all()


def crash(failure):
    """Ends the process after an error in any thread, because the other threads would wait forever."""
    traceback.print_exception(failure.exc_type, failure.exc_value, failure.exc_traceback, file=sys.__stderr__)
    os._exit(1)


threading.excepthook = crash
threading.Thread(target=probe, daemon=True).start()
running.run(session.Spark)
