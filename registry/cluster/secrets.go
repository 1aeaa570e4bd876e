package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"log/slog"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apply "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
)

// minPassword is the length of the generated passwords. Tenants can edit their Secret, but must not weaken the password.
const minPassword = 26

type credentials struct {
	Username string `json:"username"`
	Password string `json:"password"`
	Auth     []byte `json:"auth"`
}

type dockerConfig struct {
	Auths map[string]credentials `json:"auths"`
}

// PullPassword returns the password in the pull secret of a namespace, or "" if the Secret is missing or invalid.
func (v *View) PullPassword(namespace string) string {
	found, exists, _ := v.secrets.GetStore().GetByKey(namespace + "/" + registryapi.PullSecret)
	var config dockerConfig
	if !exists || json.Unmarshal(found.(*corev1.Secret).Data[corev1.DockerConfigJsonKey], &config) != nil {
		return ""
	}
	if c := config.Auths[v.host]; c.Username == access.PodsPrefix+namespace && len(c.Password) >= minPassword {
		return c.Password
	}
	return ""
}

// MaintainSecrets keeps a valid pull secret in every namespace until ctx ends.
func (v *View) MaintainSecrets(ctx context.Context, log *slog.Logger) error {
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](time.Second, time.Minute))
	context.AfterFunc(ctx, queue.ShutDown)
	add := func(object any) {
		if name, err := cache.DeletionHandlingObjectToName(object); err == nil {
			queue.Add(cmp.Or(name.Namespace, name.Name))
		}
	}
	for _, informer := range []cache.SharedIndexInformer{v.namespaces, v.secrets} {
		_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{AddFunc: add, DeleteFunc: add, UpdateFunc: func(_, o any) { add(o) }})
		if err != nil {
			return err
		}
	}
	for {
		namespace, stopped := queue.Get()
		if stopped {
			return nil
		}
		if err := v.ensureSecret(ctx, namespace); err != nil {
			log.Warn("cannot write a pull secret", "namespace", namespace, "error", err)
			queue.AddRateLimited(namespace)
		} else {
			queue.Forget(namespace)
		}
		queue.Done(namespace)
	}
}

func (v *View) ensureSecret(ctx context.Context, name string) error {
	if namespace := v.namespace(name); namespace == nil || namespace.DeletionTimestamp != nil || v.PullPassword(name) != "" {
		return nil
	}
	username, password := access.PodsPrefix+name, rand.Text()
	config, err := json.Marshal(dockerConfig{map[string]credentials{v.host: {username, password, []byte(username + ":" + password)}}})
	if err != nil {
		return err
	}
	secret := apply.Secret(registryapi.PullSecret, name).WithType(corev1.SecretTypeDockerConfigJson).
		WithData(map[string][]byte{corev1.DockerConfigJsonKey: config})
	// Unlike a plain create request, server-side apply lets RBAC restrict the name of the Secret.
	_, err = v.client.CoreV1().Secrets(name).Apply(ctx, secret, metav1.ApplyOptions{FieldManager: "muster-registry", Force: true})
	return err
}
