"""Runs one broken, slow or healthy job, and then keeps its driver alive until the test has seen a sample."""

import pathlib
import sys
import threading
import time

from pyspark import TaskContext
from pyspark.sql import SparkSession

name, folder = sys.argv[1], pathlib.Path(sys.argv[2])
spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext


def run(rows, *columns):
    return spark.range(0, rows, 1, 1).selectExpr(*columns)


def drain(frame):
    frame.write.format("noop").mode("overwrite").save()


def reject(_):
    raise ValueError("shard 7 is corrupt")


def hang():
    sc.range(10).sum()
    threading.Thread(target=threading.Event().wait).start()
    spark.stop()
    raise ValueError("expected 4 rows")


def uneven(i):
    if i == 0 and TaskContext.get().attemptNumber() == 0:  # A failed attempt must not hide the longest task.
        reject(i)
    time.sleep(60 if i == 7 else 0)


def recover():
    try:
        sc.range(1).map(reject).collect()
    except Exception:
        sc.range(10).sum()


{
    "sum": lambda: sc.range(1000, numSlices=4).sum(),
    "join": lambda: drain(run(100_000, "id % 100 as k").join(run(100, "id as k"), "k").groupBy("k").count()),
    "recover": recover,
    "python-memory": lambda: sc.range(1).map(lambda _: len([b"x" * (64 << 20) + bytes([i]) for i in range(24)])).collect(),
    "heap": lambda: run(1, "length(repeat(cast(id as string), 450000000))").collect(),
    "driver-heap": lambda: sc._jvm.java.nio.ByteBuffer.allocate(1 << 30),
    "disk": lambda: drain(run(1_000_000, "uuid() as u").repartition(2, "u")),
    "error": lambda: sc.range(1).map(reject).collect(),
    "hang": hang,
    "skew": lambda: sc.range(8, numSlices=8).map(uneven).collect(),
    "spill": lambda: drain(run(300_000, "-id as k", "repeat(cast(id as string), 100)").sortWithinPartitions("k")),
    "garbage": lambda: drain(run(400, "reflect('java.lang.System', 'gc')")),
}[name]()

(folder / "done").touch()
while not (folder / "sampled").exists():
    time.sleep(0.2)
spark.stop()
