package api

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

type podType = corev1.Pod

// tenantIndependent lists the operations that return the same data to all callers, and no tenant's data.
var tenantIndependent = map[string]bool{
	"list-queues": true, "list-templates": true, "get-me": true, "build-script": true,
	"fetch-artifact":         true, // Pods have no token for this request. The signed URL grants access to the file.
	"livy-version":           true,
	"create-registry-login":  true,
	"record-image-audit":     true, // No tenant may call this operation, which the tests of the package images check.
	"list-notebook-profiles": true, "kernels-version": true, "list-kernelspecs": true, "get-kernelspec": true,
}

// lists are the operations that list everything that the caller may see, in all namespaces.
var lists = map[string]string{
	"list-jobs": "/v1/jobs", "count-jobs": "/v1/job-counts", "list-nodes": "/v1/nodes", "get-load": "/v1/load", "livy-list-batches": "/livy/batches", "livy-list-sessions": "/livy/sessions",
	"list-kernels": "/gateway/api/kernels", "list-kernel-sessions": "/gateway/api/sessions", "list-namespaces": "/v1/namespaces",
	"list-windows": "/v1/windows",
}

// createBodies has the request bodies that create objects other than jobs, by path. The objects fit on no node, so the
// test never deletes an object while it is starting.
var createBodies = map[string]string{
	"/livy/batches":      `{"file": "local:///a.py", "driverMemory": "100g", "conf": {"spark.kubernetes.container.image": "spark:4.0.4", "spark.kubernetes.namespace": "a"}}`,
	"/v1/spark-sessions": `{"namespace": "a", "serverMemory": "100g", "conf": {"spark.kubernetes.container.image": "spark:4.0.4"}}`,
	"/livy/sessions":     `{"driverMemory": "100g", "conf": {"spark.kubernetes.container.image": "spark:4.0.4", "spark.kubernetes.namespace": "a"}}`,
	"/v1/notebooks":      `{"name": "NAME", "profile": "small", "memory": "100Gi"}`,
	"/v1/services":       `{"namespace": "a", "name": "NAME", "image": "shop", "ports": ["8080"], "memory": "100Gi"}`,
	"/v1/alerts":         `{"namespace": "a", "name": "NAME", "metric": "jobFailed"}`,
	"/v1/vms":            `{"namespace": "a", "name": "NAME", "image": "machine", "memory": "100Gi"}`,
}

// bodies has the request bodies of the operations that need one.
var bodies = map[string]string{
	"change-job": `{"queue": "default"}`, "reshape-job": `{"count": 1, "request": {"cpu": "1"}}`, "change-notebook": `{"memory": "90Gi"}`,
	"change-kernel-session": `{"name": "x"}`, "livy-run-statement": `{"code": "1"}`,
	"change-alert": `{"description": "x"}`, "silence-alert": `{"for": "1h"}`,
	"change-service": `{"replicas": 2}`, "resize-vm": `{"memory": "90Gi"}`,
}

