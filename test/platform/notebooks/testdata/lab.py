"""Uses a JupyterLab behind muster-api as its web UI would, and prints the results.

usage: lab.py URL TOKEN STEP

URL is the notebook's URL, with a trailing slash.
"""

import json
import sys
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.cookiejar import CookieJar
from urllib.error import HTTPError
from urllib.request import HTTPCookieProcessor, Request, build_opener

import websocket

url, token, step = sys.argv[1:]
jar = CookieJar()
browser = build_opener(HTTPCookieProcessor(jar))


def request(method: str, path: str, data: bytes | None = None) -> Request:
    """Returns a request with the XSRF token that Jupyter requires."""
    headers = {"Authorization": "Bearer " + token}
    headers |= {"X-XSRFToken": cookie.value for cookie in jar if cookie.name == "_xsrf"}
    return Request(url + path, method=method, data=data, headers=headers)


def ask(method: str, path: str, body: object = None) -> tuple[int, str]:
    """Sends a request, and returns the status and the response body."""
    data = None if body is None else json.dumps(body).encode()
    try:
        with browser.open(request(method, path, data), timeout=120) as answer:
            return answer.status, answer.read().decode()
    except HTTPError as refused:
        return refused.code, refused.read().decode()


# On a slow connection, transferring a large notebook takes more than a minute.
SIZE, PART, PAUSE = 40_000_000, 300_000, 0.5


def upload(path: str) -> int:
    """Saves a large file over a slow connection."""
    body = json.dumps({"type": "file", "format": "text", "content": "x" * SIZE}).encode()

    def parts() -> Iterator[bytes]:
        for at in range(0, len(body), PART):
            time.sleep(PAUSE)
            yield body[at : at + PART]

    sent = request("PUT", path)
    sent.data = parts()
    sent.headers |= {"Content-length": str(len(body)), "Content-type": "application/json"}
    with browser.open(sent, timeout=120) as answer:
        return answer.status


def download(path: str) -> int:
    """Reads a large file over a slow connection, and returns its size."""
    size = 0
    with browser.open(request("GET", path), timeout=120) as answer:
        while part := answer.read(PART):
            size += len(part)
            time.sleep(PAUSE)
    return size


def run(code: str, notebook: str = "n.ipynb") -> str:
    """Runs a cell in a new kernel for a notebook, and returns its output."""
    status, text = ask("POST", "api/sessions", {"path": notebook, "name": notebook, "type": "notebook", "kernel": {"name": "python3"}})
    assert status == 201, text
    kernel = json.loads(text)["kernel"]["id"]
    cookies = "; ".join(f"{cookie.name}={cookie.value}" for cookie in jar)
    channels = websocket.create_connection(
        url.replace("http", "ws", 1) + f"api/kernels/{kernel}/channels", header=["Authorization: Bearer " + token], cookie=cookies, timeout=300
    )
    cell = uuid.uuid4().hex
    header = {"msg_id": cell, "msg_type": "execute_request", "session": uuid.uuid4().hex, "username": "", "version": "5.3", "date": ""}
    content = {"code": code, "silent": False, "store_history": True, "user_expressions": {}, "allow_stdin": False, "stop_on_error": True}
    channels.send(json.dumps({"channel": "shell", "header": header, "parent_header": {}, "metadata": {}, "content": content, "buffers": []}))
    shown = ""
    while True:
        try:
            message = json.loads(channels.recv())
        except (websocket.WebSocketConnectionClosedException, ConnectionError, json.JSONDecodeError):
            return shown + "<disconnected>"
        if message["content"].get("execution_state") == "restarting":
            return shown + "<restarting>"
        if message["parent_header"].get("msg_id") != cell:
            continue
        content = message["content"]
        if message["msg_type"] == "stream":
            shown += content["text"]
        if message["msg_type"] == "error":
            shown += "\n".join(content["traceback"])
        if message["msg_type"] == "status" and content["execution_state"] == "idle":
            return shown


status, page = ask("GET", "lab")
print("PAGE", status, "jupyter-config-data" in page)
if step == "files":
    for name in ["my%20file.txt", "100%25%20M%C3%A4rz%20%232.txt", "a@b+c.txt", "a%40b%2Bc.txt"]:
        status, _ = ask("PUT", "api/contents/" + name, {"type": "file", "format": "text", "content": "ok"})
        print("FILE", status, ask("GET", "files/" + name)[1])
    print("FOREIGN", Request(url).host and ask("GET", "../other/api/kernels")[0])
    print("CELL", run("import os; print(os.getcwd(), open('my file.txt').read(), 6*7)"))
    ask("PUT", "api/contents/report", {"type": "directory"})
    ask("PUT", "api/contents/report/data.csv", {"type": "file", "format": "text", "content": "a,b"})
    print("BESIDE", run("import os; print(os.getcwd(), open('data.csv').read())", "report/n.ipynb"))
if step == "slow":
    ask("PUT", "api/contents/there.txt", {"type": "file", "format": "text", "content": "x" * SIZE})
    with ThreadPoolExecutor() as both:
        saved, read = both.submit(upload, "api/contents/big.txt"), both.submit(download, "files/there.txt")
        print("SLOW", saved.result(), read.result(), len(ask("GET", "files/big.txt")[1]))
if step == "kept":
    print("KEPT", ask("GET", "files/my%20file.txt")[1])
if step == "volumes":
    CODE = """
import os, shutil
from pathlib import Path
Path("/out/note").write_text("shared")
print(os.environ["KEY"], Path("/keys/KEY").read_text(), Path("/settings/KEY").read_text(), shutil.disk_usage("/dev/shm").total >> 20,
      Path("data/note").read_text(), os.access("data", os.W_OK), os.access("/scratch", os.W_OK))
"""
    print("VOLUMES", run(CODE))
if step == "fill":
    print("FILLED", run("import os; os.mkdir('results'); open('results/big', 'wb').write(bytes(32 << 20))"))
if step == "empty":
    print("KERNEL", run("print(6 * 7)"))
    deleted, _ = ask("DELETE", "api/contents/results")
    print("DELETED", deleted, "SAVED", ask("PUT", "api/contents/new.txt", {"type": "file", "format": "text", "content": "x" * (8 << 20)})[0])
if step == "memory":
    run("x = 42", "neighbor.ipynb")
    print("GREEDY", run("data = b'x' * (1 << 30)"))
if step == "neighbor":
    print("NEIGHBOR", run("print(x)", "neighbor.ipynb"))
if step == "kill":
    print("KILLED", run("import os, time; os.kill(os.getppid(), 9); time.sleep(100)", "neighbor.ipynb"))
if step == "quiet":
    print("CELL", run("import time; time.sleep(45); print('awake')"))
if step == "spark":
    print(
        "SPARK",
        run(
            """
from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
print("SUM", spark.range(1000).selectExpr("sum(id)").first()[0], spark.sparkContext.master)
print("EXECUTORS", len(set(spark.sparkContext.parallelize(range(100), 8).map(lambda _: __import__("socket").gethostname()).collect())))
spark.stop()
"""
        ),
    )
