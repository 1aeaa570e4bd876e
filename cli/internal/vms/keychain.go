package vms

import (
	"context"
	"errors"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/registryapi"
)

// newKeychain returns the caller's credentials for all registries. A failure of Muster's registry is not an error,
// because the images may be in other registries.
func newKeychain(ctx context.Context, conn *apiclient.Cluster) authn.Keychain {
	login, err := registryapi.Client{REST: conn.Kube.Discovery().RESTClient()}.Login(ctx)
	if err == nil {
		return loginKeychain{login, authn.DefaultKeychain}
	}
	if !errors.Is(err, registryapi.ErrNotInstalled) {
		conn.Note.Printf(`using only the credentials of "docker login", because the login to Muster's registry failed: %v`, err)
	}
	return authn.DefaultKeychain
}

// loginKeychain uses a login for Muster's registry, and the fallback for all other hosts.
type loginKeychain struct {
	login    *registryapi.RegistryLogin
	fallback authn.Keychain
}

// Resolve implements authn.Keychain.
func (k loginKeychain) Resolve(target authn.Resource) (authn.Authenticator, error) {
	if !strings.EqualFold(target.RegistryStr(), k.login.Host) {
		return k.fallback.Resolve(target)
	}
	return &authn.Basic{Username: k.login.Username, Password: k.login.Password}, nil
}
