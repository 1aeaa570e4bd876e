package auth

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"runtime"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/oauth2"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
)

// errNoToken is returned if no token is given and the server does not support browser login.
var errNoToken = errors.New("a token is required: kubectl create token NAME | muster login URL --token-stdin")

// loginWithBrowser gets a token through the server's login page, where the user signs in and consents. The browser then
// sends an authorization code to a local port. PKCE ensures that only this process can exchange the code for a token.
func loginWithBrowser(cmd *cobra.Command, l *apiclient.Login) error {
	s, err := l.Connect()
	if err != nil {
		return err
	}
	if issuers, err := s.Issuers(cmd.Context()); err != nil || len(issuers) == 0 {
		var refused *apiclient.Error
		if err != nil && !errors.As(err, &refused) {
			return err
		}
		return errNoToken
	}
	listener, err := (&net.ListenConfig{}).Listen(cmd.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	verifier, state := oauth2.GenerateVerifier(), rand.Text()
	page := l.Server + "/login/command?" + url.Values{
		"port": {strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)}, "challenge": {oauth2.S256ChallengeFromVerifier(verifier)}, "state": {state},
	}.Encode()
	fmt.Fprintf(cmd.ErrOrStderr(), "Sign in with a browser on this computer:\n  %s\n", page)
	if output.TerminalOf(cmd.OutOrStdout()).IsInteractive() {
		OpenBrowser(cmd.Context(), page)
	}
	code, err := awaitCode(cmd.Context(), listener, state)
	if err != nil {
		return err
	}
	got, err := s.ExchangeCode(cmd.Context(), code, verifier)
	l.Token, l.Refresh = got.Token, got.Refresh
	return err
}

// OpenBrowser tries to open a URL in the user's browser. It ignores errors, because callers also print the URL.
func OpenBrowser(ctx context.Context, page string) {
	opener := []string{"xdg-open"}
	switch runtime.GOOS {
	case "darwin":
		opener = []string{"open"}
	case "windows":
		opener = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	_ = exec.CommandContext(ctx, opener[0], append(opener[1:], page)...).Start()
}

// awaitCode waits until the browser sends an OAuth authorization code together with the given state parameter.
func awaitCode(ctx context.Context, listener net.Listener, state string) (string, error) {
	const timeout = 10 * time.Minute
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	codes := make(chan string, 1)
	localServer := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("state") != state || r.FormValue("code") == "" {
			http.Error(w, "This request does not belong to the current login.", http.StatusBadRequest)
			return
		}
		_, _ = io.WriteString(w, "You are signed in to the muster command. You can close this page.\n")
		select {
		case codes <- r.FormValue("code"):
		default: // The page was loaded twice.
		}
	})}
	go func() { _ = localServer.Serve(listener) }() // The deferred Shutdown stops the server.
	defer func() {
		shutdownCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = localServer.Shutdown(shutdownCtx) // Let the browser receive its response.
	}()
	select {
	case code := <-codes:
		return code, nil
	case <-ctx.Done():
		return "", fmt.Errorf("the browser login was not completed: %w", ctx.Err())
	}
}
