package vms

import (
	"slices"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/registryapi"
)

func TestLoginIsUsedOnlyForItsHost(t *testing.T) {
	keychain := loginKeychain{&registryapi.RegistryLogin{Host: "r.test"}, authn.NewMultiKeychain()}
	for image, want := range map[string]bool{
		"r.test/team/vm": true, "r.test:5000/team/vm": false, "r.test.example/vm": false, "other.test/r.test/vm": false, "debian": false,
	} {
		repository, err := name.NewRepository(image)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := keychain.Resolve(repository); err != nil || (got != authn.Anonymous) != want {
			t.Errorf("%s: got %T and %v", image, got, err)
		}
	}
}

func TestReaderPodHasThePullSecrets(t *testing.T) {
	s := savedVM{LightVM: &v1alpha1.LightVM{}}
	s.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "private"}}
	if got := s.readerPod().Spec.ImagePullSecrets; !slices.Equal(got, s.Spec.ImagePullSecrets) {
		t.Errorf("got %v", got)
	}
}
