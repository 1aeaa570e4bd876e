// Package auth implements the login and logout commands.
package auth

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/userfile"
)

// NewLoginCommand returns the command "muster login".
func NewLoginCommand(c *apiclient.Caller) *cobra.Command {
	fromStdin, file := false, ""
	cmd := &cobra.Command{
		Use: "login URL", Short: "Sign in to Muster's server", Args: cobra.MaximumNArgs(1),
		Long: `Sign in to Muster's server, muster-api. Other commands then use the server and need no kubeconfig.

If you give no token and the server has an OpenID Connect issuer, the command opens the login page in a
browser. Otherwise, give a Kubernetes token, for example from "kubectl create token NAME".

--context and --kubeconfig still select a cluster directly. "muster logout" deletes the saved login.`,
		Example: `  muster login https://muster.example.com
  kubectl create token ann | muster login https://muster.example.com --token-stdin
  muster login https://muster.example.com --token-file /var/run/secrets/kubernetes.io/serviceaccount/token`,
		RunE: func(cmd *cobra.Command, args []string) error {
			pending, err := loginFor(c, args)
			if err != nil {
				return err
			}
			if err := readToken(pending, c, cmd.InOrStdin(), fromStdin, file); err != nil {
				return err
			}
			if pending.Token == "" && pending.TokenFile == "" {
				if err := loginWithBrowser(cmd, pending); err != nil {
					return err
				}
			}
			return signIn(cmd, pending)
		},
	}
	cmd.Flags().BoolVar(&fromStdin, "token-stdin", false, "read the token from standard input")
	cmd.Flags().StringVar(&file, "token-file", "", "file that contains the token; it is read on each use, so the token can be rotated")
	cmd.MarkFlagsMutuallyExclusive("token-stdin", "token-file")
	return cmd
}

// loginFor returns a login for the server in the arguments, flags or environment, or else for the previously saved
// server.
func loginFor(c *apiclient.Caller, args []string) (*apiclient.Login, error) {
	named := cmp.Or(strings.Join(args, ""), *c.Flags.APIServer, os.Getenv(apiclient.ServerVariable))
	if named == "" {
		previous, err := apiclient.LoadLogin()
		if err != nil || previous.Server == "" {
			return nil, errors.Join(errors.New("a server URL is required: muster login https://muster.example.com"), err)
		}
		named = previous.Server
	}
	at, err := apiclient.ServerURL(named)
	if err != nil {
		return nil, err
	}
	pending := &apiclient.Login{Server: at, Insecure: *c.Flags.Insecure, Namespace: *c.Flags.Namespace}
	if *c.Flags.CAFile != "" {
		pending.CertificateAuthority, err = filepath.Abs(*c.Flags.CAFile)
	}
	return pending, err
}

// readToken sets the login's token from standard input, a file, the flags or the environment, if one of these sources
// provides a token.
func readToken(l *apiclient.Login, c *apiclient.Caller, in io.Reader, fromStdin bool, file string) (err error) {
	switch {
	case fromStdin:
		text, err := io.ReadAll(io.LimitReader(in, maxTokenBytes))
		if err != nil {
			return err
		}
		if l.Token = strings.TrimSpace(string(userfile.Content(text))); l.Token == "" {
			return errors.New("no token found on standard input")
		}
	case file != "":
		if l.TokenFile, err = filepath.Abs(file); err != nil {
			return err
		}
		_, err = os.Stat(l.TokenFile)
		return err
	default:
		l.Token = cmp.Or(*c.Flags.BearerToken, strings.TrimSpace(os.Getenv(apiclient.TokenVariable)))
	}
	return nil
}

// maxTokenBytes limits how much of standard input is read as a token.
const maxTokenBytes = 64 << 10

// signIn verifies the token with the server, and saves the login.
func signIn(cmd *cobra.Command, l *apiclient.Login) error {
	s, err := l.Connect()
	if err != nil {
		return err
	}
	me, err := s.Me(cmd.Context())
	if err != nil {
		return err
	}
	l.Namespace = cmp.Or(l.Namespace, me.Namespace)
	if err := l.Save(); err != nil {
		return err
	}
	if strings.HasPrefix(l.Server, "http://") && !apiclient.IsLocal(l.Server) {
		fmt.Fprintln(cmd.ErrOrStderr(), "Warning: the token is sent to",
			l.Server, "without encryption; use an https:// URL if the server supports it")
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "signed in to %s as %s, namespace %s\n", l.Server, output.Sanitize(me.Name), l.Namespace)
	return err
}

// NewLogoutCommand returns the command "muster logout".
func NewLogoutCommand() *cobra.Command {
	return &cobra.Command{
		Use: "logout", Short: "Sign out of Muster's server", Args: cobra.NoArgs, Example: "  muster logout",
		Long: "Delete the saved server URL and token. Commands then use the kubeconfig again.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			previous, err := apiclient.LoadLogin()
			if err == nil && previous.Server == "" {
				_, err := fmt.Fprintln(cmd.OutOrStdout(), "you are not signed in")
				return err
			}
			name, err := apiclient.LoginFile()
			if err != nil {
				return err
			}
			if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), "signed out")
			return err
		},
	}
}
