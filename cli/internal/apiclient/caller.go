// Package apiclient connects the muster command to the Kubernetes API server, to Muster's server and to the scheduler.
// It selects the connection from the flags, the environment, the saved login and the kubeconfig, and refreshes tokens.
package apiclient

import (
	"cmp"
	"errors"
	"fmt"

	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"
)

// Caller holds the global flags, which select the user's identity and the cluster or server.
type Caller struct {
	Flags *genericclioptions.ConfigFlags
	Note  Notifier

	// The cached result of Login.
	loginLoaded bool
	cachedLogin *Login
	loginErr    error
}

// RestConfig returns the namespace and the Kubernetes client configuration, from the login or else from the kubeconfig.
func (c *Caller) RestConfig() (string, *rest.Config, error) {
	if current, err := c.Login(); current != nil || err != nil {
		if err != nil {
			return "", nil, err
		}
		if *c.Flags.Namespace == "" && current.Namespace == "" {
			current.Namespace = current.defaultNamespace()
		}
		return cmp.Or(*c.Flags.Namespace, current.Namespace), current.kubernetes(), nil
	}
	namespace, _, err := c.Flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return "", nil, fmt.Errorf("%w; set --kubeconfig or $KUBECONFIG", err)
	}
	config, err := c.Flags.ToRESTConfig()
	if err != nil {
		return "", nil, fmt.Errorf("%w; set --kubeconfig or $KUBECONFIG", err)
	}
	return namespace, config, nil
}

// RequireCluster is like RestConfig, but returns an error if no cluster is configured. Without this check, client-go
// would connect to localhost:8080.
func (c *Caller) RequireCluster() (string, *rest.Config, error) {
	namespace, config, err := c.RestConfig()
	if err != nil || config.Host != fallbackServer || *c.Flags.APIServer != "" {
		return namespace, config, err
	}
	kubeconfig, err := c.Flags.ToRawKubeConfigLoader().RawConfig()
	switch {
	case err != nil:
		return "", nil, err
	case len(kubeconfig.Contexts) == 0:
		return "", nil, errors.New(`no kubeconfig and no login found: set --kubeconfig or $KUBECONFIG, or run "muster login URL"`)
	case cmp.Or(*c.Flags.Context, *c.Flags.ClusterName, kubeconfig.CurrentContext) == "":
		return "", nil, errors.New(`the kubeconfig has no current context: set --context, or run "muster login URL"`)
	}
	return namespace, config, nil
}

// fallbackServer is the address that client-go uses if no cluster is configured.
const fallbackServer = "http://localhost:8080"

// unreachableHint returns the advice that is added to connection errors.
func (c *Caller) unreachableHint() string {
	if current, _ := c.Login(); current != nil {
		return current.unreachableHint()
	}
	return clusterUnreachableHint
}
