package contender

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/pki"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

var (
	//go:embed kueue-config.yaml
	kueueConfig string
	//go:embed kueue.yaml
	kueueObjects string
	//go:embed kueue-tenant.yaml
	kueueTenant string
)

// kueue returns Kueue combined with kube-scheduler. Kueue admits whole gangs, and kube-scheduler places the pods.
// Kueue's webhooks are not registered. Instead, Join makes the changes that the webhooks would make, which saves Kueue
// one request per pod.
func kueue() Contender {
	const name = "kueue"
	scheduler := localcluster.DefaultScheduler()
	return Contender{
		Name: name, About: "Kueue v0.17.8 (groups of plain pods, waitForPodsReady without blockAdmission) with kube-scheduler 1.37",
		Tool:       toolchain.Kueue,
		Components: []string{name, scheduler.Name}, Users: []string{name, kubeScheduler}, SchedulerName: corev1.DefaultSchedulerName,
		Setup: func(ctx context.Context, cluster *localcluster.Spec, s scenario.Scenario, dir string) error {
			program, err := kueueProgram(ctx, name, dir)
			if err != nil {
				return err
			}
			cluster.Schedulers = append(cluster.Schedulers, kubeSchedulerFor(s))
			cluster.Programs = append(cluster.Programs, program)
			if err := kueueDefinitions(ctx, cluster, dir); err != nil {
				return err
			}
			return writeManifest(cluster, dir, "kueue.yaml", []byte(kueueQueue(cluster)))
		},
		Tenants: kueueTenants,
		Join: func(p *corev1.Pod, g Gang) {
			const managed = "kueue.x-k8s.io/managed"
			p.Labels["kueue.x-k8s.io/queue-name"] = cmp.Or(g.Queue, "default")
			p.Labels["kueue.x-k8s.io/pod-group-name"] = g.Name
			p.Labels[managed] = "true"
			p.Annotations = map[string]string{
				"kueue.x-k8s.io/pod-group-total-count": strconv.Itoa(g.Size),
				// Any hash value works, as long as all pods of a role have the same value.
				"kueue.x-k8s.io/role-hash": "main",
			}
			p.Finalizers = []string{managed}
			p.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "kueue.x-k8s.io/admission"}}
		},
	}
}

// kueueProgram returns the spec of Kueue's controller. The controller does not start until a webhook certificate exists
// in its certificate directory.
func kueueProgram(ctx context.Context, name, dir string) (localcluster.ProgramSpec, error) {
	certificates := filepath.Join(dir, "kueue-certificates")
	authority, err := pki.Open(certificates, "ca")
	if err == nil {
		err = authority.Ensure(pki.Certificate{File: "tls", User: name, Hosts: []string{"localhost"}})
	}
	if err != nil {
		return localcluster.ProgramSpec{}, fmt.Errorf("create a certificate for Kueue: %w", err)
	}
	paths, err := toolchain.Build(ctx, nil, toolchain.Kueue)
	if err != nil {
		return localcluster.ProgramSpec{}, err
	}
	return localcluster.ProgramSpec{
		Name: name, User: name, Binary: paths.Program(toolchain.Kueue, "kueue"),
		Args:   []string{"--config=$CONFIG", "--kubeconfig=$KUBECONFIG"},
		Config: strings.ReplaceAll(kueueConfig, "CERTIFICATES", certificates),
		Ports:  []string{"HEALTH", "WEBHOOK"}, Ready: "http://$HOST:$HEALTH/readyz",
	}, nil
}

// kueueDefinitions adds Kueue's CRDs and RBAC role to the cluster.
func kueueDefinitions(ctx context.Context, cluster *localcluster.Spec, dir string) error {
	source, err := toolchain.ModuleDir(ctx, toolchain.Kueue, "sigs.k8s.io/kueue")
	if err != nil {
		return err
	}
	parts := filepath.Join(source, "config", "components")
	cluster.Manifests = append(cluster.Manifests, filepath.Join(parts, "rbac", "role.yaml"))
	bases := filepath.Join(parts, "crd", "bases")
	files, err := os.ReadDir(bases)
	if err != nil {
		return fmt.Errorf("list Kueue's CRDs: %w", err)
	}
	for _, file := range files {
		manifest, err := os.ReadFile(filepath.Join(bases, file.Name()))
		if err == nil {
			manifest, err = kueueCRD(manifest)
		}
		if err != nil {
			return fmt.Errorf("read Kueue's CRD %s: %w", file.Name(), err)
		}
		if err := writeManifest(cluster, dir, file.Name(), manifest); err != nil {
			return err
		}
	}
	return nil
}

// kueueCRD adds a conversion webhook to a CRD, because Kueue does not start until it has written its CA certificate
// there. Only the storage version is kept, so the API server never calls the webhook.
func kueueCRD(manifest []byte) ([]byte, error) {
	var crd apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(manifest, &crd); err != nil {
		return nil, err
	}
	crd.Spec.Versions = slices.DeleteFunc(crd.Spec.Versions, func(v apiextensionsv1.CustomResourceDefinitionVersion) bool {
		return !v.Storage
	})
	crd.Spec.Conversion = &apiextensionsv1.CustomResourceConversion{
		Strategy: apiextensionsv1.WebhookConverter,
		Webhook: &apiextensionsv1.WebhookConversion{
			ConversionReviewVersions: []string{"v1"},
			ClientConfig: &apiextensionsv1.WebhookClientConfig{
				Service: &apiextensionsv1.ServiceReference{Namespace: "kueue-system", Name: "kueue-webhook-service"},
			},
		},
	}
	return yaml.Marshal(crd)
}

// kueueQueue returns the manifests of a queue whose quota is the whole cluster.
func kueueQueue(cluster *localcluster.Spec) string {
	total := func(name corev1.ResourceName) string {
		one := cluster.SimNodeShape.Resources[name]
		return resource.NewQuantity(int64(cluster.SimNodes)*one.Value(), one.Format).String()
	}
	return os.Expand(kueueObjects, func(name string) string {
		return map[string]string{
			"CPU": total(corev1.ResourceCPU), "MEMORY": total(corev1.ResourceMemory), "NAMESPACE": scenario.Namespace,
			"GPU": scenario.GPU, "GPUS": total(scenario.GPU), // zero if the nodes have no GPUs
		}[name]
	})
}

// kueueTenants returns queues in one cohort, which can borrow from each other.
func kueueTenants(part corev1.ResourceList, names []string) []*unstructured.Unstructured {
	var queues []*unstructured.Unstructured
	for _, name := range names {
		text := os.Expand(kueueTenant, func(variable string) string {
			return map[string]string{
				"NAME": name, "CPU": part.Cpu().String(), "MEMORY": part.Memory().String(), "NAMESPACE": scenario.Namespace,
			}[variable]
		})
		for document := range strings.SplitSeq(text, "---\n") {
			u := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(document), &u.Object); err != nil {
				panic(err) // the embedded template is valid YAML
			}
			queues = append(queues, u)
		}
	}
	return queues
}
