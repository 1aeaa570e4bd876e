"""A Spark application that adds integers, and records its progress in files.

usage: job.py DIRECTORY NAME TASKS SIZE

The first task of each executor creates the file POD.task. Tasks then block while
the benchmark locks the file "gate". The driver writes the sum to NAME.result.
"""

import fcntl
import os
import sys

from pyspark import SparkContext


def work(directory, part, size):
    open(f"{directory}/{os.environ['SPARK_EXECUTOR_POD_NAME']}.task", "a").close()
    with open(f"{directory}/gate") as gate:
        fcntl.flock(gate, fcntl.LOCK_SH)
    return sum(range(part * size, (part + 1) * size))


def main(directory, name, tasks, size):
    context = SparkContext()
    parts = context.parallelize(range(int(tasks)), int(tasks))
    total = parts.map(lambda part: work(directory, part, int(size))).sum()
    with open(f"{directory}/{name}.result", "w") as result:
        result.write(str(total))
    context.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
