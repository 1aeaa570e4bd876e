package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/pki"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

const (
	portGatewayHTTP  = "gateway/http"
	portGatewayHTTPS = "gateway/https"

	gatewayTimeout = 5 * time.Minute
)

// gatewayConfig is the part of the operators' configuration that selects the Gateway. The console has the host localhost.
const gatewayConfig = `microservices:
  gateway: {namespace: ` + MusterNamespace + `, name: ` + GatewayName + `}
  reservedHosts: [localhost]
`

// gatewayManifest has the Gateway's namespace and certificate.
const gatewayManifest = `
apiVersion: v1
kind: Namespace
metadata: {name: ` + MusterNamespace + `}
---
apiVersion: v1
kind: Secret
metadata: {namespace: ` + MusterNamespace + `, name: ` + gatewaySecret + `}
type: kubernetes.io/tls
stringData: {tls.crt: %q, tls.key: %q}
`

// consoleManifest routes the host localhost to muster-api, which runs as a process at the given address and port.
const consoleManifest = `
---
apiVersion: v1
kind: Service
metadata: {namespace: ` + MusterNamespace + `, name: console}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: ` + MusterNamespace + `, name: console, labels: {kubernetes.io/service-name: console}}
addressType: IPv4
endpoints: [{addresses: [%q], conditions: {ready: true}}]
ports: [{name: http, port: %d}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: ` + MusterNamespace + `, name: console}
spec:
  parentRefs: [{name: ` + GatewayName + `}]
  hostnames: [localhost]
  rules: [{backendRefs: [{name: console, port: 80}]}]
`

// GatewayURLs holds the URLs at which the host reaches the Gateway.
type GatewayURLs struct {
	HTTP  string `json:"http"`
	HTTPS string `json:"https"`
	// CA is the path of the certificate that signed the Gateway's certificate.
	CA string `json:"ca"`
}

// Gateway returns the URLs of the Gateway, or nil if the cluster has none.
func (c *Cluster) Gateway() *GatewayURLs {
	if !c.spec.Gateway && c.spec.Platform == nil {
		return nil
	}
	return &GatewayURLs{
		HTTP:  fmt.Sprintf("http://localhost:%d", c.plan.ports[portGatewayHTTP]),
		HTTPS: fmt.Sprintf("https://localhost:%d", c.plan.ports[portGatewayHTTPS]),
		CA:    c.paths.gatewayCA(),
	}
}

// gatewayPKI returns the directory of the Gateway's own authority. Users may add it to their browsers, so it is not the
// authority that the API server trusts.
func (l layout) gatewayPKI() string { return filepath.Join(l.pki(), "gateway") }
func (l layout) gatewayCA() string  { return filepath.Join(l.gatewayPKI(), "ca.crt") }

// startGateway deploys the chart's Traefik and MetalLB, and forwards two loopback ports to the Gateway's address.
func (c *Cluster) startGateway(ctx context.Context) error {
	if !c.spec.Gateway {
		return nil
	}
	if err := errors.Join(c.LoadGatewayImages(ctx), c.forwardGateway(ctx)); err != nil {
		return err
	}
	return c.steps.run(ctx, "gateway", func(ctx context.Context) error {
		objects, err := c.gatewayObjects()
		if err != nil {
			return err
		}
		if err := c.Apply(ctx, objects...); err != nil {
			return err
		}
		return c.awaitGateway(ctx)
	})
}

func (c *Cluster) forwardGateway(ctx context.Context) error {
	for name, port := range map[string]string{portGatewayHTTP: "80", portGatewayHTTPS: "443"} {
		listen := net.JoinHostPort(loopback, strconv.Itoa(c.plan.ports[name]))
		if _, err := c.hub.Forward(ctx, listen, net.JoinHostPort(GatewayAddress, port)); err != nil {
			return err
		}
	}
	return nil
}

// gatewayCertificate returns the completed gatewayManifest.
func (c *Cluster) gatewayCertificate() ([]byte, error) {
	ca, err := pki.Open(c.paths.gatewayPKI(), "ca")
	if err != nil {
		return nil, err
	}
	// Clients refuse a wildcard directly below a top-level domain, such as *.localhost.
	hosts := []string{"localhost", "*.muster.localhost", "*.notebooks.localhost"}
	if err := ca.Ensure(pki.Certificate{File: "tls", User: "gateway", Hosts: hosts}); err != nil {
		return nil, err
	}
	certificate, certificateErr := os.ReadFile(ca.CertFile("tls"))
	key, keyErr := os.ReadFile(ca.KeyFile("tls"))
	return fmt.Appendf(nil, gatewayManifest, certificate, key), errors.Join(certificateErr, keyErr)
}

// gatewayObjects returns the objects of the gateway, without the CRDs that Spec.ownObjects has already returned.
func (c *Cluster) gatewayObjects() ([]*unstructured.Unstructured, error) {
	manifest, certificateErr := c.gatewayCertificate()
	if c.spec.API != nil {
		manifest = fmt.Appendf(manifest, consoleManifest, c.plan.net.bind, c.plan.ports[APIComponent])
	}
	objects, err := decodeManifest(manifest)
	gateway, renderErr := renderGateway()
	for _, object := range gateway {
		if !isDefinition(object) {
			objects = append(objects, object)
			err = errors.Join(err, removeResources(object))
		}
	}
	return objects, errors.Join(certificateErr, renderErr, err)
}

// awaitGateway waits until a request from the host gets a response from the Gateway.
func (c *Cluster) awaitGateway(ctx context.Context) error {
	want := http.StatusNotFound
	if c.spec.API != nil {
		want = http.StatusOK
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: probeTimeout}
	err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, gatewayTimeout, true, func(ctx context.Context) (bool, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.Gateway().HTTP+"/readyz", nil)
		if err != nil {
			return false, err
		}
		response, err := client.Do(request)
		return err == nil && response.Body.Close() == nil && response.StatusCode == want, nil
	})
	if err != nil {
		return fmt.Errorf("wait for the gateway, whose pods need the default scheduler and log to %s: %w", c.paths.nodes(), err)
	}
	return nil
}

// LoadGatewayImages loads images of Traefik and MetalLB on the real nodes, under the names that package chart defines.
func (c *Cluster) LoadGatewayImages(ctx context.Context) error {
	programs := map[string]string{}
	err := c.steps.run(ctx, "Traefik and MetalLB binaries", func(ctx context.Context) error {
		tools, err := toolchain.Build(ctx, nil, toolchain.MetalLB)
		if err != nil {
			return err
		}
		programs[MetalLBControllerImage] = tools.Program(toolchain.MetalLB, "controller")
		programs[MetalLBSpeakerImage] = tools.Program(toolchain.MetalLB, "speaker")
		programs[TraefikImage], err = toolchain.Traefik(ctx)
		return err
	})
	if err != nil {
		return err
	}
	for image, program := range programs {
		if err := c.LoadProgram(ctx, image, program); err != nil {
			return err
		}
	}
	return nil
}
