package terminal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"

	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// probeTimeout limits the search for a shell.
	probeTimeout = 30 * time.Second
	// startShell replaces a shell with bash, if the image has bash. $0 is the shell that runs the script.
	startShell = `export TERM=xterm-256color; if command -v bash >/dev/null 2>&1; then exec bash; fi; exec "$0"`
)

// shells are tried in this order. The last shell is in the debug variants of distroless images.
var shells = []string{"/bin/sh", "sh", "bash", "/busybox/sh"}

// findShell returns the command that starts an interactive shell in a container.
func (a *API) findShell(ctx context.Context, t *target) ([]string, error) {
	if t.isMachine {
		return []string{vmpod.Inside + "/" + vmpod.Program, "console"}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for _, shell := range shells {
		executor, err := a.executor(ctx, t, corev1.PodExecOptions{Command: []string{shell, "-c", ":"}, Stdout: true})
		if err == nil {
			err = executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: io.Discard})
		}
		if err == nil {
			return []string{shell, "-c", startShell, shell}, nil
		}
		if !isMissing(err) {
			return nil, execFailed(t, err)
		}
	}
	return nil, problem.New(http.StatusConflict, fmt.Sprintf("the image of container %s has no shell", t.container),
		"Choose another container, or use an image that contains sh or bash.").WithCode("NoShell")
}

// isMissing reports whether a command failed because the container does not have it. Some container runtimes report an
// exit code. containerd reports an internal error, which has only a text.
func isMissing(err error) bool {
	var exit exec.ExitError
	text := strings.ToLower(err.Error())
	return errors.As(err, &exit) || strings.Contains(text, "executable file") || strings.Contains(text, "no such file or directory")
}

// execFailed describes an error of an executor. The caller would get the same text from kubectl exec.
func execFailed(t *target, err error) *problem.Problem {
	if apierrors.IsUnauthorized(err) || statusOf(err) == http.StatusUnauthorized {
		return sessionExpired()
	}
	status := http.StatusBadGateway
	if apierrors.IsForbidden(err) {
		status = http.StatusForbidden
	}
	return problem.New(status, fmt.Sprintf("cannot run a shell in pod %s: %v", t.pod, err),
		"Check that the pod is running, and connect again.").WithCode("ExecFailed")
}

// shellEnded describes the result of an interactive shell.
func shellEnded(t *target, err error) *problem.Problem {
	const killed = 137
	var exit exec.ExitError
	switch {
	case err == nil:
		return problem.New(http.StatusOK, "the shell has exited", "").WithCode("Exited")
	case !errors.As(err, &exit):
		return execFailed(t, err)
	case exit.ExitStatus() == killed:
		return problem.New(http.StatusOK, "the shell was killed", "Its container may have stopped.").WithCode("Exited")
	}
	return problem.New(http.StatusOK, fmt.Sprintf("the shell has exited with code %d", exit.ExitStatus()), "").WithCode("Exited")
}