// crossTenantRequests builds a request for tenant a's data, for each operation that takes no job ID.
var crossTenantRequests = map[string]func(*testing.T) request{
	"submit-job": func(t *testing.T) request { return request{path: "/v1/jobs?namespace=a", body: example(t, "intruder")} },
	"list-jobs":  func(*testing.T) request { return request{path: "/v1/jobs?namespace=a&gone=true"} },
	"get-usage":  func(*testing.T) request { return request{path: "/v1/usage?namespace=a"} },
	"preview-alert": func(*testing.T) request {
		return request{path: "/v1/alerts:preview", body: `{"namespace": "a", "metric": "jobFailed"}`}
	},
	"read-objects": func(*testing.T) request { return request{path: "/v1/kubernetes/apis/batch/v1/namespaces/a/jobs"} },

	"submit-script": func(*testing.T) request {
		return request{path: "/v1/scripts?namespace=a&dryRun=All", body: `{"image": "x", "command": ["true"]}`}
	},
	"exec-websocket":        func(*testing.T) request { return sessionAt("exec?command=true&stdout=true") },
	"portforward-websocket": func(*testing.T) request { return sessionAt("portforward") },

	"get-permissions": func(*testing.T) request { return request{path: "/v1/permissions?namespace=a"} },

	"list-images":      func(*testing.T) request { return request{path: "/v1/images?namespace=a"} },
	"delete-image":     func(*testing.T) request { return request{path: "/v1/images?namespace=a&image=x:1"} },
	"list-image-audit": func(*testing.T) request { return request{path: "/v1/images/audit?namespace=a"} },

	"upload-artifact":     func(*testing.T) request { return request{path: "/v1/artifacts/x?namespace=a", body: "x"} },
	"list-artifacts":      func(*testing.T) request { return request{path: "/v1/artifacts?namespace=a"} },
	"delete-artifact":     func(*testing.T) request { return request{path: "/v1/artifacts/x?namespace=a"} },
	"livy-create-batch":   func(*testing.T) request { return request{path: "/livy/batches", body: createBodies["/livy/batches"]} },
	"livy-create-session": func(*testing.T) request { return request{path: "/livy/sessions", body: createBodies["/livy/sessions"]} },
	"create-spark-session": func(*testing.T) request {
		return request{path: "/v1/spark-sessions", body: createBodies["/v1/spark-sessions"]}
	},
	"list-notebooks": func(*testing.T) request { return request{path: "/v1/notebooks?namespace=a"} },
	"create-notebook": func(*testing.T) request {
		return request{path: "/v1/notebooks", body: `{"namespace": "a", "name": "intruder", "profile": "small"}`}
	},
	"start-kernel": func(*testing.T) request { return request{path: "/gateway/api/kernels", body: kernelOfA} },
	"start-kernel-session": func(*testing.T) request {
		return request{path: "/gateway/api/sessions", body: `{"path": "x.ipynb", "kernel": ` + kernelOfA + `}`}
	},
	"list-spark-sessions": func(*testing.T) request { return request{path: "/v1/spark-sessions?namespace=a"} },
	"list-services":       func(*testing.T) request { return request{path: "/v1/services?namespace=a"} },
	"list-vms":            func(*testing.T) request { return request{path: "/v1/vms?namespace=a"} },
	"create-service":      func(*testing.T) request { return intruderAt("/v1/services") },
	"list-alerts":         func(*testing.T) request { return request{path: "/v1/alerts?namespace=a"} },
	"create-alert":        func(*testing.T) request { return intruderAt("/v1/alerts") },
	"create-vm":           func(*testing.T) request { return intruderAt("/v1/vms") },
	"submit-notebook":     func(*testing.T) request { return manifestAt("notebooks", "muster.sh/v1alpha1", "Notebook") },
	"submit-service":      func(*testing.T) request { return manifestAt("services", "muster.sh/v1alpha1", "Microservice") },
	"submit-vm":           func(*testing.T) request { return manifestAt("vms", "muster.sh/v1alpha1", "LightVM") },
	"submit-sparkconnect": func(*testing.T) request {
		return manifestAt("sparkconnects", "sparkoperator.k8s.io/v1alpha1", "SparkConnect")
	},
}

func sessionAt(subresource string) request {
	return request{
		path: "/v1/kubernetes/api/v1/namespaces/a/pods/shell/" + subresource, header: map[string]string{"Connection": "Upgrade", "Upgrade": "websocket"},
	}
}

func intruderAt(path string) request {
	return request{path: path, body: strings.Replace(createBodies[path], "NAME", "intruder", 1)}
}

func manifestAt(collection, version, kind string) request {
	return request{
		path: "/v1/" + collection + ":submit?namespace=a&dryRun=All",
		body: `{"apiVersion": "` + version + `", "kind": "` + kind + `", "metadata": {"name": "intruder"}, "spec": {"image": "x"}}`,
	}
}

const kernelOfA = `{"env": {"KERNEL_NAMESPACE": "a", "KERNEL_IMAGE": "python"}}`

