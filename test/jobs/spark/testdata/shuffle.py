"""A Spark application that reads one shuffle twice, and counts its map tasks.

usage: shuffle.py FOLDER PARTS

The map tasks block on the named pipes FOLDER/0-PART, so that each runs on its own
executor. Between the two reads, the driver blocks on FOLDER/1-0.
"""

import sys

from pyspark import SparkContext, TaskContext

SIZE = 100_000


def stay(place):
    with open(place) as pipe:
        pipe.read()


def main(folder, parts):
    context = SparkContext()
    map_tasks = context.accumulator(0)

    def numbers(part):
        map_tasks.add(1)
        if TaskContext.get().stageId() == 0:  # A recomputed stage has another ID.
            stay(f"{folder}/0-{part}")
        return range(part * SIZE, (part + 1) * SIZE)

    shuffled = context.parallelize(range(parts), parts).flatMap(numbers).repartition(2)
    shuffled.count()
    stay(f"{folder}/1-0")
    print("RESULT 0", shuffled.sum(), flush=True)
    print("MAP TASKS", map_tasks.value, flush=True)
    context.stop()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
