package session

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/util/exec"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/tarfile"
)

// remotePath matches [KIND/]NAME:PATH.
var remotePath = regexp.MustCompile(`^((?:[a-zA-Z]+/)?[a-z0-9][a-z0-9.-]*):(.*)$`)

// NewCopyCommand returns the command "muster cp".
func NewCopyCommand(c *apiclient.Caller) *cobra.Command {
	var s Selector
	cmd := &cobra.Command{
		Use: "cp SOURCE DESTINATION", Short: "Copy a file or a directory from or to a running workload", Args: cobra.ExactArgs(2),
		Long: `Copy a file or a directory. Write the workload's side as [KIND/]NAME:PATH, and a local path that contains a colon
with ./ in front. If the destination is a directory, the source is copied into it. The image needs sh and tar.
An interrupted copy of a directory to a workload can leave a partial file.`,
		Example: "  muster cp train:/results/model.pt .\n  muster cp data notebook/lab:data",
		RunE: func(cmd *cobra.Command, args []string) error {
			from, to := splitRemote(args[0]), splitRemote(args[1])
			if (from == nil) == (to == nil) {
				return errors.New("exactly one side must name a workload, as in: muster cp train:/results/model.pt model.pt")
			}
			remote := slices.Concat(from, to)
			t, err := s.Find(cmd.Context(), c, remote[0])
			if err != nil {
				return err
			}
			if from != nil {
				err = t.download(cmd.Context(), cmp.Or(remote[1], "."), args[1])
			} else {
				err = t.upload(cmd.Context(), args[0], cmp.Or(remote[1], "."))
			}
			if err != nil {
				return fmt.Errorf("cannot copy %s: %w", args[0], err)
			}
			return nil
		},
	}
	s.addFlags(cmd, true)
	return cmd
}

// splitRemote returns the workload and the path of an argument, or nil for a local path.
func splitRemote(argument string) []string {
	if match := remotePath.FindStringSubmatch(argument); match != nil && filepath.VolumeName(argument) == "" {
		return match[1:]
	}
	return nil
}

// download copies from the pod. It follows a link only if that is the source itself.
func (t *Target) download(ctx context.Context, remote, local string) error {
	remote = path.Clean(remote)
	dir, top := path.Dir(remote), path.Base(remote)
	if top == ".." || top == "/" {
		dir, top = remote, "."
	}
	info, err := os.Stat(local)
	if err == nil && info.IsDir() || strings.HasSuffix(local, string(filepath.Separator)) {
		if err := os.MkdirAll(local, 0o755); err != nil {
			return err
		}
		local = filepath.Join(local, top)
		if info, err := os.Lstat(local); err == nil && info.Mode()&fs.ModeSymlink != 0 && top != "." {
			return fmt.Errorf("%s is a symbolic link: remove it, or name its target as the destination", local)
		}
	}
	archive, stream := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		const packing = `cd -- "$1" || exit; [ -d "$2" ] && exec tar -cf - "$2/."; exec tar -chf - "$2"`
		err := t.Run(ctx, nil, stream, "sh", "-c", packing, "sh", dir, "./"+top)
		stream.CloseWithError(err)
		ended <- err
	}()
	skipped, err := tarfile.Extract(archive, top, local)
	if err == nil {
		_, err = io.Copy(io.Discard, archive) // tar pads the archive, and reports its errors at the end.
	}
	if archive.CloseWithError(err); err != nil {
		return err
	}
	if len(skipped) > 0 {
		t.Cluster.Note.Printf("skipped devices, and links that leave the destination: %.500s", strings.Join(skipped, ", "))
	}
	return <-ended
}

// unpacking extracts an archive into the directory $1, and renames $2 to $3. It reads all input, because the container runtime never
// ends a session whose command has left its input unread.
const unpacking = `cd -- "$1" && tar -xmof -; code=$?
if [ "$2" != "$3" ]; then [ $code = 0 ] && mv -f "$2" "$3"; code=$?; rm -f "$2"; fi
cat >/dev/null; exit $code`

// upload copies to the pod.
func (t *Target) upload(ctx context.Context, local, remote string) error {
	source, err := filepath.EvalSymlinks(local)
	if err != nil {
		return err
	}
	dir, top := remote, filepath.Base(local)
	isMissing := func() bool { return errors.As(t.Run(ctx, nil, io.Discard, "test", "-d", dir), new(exec.ExitError)) }
	if isMissing() {
		if dir, top = path.Dir(remote), path.Base(remote); isMissing() { // The directory of "name/" is "name".
			return fmt.Errorf("pod %s has no directory %s", t.Pod.Name, dir)
		}
	} else if top == ".." {
		top = "."
	}
	packedAs := top
	if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() { // Only a complete file replaces another.
		packedAs = ".partial-" + rand.Text()
	}
	archive, stream := io.Pipe()
	defer archive.Close()
	packed := make(chan error, 1)
	go func() {
		err := pack(stream, source, packedAs)
		packed <- err
		_ = stream.Close() // Closing a pipe never fails.
	}()
	err = t.Run(ctx, archive, io.Discard, "sh", "-c", unpacking, "sh", dir, "./"+packedAs, "./"+top)
	if _ = archive.Close(); errors.As(err, new(exec.ExitError)) {
		err = fmt.Errorf("pod %s cannot write %s: %w", t.Pod.Name, path.Join(dir, top), err)
	}
	if failure := <-packed; !errors.Is(failure, io.ErrClosedPipe) {
		return cmp.Or(failure, err)
	}
	return err
}

// pack writes an archive in which a file or a directory has the name top.
func pack(to io.Writer, source, top string) error {
	archive := tar.NewWriter(to)
	err := filepath.Walk(source, func(at string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		below, _ := filepath.Rel(source, at) // The path begins with source.
		e := &tarfile.Entry{Name: path.Join(top, filepath.ToSlash(below)), Path: at, Info: info}
		switch mode := info.Mode(); {
		case mode&fs.ModeSymlink != 0:
			if e.Link, err = os.Readlink(at); err != nil {
				return err
			}
		case e.Name == ".", !mode.IsDir() && !mode.IsRegular():
			return nil
		}
		return tarfile.Add(archive, e)
	})
	return cmp.Or(err, archive.Close())
}
