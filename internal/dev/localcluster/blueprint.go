package localcluster

import (
	"fmt"
	"net"
	"strconv"

	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/localcluster/pki"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Keys of the port map. A scheduler's key is its component name.
const (
	portAPIServer         = "kube-apiserver"
	portEtcd              = "etcd"
	portEtcdPeer          = "etcd-peer"
	portControllerManager = "kube-controller-manager"
	portOperatorsHealth   = OperatorsComponent + "/health"
)

// proxyUser names the kubeconfig that the real nodes' kube-proxies share.
const proxyUser = "kube-proxy"

// blueprint holds the inputs from which the components are configured.
type blueprint struct {
	spec   Spec
	tools  toolchain.Paths // binaries that are not built into muster-local
	paths  layout
	net    addresses
	ports  map[string]int
	claims portClaims
	ca     *pki.Authority
	etcdCA *pki.Authority
	binary string
}

// addresses describes where the control plane listens and how clients reach it.
type addresses struct {
	// bind is the only IP address on which the cluster's servers listen. The components connect to each other at this
	// address.
	bind string
	// routable is true if pods can reach the bind address.
	routable bool
	// dial opens a connection from this process to the bind address. If dial is nil, the default dialer is used.
	dial func(address string) (net.Conn, error)
	// outside is the API server's host:port for clients outside the cluster. If outside is empty, these clients also
	// connect to the bind address.
	outside string
}

// prepare reserves ports and writes certificates and kubeconfigs to the cluster's directory.
func (b *blueprint) prepare() error {
	port := 0
	if p := b.spec.Platform; p != nil && p.Port != 0 {
		port, b.ports[portGatewayHTTPS] = p.Port, p.Port
	}
	if err := b.claims.reserve(b.ports, b.portNames()...); err != nil {
		return err
	}
	if port != 0 && b.ports[portGatewayHTTPS] != port {
		return fmt.Errorf("port %d is not available: stop the cluster or program that uses it", port)
	}
	if err := b.issueCertificates(); err != nil {
		return err
	}
	return b.writeKubeconfigs()
}

func (b *blueprint) portNames() []string {
	names := []string{portAPIServer, portEtcd, portEtcdPeer, portControllerManager}
	for _, scheduler := range b.spec.Schedulers {
		names = append(names, scheduler.replicas()...)
	}
	if b.spec.Operators != nil {
		names = append(names, OperatorsComponent, portOperatorsHealth)
	}
	if b.spec.API != nil {
		names = append(names, APIComponent)
	}
	if b.spec.Logs {
		names = append(names, logStore)
	}
	for _, server := range b.spec.monitoringServers() {
		names = append(names, server.name)
	}
	if b.spec.Metrics != nil {
		names = append(names, portAlertRules)
	}
	if b.spec.ImageRegistry {
		names = append(names, portImageRegistry)
	}
	if b.spec.Gateway || b.spec.Platform != nil {
		names = append(names, portGatewayHTTP, portGatewayHTTPS)
	}
	for _, program := range b.spec.Programs {
		for _, port := range program.Ports {
			names = append(names, program.port(port))
		}
	}
	return names
}

// url returns the URL of a named port on the cluster's internal network.
func (b *blueprint) url(port, path string) string {
	return "https://" + b.bound(port) + path
}

// bound returns the address of a named port on the cluster's internal network.
func (b *blueprint) bound(port string) string {
	return net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[port]))
}

// outsideURL returns the API server's URL for clients outside the cluster.
func (b *blueprint) outsideURL() string {
	if b.net.outside == "" {
		return b.url(portAPIServer, "")
	}
	return "https://" + b.net.outside
}

