"""The driver program of a Livy session. It runs a client's statements in order, and keeps their variables.
It listens on loopback, so reaching it requires permission to forward ports to the pod."""

from __future__ import annotations

import ast
import base64
import collections
import datetime
import decimal
import io
import itertools
import json
import linecache
import math
import os
import re
import signal
import sys
import threading
import time
import traceback
import types
import warnings
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Callable, Iterable, Iterator, TextIO

MAX_TEXT = 4 << 20  # characters that a statement prints to each stream
MAX_RESULT = 4 << 20  # bytes of JSON that a query or a magic returns
MAX_ERROR = 64 << 10  # characters of an error's message, and of its traceback
MAX_KEPT = 64 << 20  # bytes of all stored statements
MAX_STATEMENTS = 1000
MAX_ROWS = 1000  # rows that %table and SQL return
MAX_DEPTH = 100  # levels of nesting in a result


class Stream:
    """Replaces stdout or stderr for the whole session, because loggers keep the stream that they first saw.
    While a statement runs, it captures up to MAX_TEXT characters. Otherwise it writes to the driver's log."""

    def __init__(self, log: TextIO) -> None:
        self.log = log
        self.captured: io.StringIO | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self.log, name)

    def write(self, text: str | bytes) -> int:
        if isinstance(text, bytes):
            text = text.decode(errors="replace")
        captured = self.captured
        if captured is None:
            return self.log.write(text)
        captured.write(text[:max(MAX_TEXT + 1 - captured.tell(), 0)])
        return len(text)

    @property
    def buffer(self) -> Stream:
        """Captures binary output too, because write accepts bytes."""
        return self

    def writelines(self, lines: Iterable[str]) -> None:
        for line in lines:
            self.write(line)

    def close(self) -> None:
        """Does nothing, because later statements need the stream."""

    def begin(self) -> Stream:
        self.captured = io.StringIO()
        return self

    def end(self) -> str:
        """Stops capturing, and returns the captured text."""
        text, self.captured = self.captured.getvalue() if self.captured else "", None
        if len(text) > MAX_TEXT:
            return text[:MAX_TEXT] + "\n… output truncated after %d MiB" % (MAX_TEXT >> 20)
        return text.rstrip("\n")


class Spark:
    """Wraps the SparkSession. Without one, statements run as plain Python."""

    def __init__(self, session: Any = None) -> None:
        self.session = session
        self.context = session and session.sparkContext
        if session:  # Stopping deletes the driver's Service, so the executors of a second context could not connect.
            self.session.stop = self.context.stop = self.ignore_stop

    @staticmethod
    def ignore_stop() -> None:
        print("stop() has no effect in a Livy session. To free its executors or to change its settings, delete the session.",
              file=sys.stderr)

    def stop(self) -> None:
        del self.session.stop, self.context.stop
        self.session.stop()

    def names(self) -> dict[str, Any]:
        names = {"spark": self.session, "sc": self.context}
        if self.session:
            from pyspark.sql import SQLContext
            names["sqlContext"] = SQLContext(self.context, self.session)
        return names

    def begin(self, group: str, code: str) -> None:
        if self.context:
            self.context.setJobGroup(group, code[:80], interruptOnCancel=True)

    def cancel(self, group: str) -> None:
        if self.context:
            self.context.cancelJobGroup(group)

    def progress(self, group: str) -> float:
        """Returns the fraction of finished tasks in the group's started jobs."""
        if not self.context:
            return 0.0
        tracker = self.context.statusTracker()
        done = tasks = 0
        for job in map(tracker.getJobInfo, tracker.getJobIdsForGroup(group)):
            for stage in map(tracker.getStageInfo, job.stageIds if job else []):
                if stage:
                    done, tasks = done + stage.numCompletedTasks, tasks + stage.numTasks
        return done / tasks if tasks else 0.0


