"""Runs a notebook headlessly with nbconvert and papermill, using a kernel on a gateway.

usage: headless_client.py URL TOKEN FOLDER

Set WITHOUT_PODS if kernels are plain processes, which have no pod to delete and no memory limit.
"""

import os
import subprocess
import sys
from urllib.request import Request, urlopen

import nbformat

url, token, folder = sys.argv[1:]
os.environ |= {
    "HOME": folder,
    "JUPYTER_GATEWAY_URL": url + "/gateway",
    "JUPYTER_GATEWAY_AUTH_TOKEN": token,
    "JUPYTER_GATEWAY_WS_URL": url.replace("http", "ws", 1) + "/gateway/token/" + token,
}
MANAGER = "jupyter_server.gateway.managers.GatewayKernelManager"
report, done = os.path.join(folder, "report.ipynb"), os.path.join(folder, "done.ipynb")
notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell("x = 6"), nbformat.v4.new_code_cell("import os; print(x * 7, 'KERNEL_USERNAME' in os.environ)")])
nbformat.write(notebook, report)


def printed() -> str:
    """Returns the output of the last cell."""
    return nbformat.read(done, as_version=4).cells[-1].outputs[0].text.strip()


# At the level INFO, nbconvert logs the whole environment.
subprocess.run(
    [sys.executable, "-m", "nbconvert", "--log-level=WARN", "--to", "notebook", "--execute", "--ExecutePreprocessor.kernel_manager_class=" + MANAGER, "--output", done, report], check=True
)
print("NBCONVERT", printed(), flush=True)
os.remove(done)

import papermill  # noqa: E402  It reads the variables when it is imported.

papermill.execute_notebook(report, done, kernel_manager_class=MANAGER, kernel_name="python3", progress_bar=False)
print("PAPERMILL", printed(), flush=True)


def die(label: str, code: str) -> None:
    """Runs a notebook whose first cell loses its kernel, and prints papermill's error."""
    nbformat.write(nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(code), nbformat.v4.new_code_cell("print('continued')")]), report)
    try:
        papermill.execute_notebook(
            report, done, kernel_manager_class=MANAGER, kernel_name="python3", language="python", progress_bar=False, stdout_file=sys.stdout
        )
    except papermill.PapermillExecutionError as error:
        print(label, error.traceback[-1], flush=True)


die("EXIT", "import os; os._exit(1)")
if not os.environ.get("WITHOUT_PODS"):
    die("DELETED", "import subprocess; print('DO delete the pod', flush=True); subprocess.run(['sleep', '1000'])")
    os.environ["KERNEL_MEMORY"] = "256Mi"
    die("MEMORY", "data = b'x' * (512 << 20)")
with urlopen(Request(url + "/gateway/api/kernels", headers={"Authorization": "token " + token})) as kernels:
    print("LEFT", kernels.read().decode())
