"""Reads Muster's preemption notice and reports a checkpoint, without credentials."""

import time
from pathlib import Path

EVICT_AT = Path("/etc/notice/evict-at")  # in the downward API volume
CHECKPOINTED = Path("/tmp/checkpointed")  # fails the readiness probe


def given() -> bool:
    """Reports whether this pod has a notice."""
    return EVICT_AT.read_text() != ""


def report_checkpoint() -> None:
    """Waits for the eviction, and returns only if the notice is withdrawn."""
    deadline = EVICT_AT.read_text()
    CHECKPOINTED.touch()
    while deadline and EVICT_AT.read_text() == deadline:
        time.sleep(1)
    CHECKPOINTED.unlink(missing_ok=True)