class Session:
    """Queues statements, and runs them on the main thread."""

    def __init__(self, kind: str = "pyspark", idle: float = 0.0, heartbeat: float = 0.0, lifetime: float = 0.0) -> None:
        self.kind, self.idle, self.heartbeat, self.lifetime = kind, idle, heartbeat, lifetime
        self.changed = threading.Condition()
        self.state = "starting"
        self.statements: collections.OrderedDict[int, dict[str, Any]] = collections.OrderedDict()
        self.waiting: collections.deque[int] = collections.deque()
        self.keys: dict[str, int] = {}
        self.running: int | None = None
        self.interruptible = False
        self.ended = ""
        self.began = self.last_work = self.last_request = time.monotonic()
        self.module = types.ModuleType("__main__")
        self.names = vars(self.module)
        self.stdout, self.stderr = Stream(sys.stdout), Stream(sys.stderr)
        self.spark = Spark()

    # Client requests. Each response is a consistent snapshot.

    def submit(self, code: str, kind: str | None, key: str | None) -> dict[str, Any]:
        with self.changed:
            if self.ended:
                raise Refused(409, "the session has ended: " + self.ended)
            if key in self.keys:
                return dict(self.statements[self.keys[key]])
            if len(self.waiting) >= MAX_STATEMENTS:
                raise Refused(409, "%d statements are already waiting" % len(self.waiting))
            number = next(reversed(self.statements), -1) + 1
            statement = {
                "id": number, "code": code, "kind": kind or self.kind, "state": "waiting", "output": None,
                "progress": 0.0, "started": 0, "completed": 0,
            }
            self.statements[number] = statement
            if key:
                self.keys[key] = number
            self.waiting.append(number)
            self.state, self.last_work = ("busy" if self.state == "idle" else self.state), time.monotonic()
            self.changed.notify_all()
            return dict(statement)

    def get(self, number: int) -> dict[str, Any]:
        with self.changed:
            if number not in self.statements:
                raise Refused(404, "there is no statement %d" % number)
            statement = dict(self.statements[number])
        if statement["state"] == "running":
            try:
                statement["progress"] = min(self.spark.progress(group_of(number)), 0.99)
            except Exception:  # Spark may be shutting down. The statement's state is still valid.
                pass
        return statement

    def snapshot(self) -> list[dict[str, Any]]:
        with self.changed:
            return [dict(statement) for statement in self.statements.values()]

    def cancel(self, number: int) -> None:
        with self.changed:
            statement = self.statements.get(number)
            if statement is None:
                raise Refused(404, "there is no statement %d" % number)
            if statement["state"] == "waiting":
                self.waiting.remove(number)
                statement.update(state="cancelled", completed=now())
                self.update_idle()
                return
            if statement["state"] != "running":
                return
            statement["state"] = "cancelling"
        self.interrupt(number)

    def interrupt(self, number: int) -> None:
        """Cancels the statement's Spark jobs. If the statement keeps running, interrupts its Python code."""
        try:
            self.spark.cancel(group_of(number))
        except Exception:
            traceback.print_exc(file=self.stderr.log)
        with self.changed:
            self.changed.wait_for(lambda: self.running != number, timeout=0.5)
            if self.running == number:
                signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    # The main thread.

    def run(self, start_spark: Callable[[], Spark]) -> None:
        sys.modules["__main__"] = self.module  # pickle looks up the classes of statements there.
        with open(os.devnull) as empty:  # Spark never writes to stdin or closes it, so input() and debuggers would wait forever.
            os.dup2(empty.fileno(), 0)
        sys.stdout, sys.stderr = self.stdout, self.stderr
        self.spark = start_spark()
        # Livy's clients download a table by printing toJSON(), and parse every line of the result, including stderr.
        warnings.filterwarnings("ignore", message=r".*\bDataFrame\.toJSON\b")
        self.names.update(self.spark.names())
        with self.changed:
            self.state = "busy" if self.waiting else "idle"
            self.last_work = time.monotonic()
        while True:
            signal.signal(signal.SIGINT, self.on_interrupt)  # Spark and earlier statements can replace the handler.
            with self.changed:
                self.changed.wait_for(lambda: self.waiting or self.ended)
                if self.ended:
                    return
                number = self.running = self.waiting.popleft()
                statement = self.statements[number]
                statement.update(state="running", started=now())
            output = self.execute(number, statement["code"], statement["kind"])
            with self.changed:
                cancelled = statement["state"] == "cancelling"
                statement.update(
                    state="cancelled" if cancelled else "available", output=None if cancelled else output,
                    progress=1.0, completed=now())
                self.running = None
                self.prune()
                self.update_idle()

    def update_idle(self) -> None:
        self.last_work = time.monotonic()
        if self.state == "busy" and not self.waiting and self.running is None:
            self.state = "idle"
        self.changed.notify_all()

    def prune(self) -> None:
        """Drops the oldest statements once there are too many, or their outputs are too large."""
        ended = [s for s in self.statements.values() if s["completed"]]
        size = sum(size_of(s) for s in ended)
        for statement in ended[:-1]:
            if size <= MAX_KEPT and len(self.statements) <= MAX_STATEMENTS:
                break
            size -= size_of(statement)
            del self.statements[statement["id"]]
        self.keys = {key: number for key, number in self.keys.items() if number in self.statements}

    def on_interrupt(self, *_: object) -> None:
        if self.interruptible:
            raise KeyboardInterrupt

    def execute(self, number: int, code: str, kind: str) -> Encoded:
        """Runs a statement and returns its output. The output is encoded here, so later changes to a value cannot affect it."""
        sys.stdout, sys.stderr = self.stdout.begin(), self.stderr.begin()
        sys.stdin = io.StringIO()  # exit() closes the previous one.
        try:
            self.spark.begin(group_of(number), code)
            try:
                self.interruptible = True
                data = rows_of(self.spark.session.sql(code)) if kind == "sql" else self.evaluate(number, code)
            finally:
                self.interruptible = False
        except BaseException as error:  # exit() must not end the session either.
            return encode({"status": "error", "execution_count": number, **describe(error, self.printed())})
        printed = self.printed()
        if printed or not data:
            data["text/plain"] = printed
        return encode({"status": "ok", "execution_count": number, "data": data})

    def printed(self) -> str:
        """Stops capturing, and returns stdout followed by stderr, as Livy does."""
        printed = "\n".join(text for text in (self.stdout.end(), self.stderr.end()) if text)
        if printed and self.running is not None and self.statements[self.running]["state"] == "cancelling":
            print(printed, file=self.stdout.log, flush=True)  # A cancelled statement has no output.
        return printed

    def evaluate(self, number: int, code: str) -> dict[str, Any]:
        """Runs code as an interactive Python does: the value of the last expression is printed."""
        data, name = {}, "<statement %d>" % number
        linecache.cache[name] = (len(code), None, code.splitlines(True), name)
        for magic, part in parts_of(code):
            if magic:
                data.update(self.magic(part))
                continue
            tree = ast.parse(part, name)
            last = tree.body[-1:]
            tree.body = tree.body[:-1]
            # Statements must not inherit this file's __future__ import.
            exec(compile(tree, name, "exec", dont_inherit=True), self.names)
            exec(compile(ast.Interactive(last), name, "single", dont_inherit=True), self.names)
        return data

    def magic(self, line: str) -> dict[str, Any]:
        word, _, name = line[1:].strip().partition(" ")
        if word not in MAGICS:
            raise SyntaxError("unknown magic %%%s: use %s" % (word, ", ".join("%" + m for m in MAGICS)))
        return MAGICS[word](eval(name, self.names))

    # Timeouts.

    def watch(self) -> None:
        while not self.ended:
            with self.changed:
                self.changed.wait(timeout=1)
                reason = self.overdue(time.monotonic())
                if not reason:
                    continue
                self.ended, self.state = reason, "shutting_down"
                self.changed.notify_all()
            if self.running is not None:
                self.interrupt(self.running)

    def overdue(self, moment: float) -> str:
        if self.lifetime and moment - self.began > self.lifetime:
            return "it reached its time to live of %g s" % self.lifetime
        if self.state != "idle":
            return ""
        if self.idle and moment - self.last_work > self.idle:
            return "it was idle for %g s" % self.idle
        if self.heartbeat and moment - max(self.last_request, self.last_work) > self.heartbeat:
            return "its client sent no request for %g s" % self.heartbeat
        return ""


