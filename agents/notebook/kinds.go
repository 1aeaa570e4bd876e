package notebook

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// kind describes how to start a kind of server and how to detect its activity.
type kind struct {
	// binaries lists the names and paths of the server's binary. The first that exists is used.
	binaries  []string
	arguments func(*options) []string
	// relative is true if the server expects request paths without the URL prefix.
	relative bool
	// kernels is true if the server has the Jupyter kernels API.
	kernels bool
	// typing is a threshold in bytes. If the browser sends more than this between two idle checks, the web UI counts as
	// in use and not merely open. Zero disables this test.
	typing int64
}

// innerPort is the port on which the server listens, behind the proxy.
const innerPort = 8887

var kinds = map[string]*kind{
	"jupyterlab": {
		binaries: []string{"jupyter-lab", "jupyter-server"}, kernels: true,
		arguments: func(o *options) []string {
			return []string{
				"--no-browser", "--allow-root",
				"--ServerApp.ip=127.0.0.1", "--ServerApp.port=" + strconv.Itoa(innerPort), "--ServerApp.port_retries=0",
				"--ServerApp.base_url=" + o.path, "--ServerApp.root_dir=" + o.home,
				// Muster's API server has already authenticated the caller. Without a token, Jupyter still checks the
				// origin of requests; with a token it would skip that check.
				"--IdentityProvider.token=", "--ServerApp.allow_remote_access=True",
				// The trash is on the home volume, so moving a file there frees no space. Without the trash, Jupyter
				// deletes only empty directories by default.
				"--FileContentsManager.delete_to_trash=False", "--FileContentsManager.always_delete_dir=True",
			}
		},
	},
	"code-server": {
		binaries: []string{"code-server", "/usr/lib/code-server/bin/code-server"}, relative: true, typing: 2 << 10,
		arguments: func(o *options) []string {
			return []string{
				"--bind-addr=127.0.0.1:" + strconv.Itoa(innerPort), "--auth=none", "--disable-telemetry", "--disable-update-check",
				"--abs-proxy-base-path=" + strings.TrimSuffix(o.path, "/"), o.home,
			}
		},
	},
	"rstudio": {
		binaries: []string{"rserver", "/usr/lib/rstudio-server/bin/rserver"}, relative: true, typing: 8 << 10,
		arguments: func(o *options) []string {
			return []string{
				"--server-daemonize=0", "--server-user=" + o.user, "--server-data-dir=" + o.scratch + "/rstudio",
				"--database-config-file=" + o.scratch + "/rstudio-database.conf", "--secure-cookie-key-file=" + o.scratch + "/rstudio-cookie-key",
				"--auth-none=1", "--www-address=127.0.0.1", "--www-port=" + strconv.Itoa(innerPort), "--www-root-path=" + o.path,
				"--www-frame-origin=same", "--www-verify-user-agent=0",
			}
		},
	},
}

func kindNamed(name string) (*kind, error) {
	if k := kinds[name]; k != nil {
		return k, nil
	}
	return nil, fmt.Errorf("--kind=%s: unknown kind of server; choose one of %s", name, strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
}
