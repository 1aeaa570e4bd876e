"""Runs a command through Muster's HTTP API, and prints its log. It needs only the standard library.

Usage: MUSTER_SERVER=URL MUSTER_TOKEN=TOKEN python3 run_job.py NAMESPACE IMAGE COMMAND...
"""

import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request


def call(path: str, body: object = None) -> bytes:
    """Sends a request, and exits with the server's message if it fails."""
    request = urllib.request.Request(
        os.environ["MUSTER_SERVER"].rstrip("/") + path,
        data=None if body is None else json.dumps(body).encode(),
        headers={"Authorization": "Bearer " + os.environ["MUSTER_TOKEN"], "Content-Type": "application/json"},
    )
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return bytes(response.read())
    except urllib.error.HTTPError as error:
        sys.exit(f"{error.code}: {error.read().decode()}")


if len(sys.argv) < 4 or not {"MUSTER_SERVER", "MUSTER_TOKEN"} <= os.environ.keys():
    sys.exit(__doc__)
namespace, image, *command = sys.argv[1:]
job = json.loads(call("/v1/scripts?namespace=" + urllib.parse.quote(namespace), {"image": image, "command": command}))
shown = ""
while job["state"] not in ("Succeeded", "Failed", "Cancelled"):
    if (status := f"{job['name']} is {job['state']}: {job.get('message', '')}".rstrip(": ")) != shown:
        print(shown := status, file=sys.stderr)
    time.sleep(2)
    job = json.loads(call(f"/v1/jobs/{job['id']}"))

print(job["name"], job["state"], job.get("message", ""), file=sys.stderr)
sys.stdout.buffer.write(call(f"/v1/jobs/{job['id']}/logs"))
sys.exit(job["state"] != "Succeeded")
