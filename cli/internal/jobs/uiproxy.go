package jobs

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
)

// serveUI proxies a job's web UI from Muster's server to a port of 127.0.0.1 until the context ends. The proxy adds the
// user's token, so the browser does not need it.
func serveUI(ctx context.Context, s *apiclient.Server, out io.Writer, j *workload.Job, port uint16) error {
	uiPath := apiclient.WorkloadOf(&j.Job).UI()
	if err := checkUI(ctx, s, uiPath+"/jobs/"); err != nil {
		return err
	}
	to, err := url.Parse(s.Server)
	if err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}
	proxy := &httputil.ReverseProxy{
		Transport: s.HTTP.Transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(to)
			r.Out.Header.Del("Authorization")
			r.Out.Header.Del("Cookie")
		},
		ModifyResponse: func(resp *http.Response) error {
			// Muster's server sets a sandbox policy to isolate the job's UI from the web console. The local proxy
			// serves only the job's UI, so the sandbox is unnecessary here.
			policies := resp.Header["Content-Security-Policy"]
			resp.Header["Content-Security-Policy"] = slices.DeleteFunc(policies, func(p string) bool { return strings.HasPrefix(p, "sandbox") })
			return nil
		},
	}
	localServer := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Host != listener.Addr().String(): // This prevents DNS rebinding.
			http.Error(w, "open http://"+listener.Addr().String(), http.StatusForbidden)
		case r.Method != http.MethodGet || !strings.HasPrefix(r.URL.Path, uiPath+"/"):
			http.Redirect(w, r, uiPath+"/", http.StatusFound)
		default:
			proxy.ServeHTTP(w, r)
		}
	})}
	defer context.AfterFunc(ctx, func() { _ = localServer.Close() })()
	fmt.Fprintf(out, "%s is at http://%s until this command ends\n", j.Name(), listener.Addr())
	if err := localServer.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

// checkUI requests a job's web UI at a path on Muster's server, and returns the server's error if the UI is
// unavailable.
func checkUI(ctx context.Context, s *apiclient.Server, path string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Server+path, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := s.HTTP.Do(request)
	if err != nil {
		return err
	}
	if resp.StatusCode >= http.StatusBadRequest {
		return apiclient.ReadError(resp)
	}
	return resp.Body.Close()
}
