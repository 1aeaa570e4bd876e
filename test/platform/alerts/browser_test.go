package alerts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// team is a namespace with a user for each of the roles edit and view.
const team = `
{apiVersion: v1, kind: Namespace, metadata: {name: team}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: team, name: editor}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: team, name: viewer}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: team, name: editor}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, namespace: team, name: editor}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: team, name: viewer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, namespace: team, name: viewer}]
`

func TestChartsAndAlertRulesInABrowser(t *testing.T) {
	slowtest.Skip(t)
	r := &rig{T: t, ctx: testcluster.Within(t, 20*time.Minute)}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Path == "/broken" {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, `{"errcode": 0}`)
	}))
	t.Cleanup(receiver.Close)
	endpoint := func(name string) *config.AlertEndpoint {
		return &config.AlertEndpoint{URLFile: writeFile(t, t.TempDir(), name, receiver.URL+"/"+name)}
	}
	r.Cluster = testcluster.StartReal(r.ctx, t, testcluster.RealSpec{
		Nodes: 1, Operators: true, API: true, Manifest: []byte(team),
		Metrics: &localcluster.MetricsSpec{Alerts: config.Alerts{Channels: []config.AlertChannel{
			{Name: "chat", Default: true, WeCom: endpoint("chat")}, {Name: "broken", Webhook: endpoint("broken")},
		}}},
	})
	image, err := localcluster.ShellImage(r.ctx)
	r.must(err)
	r.must(r.LoadImage(r.ctx, image))
	token := func(account string) string {
		accounts := r.Client().CoreV1().ServiceAccounts("team")
		issued, err := accounts.CreateToken(r.ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
		r.must(err)
		return issued.Status.Token
	}
	testcluster.Browse(r.ctx, t, "metrics.spec.ts", r.APIURL(), token("editor"), "MUSTER_TOKEN_VIEWER="+token("viewer"))
}
