"""Opens a notebook in an unmodified JupyterLab whose kernels run on a gateway, and prints the output.

usage: lab_client.py URL TOKEN FOLDER

To request an action from the test, the script prints a line that starts with DO, and waits for a line of input.
"""

import json
import os
import socket
import statistics
import subprocess
import sys
import time
import uuid
from urllib.request import Request, urlopen

import websocket

url, token, folder = sys.argv[1:]
with socket.socket() as free:
    free.bind(("127.0.0.1", 0))
    port = free.getsockname()[1]
lab = f"http://127.0.0.1:{port}"


def serve(*flags):
    """Starts JupyterLab, and returns it once it responds."""
    started = subprocess.Popen(
        [sys.executable, "-m", "jupyterlab", "--no-browser", "--allow-root", f"--port={port}", "--IdentityProvider.token=t", f"--ServerApp.root_dir={folder}", *flags],
        env={**os.environ, "JUPYTER_GATEWAY_AUTH_TOKEN": token, "HOME": folder}, stderr=open(os.path.join(folder, "lab.log"), "a"),
    )
    while True:
        try:
            ask("GET", "/api/status")
            return started
        except OSError:
            if started.poll() is not None:
                sys.exit("JupyterLab exited")
            time.sleep(0.1)


def ask(method, path, body=None):
    request = Request(lab + path, method=method, data=None if body is None else json.dumps(body).encode(), headers={"Authorization": "token t"})
    with urlopen(request, timeout=60) as answer:
        return json.loads(answer.read() or "null")


class Notebook:
    """A kernel connection, as JupyterLab's web UI uses it."""

    def __init__(self, name):
        started = time.monotonic()
        self.kernel = ask("POST", "/api/sessions", {"path": name, "name": name, "type": "notebook", "kernel": {"name": "python3"}})["kernel"]["id"]
        self.answered = time.monotonic() - started
        self.session = uuid.uuid4().hex
        self.open()

    def open(self):
        self.socket = websocket.create_connection(f"ws://127.0.0.1:{port}/api/kernels/{self.kernel}/channels?session_id={self.session}&token=t", timeout=120)

    def send(self, code):
        message = uuid.uuid4().hex
        header = {"msg_id": message, "msg_type": "execute_request", "session": self.session, "username": "", "version": "5.3", "date": ""}
        content = {"code": code, "silent": False, "store_history": True, "user_expressions": {}, "allow_stdin": False, "stop_on_error": True}
        self.socket.send(json.dumps({"channel": "shell", "header": header, "parent_header": {}, "metadata": {}, "content": content, "buffers": []}))
        return message

    def read(self, cell, until):
        """Returns a cell's output up to a message of the given type."""
        shown = ""
        while True:
            message = json.loads(self.socket.recv())
            content = message["content"]
            if message["msg_type"] == "status" and content["execution_state"] in ("restarting", "dead"):
                return shown + f"<{content['execution_state']}>"
            if message["parent_header"].get("msg_id") != cell:
                continue
            shown += content.get("text", "") + content.get("data", {}).get("text/plain", "") + content.get("ename", "" if message["msg_type"] != "error" else "?")
            if message["msg_type"] == until:
                return shown

    def run(self, code):
        """Runs a cell, and returns its output."""
        cell, shown = self.send(code), ""
        replied = idle = False
        while not (replied and idle):
            message = json.loads(self.socket.recv())
            content = message["content"]
            if message["msg_type"] == "status" and content["execution_state"] in ("restarting", "dead"):
                return shown + f"<{content['execution_state']}>"
            if message["parent_header"].get("msg_id") != cell:
                continue
            if message["channel"] == "iopub":
                shown += content.get("text", "") + content.get("data", {}).get("text/plain", "")
            if message["msg_type"] == "error":
                shown += f"{content['ename']}: {content['evalue']}"
            replied |= message["msg_type"] == "execute_reply"
            idle |= message["msg_type"] == "status" and content["execution_state"] == "idle"
        return shown


def report(*words):
    print(*words, flush=True)


def wait_for(words):
    report("DO", words)
    sys.stdin.readline()


def pace(notebook):
    """Returns the round-trip time of a cell, in milliseconds."""
    times = []
    for _ in range(200):
        began = time.monotonic()
        notebook.run("1")
        times.append(time.monotonic() - began)
    return statistics.median(times) * 1000


server = serve()
local = Notebook("local.ipynb")
local.run("1")
here = pace(local)
for _ in range(3):
    began = time.monotonic()
    other = Notebook("b.ipynb")
    other.run("1")
    report(f"FIGURE another local kernel's first cell ends {time.monotonic() - began:.2f} s after the kernel was requested")
    ask("DELETE", "/api/kernels/" + other.kernel)
server.terminate()
server.wait()

server = serve(f"--gateway-url={url}/gateway")
began = time.monotonic()
n = Notebook("a b.ipynb")
report("CELL", n.run("x = 6 * 7\nx"))
report(f"FIGURE the first kernel request returns after {n.answered:.2f} s, and its first cell ends after {time.monotonic() - began:.2f} s")
for _ in range(3):
    began = time.monotonic()
    other = Notebook("b.ipynb")
    other.run("1")
    report(f"FIGURE another kernel's first cell ends {time.monotonic() - began:.2f} s after the kernel was requested")
    ask("DELETE", "/api/kernels/" + other.kernel)
report(f"FIGURE a cell takes {pace(n):.1f} ms through the gateway, and {here:.1f} ms with a local kernel")

cell = n.send("import time\nprint('begun')\ntime.sleep(600)")
while "begun" not in n.read(cell, "stream"):
    pass
ask("POST", f"/api/kernels/{n.kernel}/interrupt", {})
report("INTERRUPTED", n.read(cell, "execute_reply"))
report("KEPT", n.run("x"))
report("LARGE", n.run("print('x' * 11_000_000)"))
report("AFTER", n.run("x"))
report("MISSING", n.run("open('data.csv')"))

cell = n.send("for i in range(100):\n    print(i, end=' ', flush=True)\n    time.sleep(0.05)\nprint('done')")
n.read(cell, "stream")
wait_for("restart muster-api")
shown = n.read(cell, "execute_reply")
report("SURVIVED", "99 done" in " ".join(shown.split()), "whole" if all(f"{i} " in shown for i in range(1, 100)) else shown)

ask("POST", f"/api/kernels/{n.kernel}/restart", {})
n.socket.close()
n.open()
report("RESTARTED", n.run("'x' in globals()"))

began = time.monotonic()
report("DIED", n.run("import os; os.kill(os.getpid(), 9)"))
report(f"FIGURE a dead kernel is reported after {time.monotonic() - began:.2f} s")
report("STATUS", n.read("no cell", "status"))
n.socket.close()
n.open()
report("BACK", n.run("6 * 7"))

ask("DELETE", "/api/kernels/" + n.kernel)
report("LEFT", len(ask("GET", "/api/kernels")))
server.terminate()
server.wait()
