package toolchain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"muster.sh/muster/internal/dev/buildonce"
)

// ensure builds the tool's binaries into dir, unless dir exists.
func (r *recipe) ensure(ctx context.Context, dir string, progress Progress) error {
	start, end := time.Now(), Event{Tool: r.tool, Finished: true, Cached: true}
	err := buildonce.Ensure(ctx, dir, func(result string) (err error) {
		if err := os.Mkdir(result, 0o755); err != nil {
			return err
		}
		end.Total, err = r.build(ctx, result, progress)
		end.Done, end.Cached = end.Total, false
		return errors.Join(err, os.Chmod(result, 0o755))
	})
	if err == nil {
		end.Took = time.Since(start)
		progress(end)
	}
	return err
}

func present(dir string) bool {
	_, err := os.Stat(dir)
	return err == nil
}

// build runs the go command and returns the number of packages in the tool.
func (r *recipe) build(ctx context.Context, out string, progress Progress) (int, error) {
	event, start := Event{Tool: r.tool}, time.Now()
	progress(event)
	build := r.goBuild(out)
	build.Progress = func(done, total int, _ string) {
		event.Done, event.Total, event.Took = done, total, time.Since(start)
		progress(event)
	}
	if err := build.Run(ctx); err != nil {
		return 0, fmt.Errorf("build in %s: %w", r.dir, err)
	}
	return event.Total, nil
}
