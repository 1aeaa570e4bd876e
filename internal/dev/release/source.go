package release

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/internal/version"
)

// Source describes the source tree of a release.
type Source struct {
	Dir     string    // the root of the source tree
	Version string    // such as 0.1.0, without a v
	Commit  string    // empty if the tree is not a git checkout
	Time    time.Time // timestamp of all files in the release

	// Uncompressed saves the time to compress the layers of an image that stays on this machine.
	Uncompressed bool
}

// ReadSource determines the version of a source tree from git. A commit with a tag such as v0.1.0 gets the version in
// the tag. Any other commit gets a development version of the next release, such as 0.1.0-dev.gCOMMIT.
func ReadSource(ctx context.Context, dir string) (Source, error) {
	s := Source{Dir: dir, Version: version.Next + "-dev", Time: time.Unix(0, 0)}
	if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
		if err := s.askGit(ctx); err != nil {
			return s, err
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return s, err
	}
	if epoch := os.Getenv("SOURCE_DATE_EPOCH"); epoch != "" {
		seconds, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return s, fmt.Errorf("SOURCE_DATE_EPOCH: %q is not a number of seconds", epoch)
		}
		s.Time = time.Unix(seconds, 0)
	}
	s.Time = s.Time.UTC()
	return s, nil
}

func (s *Source) askGit(ctx context.Context) error {
	head, err := s.git(ctx, "log", "-1", "--format=%H %ct")
	if err != nil {
		return err
	}
	commit, date, _ := strings.Cut(head, " ")
	seconds, err := strconv.ParseInt(date, 10, 64)
	if err != nil {
		return fmt.Errorf("the date of commit %s: %w", commit, err)
	}
	tags, err := s.git(ctx, "tag", "--points-at", "HEAD", "--list", "v[0-9]*", "--sort=-version:refname")
	if err != nil {
		return err
	}
	changes, err := s.git(ctx, "status", "--porcelain", "--untracked-files=no")
	if err != nil {
		return err
	}
	s.Commit, s.Time = commit, time.Unix(seconds, 0)
	s.Version = versionOf(commit, tags, changes != "")
	return nil
}

// versionOf returns the version of a commit. It avoids the plus sign, which is valid in versions but not in image tags.
func versionOf(commit, tags string, changed bool) string {
	newest, _, _ := strings.Cut(tags, "\n")
	if newest != "" && !changed {
		return strings.TrimPrefix(newest, "v")
	}
	name := version.Next + "-dev.g" + commit[:min(12, len(commit))]
	if changed {
		name += ".changed"
	}
	return name
}

func (s *Source) git(ctx context.Context, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, "git", append([]string{"-C", s.Dir}, args...)...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = errors.New(strings.TrimSpace(string(exit.Stderr)))
	}
	if err != nil {
		return "", fmt.Errorf("get the version from git: %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}
