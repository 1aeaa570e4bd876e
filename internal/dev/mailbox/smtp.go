package mailbox

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/mail"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/buildonce"
	"muster.sh/muster/internal/dev/socketdir"
)

// mailpitPackage is the package on conda-forge. Debian 12 has no package for Mailpit.
const mailpitPackage = "mailpit=1.30.1"

// findMailpit returns the path of Mailpit. If Mailpit is not in the PATH, micromamba installs it in the user's cache.
var findMailpit = sync.OnceValues(func() (string, error) {
	if path, err := exec.LookPath("mailpit"); err == nil {
		return path, nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, "muster", strings.ReplaceAll(mailpitPackage, "=", "-"))
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	return path, buildonce.Ensure(ctx, path, func(result string) error {
		env := result + "-env"
		install := exec.CommandContext(ctx, "micromamba", "create", "-qy", "-p", env, "-c", "conda-forge", "--no-deps", mailpitPackage)
		if output, err := install.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return os.Rename(filepath.Join(env, "bin", "mailpit"), result)
	})
})

// SMTP is a mail server that stores all mail. By default, it has no TLS and no authentication. It rejects the addresses
// that begin with "unknown" with the code 550.
type SMTP struct {
	// Address is the host and the port of the server.
	Address string
	api     http.Client
}

// Mail is a received mail. Subject and Text are decoded.
type Mail struct {
	ID, MessageID, Subject, Text string
	// Bcc lists the recipients of the SMTP session that the header does not name.
	To, Bcc []mail.Address
}

// StartSMTP starts Mailpit with additional flags. It skips the test if Mailpit is unavailable.
func StartSMTP(t testing.TB, o Options, flags ...string) *SMTP {
	t.Helper()
	program, err := findMailpit()
	if err != nil {
		t.Skipf("Mailpit is unavailable; install it or micromamba: %v", err)
	}
	socket := filepath.Join(socketdir.New(t), "api") // A Unix socket is reachable from every network namespace.
	free, thread := o.listen(t)
	check(t, free.Close())
	s := &SMTP{Address: free.Addr().String(), api: http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
	}}}
	// Go's regular expressions cannot exclude a word, so the pattern lists the ways to differ from it.
	const allowed = "^([^u]|u[^n]|un[^k]|unk[^n]|unkn[^o]|unkno[^w]|unknow[^n])"
	cmd := exec.CommandContext(t.Context(), program, append([]string{
		"--smtp=" + s.Address, "--listen=unix:" + socket + ":600", "--database=" + filepath.Join(t.TempDir(), "db"), "--max=0", "--quiet",
		"--disable-version-check", "--smtp-disable-rdns", "--smtp-allowed-recipients=" + allowed,
	}, flags...)...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = t.Output(), t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, thread.Do(cmd.Start))
	t.Cleanup(func() { _ = cmd.Wait() }) // The test's context has killed the process.
	check(t, wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		return s.get(ctx, "messages", new(any)) == nil && thread.Do(func() error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
			if err != nil {
				return err
			}
			return conn.Close()
		}) == nil, nil
	}))
	return s
}

// Received returns all mail, oldest first.
func (s *SMTP) Received(t testing.TB) []Mail {
	t.Helper()
	var list struct{ Messages []Mail }
	check(t, s.get(t.Context(), "messages?limit=100000", &list))
	for i := range list.Messages {
		m := &list.Messages[i]
		check(t, s.get(t.Context(), "message/"+m.ID, m))
		m.Text = strings.ReplaceAll(m.Text, "\r\n", "\n")
	}
	slices.Reverse(list.Messages)
	return list.Messages
}

func (s *SMTP) get(ctx context.Context, path string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/api/v1/"+path, http.NoBody)
	if err != nil {
		return err
	}
	response, err := s.api.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(into)
}
