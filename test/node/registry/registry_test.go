// Package registry tests the chart's image registry with a real kubelet and containerd.
package registry

import (
	"context"
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/testregistry"
	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/test/testcluster"
)

// The namespaces of the test.
const owner, stranger = "owner", "stranger"

var dryRun = metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}

type fixture struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
}

func TestOnlyPodsOfTheSameNamespaceRunAPushedImage(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 8*time.Minute)
	f := &fixture{t, testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, API: true, ImageRegistry: true, Mirror: true}), ctx}
	f.createNamespace(owner)
	f.createNamespace(stranger)
	token, editor := f.grantEdit(owner, "default")
	image := f.ImageRegistry() + "/" + owner + "/app:v1"
	f.checkPullSecrets(image)
	const original = "original:v1"
	f.loadAndPush(original, image, token)

	if failure := f.run(owner, image); failure != "" {
		t.Fatalf("the owner's pod cannot pull: %s", failure)
	}
	images := registryapi.Client{REST: editor.Discovery().RESTClient()}
	f.await("the image is listed with one pod", func() bool {
		project, err := images.Project(ctx, owner)
		f.must(err)
		return len(project.Images) == 1 && project.Images[0].Pods == 1
	})
	if _, err := images.Delete(ctx, owner, registryapi.Reference{Repository: "app", Version: "v1"}, false); !apierrors.IsConflict(err) {
		t.Errorf("deleting an image in use returned %v, want a conflict", err)
	}
	// The node already has the image, so this also checks that the kubelet verifies the credentials again.
	if f.run(stranger, image) == "" {
		t.Fatal("a pod of another namespace runs the image")
	}
	if failure := f.run(metav1.NamespaceDefault, original); failure != "" {
		t.Fatalf("the loaded image is unusable after its copy was pulled: %s", failure)
	}

	f.awaitEvent(token, registryapi.Push, owner, http.StatusCreated)
	f.awaitEvent(token, registryapi.Pull, owner, http.StatusOK)
	f.awaitEvent(token, registryapi.Pull, stranger, http.StatusForbidden)

	// With the role edit, only the admission policy restricts the registry's account.
	_, registry := f.grantEdit(localcluster.MusterNamespace, localcluster.RegistryName)
	_, err := registry.CoreV1().Secrets(owner).Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "opaque"}}, dryRun)
	if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "only Secrets of type") {
		t.Errorf("creating an opaque Secret as the registry returned %v", err)
	}

	f.must(f.Client().CoreV1().Namespaces().Delete(ctx, owner, metav1.DeleteOptions{}))
	f.await("the namespace is deleted", func() bool {
		_, err := f.Client().CoreV1().Namespaces().Get(ctx, owner, metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	})
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) await(what string, holds func() bool) {
	f.Helper()
	f.Log("waiting until", what)
	f.must(wait.PollUntilContextCancel(f.ctx, 300*time.Millisecond, true, func(context.Context) (bool, error) { return holds(), nil }))
}

func (f *fixture) createNamespace(namespace string) {
	core := f.Client().CoreV1()
	_, err := core.Namespaces().Create(f.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}, metav1.CreateOptions{})
	f.must(err)
	f.await(namespace+" has its service account and pull Secret", func() bool {
		_, accountErr := core.ServiceAccounts(namespace).Get(f.ctx, "default", metav1.GetOptions{})
		_, secretErr := core.Secrets(namespace).Get(f.ctx, registryapi.PullSecret, metav1.GetOptions{})
		return accountErr == nil && secretErr == nil
	})
}

// grantEdit gives a service account the role edit in the owner's namespace. It returns the account's token and client.
func (f *fixture) grantEdit(namespace, account string) (string, kubernetes.Interface) {
	_, err := f.Client().RbacV1().RoleBindings(owner).Create(f.ctx, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: account}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "edit"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: account}},
	}, metav1.CreateOptions{})
	f.must(err)
	token, err := f.Client().CoreV1().ServiceAccounts(namespace).
		CreateToken(f.ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	f.must(err)
	config := rest.AnonymousClientConfig(f.RESTConfig())
	config.BearerToken = token.Status.Token
	client, err := kubernetes.NewForConfig(config)
	f.must(err)
	f.await(account+" has its role", func() bool {
		_, err := client.CoreV1().ConfigMaps(owner).List(f.ctx, metav1.ListOptions{})
		return err == nil
	})
	return config.BearerToken, client
}

