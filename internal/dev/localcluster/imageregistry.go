package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/pki"
	"muster.sh/muster/internal/registryapi"
)

const (
	portImageRegistry = "image-registry/http"
	registryImage     = "muster.local/muster-registry:local"
	registrySelector  = "app.kubernetes.io/name=muster,app.kubernetes.io/component=registry"
	registryIP        = "10.96.0.50"
	registryAddress   = registryIP + ":80"
)

// registryServiceIPs has fixed addresses for the registry's Services. Kubernetes assigns addresses in this range last.
var registryServiceIPs = map[string]string{RegistryName: registryIP, RegistryName + "-api": "10.96.0.51"}

// ImageRegistry returns the name of the image registry, localhost:PORT, or "" if Spec.ImageRegistry is not set.
func (c *Cluster) ImageRegistry() string {
	if !c.spec.ImageRegistry {
		return ""
	}
	return net.JoinHostPort("localhost", strconv.Itoa(c.plan.ports[portImageRegistry]))
}

// prepareImageRegistry removes the registry of an earlier start, and forwards a loopback port to the registry's
// Service. It must run before the nodes start.
func (c *Cluster) prepareImageRegistry(ctx context.Context) error {
	port, assigned := c.plan.ports[portImageRegistry]
	if !assigned {
		return nil
	}
	if err := c.removeImageRegistry(ctx); err != nil || !c.spec.ImageRegistry {
		return err
	}
	for _, ip := range registryServiceIPs {
		if err := c.hub.RouteService(netip.MustParseAddr(ip), network.NodeIP(0)); err != nil {
			return err
		}
	}
	_, err := c.hub.Forward(ctx, net.JoinHostPort(loopback, strconv.Itoa(port)), registryAddress)
	return err
}

// removeImageRegistry deletes the registry's pod, which may have an old binary, and its APIService, which makes API
// discovery fail while the pod is down. The images are kept.
func (c *Cluster) removeImageRegistry(ctx context.Context) error {
	client, err := dynamic.NewForConfig(c.config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	const namespace = MusterNamespace
	now, selector := *metav1.NewDeleteOptions(0), metav1.ListOptions{LabelSelector: registrySelector}
	return utilerrors.FilterOut(utilerrors.NewAggregate([]error{
		client.Resource(apiServiceResource).DeleteCollection(ctx, now, selector),
		c.client.AppsV1().Deployments(namespace).DeleteCollection(ctx, now, selector),
		c.client.AppsV1().ReplicaSets(namespace).DeleteCollection(ctx, now, selector),
		c.client.CoreV1().Pods(namespace).DeleteCollection(ctx, now, selector),
		c.client.CoordinationV1().Leases(namespace).Delete(ctx, RegistryName, now),
	}), apierrors.IsNotFound)
}

// startImageRegistry deploys the chart's image registry on the first real node.
func (c *Cluster) startImageRegistry(ctx context.Context) error {
	if !c.spec.ImageRegistry {
		return nil
	}
	program, err := c.findProgram(ctx, c.plan.binary, RegistryName, []string{"CGO_ENABLED=0"})
	if err != nil {
		return err
	}
	if err := errors.Join(c.LoadProgram(ctx, registryImage, program), c.writeRegistryHosts(c.ImageRegistry(), registryIP)); err != nil {
		return err
	}
	return c.steps.run(ctx, "image registry", func(ctx context.Context) error {
		objects, err := c.imageRegistryObjects()
		if err != nil {
			return err
		}
		if err := c.Apply(ctx, objects...); err != nil {
			return err
		}
		return c.awaitImageRegistry(ctx)
	})
}

func (c *Cluster) imageRegistryObjects() ([]*unstructured.Unstructured, error) {
	secret, err := c.imageRegistrySecret()
	if err != nil {
		return nil, err
	}
	objects, secretErr := unstructuredOf([]any{secret})
	registry, err := renderRegistry(c.ImageRegistry(), secret.Data["ca.crt"])
	for _, object := range registry {
		if object.GetKind() == "Service" {
			err = errors.Join(err, unstructured.SetNestedField(object.Object, registryServiceIPs[object.GetName()], "spec", "clusterIP"))
		}
		if template, found, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", "template"); found {
			err = errors.Join(err, c.adaptRegistryPod(template.(map[string]any)))
		}
		objects = append(objects, object)
	}
	return withNamespace(objects...), errors.Join(secretErr, err)
}

// imageRegistrySecret returns the registry's keys. They are stored in files, so passwords stay valid after a restart.
func (c *Cluster) imageRegistrySecret() (*corev1.Secret, error) {
	ca, err := pki.Open(filepath.Join(c.paths.pki(), "registry"), "ca")
	if err != nil {
		return nil, err
	}
	hosts := []string{RegistryName + "-api." + MusterNamespace + ".svc"}
	if err := errors.Join(ca.Ensure(pki.Certificate{File: "tls", User: "registry", Hosts: hosts}), ca.EnsureKeyPair("tokens")); err != nil {
		return nil, err
	}
	secret := &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: MusterNamespace, Name: RegistryName}, Data: map[string][]byte{},
	}
	for key, file := range map[string]string{
		"key": ca.KeyFile("tokens"), "tls.crt": ca.CertFile("tls"), "tls.key": ca.KeyFile("tls"), "ca.crt": ca.CertFile("ca"),
	} {
		if secret.Data[key], err = os.ReadFile(file); err != nil {
			return nil, err
		}
	}
	return secret, nil
}

func (c *Cluster) adaptRegistryPod(template map[string]any) (err error) {
	var pod corev1.PodSpec
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(template["spec"].(map[string]any), &pod); err != nil {
		return err
	}
	pod.NodeName = nodeName(0)
	main := &pod.Containers[0]
	main.Image, main.Command, main.Resources = registryImage, nil, corev1.ResourceRequirements{}
	main.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	if c.spec.API != nil {
		main.Args = append(main.Args, "--audit-url=http://"+c.plan.bound(APIComponent))
	}
	main.Args = append(main.Args, c.spec.ImageRegistryArgs...)
	template["spec"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(&pod)
	return err
}

// awaitImageRegistry waits until the registry responds through the API server.
func (c *Cluster) awaitImageRegistry(ctx context.Context) error {
	client := registryapi.Client{REST: c.client.Discovery().RESTClient()}
	var last error
	err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, readyTimeout, true, func(ctx context.Context) (bool, error) {
		if _, last = client.Project(ctx, metav1.NamespaceDefault); last != nil {
			return false, c.imageRegistryCrash(ctx)
		}
		conn, err := c.hub.Dial(registryAddress)
		last = err
		return err == nil && conn.Close() == nil, nil
	})
	if err != nil {
		return fmt.Errorf("wait for the image registry, whose pod logs to %s: %w", c.paths.nodeDir(nodeName(0)), errors.Join(err, last))
	}
	return nil
}

// imageRegistryCrash returns the registry's last output if the registry keeps exiting, as it does with an invalid flag.
func (c *Cluster) imageRegistryCrash(ctx context.Context) error {
	pods, err := c.client.CoreV1().Pods(MusterNamespace).List(ctx, metav1.ListOptions{LabelSelector: registrySelector})
	if err != nil {
		return err
	}
	for i := range pods.Items {
		for _, status := range pods.Items[i].Status.ContainerStatuses {
			if exit := status.LastTerminationState.Terminated; exit != nil && status.RestartCount > 1 {
				return fmt.Errorf("the registry exited: %s", exit.Message)
			}
		}
	}
	return nil
}
