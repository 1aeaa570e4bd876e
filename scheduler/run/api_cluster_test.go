package run

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	v1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	config "muster.sh/muster/api/config/v1alpha1"
	explainv1 "muster.sh/muster/api/explain/v1"
	visibility "muster.sh/muster/api/visibility/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/test/testcluster"
)

// token returns a token for a service account, and creates the account if needed.
func (s *stage) token(account string) string {
	s.t.Helper()
	accounts := s.client.CoreV1().ServiceAccounts("default")
	if _, err := accounts.Get(s.ctx, account, metav1.GetOptions{}); err != nil {
		if _, err := accounts.Create(s.ctx, &v1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: account}}, metav1.CreateOptions{}); err != nil {
			s.t.Fatal(err)
		}
	}
	resp, err := accounts.CreateToken(s.ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		s.t.Fatal(err)
	}
	return resp.Status.Token
}

// ask requests a path from a scheduler with the given token, and decodes the response.
func (s *stage) ask(base, token, path string, into any) (status int) {
	s.t.Helper()
	return s.send(http.MethodGet, base, token, path, "", into)
}

func (s *stage) send(method, base, token, path, body string, into any) (status int) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.ctx, method, strings.TrimSuffix(base, "/gangs")+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	maps.Copy(r.Header, s.headers)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}, Timeout: patienceOfTests}
	defer client.CloseIdleConnections()
	resp, err := client.Do(r)
	if err != nil {
		s.t.Log(err)
		return 0
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
		s.t.Logf("%s: %d %v", path, resp.StatusCode, err)
	}
	return resp.StatusCode
}