// loadAndPush loads a new image on the node as original, and pushes an exact copy as image.
func (f *fixture) loadAndPush(original, image, token string) {
	content, err := testregistry.NewImage(f.PauseProgram(), 4<<20)
	f.must(err)
	tag, err := name.NewTag(original)
	f.must(err)
	archive := filepath.Join(f.TempDir(), "image.tar")
	f.must(tarball.WriteToFile(archive, tag, content))
	f.must(f.LoadImage(f.ctx, archive))
	reference, err := name.ParseReference(image, name.Insecure)
	f.must(err)
	f.must(tarball.WriteToFile(archive, reference.Context().Tag("loaded"), content))
	if err := f.LoadImage(f.ctx, archive); err == nil || !strings.Contains(err.Error(), "push the image") {
		f.Errorf("loading an image with the registry's name returned %v", err)
	}
	f.must(remote.Write(reference, content, remote.WithContext(f.ctx), remote.WithAuth(&authn.Basic{Username: "robot", Password: token})))
}

func (f *fixture) newPod(image string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "app"},
		Spec:       corev1.PodSpec{NodeName: f.RealNodes()[0], Containers: []corev1.Container{{Name: "main", Image: image}}},
	}
}

// run starts a pod that names no Secret. It returns the error of the pull, or "" if the pod runs.
func (f *fixture) run(namespace, image string) (failure string) {
	pods := f.Client().CoreV1().Pods(namespace)
	_, err := pods.Create(f.ctx, f.newPod(image), metav1.CreateOptions{})
	f.must(err)
	f.await("the pod in "+namespace+" runs or fails to pull", func() bool {
		pod, err := pods.Get(f.ctx, "app", metav1.GetOptions{})
		f.must(err)
		for _, status := range pod.Status.ContainerStatuses {
			if w := status.State.Waiting; w != nil && strings.Contains(w.Reason, "ImagePull") {
				failure = w.Reason + ": " + w.Message
			}
		}
		return failure != "" || testcluster.Running(pod)
	})
	return failure
}

// checkPullSecrets checks which pods get the pull Secret at admission.
func (f *fixture) checkPullSecrets(image string) {
	type secrets = []corev1.LocalObjectReference
	added, both := secrets{{Name: registryapi.PullSecret}}, secrets{{Name: "own"}, {Name: registryapi.PullSecret}}
	other := f.ImageRegistry() + "0/app"
	volume := corev1.Volume{Name: "data", VolumeSource: corev1.VolumeSource{Image: &corev1.ImageVolumeSource{Reference: image}}}
	for description, c := range map[string]struct {
		image  string
		change func(*corev1.Pod)
		want   secrets
	}{
		"another registry": {other, func(*corev1.Pod) {}, nil},
		"init container":   {other, func(p *corev1.Pod) { p.Spec.InitContainers = []corev1.Container{{Name: "init", Image: image}} }, added},
		"image volume":     {other, func(p *corev1.Pod) { p.Spec.Volumes = []corev1.Volume{volume} }, added},
		"another Secret":   {image, func(p *corev1.Pod) { p.Spec.ImagePullSecrets = both[:1] }, both},
		"the same Secret":  {image, func(p *corev1.Pod) { p.Spec.ImagePullSecrets = added }, added},
		"mirror pod":       {image, func(p *corev1.Pod) { p.Annotations = map[string]string{corev1.MirrorPodAnnotationKey: "1"} }, nil},
	} {
		pod := f.newPod(c.image)
		c.change(pod)
		pod, err := f.Client().CoreV1().Pods(owner).Create(f.ctx, pod, dryRun)
		f.must(err)
		if !slices.Equal(pod.Spec.ImagePullSecrets, c.want) {
			f.Errorf("%s: the pod has the Secrets %v, want %v", description, pod.Spec.ImagePullSecrets, c.want)
		}
	}
}

// awaitEvent waits until muster-api lists a request for the owner's image by a user of the given namespace.
func (f *fixture) awaitEvent(token, action, namespace string, status int) {
	f.await("the audit log has the "+action+" by "+namespace, func() bool {
		request, err := http.NewRequestWithContext(f.ctx, http.MethodGet, f.APIURL()+registryapi.AuditPath+"?namespace="+owner, nil)
		f.must(err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		f.must(err)
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			f.Fatal("muster-api responded with", response.Status)
		}
		var log registryapi.ImageAuditLog
		f.must(json.NewDecoder(response.Body).Decode(&log))
		return slices.ContainsFunc(log.Items, func(e registryapi.ImageAuditEvent) bool {
			return e.Action == action && e.Status == status && strings.Contains(e.User, namespace) && strings.HasPrefix(e.Image, "app")
		})
	})
}
