package cli

import (
	"context"
	"database/sql"
	"encoding/binary"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	_ "modernc.org/sqlite"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
)

const (
	publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ann\r\n"
	password  = "größe-secret"
	ann       = "system:serviceaccount:ann:user"
)

// managesWorkloads runs a service and a VM as a tenant with only the edit role and no kubeconfig.
func (s *fixture) managesWorkloads() {
	owner, other := s.addTenant("ann"), s.addTenant("bob")
	s.logIn(owner)
	s.deploysService(owner)
	s.createsVM(owner)
	s.responds(owner, "GET /v1/jobs?namespace=ann", "", http.StatusOK, `"items":[]`)
	s.requireOutput("default", "queues")
	s.requireOutput("default", "top")
	s.requireOutput("now", "whatif", "2", "--cpus", "1")
	s.requireOutput("{", "usage", "-o", "json")
	s.fails("edit does not include nodes", "kubectl create clusterrole nodes-view", "nodes")
	s.allowNodes("ann")
	s.requireOutput("ready", "nodes")
	nodes, err := s.Client().CoreV1().Nodes().List(s.ctx, metav1.ListOptions{})
	s.must(err)
	s.requireOutput("NUMA zones", "nodes", nodes.Items[0].Name)

	s.logIn(other)
	s.requireOutput(`"items": []`, "service", "list", "-o", "json")
	s.requireOutput(`"items": []`, "vm", "list", "-o", "json")
	s.fails("the namespace is another tenant's", "forbidden", "vm", "list", "-n", "ann")
	for _, request := range []string{
		"GET /v1/services/ann.shop", "GET /v1/services/ann.shop/versions", "POST /v1/services/ann.shop:rollback", "DELETE /v1/services/ann.shop",
		"GET /v1/vms/ann.t1", "POST /v1/vms/ann.t1:stop", "POST /v1/vms/ann.t1:reboot", "DELETE /v1/vms/ann.t1",
	} {
		s.responds(other, request, "", http.StatusNotFound, "does not exist, or you do not have permission to see it")
	}
	s.responds(other, "GET /v1/services?namespace=ann", "", http.StatusForbidden, "")
	s.responds(other, "GET /v1/vms?namespace=ann", "", http.StatusForbidden, "")
	s.responds(other, "POST /v1/vms", `{"namespace": "ann", "name": "t2"}`, http.StatusForbidden, "")

	s.logIn(owner)
	s.deletesServicesThatShareASecret()
	s.requireOutput("t2", "vm", "create", "t2", "--image", "machine:1", "--ssh-keys-secret", "t1-ssh-keys")
	s.requireOutput("Secret t1-ssh-keys, were kept: LightVM t2 also uses them\nits disk, PersistentVolumeClaim t1-disk, was deleted\nlight VM t1 is gone",
		"vm", "delete", "t1", "--disk", "--wait")
	s.requireOutput("light VM t2 is gone", "vm", "delete", "t2", "--disk", "--wait")
	s.responds(owner, "GET /v1/services", "", http.StatusOK, `"items":[]`)
	s.responds(owner, "GET /v1/vms", "", http.StatusOK, `"items":[]`)
	s.audited("create-service ann.shop", "change-service ann.shop", "rollback-service ann.shop", "delete-service ann.shop",
		"create-vm ann.t1", "stop-vm ann.t1", "start-vm ann.t1", "resize-vm ann.t1", "delete-vm ann.t1")
	s.signsOut()
}

