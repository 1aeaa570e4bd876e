package notebook

import (
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/internal/input/timespan"
)

// options holds the command-line flags.
type options struct {
	kind, path, home string
	idle             time.Duration
	sparkConf        []string
	// ending is the path of the termination log, from which the kubelet reads why the container exited.
	ending string

	// user is the user that the server runs as, and scratch is a directory for its temporary files.
	user, scratch string
}

// NewServer returns the command that starts and supervises a notebook server.
func NewServer() *cobra.Command {
	o := &options{}
	cmd := &cobra.Command{
		Use: "server", Short: "Start the server of a Notebook, and stop it when it is idle", Args: cobra.NoArgs,
		Long: `server runs in the pod of a Notebook (muster.sh/v1alpha1). It starts JupyterLab, code-server or
RStudio, whichever the image has, and serves it on the pod's loopback address.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			return run(ctx, o)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&o.kind, "kind", "jupyterlab", "jupyterlab, code-server or rstudio")
	fs.StringVar(&o.path, "path", "/", "URL path prefix of the server, ending in a slash")
	fs.StringVar(&o.home, "home", os.Getenv("HOME"), "the user's home directory")
	fs.Var(timespan.NewFlag(&o.idle, 0), "idle-timeout", "stop the server after it has been idle for this long; 0 disables the timeout")
	fs.StringArrayVar(&o.sparkConf, "spark-conf", nil, "default Spark property for sessions, as KEY=VALUE")
	fs.StringVar(&o.ending, "termination-log", "/dev/termination-log", "file to write the reason for the exit to")
	return cmd
}

func (o *options) check() error {
	switch {
	case !strings.HasPrefix(o.path, "/") || !strings.HasSuffix(o.path, "/"):
		return fmt.Errorf("--path=%s: must begin and end with a slash", o.path)
	case o.idle < 0:
		return fmt.Errorf("--idle-timeout=%s: must not be negative", o.idle)
	}
	return nil
}
