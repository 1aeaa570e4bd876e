package main

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/component-helpers/resource"
)

// smallestNode returns the minimum unrequested CPU (in millicores) and allocatable memory (in bytes) of all nodes.
func smallestNode(ctx context.Context, client kubernetes.Interface) (milliCPU, memory int64, err error) {
	nodes, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return 0, 0, fmt.Errorf("list nodes: %w", err)
	}
	if len(nodes.Items) == 0 {
		return 0, 0, errors.New("the cluster has no nodes")
	}
	pods, err := client.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return 0, 0, fmt.Errorf("list pods: %w", err)
	}
	requested := map[string]int64{}
	for i := range pods.Items {
		requests := resource.PodRequests(&pods.Items[i], resource.PodResourcesOptions{})
		requested[pods.Items[i].Spec.NodeName] += requests.Cpu().MilliValue()
	}
	for i, node := range nodes.Items {
		cpu, mem := node.Status.Allocatable[corev1.ResourceCPU], node.Status.Allocatable[corev1.ResourceMemory]
		if free := cpu.MilliValue() - requested[node.Name]; i == 0 || free < milliCPU {
			milliCPU = free
		}
		if i == 0 || mem.Value() < memory {
			memory = mem.Value()
		}
	}
	return milliCPU, memory, nil
}
