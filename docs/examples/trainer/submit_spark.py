"""Submits a function as a Spark job with Kubeflow's SDK, and prints its log."""

from kubeflow.spark import FuncJob, SparkClient


def count() -> None:
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()
    print(f"counted {spark.range(1000).count()} rows")
    spark.stop()


client = SparkClient()
name = client.submit_job(FuncJob(func=count), num_executors=1)
client.wait_for_job_status(name, timeout=3600)  # The time includes the wait in the queue.
print(*client.get_job_logs(name), sep="\n")