// separates tries every operation of the OpenAPI description on another tenant's job. It fails for a new operation that
// the test cannot build a request for.
func (s *fixture) separates(t *testing.T) {
	spec := read[struct {
		Paths map[string]map[string]struct{ OperationID string }
	}](t, s.send(request{path: "/openapi.json"}), http.StatusOK)
	s.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: image-audit, namespace: a},
		rules: [{apiGroups: [registry.muster.sh], resources: [auditevents], verbs: [list]}]}`)
	s.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: image-audit, namespace: a},
		roleRef: {kind: Role, name: image-audit}, subjects: [{kind: ServiceAccount, namespace: a, name: user}]}`)
	s.apply(t, `{apiVersion: v1, kind: Pod, metadata: {name: shell, namespace: a, labels: {batch.kubernetes.io/job-name: shell}},
		spec: {schedulerName: none, containers: [{name: main, image: x}]}}`)
	defer func() { _ = s.Client().CoreV1().Pods("a").Delete(s.ctx, "shell", metav1.DeleteOptions{}) }() // No later test reads it.
	tried := 0
	for path, methods := range spec.Paths {
		for method, operation := range methods {
			id := operation.OperationID
			if tenantIndependent[id] || lists[id] != "" {
				continue
			}
			tried++
			t.Run(id, func(t *testing.T) { s.tries(t, id, strings.ToUpper(method), path) })
		}
	}
	if tried < 10 {
		t.Errorf("tested only %d operations of the OpenAPI description", tried)
	}
	for id, path := range lists {
		if list := s.send(request{by: "b", path: path}); list.status != http.StatusOK || strings.Contains(list.body, `"namespace":"a"`) || strings.HasPrefix(path, "/livy") && !strings.Contains(list.body, `"total":0`) {
			t.Errorf("%s shows tenant a's data to tenant b: %s", id, list.body)
		}
	}
	if anonymous := s.send(request{by: "nobody", path: "/v1/jobs"}); anonymous.status != http.StatusUnauthorized || anonymous.header.Get("WWW-Authenticate") == "" {
		t.Errorf("a request without a token: got status %d: %s", anonymous.status, anonymous.body)
	}
}

func (s *fixture) tries(t *testing.T, id, method, path string) {
	created := s.send(request{by: "a", method: post, path: "/v1/jobs", body: strings.Replace(example(t, "x"), `"metadata": {"name": "x"},`, "", 1)}).job(t, http.StatusCreated)
	defer s.send(request{by: "a", method: http.MethodDelete, path: "/v1/jobs/" + created.ID}) // Dozens of jobs would fill the cluster.
	r := request{path: strings.Replace(path, "{id}", created.ID, 1), body: bodies[id]}
	for at, body := range createBodies {
		if strings.HasPrefix(path, at+"/{id}") {
			made := read[struct{ ID json.RawMessage }](t, s.send(request{by: "a", method: post, path: at, body: strings.Replace(body, "NAME", strings.Replace(created.Name, "job-", "lab-", 1), 1)}), http.StatusCreated)
			r.path = strings.NewReplacer("{id}", strings.Trim(string(made.ID), `"`), "{statement}", "0").Replace(path)
		}
	}
	if aim := crossTenantRequests[id]; aim != nil {
		r = aim(t)
	} else if r.path == path || strings.Contains(r.path, "{") {
		t.Fatalf("no cross-tenant request for %s %s; add one to crossTenantRequests", method, path)
	}
	r.method = method
	jobs := s.Client().BatchV1().Jobs("a")
	before, err := jobs.List(s.ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r.by = range []string{"b", outside} {
		if refused := s.send(r); refused.status != http.StatusForbidden && refused.status != http.StatusNotFound || strings.Contains(refused.body, created.Name) {
			t.Errorf("request as %s: got status %d: %s", r.by, refused.status, refused.body)
		}
	}
	after, err := jobs.List(s.ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if len(after.Items) != len(before.Items) {
		t.Errorf("tenant a has %d jobs, want %d", len(after.Items), len(before.Items))
	}
	for i := range after.Items {
		if job := &after.Items[i]; job.Name == created.Name && job.Generation != 1 {
			t.Errorf("the job has been changed: %+v", job)
		}
	}
	// The owner must be allowed to send the same request. Otherwise the test would prove nothing.
	r.by = "a"
	response := s.open(t.Context(), r)
	defer response.Body.Close()
	start := make([]byte, 200)
	n, _ := response.Body.Read(start) // A stream does not end.
	if response.StatusCode == http.StatusForbidden || response.StatusCode == http.StatusUnauthorized || strings.Contains(string(start[:n]), "does not exist, or you do not have permission") {
		t.Errorf("request as the owner: got status %s: %s", response.Status, start[:n])
	}
}
