"""Runs one try of a DAG's only task. The test decides when the next try starts, in place of Airflow's scheduler.

usage: run_try.py DAG_FILE TRY_NUMBER SPARK_CONF ATTRIBUTES

SPARK_CONF and ATTRIBUTES are JSON objects that override Spark's settings and the operator's attributes.
"""

import json
import runpy
import sys
from pathlib import Path
from types import SimpleNamespace

import yaml


def main(file: str, try_number: str, conf: str, attributes: str) -> None:
    dag = runpy.run_path(str(Path(file).resolve()))["dag"]
    (task,) = dag.tasks
    instance = SimpleNamespace(
        dag_id=dag.dag_id, task_id=task.task_id, map_index=-1, try_number=int(try_number), stats_tags={}, xcom_push=lambda **_: None
    )
    context = {"dag": dag, "ti": instance, "run_id": "scheduled__2026-01-01", "ds_nodash": "20260101"}
    task.render_template_fields(context)
    if task.task_type == "SparkSubmitOperator":
        task.conf.update(json.loads(conf))
    else:
        application = yaml.safe_load(task.application_file)
        application["spec"]["sparkConf"] = json.loads(conf)
        task.application_file = yaml.safe_dump(application)
        task.get_logs = False  # Simulated pods have no logs.
    for name, value in (json.loads(attributes) or {}).items():
        setattr(task, name, value)
    task.execute(context)


if __name__ == "__main__":
    main(*sys.argv[1:])