class Refused(Exception):
    """An error response. Its arguments are the HTTP status and the message."""


def group_of(number: int) -> str:
    return "statement-%d" % number


def now() -> int:
    return int(time.time() * 1000)


def size_of(statement: dict[str, Any]) -> int:
    return len(statement["code"]) + len(statement["output"] or b"")


def parts_of(code: str) -> Iterator[tuple[bool, str]]:
    """Splits code into Python parts and Livy magic lines, such as "%json x"."""
    if not code.strip():
        return
    lines = code.splitlines(True)
    if not any(MAGIC.match(line) for line in lines) or is_python(code):
        yield False, code
        return
    first = 0
    for at, line in enumerate(lines + ["%end"]):
        if not MAGIC.match(line):
            continue
        part = "".join(lines[first:at])
        if part.strip():
            yield False, "\n" * first + part  # Keeps the line numbers in errors correct.
        if at < len(lines):
            yield True, line
        first = at + 1


MAGIC = re.compile("%[a-z]")


def is_python(code: str) -> bool:
    try:
        ast.parse(code)
        return True
    except SyntaxError:
        return False


def describe(error: BaseException, printed: str) -> dict[str, Any]:
    """Returns the fields of a failed statement's output. The traceback begins with the text that the statement printed."""
    own = error.__traceback__
    while own and own.tb_frame.f_code.co_filename in (__file__, ast.__file__):
        own = own.tb_next
    try:
        message, trace = str(error), "".join(traceback.format_exception(type(error), error, own))
    except BaseException:  # The error's own methods have failed.
        message, trace = "the error cannot be printed", "".join(traceback.format_tb(own))
    lines = ([printed + "\n"] if printed else []) + clip(trace).splitlines(True)
    return {"ename": clip(type(error).__name__), "evalue": clip(message), "traceback": lines}