// identities returns the users that need their own certificate and kubeconfig.
func (b *blueprint) identities() map[string]pki.Certificate {
	users := map[string]pki.Certificate{
		"admin":                   {User: "admin", Groups: []string{"system:masters"}},
		"kwok":                    {User: "kwok", Groups: []string{"system:masters"}},
		"kube-controller-manager": {User: "system:kube-controller-manager"},
	}
	if b.spec.Nodes > 0 {
		users[proxyUser] = pki.Certificate{User: "system:kube-proxy"}
		users[corednsUser] = pki.Certificate{User: corednsUser}
	}
	if b.spec.provisionsVolumes() {
		users[ProvisionerComponent] = pki.Certificate{User: ProvisionerComponent}
	}
	if b.spec.runsAgent() {
		users[nodeUser] = pki.Certificate{User: nodeUser}
	}
	for _, scheduler := range b.spec.Schedulers {
		user := scheduler.User
		if user == "" {
			user = "system:kube-scheduler"
		}
		users[scheduler.Name] = pki.Certificate{User: user}
	}
	if b.spec.Operators != nil {
		users[OperatorsComponent] = pki.Certificate{User: OperatorsComponent}
	}
	if b.spec.API != nil {
		users[APIComponent] = pki.Certificate{User: APIComponent}
	}
	for _, program := range b.spec.Programs {
		users[program.Name] = pki.Certificate{User: program.User}
	}
	return users
}

func (b *blueprint) issueCertificates() error {
	var err error
	if b.ca, err = pki.Open(b.paths.pki(), "ca"); err != nil {
		return err
	}
	if b.etcdCA, err = pki.Open(b.paths.pki(), "etcd-ca"); err != nil {
		return err
	}
	hosts := []string{loopback, "localhost", apiServerService,
		"kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local",
		guest.HostIP.String()}
	if b.net.bind != loopback {
		hosts = append(hosts, b.net.bind)
	}
	if scheduler := b.spec.visible(); scheduler != nil {
		hosts = append(hosts, scheduler.serviceName())
	}
	certificates := []pki.Certificate{
		{File: "server", User: "kube-apiserver", Hosts: hosts},
		{File: "kubelet-client", User: "kube-apiserver-kubelet-client", Groups: []string{"system:masters"}},
		{File: "front-proxy", User: "front-proxy"},
	}
	for name, certificate := range b.identities() {
		certificate.File = name
		certificates = append(certificates, certificate)
	}
	for _, certificate := range certificates {
		if err := b.ca.Ensure(certificate); err != nil {
			return err
		}
	}
	for _, certificate := range []pki.Certificate{
		{File: "etcd-server", User: "etcd", Hosts: []string{b.net.bind}},
		{File: "etcd-client", User: "kube-apiserver"},
	} {
		if err := b.etcdCA.Ensure(certificate); err != nil {
			return err
		}
	}
	return b.ca.EnsureKeyPair("service-account")
}

func (b *blueprint) writeKubeconfigs() error {
	for name := range b.identities() {
		server := b.url(portAPIServer, "")
		if name == "admin" {
			server = b.outsideURL()
		}
		if err := writeKubeconfig(b.paths.kubeconfig(name), server, b.ca, name); err != nil {
			return fmt.Errorf("kubeconfig of %s: %w", name, err)
		}
	}
	return nil
}

// components returns two lists of components: base starts before the manifests are applied, and rest starts afterward.
// Each list is in start order.
func (b *blueprint) components() (base, rest []component, err error) {
	base, err = b.controlPlane()
	if err != nil {
		return nil, nil, err
	}
	if b.spec.Nodes > 0 {
		dns, err := b.coredns()
		if err != nil {
			return nil, nil, err
		}
		rest = append(rest, dns)
	}
	if b.spec.provisionsVolumes() {
		volumes, err := b.provisioner()
		if err != nil {
			return nil, nil, err
		}
		rest = append(rest, volumes)
	}
	if b.spec.Logs {
		rest = append(rest, b.logStore())
	}
	if b.spec.simulates() {
		rest = append(rest, b.kwok())
	}
	for _, scheduler := range b.spec.Schedulers {
		processes, err := b.scheduler(scheduler)
		if err != nil {
			return nil, nil, err
		}
		rest = append(rest, processes...)
	}
	if b.spec.Operators != nil {
		operators, err := b.operators(b.spec.Operators)
		if err != nil {
			return nil, nil, err
		}
		rest = append(rest, operators)
	}
	if b.spec.API != nil {
		api, err := b.api(b.spec.API)
		if err != nil {
			return nil, nil, err
		}
		rest = append(rest, api)
	}
	for _, program := range b.spec.Programs {
		process, err := b.program(program)
		if err != nil {
			return nil, nil, err
		}
		rest = append(rest, process)
	}
	return base, rest, nil
}