func (s *fixture) deploysService(token string) {
	deploy := func(flags ...string) []string { return append([]string{"service", "deploy", "shop"}, flags...) }
	secret := "PASSWORD=" + s.utf16File(password+"\r\n")
	s.fails("a size needs a unit", "only 4 bytes", deploy("--image", "shop:1", "--memory", "4")...)
	s.requireOutput("service shop serves version 1", deploy("--image", "shop:1", "--port", "8080", "--memory", "512m", "--secret", secret,
		"--env-file", s.utf16File("LEVEL=info\r\nMODE=fast\r\n"), "--env", "LEVEL=debug", "--wait", "--timeout", "1d")...)
	secrets, err := s.Client().CoreV1().Secrets("ann").List(s.ctx, metav1.ListOptions{LabelSelector: v1alpha1.MicroserviceLabel})
	s.must(err)
	if len(secrets.Items) != 1 || string(secrets.Items[0].Data["value"]) != password || len(secrets.Items[0].OwnerReferences) != 1 {
		s.Fatalf("Secrets: %+v", secrets.Items)
	}
	for _, want := range []string{"memory: 512Mi", "value: debug", "value: fast", "muster.sh/submitted-by: " + ann} {
		s.requireOutput(want, "service", "list", "-o", "yaml")
	}
	s.requireOutput("image: shop:9", deploy("--image", "shop:9", "--secret", secret, "--dry-run")...)
	s.requireOutput("serves version 1", deploy("--replicas", "2", "--secret", secret, "--wait")...)
	s.requireOutput("2/2", "service", "list")
	s.requireOutput("serves", "service", "deploy", "queued", "--image", "shop:1", "--queue", "default", "--replicas", "2", "--wait")
	s.requireOutput("Running", "explain", "service/queued")
	s.requireOutput("deleted", "service", "delete", "queued")
	s.requireOutput("serves version 2", deploy("--image", "shop:2", "--wait")...)
	s.requireOutput("is rolling back to version 1, shop:1", "service", "rollback", "shop", "--wait")
	s.requireOutput("shop:1 (serving)", "service", "status", "shop")
	s.fails("a service has its own roles", "pod-", "service", "logs", "shop", "--role", "driver")
	s.fails("there is no canary", "no canary rollout", "service", "promote", "shop")
	s.fails("there is no canary", "no canary rollout", "service", "abort", "shop")
	s.fails("there is no canary", "no canary rollout", "service", "promote", "shop", "--step")
	s.fails("there is no canary", "no canary rollout", "service", "retry", "shop")
	s.requireOutput("RolledBack", "service", "status", "shop")
	for _, want := range []string{`"state":"Running"`, `"user":"` + ann, `"memory":"1Gi"`, `"podStatuses":[{`} {
		s.responds(token, "GET /v1/services/ann.shop", "", http.StatusOK, want)
	}
	s.responds(token, "GET /v1/kubernetes/api/v1/namespaces/ann/secrets", "", http.StatusForbidden, "")
	s.responds(token, "PATCH /v1/services/ann.shop", `{"memory": "512m"}`, http.StatusOK, "was taken as 512Mi")
	s.responds(token, "POST /v1/services", `{"name": "shop", "image": "a"}`, http.StatusConflict, "already exists")
	s.responds(token, "POST /v1/services", `{"name": "big", "files": {"/a": "`+strings.Repeat("a", 1<<20)+`"}}`, http.StatusRequestEntityTooLarge, "")
}

func (s *fixture) deletesServicesThatShareASecret() {
	secrets := s.Client().CoreV1().Secrets("ann")
	own, err := secrets.List(s.ctx, metav1.ListOptions{LabelSelector: v1alpha1.MicroserviceLabel})
	s.must(err)
	name := own.Items[0].Name
	s.requireOutput("cart", "service", "deploy", "cart", "--image", "cart:1", "--env-secret", "PASSWORD="+name+"/value")
	s.requireOutput("service shop deleted", "service", "delete", "shop")
	shared, err := secrets.Get(s.ctx, name, metav1.GetOptions{})
	s.must(err)
	if !slices.ContainsFunc(shared.OwnerReferences, func(r metav1.OwnerReference) bool { return r.Name == "cart" }) {
		s.Errorf("the owners of Secret %s lack cart: %v", name, shared.OwnerReferences)
	}
	s.requireOutput("service cart deleted", "service", "delete", "cart")
}

func (s *fixture) createsVM(token string) {
	_, err := s.Client().CoreV1().PersistentVolumes().Create(s.ctx, &corev1.PersistentVolume{ // The cluster has no provisioner.
		ObjectMeta: metav1.ObjectMeta{Name: "t1-disk"},
		Spec: corev1.PersistentVolumeSpec{
			Capacity:               corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("10Gi")},
			AccessModes:            []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: s.TempDir()}},
		},
	}, metav1.CreateOptions{})
	s.must(err)
	s.fails("the key is truncated", "--ssh-key", "vm", "create", "t1", "--ssh-key", s.utf16File(publicKey[:40]))
	s.responds(token, "POST /v1/vms", `{"name": "t1", "sshKeys": ["hello"]}`, http.StatusBadRequest, "sshKeys[0]")
	s.requireOutput("light VM t1 is running", "vm", "create", "t1", "--image", "machine:1", "--memory", "1g",
		"--ssh-key", s.utf16File(publicKey), "--first-start", s.utf16File("echo Größe\r\n"), "--wait")
	s.requireOutput(`"firstStart": "echo Größe\n"`, "vm", "list", "-o", "json")
	s.requireOutput("t1  Running", "vm", "list")
	for _, args := range [][]string{{"ssh", "t1"}, {"save", "t1", "image:2"}} {
		s.fails("muster-api does not proxy the command", "needs a kubeconfig", append([]string{"vm"}, args...)...)
	}
	s.requireOutput("light VM t1 is stopped", "vm", "stop", "t1", "--wait")
	s.fails("the VM is stopped", "is not running", "vm", "reboot", "t1")
	s.requireOutput("light VM t1 is resized", "vm", "resize", "t1", "--cpu", "2", "--memory", "2g", "--wait")
	s.requireOutput("light VM t1 is running", "vm", "start", "t1", "--wait")
	for _, want := range []string{`"state":"Running"`, `"user":"` + ann, `"requests":{"cpu":"2","memory":"2Gi"}`} {
		s.responds(token, "GET /v1/vms", "", http.StatusOK, want)
	}
}

