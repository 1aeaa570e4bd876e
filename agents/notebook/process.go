package notebook

import (
	"fmt"
	"os"
	"os/exec"
	"strings"

	"muster.sh/muster/internal/pod/reaper"
)

// process is the server process.
type process struct {
	*os.Process
	// ended receives the exit code.
	ended chan int
}

func start(k *kind, o *options) (*process, error) {
	binary := ""
	for _, name := range k.binaries {
		if found, err := exec.LookPath(name); err == nil {
			binary = found
			break
		}
	}
	if binary == "" {
		return nil, fmt.Errorf("the image has no %s on its path; choose another image, or another kind of server",
			strings.Join(k.binaries, " or "))
	}
	cmd := exec.Command(binary, k.arguments(o)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = o.home, os.Stdout, os.Stderr
	ended, err := reaper.New().Start(cmd) // This process is PID 1 of its container.
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", binary, err)
	}
	server := &process{cmd.Process, make(chan int, 1)}
	go func() {
		status := <-ended
		if status.Signaled() {
			const signalled = 128
			server.ended <- signalled + int(status.Signal())
			return
		}
		server.ended <- status.ExitStatus()
	}()
	return server, nil
}
