package explain

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"

	"muster.sh/muster/cli/internal/apiclient"
)

func TestAmbiguousNameListsGangsWithStatus(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch name := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]; name {
		case "web":
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"title":"two","status":409,"choices":["replicaset/new","replicaset/old"]}`)
		default:
			fmt.Fprintf(w, `{"verdict":{"summary":"%s waits"}}`, name)
		}
	}))
	defer server.Close()
	flags := genericclioptions.NewConfigFlags(false)
	flags.APIServer, flags.Namespace = &server.URL, new("team")
	cmd := NewCommand(&apiclient.Caller{Flags: flags})
	cmd.SetArgs([]string{"deploy/web", "--scheduler", server.URL})
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	const want = "\n  muster explain replicaset/new -n team  # new waits\n  muster explain replicaset/old -n team  # old waits"
	if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Error(err)
	}
}

// The error names the missing part: the scheduler, the route to it, a permission or the gang.
func TestSchedulerErrorsNameTheCause(t *testing.T) {
	const status = `{"kind":"Status","apiVersion":"v1","status":"Failure","message":"%s","code":%d,"details":{"group":"visibility.muster.sh"%s}}`
	for _, c := range []struct {
		code       int
		resp, want string
	}{
		{http.StatusNotFound, "404 page not found", "APIService v1alpha1.visibility.muster.sh, which serves queries to Muster's scheduler, does not exist"},
		{http.StatusServiceUnavailable, "service unavailable", "can't reach Muster's scheduler"},
		{http.StatusForbidden, fmt.Sprintf(status, "no rule", http.StatusForbidden, ""), "add you to visibility.subjects"},
		{http.StatusForbidden, fmt.Sprintf(status, "not yours", http.StatusForbidden, `,"causes":[{"reason":"Cure"}]`), "not yours"},
		{http.StatusNotFound, fmt.Sprintf(status, "none", http.StatusNotFound, `,"causes":[{"reason":"Cure"}]`), "the scheduler has no gang web"},
		{http.StatusConflict, fmt.Sprintf(status, "two", http.StatusConflict, `,"causes":[{"reason":"Cure"},{"reason":"Choice","message":"pod/a"},{"reason":"Choice","message":"pod/b"}]`),
			"web matches several gangs; select one of them:\n  muster explain pod/a -n team\n  muster explain pod/b -n team"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if strings.HasPrefix(c.resp, "{") {
				w.Header().Set("Content-Type", "application/json")
			}
			w.WriteHeader(c.code)
			fmt.Fprint(w, c.resp)
		}))
		flags := genericclioptions.NewConfigFlags(false)
		flags.APIServer, flags.Namespace = &server.URL, new("team")
		cmd := NewCommand(&apiclient.Caller{Flags: flags})
		cmd.SetArgs([]string{"web"})
		cmd.SilenceErrors, cmd.SilenceUsage = true, true
		if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d %s: %v, want %s", c.code, c.resp, err, c.want)
		}
		server.Close()
	}
}