def clip(text: str) -> str:
    """Removes the middle of a text that exceeds MAX_ERROR."""
    if len(text) <= MAX_ERROR:
        return text
    return "%s\n… %d characters truncated …\n%s" % (text[:MAX_ERROR // 2], len(text) - MAX_ERROR, text[-MAX_ERROR // 2:])


class Encoded(bytes):
    """JSON in UTF-8, which becomes part of other JSON unchanged."""


class ResultTooLarge(Exception):
    """A result exceeds MAX_RESULT."""


def encode(value: Any, limit: float = math.inf) -> Encoded:
    """Returns any value as valid JSON. It raises ResultTooLarge as soon as the JSON exceeds limit bytes."""
    out = io.BytesIO()
    for token in tokens_of(value, 0):
        if out.tell() + len(token) <= limit:  # A lone surrogate becomes its JSON escape.
            out.write(token if isinstance(token, bytes) else token.encode(errors="backslashreplace"))
            if out.tell() <= limit:
                continue
        raise ResultTooLarge("the result exceeds %d MiB: return a part of it, or write it to a file" % (MAX_RESULT >> 20))
    return Encoded(out.getvalue())


def tokens_of(value: Any, depth: int) -> Iterator[str | bytes]:
    if depth > MAX_DEPTH:
        raise ValueError("the result contains itself, or is nested deeper than %d levels" % MAX_DEPTH)
    if isinstance(value, Encoded):
        yield value
    elif value is None or isinstance(value, (bool, int)) or isinstance(value, float) and math.isfinite(value):
        yield json.dumps(value)
    elif isinstance(value, decimal.Decimal) and value.is_finite():
        yield decimal.Decimal.__str__(value)
    elif isinstance(value, dict):
        yield "{"
        for at, (key, item) in enumerate(value.items()):
            yield "," * (at > 0) + json.dumps(text_of(key), ensure_ascii=False) + ":"
            yield from tokens_of(item, depth + 1)
        yield "}"
    elif isinstance(value, (list, tuple, set, frozenset)):
        yield "["
        for at, item in enumerate(value):
            yield "," * (at > 0)
            yield from tokens_of(item, depth + 1)
        yield "]"
    elif type(value).__module__ == "numpy" and hasattr(value, "tolist") and type(value.tolist()) is not type(value):
        yield from tokens_of(value.tolist(), depth + 1)
    else:
        yield json.dumps(text_of(value), ensure_ascii=False)


def text_of(value: Any) -> str:
    """Returns the string for a map key, or for a value that JSON has no type for."""
    if type(value).__name__ in ("Geometry", "Geography") and hasattr(value, "getBytes"):
        value = value.getBytes()
    if isinstance(value, (bytes, bytearray, memoryview)):
        return base64.b64encode(value).decode()
    if value is None or isinstance(value, (bool, float)):
        return json.dumps(value)  # This includes NaN, Infinity and -Infinity.
    if isinstance(value, tuple):
        return encode(value, MAX_RESULT).decode()
    return str(value)


def json_of(value: Any) -> dict[str, Any]:
    return {"application/json": encode(value, MAX_RESULT)}


def plot_of(plot: Any) -> dict[str, Any]:
    picture = io.BytesIO()
    plot.savefig(picture, format="png")
    plot.close()
    return {"image/png": encode(picture.getvalue(), MAX_RESULT)}


def fit(rows: Iterable[Any], more: bool = False) -> dict[str, Any]:
    """Returns the fields "data" and "truncated" with the first rows that fit into a result. It prints a note if rows are omitted."""
    data: list[Encoded] = []
    left = MAX_RESULT
    try:
        for row in rows:
            if len(data) == MAX_ROWS:
                raise ResultTooLarge
            data.append(encode(row, left))
            left -= len(data[-1])
    except ResultTooLarge:
        more = True
    if more:
        print("… result truncated after %d rows: the limits are %d rows and %d MiB" % (len(data), MAX_ROWS, MAX_RESULT >> 20))
    return {"data": data, "truncated": more}


def take(frame: Any) -> tuple[list[Any], bool]:
    """Returns the first rows of a Spark DataFrame, and reports whether more rows exist.
    Large rows stay on the executors until their sizes are known, because they could use up the driver's memory."""
    if not frame.columns:
        rows = frame.take(MAX_ROWS + 1)
        return rows[:MAX_ROWS], len(rows) > MAX_ROWS
    names = ["c%d" % at for at in range(len(frame.columns))]  # The real names can repeat.
    columns = [
        "cast(%s as string) as %s" % (name, name) if needs_text(field.dataType) else name for name, field in zip(names, frame.schema)]
    whole = frame.toDF(*names).selectExpr(*columns).selectExpr("struct(*) as row")
    sized = whole.selectExpr("octet_length(cast(row as string)) as size", "row")
    probes = sized.selectExpr("size", "if(size <= %d, row, null)" % (8 * MAX_RESULT // MAX_ROWS)).take(MAX_ROWS + 1)
    count = sum(total <= MAX_RESULT for total in itertools.accumulate(size for size, _ in probes[:MAX_ROWS]))
    rows = [row for _, row in probes[:count]]
    if any(row is None for row in rows):
        rows = [row for row, in whole.take(count)]
    return rows, count < len(probes)


def needs_text(kind: Any) -> bool:
    """Reports whether PySpark cannot convert the values of a Spark SQL type to Python values."""
    name = type(kind).__name__
    if name == "StructType":
        return any(needs_text(field.dataType) for field in kind)
    if name == "ArrayType":
        return needs_text(kind.elementType)
    if name == "MapType":
        return has_array(kind.keyType) or needs_text(kind.keyType) or needs_text(kind.valueType)
    return name in ("YearMonthIntervalType", "CalendarIntervalType")


def has_array(kind: Any) -> bool:
    """Reports whether the values of a Spark SQL type contain a list, which cannot be a key in Python."""
    name = type(kind).__name__
    return name == "ArrayType" or name == "StructType" and any(has_array(field.dataType) for field in kind)


def rows_of(frame: Any) -> dict[str, Any]:
    """Returns the first rows of a Spark DataFrame in the format of Livy's SQL results."""
    return {"application/json": {"schema": encode(json.loads(frame.schema.json()), MAX_RESULT), **fit(*take(frame))}}


TYPES: list[tuple[Any, str]] = [
    (bool, "BOOLEAN_TYPE"), (int, "BIGINT_TYPE"), (float, "DOUBLE_TYPE"), (str, "STRING_TYPE"),
    (decimal.Decimal, "DECIMAL_TYPE"), (datetime.datetime, "TIMESTAMP_TYPE"), (datetime.date, "DATE_TYPE"),
    (dict, "MAP_TYPE"), ((list, tuple), "ARRAY_TYPE"), (type(None), "NULL_TYPE"),
]


def table_of(rows: Any) -> dict[str, Any]:
    """Returns rows in Livy's table format. Unnamed columns are numbered."""
    more = False
    if hasattr(rows, "selectExpr"):
        names, (taken, more) = rows.columns, take(rows)
        rows = [dict(zip(names, row)) for row in taken]
    elif hasattr(rows, "to_dict"):
        rows = rows.head(MAX_ROWS + 1).to_dict("records")
    elif isinstance(rows, (dict, str, bytes)) or not isinstance(rows, Iterable):
        rows = [rows]
    rows = [columns_of(row) for row in itertools.islice(rows, MAX_ROWS + 1)]
    headers: dict[Any, str] = {}
    for row in rows:
        for name, value in row.items():
            if headers.get(name, "NULL_TYPE") == "NULL_TYPE":
                headers[name] = next((word for kind, word in TYPES if isinstance(value, kind)), "STRING_TYPE")
    return {"application/vnd.livy.table.v1+json": {
        "headers": encode([{"name": str(name), "type": kind} for name, kind in headers.items()], MAX_RESULT),
        **fit(([row.get(name) for name in headers] for row in rows), more),
    }}


def columns_of(row: Any) -> dict[Any, Any]:
    if hasattr(row, "asDict"):
        return row.asDict()
    if isinstance(row, dict):
        return row
    return dict(enumerate(row if isinstance(row, (list, tuple)) else [row]))


MAGICS: dict[str, Callable[[Any], dict[str, Any]]] = {"json": json_of, "table": table_of, "matplot": plot_of}


class Handler(BaseHTTPRequestHandler):
    """Serves client requests as JSON."""

    protocol_version = "HTTP/1.1"
    session: Session

    def do_GET(self) -> None:
        self.respond(self.read)

    def do_POST(self) -> None:
        self.respond(self.change)

    def read(self, path: list[str]) -> dict[str, Any]:
        session = self.session
        if path == []:
            return {"state": session.state}
        if path == ["statements"]:
            return {"statements": session.snapshot()}
        if path[0] == "statements" and len(path) == 2:
            return session.get(int(path[1]))
        raise Refused(404, "there is no such path")

    def change(self, path: list[str]) -> dict[str, Any]:
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or b"{}")
        if path == ["statements"]:
            return self.session.submit(body["code"], body.get("kind"), self.headers.get("Idempotency-Key"))
        if path[0] == "statements" and path[2:] == ["cancel"]:
            self.session.cancel(int(path[1]))
            return {}
        raise Refused(404, "there is no such path")

    def respond(self, do: Callable[[list[str]], dict[str, Any]]) -> None:
        self.session.last_request = time.monotonic()
        try:
            status, body = 200, do([part for part in self.path.split("/") if part])
        except Refused as error:
            status, body = error.args[0], {"msg": error.args[1]}
        text = encode(body)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_: Any) -> None:
        pass  # The log is reserved for the output of the user's code.


class Server(ThreadingHTTPServer):
    """Keeps its own errors, such as a client that has disconnected, out of the running statement's output."""

    def handle_error(self, *_: object) -> None:
        traceback.print_exc(file=sys.__stderr__)


def serve(session: Session, port: int) -> int:
    """Starts serving in the background, and returns the port."""
    handler = type("Handler", (Handler,), {"session": session})
    server = Server(("127.0.0.1", port), handler)
    for work in (server.serve_forever, session.watch):
        threading.Thread(target=work, daemon=True).start()
    return server.server_port


def start_spark() -> Spark:
    from pyspark.sql import SparkSession
    return Spark(SparkSession.builder.getOrCreate())


if __name__ == "__main__":
    settings = json.loads(sys.argv[1])
    port = settings.pop("port")
    session = Session(**settings)
    serve(session, port)
    session.run(start_spark)
    session.spark.stop()
    # Printed last, because clients are shown the end of the log.
    print("the session has ended: " + session.ended, file=session.stdout, flush=True)
