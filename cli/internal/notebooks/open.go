package notebooks

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/auth"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/pod/podport"
)

func newOpenCommand(c *apiclient.Caller) *cobra.Command {
	port := uint16(0)
	cmd := &cobra.Command{
		Use: "open NAME", Short: "Open a notebook in your browser, and start it if needed", Args: cobra.ExactArgs(1),
		Example: "  muster notebook open lab",
		Long: `Serve a notebook on a port of 127.0.0.1 until this command ends. The URL contains a secret key, so other
users of this computer cannot access the notebook.`,
		RunE: func(cmd *cobra.Command, args []string) error { return openNotebook(cmd, c, args[0], port) },
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "local port on 127.0.0.1; 0 selects a free port")
	return cmd
}

func openNotebook(cmd *cobra.Command, c *apiclient.Caller, name string, port uint16) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	nb, err := getNotebook(ctx, conn, name)
	if err != nil {
		return err
	}
	if nb.Spec.Stopped {
		fmt.Fprintf(out, "notebook %s was stopped%s; starting it\n", name, messageSuffix(&nb.Status))
		if err := operationsFor(conn).StopNotebook(ctx, nb, false); err != nil {
			return err
		}
	}
	if nb, err = awaitNotebook(ctx, conn, name, func(why string) { fmt.Fprintln(out, why) }); err != nil {
		return err
	}
	proxy, err := notebookProxy(c, conn, nb)
	if err != nil {
		return err
	}
	return showNotebook(ctx, out, nb, proxy, port)
}

// notebookProxy returns a reverse proxy to a notebook. It connects through Muster's server or, like "kubectl
// port-forward", through the API server.
func notebookProxy(c *apiclient.Caller, conn *apiclient.Cluster, nb *v1alpha1.Notebook) (*httputil.ReverseProxy, error) {
	if s := conn.Server; s != nil {
		config := s.Config()
		config.NextProtos = []string{"http/1.1"} // WebSocket upgrades need HTTP/1.1.
		transport, err := rest.TransportFor(config)
		if err != nil {
			return nil, err
		}
		to, err := url.Parse(s.Server)
		return &httputil.ReverseProxy{FlushInterval: -1, Transport: transport, Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(to)
			r.Out.URL.RawQuery = r.In.URL.RawQuery
			// Remove the browser's credentials and origin headers. The local proxy has already checked the origin,
			// and Muster's server and the notebook would not recognize the local address.
			for _, name := range []string{
				"Authorization", "Origin", "Referer", "Sec-Fetch-Site", "Sec-Fetch-Mode", "Sec-Fetch-Dest", "Sec-Fetch-User",
			} {
				r.Out.Header.Del(name)
			}
		}}, err
	}
	_, config, err := c.RestConfig()
	if err != nil {
		return nil, err
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: nb.Namespace, Name: notebookpod.Name(nb.Name)}}
	to := podport.URL(conn.Kube.CoreV1().RESTClient(), pod)
	return &httputil.ReverseProxy{
		FlushInterval: -1,
		Transport: &http.Transport{
			DisableCompression: true, MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute,
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return podport.Dial(ctx, config, to, notebookpod.Port)
			},
		},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", "notebook"
			r.Out.URL.RawQuery = r.In.URL.RawQuery
		},
	}, nil
}

// showNotebook serves a notebook on a port of 127.0.0.1 until the context ends.
func showNotebook(ctx context.Context, out io.Writer, nb *v1alpha1.Notebook, proxy *httputil.ReverseProxy, port uint16) error {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}
	d := newKeyGuard(listener.Addr().String(), notebookpod.Path(nb.Namespace, nb.Name), proxy)
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, err error) {
		http.Error(w, "The notebook is unreachable: "+err.Error(), http.StatusBadGateway)
	}
	localServer := &http.Server{ReadHeaderTimeout: time.Minute, Handler: d}
	defer context.AfterFunc(ctx, func() { _ = localServer.Close() })()
	fmt.Fprintf(out, "notebook %s is at %s until this command ends\n", nb.Name, d.address())
	if output.TerminalOf(out).IsInteractive() {
		auth.OpenBrowser(ctx, d.address())
	}
	if err := localServer.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

// keyGuard is an HTTP handler that accepts requests only from the browser that has a random secret key. The key is
// needed because other local users can also reach the port, and anyone with access to a notebook can run arbitrary
// code.
type keyGuard struct {
	host, path, key, cookie string
	next                    http.Handler
	origins                 http.CrossOriginProtection
}

func newKeyGuard(host, path string, proxy http.Handler) *keyGuard {
	_, port, _ := net.SplitHostPort(host)
	// The cookie name includes the port, because browsers share cookies between ports and several notebooks can be
	// open.
	return &keyGuard{host: host, path: path, key: rand.Text(), cookie: "muster-notebook-" + port, next: proxy}
}

func (d *keyGuard) address() string { return "http://" + d.host + d.path + "?key=" + d.key }

// ServeHTTP forwards the requests that have the key.
func (d *keyGuard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Host != d.host { // This prevents DNS rebinding.
		http.Error(w, "Invalid host for this notebook.", http.StatusForbidden)
		return
	}
	if key := r.URL.Query().Get("key"); r.Method == http.MethodGet && d.matchesKey(key) {
		//nolint:gosec // The proxy serves plain HTTP on loopback.
		http.SetCookie(w, &http.Cookie{Name: d.cookie, Value: key, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
		//nolint:gosec // The path does not come from the request.
		http.Redirect(w, r, d.path, http.StatusFound)
		return
	}
	if cookie, err := r.Cookie(d.cookie); err != nil || !d.matchesKey(cookie.Value) {
		http.Error(w, `Open the most recent URL that "muster notebook open" printed.`, http.StatusForbidden)
		return
	}
	if !d.isSameOrigin(r) {
		http.Error(w, "Cross-site requests are not allowed.", http.StatusForbidden)
		return
	}
	r = r.Clone(r.Context())
	hideCookie(r, d.cookie)
	d.next.ServeHTTP(w, r)
}

func (d *keyGuard) matchesKey(key string) bool {
	return subtle.ConstantTimeCompare([]byte(key), []byte(d.key)) == 1
}

// isSameOrigin reports whether a request comes from the notebook's own pages or is a navigation. It also checks GET
// requests, because they can open WebSockets.
func (d *keyGuard) isSameOrigin(r *http.Request) bool {
	if r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Mode") == "navigate" {
		return true
	}
	checked := *r
	checked.Method = http.MethodPost // Use POST, because the Check method allows every GET request.
	return d.origins.Check(&checked) == nil
}

// hideCookie removes one cookie from a request and leaves the others unchanged.
func hideCookie(r *http.Request, name string) {
	var others []string
	for _, line := range r.Header.Values("Cookie") {
		for part := range strings.SplitSeq(line, ";") {
			if key, _, _ := strings.Cut(strings.TrimSpace(part), "="); key != name && key != "" {
				others = append(others, strings.TrimSpace(part))
			}
		}
	}
	r.Header.Del("Cookie")
	if len(others) > 0 {
		r.Header.Set("Cookie", strings.Join(others, "; "))
	}
}
