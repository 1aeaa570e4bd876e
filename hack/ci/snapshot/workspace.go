package snapshot

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// Observe creates a workspace with hard links to the files under source, and runs a command in it. cmd.Dir is relative
// to the workspace. Each command needs its own workspace, because the kernel does not report which process read a file.
//
// Observe returns the inputs of the command and its descendants, or nil if they are unknown.
func Observe(source, workspace string, cmd *exec.Cmd) ([]Input, error) {
	var dirs []string
	err := fs.WalkDir(os.DirFS(source), ".", func(name string, entry fs.DirEntry, err error) error {
		from, to := filepath.Join(source, name), filepath.Join(workspace, name)
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			dirs = append(dirs, name)
			return os.Mkdir(to, 0o755)
		case entry.Type().IsRegular():
			return os.Link(from, to)
		}
		return copyFile(from, to)
	})
	if err != nil {
		return nil, fmt.Errorf("create a workspace: %w", err)
	}
	cmd.Dir = filepath.Join(workspace, cmd.Dir)
	// Without optional locks, git does not write to the index of the checkout.
	cmd.Env = append(cmd.Environ(), "PWD="+cmd.Dir, "GIT_OPTIONAL_LOCKS=0")
	stop, err := watch(workspace, dirs)
	if err != nil {
		if !errors.Is(err, errors.ErrUnsupported) {
			fmt.Fprintln(os.Stderr, "the result will not be cached:", err)
		}
		return nil, cmd.Run()
	}
	err = cmd.Run()
	return stop(), err
}
