package testcluster

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"muster.sh/muster/internal/dev/buildonce"
	"muster.sh/muster/internal/dev/testinstall"
)

// PythonLibraries returns a directory with the libraries that a requirements file lists, for the Python 3.11 in Spark's
// image. It downloads the libraries once with pip, from the user's configured index. It skips the test if pip is
// unavailable.
func PythonLibraries(ctx context.Context, t *testing.T, name, requirements string) string {
	t.Helper()
	if runtime.GOARCH != "amd64" {
		t.Skip("the wheels that are pinned here are for amd64")
	}
	pinned, err := os.ReadFile(requirements)
	if err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256(pinned)
	dir := filepath.Join(testinstall.PythonFolder(t), name+"-"+hex.EncodeToString(digest[:8]))
	err = buildonce.Ensure(ctx, dir, func(result string) error {
		if err := exec.CommandContext(ctx, "python3", "-m", "pip", "--version").Run(); err != nil {
			t.Skip("python3 -m pip is unavailable:", err)
		}
		return fetchWheels(ctx, requirements, result)
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func fetchWheels(ctx context.Context, requirements, dir string) error {
	fetch := exec.CommandContext(ctx, "python3", "-m", "pip", "install", "--no-deps", "--no-compile", "--no-cache-dir",
		"--disable-pip-version-check", "--progress-bar", "off", "--root-user-action", "ignore",
		"--only-binary", ":all:", "--python-version", "3.11",
		"--platform", "manylinux2014_x86_64", "--platform", "manylinux2010_x86_64", "--platform", "any",
		"--require-hashes", "--requirement", requirements, "--target", dir)
	for glibc := 12; glibc <= 28; glibc++ { // Older versions of pip accept only the tags that are listed.
		fetch.Args = append(fetch.Args, "--platform", fmt.Sprintf("manylinux_2_%d_x86_64", glibc))
	}
	if text, err := fetch.CombinedOutput(); err != nil {
		return fmt.Errorf("fetch the libraries of %s: %w\n%s", requirements, err, text)
	}
	return os.Chmod(dir, 0o755)
}

// Jupyter returns the path of a Python on the host that has JupyterLab and its client libraries. It skips the test if
// they cannot be installed.
func Jupyter(t *testing.T) string {
	t.Helper()
	return testinstall.Venv(t, "notebook", []string{"jupyterlab==4.7.0", "jupyter-server==2.21.3", "ipykernel==7.4.0", "nbclient==0.11.0"})
}

// Papermill returns a directory with papermill and the dependencies that JupyterLab does not provide.
func Papermill(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(testinstall.PythonFolder(t), "papermill")
	testinstall.Once(t, dir, [][]string{
		{Jupyter(t), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps", "--target", dir,
			"papermill==2.7.0", "ansicolors==1.1.8", "click==8.5.1", "tenacity==9.2.1", "tqdm==4.70.2", "entrypoints==0.4"},
	})
	return dir
}

// TensorBoard returns a directory with TensorBoard and its dependencies.
func TensorBoard(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(testinstall.PythonFolder(t), "tensorboard-2.22.0")
	testinstall.Once(t, dir, [][]string{{
		"python3", "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--only-binary", ":all:", "--python-version", "3.11",
		"--target", dir, "tensorboard==2.22.0",
	}})
	return dir
}

// KubeflowSDK returns the path of a Python on the host that has Kubeflow's SDK.
func KubeflowSDK(t *testing.T) string {
	t.Helper()
	return testinstall.Venv(t, "kubeflow-0.5.0", []string{"kubeflow[spark]==0.5.0"})
}

// JupyterServices returns a directory with the JavaScript modules of JupyterLab's web UI.
func JupyterServices(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(testinstall.PythonFolder(t), "notebook-pages")
	testinstall.Once(t, dir, [][]string{
		{"mkdir", "-p", dir},
		{"npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", dir, "@jupyterlab/services@7.6.6", "ws@8"},
	})
	return dir
}

// LibrariesPath is where pods mount a directory with their framework.
const LibrariesPath = "/opt/libraries"

// PyTorch returns a directory with Python and the CPU build of PyTorch, which work at LibrariesPath. It installs them on first use.
func PyTorch(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(testinstall.PythonFolder(t), "pytorch-cpu-2.13.0")
	testinstall.Once(t, dir, [][]string{{
		"micromamba", "create", "-qy", "-p", dir, "--relocate-prefix", LibrariesPath, "--no-pyc", "--override-channels", "-c", "conda-forge",
		"python=3.11.17", "pytorch=2.13.0=cpu_generic*", "numpy=2.4.6",
	}})
	return dir
}
