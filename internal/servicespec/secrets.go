package servicespec

import (
	"context"
	"errors"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/volumeusers"
)

// secretKey is the key of the value in a Secret that holds one variable.
const secretKey = "value"

// secrets stores the secret environment variables for one change of a Microservice. Each new value gets its own
// immutable Secret, so a new value creates a new version of the Microservice, and the pods of old versions keep the old
// value.
type secrets struct {
	objects client.Client
	// values and created are keyed by variable name. When an update is retried, the Secrets in created are used again.
	values  map[string]string
	created map[string]*corev1.Secret
}

func newSecrets(objects client.Client, values map[string]string) *secrets {
	return &secrets{objects: objects, values: values, created: map[string]*corev1.Secret{}}
}

// set points each variable whose value has changed to a new Secret. It creates the Secrets only if create is set.
func (s *secrets) set(ctx context.Context, ms *v1alpha1.Microservice, create bool) error {
	const suffixLength = 8
	for _, name := range slices.Sorted(maps.Keys(s.values)) {
		unchanged, err := s.isUnchanged(ctx, ms, name)
		if err != nil {
			return err
		}
		if unchanged {
			continue
		}
		secret := s.created[name]
		if secret == nil {
			secret = &corev1.Secret{
				ObjectMeta: metav1.ObjectMeta{
					Namespace: ms.Namespace, Name: ms.Name + "-" + rand.String(suffixLength),
					Labels: map[string]string{v1alpha1.MicroserviceLabel: ms.Name},
				},
				Data: map[string][]byte{secretKey: []byte(s.values[name])}, Immutable: new(true),
			}
			if create {
				if err := s.objects.Create(ctx, secret); err != nil {
					return err
				}
				s.created[name] = secret
			}
		}
		setVariable(&ms.Spec, corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
			LocalObjectReference: corev1.LocalObjectReference{Name: secret.Name}, Key: secretKey,
		}}})
	}
	return nil
}

// isUnchanged reports whether a secret variable already has the requested value. It compares the value only with
// Secrets that were created for this Microservice, so that a caller of the HTTP API cannot use the comparison to guess
// the content of other Secrets.
func (s *secrets) isUnchanged(ctx context.Context, ms *v1alpha1.Microservice, name string) (bool, error) {
	at := slices.IndexFunc(ms.Spec.Env, func(e corev1.EnvVar) bool {
		return e.Name == name && e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil
	})
	if at < 0 {
		return false, nil
	}
	ref, current := ms.Spec.Env[at].ValueFrom.SecretKeyRef, &corev1.Secret{}
	if err := s.objects.Get(ctx, client.ObjectKey{Namespace: ms.Namespace, Name: ref.Name}, current); err != nil {
		if apierrors.IsForbidden(err) {
			return false, nil
		}
		return false, client.IgnoreNotFound(err)
	}
	isOwn := current.Labels[v1alpha1.MicroserviceLabel] == ms.Name && ptr.Deref(current.Immutable, false)
	return isOwn && string(current.Data[ref.Key]) == s.values[name], nil
}

// finish makes the Microservice the owner of the new Secrets, and an additional owner of the Secrets that are shared
// with other Microservices. If storing the Microservice has failed with storeErr, finish deletes the new Secrets
// instead and returns that error.
func (s *secrets) finish(ctx context.Context, ms *v1alpha1.Microservice, storeErr error) error {
	ctx = context.WithoutCancel(ctx) // A Secret without an owner would never be deleted.
	errs := []error{storeErr}
	for _, secret := range s.created {
		if storeErr != nil {
			errs = append(errs, client.IgnoreNotFound(s.objects.Delete(ctx, secret)))
			continue
		}
		old := secret.DeepCopy()
		secret.OwnerReferences = []metav1.OwnerReference{
			{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Microservice", Name: ms.Name, UID: ms.UID},
		}
		errs = append(errs, s.objects.Patch(ctx, secret, client.MergeFrom(old)))
	}
	if storeErr == nil {
		errs = append(errs, volumeusers.ShareReferenced(ctx, s.objects, "Microservice", ms))
	}
	return errors.Join(errs...)
}

// handOverSecrets adds owner references to a Microservice's Secrets for the other workloads that use those Secrets. A
// workload that was created from a manifest has no such owner reference yet.
func (c Client) handOverSecrets(ctx context.Context, ms *v1alpha1.Microservice) error {
	all := &corev1.SecretList{}
	err := c.Objects.List(ctx, all, client.InNamespace(ms.Namespace), client.HasLabels{v1alpha1.MicroserviceLabel})
	owned := slices.DeleteFunc(all.Items, func(s corev1.Secret) bool {
		return !slices.ContainsFunc(s.OwnerReferences, func(r metav1.OwnerReference) bool { return r.UID == ms.UID })
	})
	if err != nil || len(owned) == 0 {
		return volumeusers.IgnoreUnreadable(err)
	}
	users, err := volumeusers.FindSecretUsers(ctx, c.Objects, ms)
	if err != nil {
		return err
	}
	for i := range owned {
		if err := volumeusers.Share(ctx, c.Objects, &owned[i], users[owned[i].Name]...); err != nil {
			return err
		}
	}
	return nil
}