func TestTenantsAskWhyTheyWait(t *testing.T) {
	s := newStage(t, 2, "cpu=4,memory=16Gi")
	elect := func(c *config.SchedulerConfiguration) {
		on := true
		c.LeaderElection.LeaderElect = &on
		c.LeaderElection.RetryPeriod.Duration = 500 * time.Millisecond
	}
	examples := testcluster.Examples(t, "../../docs/reference/scheduler-api.md", "ClusterRole", "ClusterRoleBinding", "ServiceAccount", "RoleBinding")
	if err := s.Apply(s.ctx, examples...); err != nil {
		t.Fatal(err)
	}
	s.schedule(elect)
	leader := s.gangs
	s.podGroup("small", 1)
	s.pod("small-0", "small", "1")
	s.awaitBound("small-0")
	s.podGroup("big", 4)
	for i := range 4 {
		s.pod(fmt.Sprint("big-", i), "big", "2")
	}

	analyst, stranger := s.token("analyst"), s.token("stranger")
	var list explainv1.GangList
	s.await("the tenant gets the list", func() bool {
		list = explainv1.GangList{}
		return s.ask(leader, analyst, "/v1/gangs?verdict=NoRoom", &list) == http.StatusOK && len(list.Items) == 1
	})
	if g := list.Items[0]; g.Name != "big" || g.Place != 1 || g.Verdict.Nodes != 2 || g.Verdict.Since.IsZero() || list.Others.Gangs != 0 {
		t.Errorf("the tenant got %+v", list)
	}
	var one explainv1.Gang
	if status := s.ask(leader, analyst, "/v1/gangs/default/small", &one); status != http.StatusOK || len(one.Slots) != 1 || one.Slots[0].Pod != "small-0" {
		t.Errorf("%d %+v", status, one)
	}
	list = explainv1.GangList{}
	if status := s.ask(leader, stranger, "/v1/gangs", &list); status != http.StatusOK || len(list.Items) != 0 || list.Others.Gangs != 2 {
		t.Errorf("a stranger got %d %+v", status, list)
	}
	var problem explainv1.Problem
	if status := s.ask(leader, stranger, "/v1/gangs/default/small", &problem); status != http.StatusForbidden || problem.Status != status {
		t.Errorf("a stranger got %d %+v", status, problem)
	}
	var queues explainv1.QueueList
	if status := s.ask(leader, stranger, "/v1/queues", &queues); status != http.StatusOK || len(queues.Items) != 1 || queues.Items[0].Used["cpu"] != "1" {
		t.Errorf("a stranger got %d %+v", status, queues)
	}
	const question = `{"namespace":"default","priority":1,"members":[{"count":3,"template":{"spec":{"containers":[{"name":"c","resources":{"limits":{"cpu":"2"}}}]}}}]}`
	var prediction explainv1.Prediction
	if status := s.send(http.MethodPost, leader, analyst, "/v1/whatif", question, &prediction); status != http.StatusOK || !prediction.Starts || len(prediction.Placings) != 2 {
		t.Errorf("the tenant's what-if returned %d %+v", status, prediction)
	}
	if status := s.send(http.MethodPost, leader, stranger, "/v1/whatif", question, &problem); status != http.StatusForbidden {
		t.Errorf("a stranger's what-if returned %d %+v", status, problem)
	}
	// Requests without a token are rejected.
	if status := s.ask(leader, "", "/v1/queues", &struct{}{}); status != http.StatusForbidden {
		t.Errorf("an anonymous caller got %d", status)
	}
	s.checkProfilesNeedPermission(leader, analyst)

	s.schedule(elect)
	follower := s.gangs
	lease, err := s.client.CoordinationV1().Leases("kube-system").Get(s.ctx, "muster-scheduler", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	s.await("a follower names the leader", func() bool {
		problem = explainv1.Problem{}
		return s.ask(follower, analyst, "/v1/gangs", &problem) == http.StatusServiceUnavailable && problem.Leader == *lease.Spec.HolderIdentity
	})
	s.askedThroughTheAPIServer(follower, analyst, stranger)
}

// checkProfilesNeedPermission checks that a tenant cannot read a profile, and that the documented role allows it.
func (s *stage) checkProfilesNeedPermission(scheduler, tenant string) {
	s.t.Helper()
	const path = "/debug/pprof/heap"
	if status := s.ask(scheduler, tenant, path, &struct{}{}); status != http.StatusForbidden {
		s.t.Errorf("a tenant's request for a profile returned %d", status)
	}
	profiler := s.token("profiler")
	s.await("the profiler gets a profile", func() bool { return s.ask(scheduler, profiler, path, &struct{}{}) == http.StatusOK })
}

// askedThroughTheAPIServer queries a follower through the API server, which knows the follower's certificate only from
// the follower itself.
func (s *stage) askedThroughTheAPIServer(follower, analyst, stranger string) {
	s.t.Helper()
	s.publish(follower)
	server := s.RESTConfig().Host
	const gangs = "/apis/visibility.muster.sh/v1alpha1/namespaces/default/gangs"
	var list visibility.GangList
	s.await("the API server reaches the scheduler", func() bool {
		list = visibility.GangList{}
		return s.ask(server, analyst, gangs, &list) == http.StatusOK
	})
	if len(list.Items) != 2 || list.Items[0].Name != "big" || list.Items[0].Status.Verdict.Code != "NoRoom" {
		s.t.Errorf("the tenant got %+v", list)
	}
	var status metav1.Status
	if code := s.ask(server, stranger, gangs, &status); code != http.StatusForbidden || len(status.Details.Causes) == 0 || status.Details.Causes[0].Type != visibility.Cure {
		s.t.Errorf("a stranger got %d %+v", code, status)
	}
	var queues visibility.QueueList
	if code := s.ask(server, stranger, "/apis/visibility.muster.sh/v1alpha1/queues", &queues); code != http.StatusOK || len(queues.Items) != 1 {
		s.t.Errorf("a stranger got %d %+v", code, queues)
	}
	if code := s.ask(server, "", gangs, &status); code != http.StatusForbidden {
		s.t.Errorf("an anonymous caller got %d", code)
	}
	// Identity headers are trusted only from the API server.
	s.headers = http.Header{"X-Remote-User": {"admin"}, "X-Remote-Group": {"system:masters"}, "Muster-Passed-On": {"true"}}
	defer func() { s.headers = nil }()
	for _, token := range []string{"", stranger} {
		// Without a token, the request looks like one of the API server before the replica has loaded its CA.
		if code := s.ask(follower, token, gangs, &status); code != http.StatusServiceUnavailable && (token == "" || code != http.StatusForbidden) {
			s.t.Errorf("the caller got %d", code)
		}
		if code := s.ask(follower, token, "/metrics/none", &status); code == http.StatusNotFound {
			s.t.Error("the caller is treated as an administrator")
		}
	}
}

// publish registers a scheduler as an aggregated API, as the chart does.
func (s *stage) publish(scheduler string) {
	s.t.Helper()
	at, err := url.Parse(scheduler)
	if err != nil {
		s.t.Fatal(err)
	}
	port, err := strconv.ParseInt(at.Port(), 10, 32)
	if err != nil {
		s.t.Fatal(err)
	}
	everybody := metav1.ObjectMeta{Name: "visibility"}
	if _, err := s.client.RbacV1().ClusterRoles().Create(s.ctx, &rbacv1.ClusterRole{ObjectMeta: everybody, Rules: chart.Rules("visibility")}, metav1.CreateOptions{}); err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.client.RbacV1().ClusterRoleBindings().Create(s.ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: everybody, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: everybody.Name},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: "system:authenticated"}},
	}, metav1.CreateOptions{}); err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.client.CoreV1().Services("kube-system").Create(s.ctx, &v1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: "muster-scheduler"}, Spec: v1.ServiceSpec{Type: v1.ServiceTypeExternalName, ExternalName: at.Hostname()},
	}, metav1.CreateOptions{}); err != nil {
		s.t.Fatal(err)
	}
	services := s.dynamic.Resource(schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"})
	if _, err := services.Create(s.ctx, &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": map[string]any{"name": visibility.APIService},
		"spec": map[string]any{
			"group": visibility.GroupVersion.Group, "version": visibility.GroupVersion.Version, "groupPriorityMinimum": int64(100), "versionPriority": int64(100),
			"service": map[string]any{"namespace": "kube-system", "name": "muster-scheduler", "port": port},
		},
	}}, metav1.CreateOptions{}); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { // the next test's scheduler has another address
		if err := services.Delete(context.WithoutCancel(s.ctx), visibility.APIService, metav1.DeleteOptions{}); err != nil {
			s.t.Error(err)
		}
	})
}
