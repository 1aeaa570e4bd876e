"""Checks the results of a session against generated values of all Spark SQL types.

usage: values.py SEED COUNT [spark]

Without "spark", %json and %table receive the Python values that PySpark would return. With it, Spark evaluates SQL literals.
"""

from __future__ import annotations

import base64
import datetime
import decimal
import json
import math
import random
import sys
from typing import Any, Callable, NamedTuple

import session


class Value(NamedTuple):
    """A value as a SQL expression, as PySpark returns it, and as a client decodes it."""

    sql: str
    python: Any
    decoded: Any


Generator = Callable[[], Value]
POINT = bytes.fromhex("0101000000000000000000f03f0000000000000040")  # in WKB
pick = random.Random(int(sys.argv[1]))


def integer(name: str, bits: int) -> Value:
    n = pick.choice([-1 << bits - 1, (1 << bits - 1) - 1, 0, pick.getrandbits(bits - 1)])
    return Value(f"cast('{n}' as {name})", n, n)


def floating(name: str, *extremes: float) -> Value:
    x = pick.choice([math.nan, math.inf, -math.inf, pick.randrange(-4096, 4096) / 8, *extremes])
    text = json.dumps(x)
    return Value(f"cast('{text}' as {name})", x, decimal.Decimal(text) if math.isfinite(x) else text)


def fixed() -> Value:
    x = decimal.Decimal(f"{pick.choice([1, 10**38 - 1, -pick.getrandbits(100)])}E-18")
    return Value(f"cast('{x:f}' as decimal(38, 18))", x, x)


def string() -> Value:
    text = "".join(pick.choices("a\"\\\n\0<ü東😀\u2028", k=pick.randrange(8)))
    return Value(f"cast(x'{text.encode().hex()}' as string)", text, text)


def binary() -> Value:
    data = pick.randbytes(pick.randrange(8))
    return Value(f"x'{data.hex()}'", data, base64.b64encode(data).decode())


def moment(name: str) -> Value:
    at = datetime.datetime(1900, 1, 1) + datetime.timedelta(microseconds=pick.getrandbits(57))
    python = {"date": at.date(), "time": at.time()}.get(name, at)
    return Value(f"{name}'{python}'", python, str(python))


def day_time() -> Value:
    seconds = pick.randrange(-10**9, 10**9)
    span = datetime.timedelta(seconds=seconds)
    return Value(f"make_dt_interval(0, 0, 0, {seconds})", span, str(span))


def boolean() -> Value:
    truth = pick.random() < 0.5
    return Value(str(truth), truth, truth)


SCALARS: list[Generator] = [
    lambda: integer("tinyint", 8), lambda: integer("smallint", 16), lambda: integer("int", 32), lambda: integer("bigint", 64),
    lambda: floating("float"), lambda: floating("double", sys.float_info.max, 5e-324), fixed, string, binary, boolean, day_time,
    lambda: moment("date"), lambda: moment("timestamp"), lambda: moment("timestamp_ntz"), lambda: moment("time"),
]


def key_of(key: Value) -> str:
    """Returns the expected JSON key for a scalar."""
    return key.decoded if isinstance(key.decoded, str) else json.dumps(key.python) if isinstance(key.python, bool) else str(key.python)


def new_type(depth: int) -> Generator:
    """Returns a generator for the values of a random type."""
    if depth == 0:
        return pick.choice(SCALARS)
    inner, other, keys = new_type(depth - 1), new_type(pick.randrange(depth)), pick.choice(SCALARS)

    def array() -> Value:
        items = [inner() for _ in range(pick.randrange(1, 3))] + [Value("null", None, None)]
        return Value(f"array({', '.join(i.sql for i in items)})", [i.python for i in items], [i.decoded for i in items])

    def mapping() -> Value:
        key, item = keys(), inner()
        return Value(f"map({key.sql}, {item.sql})", {key.python: item.python}, {key_of(key): item.decoded})

    def struct() -> Value:
        a, b = inner(), other()
        return Value(f"named_struct('a', {a.sql}, 'b', {b.sql})", (a.python, b.python), [a.decoded, b.decoded])

    return pick.choice([array, mapping, struct])


def reject(constant: str) -> None:
    raise AssertionError(f"{constant} is not JSON")


def run(code: str, kind: str = "pyspark") -> dict[str, Any]:
    output = json.loads(running.execute(0, code, kind).decode(), parse_float=decimal.Decimal, parse_constant=reject)
    assert output["status"] == "ok", f"{code}: {output}"
    return output["data"]


def check_python(values: list[Value]) -> None:
    for value in values:
        running.names["value"] = value.python
        assert run("%json value")["application/json"] == value.decoded, value
        assert run("%table [[value]]")["application/vnd.livy.table.v1+json"]["data"] == [[value.decoded]], value


def query(sql: str) -> dict[str, Any]:
    return run(sql, "sql")["application/json"]


def check_spark(values: list[Value]) -> None:
    # These types have no Python value that could be generated.
    values += [Value(sql, None, decoded) for sql, decoded in {
        "null": None, "cast('ab' as char(2))": "ab", "cast('ab' as varchar(3))": "ab", "array()": [], "map()": {},
        "interval '1-2' year to month": "INTERVAL '1-2' YEAR TO MONTH", "make_interval(1, 2, 0, 3)": "1 years 2 months 3 days",
        "parse_json('{\"a\": [1]}')": '{"a":[1]}', "map(array(1), 2)": "{[1] -> 2}", "map(struct(1, 'a'), 2)": {'[1,"a"]': 2},
        f"st_geomfromwkb(x'{POINT.hex()}')": base64.b64encode(POINT).decode(),
        f"st_geogfromwkb(x'{POINT.hex()}')": base64.b64encode(POINT).decode(),
    }.items()]
    for first in range(0, len(values), 25):
        batch = values[first:first + 25]
        [row] = query("select " + ", ".join(value.sql + " as same_name" for value in batch))["data"]
        for value, got in zip(batch, row):
            assert got == value.decoded, (value, got)
    for sql, rows, truncated in [
        ("select id from range(1000) order by id desc", [[n] for n in reversed(range(1000))], False),
        ("select id from range(1001)", [[n] for n in range(1000)], True),
        ("select repeat(string(id % 10), 1500000) from range(1500)", [["0" * 1500000], ["1" * 1500000]], True),
        ("select repeat('x', 5000000 + int(id)) from range(1)", [], True),
        ("create temporary view v as select 1 as one", [], False),
    ]:
        result = query(sql)
        assert result["data"] == rows and result["truncated"] == truncated, (sql, len(result["data"]), result["truncated"])
    table = run("%table spark.table('v')")["application/vnd.livy.table.v1+json"]
    assert table == {"headers": [{"name": "one", "type": "BIGINT_TYPE"}], "data": [[1]], "truncated": False}, table
    assert "no effect" in run("spark.stop(); sc.stop()")["text/plain"]
    assert run("type(spark).builder.getOrCreate().range(3).count()")["text/plain"] == "3"
    running.spark.stop()


running = session.Session()
generated = [scalar() for scalar in SCALARS] + [new_type(pick.randrange(4))() for _ in range(int(sys.argv[2]))]
if sys.argv[3:] == ["spark"]:
    running.spark = session.start_spark()
    running.names.update(running.spark.names())
    check_spark(generated)
else:
    check_python(generated)
print("ok")