func (s *fixture) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// addTenant creates a namespace and a service account with the edit role there, and returns its token.
func (s *fixture) addTenant(namespace string) string {
	core, create := s.Client().CoreV1(), metav1.CreateOptions{}
	_, err := core.Namespaces().Create(s.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}, create)
	s.must(err)
	_, err = core.ServiceAccounts(namespace).Create(s.ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "user"}}, create)
	s.must(err)
	_, err = s.Client().RbacV1().RoleBindings(namespace).Create(s.ctx, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "user"}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "edit"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: "user"}},
	}, create)
	s.must(err)
	token, err := core.ServiceAccounts(namespace).CreateToken(s.ctx, "user", &authenticationv1.TokenRequest{}, create)
	s.must(err)
	return token.Status.Token
}

// allowNodes grants a tenant the role that "muster nodes" suggests, and waits until the API server applies it.
func (s *fixture) allowNodes(namespace string) {
	rbac, name := s.Client().RbacV1(), metav1.ObjectMeta{Name: "nodes-view"}
	_, err := rbac.ClusterRoles().Create(s.ctx, &rbacv1.ClusterRole{ObjectMeta: name, Rules: []rbacv1.PolicyRule{
		{Verbs: []string{"get", "list"}, APIGroups: []string{"", "topology.node.k8s.io"}, Resources: []string{"nodes", "noderesourcetopologies"}},
	}}, metav1.CreateOptions{})
	s.must(err)
	_, err = rbac.ClusterRoleBindings().Create(s.ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: name, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: name.Name},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: "user"}},
	}, metav1.CreateOptions{})
	s.must(err)
	s.must(wait.PollUntilContextCancel(s.ctx, 10*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		review, err := s.Client().AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
			Spec: authorizationv1.SubjectAccessReviewSpec{
				User: "system:serviceaccount:" + namespace + ":user", ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "list", Resource: "nodes"},
			},
		}, metav1.CreateOptions{})
		return err == nil && review.Status.Allowed, err
	}))
}

func (s *fixture) logIn(token string) {
	s.Helper()
	s.signedIn, s.in = true, token
	s.requireOutput("signed in", "login", s.APIURL(), "--token-stdin")
}

// utf16File writes a file as Windows PowerShell does, and returns its path.
func (s *fixture) utf16File(text string) string {
	data, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\uFEFF"+text)))
	s.must(err)
	path := filepath.Join(s.TempDir(), "file")
	s.must(os.WriteFile(path, data, 0o600))
	return path
}

// responds sends a request such as "GET /v1/vms" and checks the response, which must never contain the password.
func (s *fixture) responds(token, request, body string, status int, want string) {
	s.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(s.ctx, method, s.APIURL()+path, strings.NewReader(body))
	s.must(err)
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	s.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	s.must(err)
	if response.StatusCode != status || !strings.Contains(string(text), want) || strings.Contains(string(text), password) {
		s.Errorf("%s: %s %s; want %d with %q", request, response.Status, text, status, want)
	}
}

// audited checks that the audit log has successful changes by ann, each given as an operation and an ID.
func (s *fixture) audited(changes ...string) {
	s.Helper()
	db, err := sql.Open("sqlite", "file:"+filepath.Join(s.Dir(), localcluster.APIComponent, "history.db")+"?mode=ro")
	s.must(err)
	defer db.Close()
	const query = "SELECT count(*) FROM changes WHERE caller = ? AND operation = ? AND object = ? AND status < 300"
	for _, change := range changes {
		operation, id, _ := strings.Cut(change, " ")
		rows := 0
		s.must(db.QueryRowContext(s.ctx, query, ann, operation, id).Scan(&rows))
		if rows == 0 {
			s.Errorf("the audit log lacks %s", change)
		}
	}
}
