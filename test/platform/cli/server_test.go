package cli

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster"
)

// signsIn logs in, so that later commands use muster-api without a kubeconfig.
func (s *fixture) signsIn() {
	s.Helper()
	s.Setenv("KUBECONFIG", os.DevNull)
	s.Setenv("MUSTER_CONFIG", filepath.Join(s.TempDir(), "config.yaml"))
	token, err := localcluster.APIToken(s.ctx, s.Client(), time.Hour)
	if err != nil {
		s.Fatal(err)
	}
	s.signedIn, s.in = true, token
	s.requireOutput("signed in to "+s.APIURL()+" as system:serviceaccount:default:"+localcluster.APIUser+", namespace default", "login", s.APIURL(), "--token-stdin")
}

func (s *fixture) signsOut() {
	s.Helper()
	s.requireOutput("signed out", "logout")
	s.signedIn = false
}

// cancelOnWrite cancels a command after its first output.
type cancelOnWrite context.CancelFunc

func (cancel cancelOnWrite) Write(data []byte) (int, error) {
	cancel()
	return len(data), nil
}

// watchesJobs checks that --watch prints the list although most kinds have no objects, and their watches send nothing.
func (s *fixture) watchesJobs() {
	s.Helper()
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	root := cli.NewRoot("muster")
	root.SetArgs([]string{"jobs", "--watch"})
	root.SetOut(cancelOnWrite(cancel))
	if err := root.ExecuteContext(ctx); err != nil || s.ctx.Err() != nil {
		s.Fatalf("muster jobs --watch printed nothing: %v", err)
	}
}
