"""Writes files to the bucket "lake", and reads its Iceberg tables without Spark.

usage: lake.py ENDPOINT prepare PROGRAM...
       lake.py ENDPOINT write DIRECTORY ROWS PART...
       lake.py ENDPOINT read TABLE
"""

import json
import os
import sys
from pathlib import Path

import pyarrow
from pyarrow import fs, parquet

REGION = "us-east-1"


class Lake:
    def __init__(self, endpoint: str) -> None:
        key, secret = os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
        self.store = fs.S3FileSystem(endpoint_override=endpoint, region=REGION, access_key=key, secret_key=secret)
        self.properties = {"s3.endpoint": endpoint, "s3.region": REGION, "s3.access-key-id": key, "s3.secret-access-key": secret}

    def prepare(self, *programs: str) -> None:
        """Creates the directory for event logs, and uploads programs."""
        self.store.create_dir("lake/events")
        for program in programs:
            with self.store.open_output_stream(f"lake/jobs/{program}") as stream:
                stream.write(Path(program).read_bytes())

    def write(self, directory: str, rows: str, *parts: str) -> None:
        """Writes a Parquet file for each part. The IDs of part n begin at n * rows."""
        for part in map(int, parts):
            table = pyarrow.table({"id": range(part * int(rows), (part + 1) * int(rows))})
            parquet.write_table(table, f"lake/{directory}/{part}.parquet", filesystem=self.store)

    def read(self, name: str) -> None:
        """Prints a table's sorted rows, and its numbers of snapshots and of unreferenced data files."""
        from pyiceberg.table import StaticTable  # The import is slow, and only this command needs it.

        location = f"lake/warehouse/shop/{name}"
        table = StaticTable.from_metadata(f"s3a://{location}", self.properties)
        stored = self.store.get_file_info(fs.FileSelector(f"{location}/data"))
        content = {
            "rows": table.scan().to_arrow().sort_by("id").to_pylist(),
            "snapshots": len(table.snapshots()),
            "orphans": len(stored) - len(list(table.scan().plan_files())),
        }
        print(json.dumps(content))


if __name__ == "__main__":
    getattr(Lake(sys.argv[1]), sys.argv[2])(*sys.argv[3:])
