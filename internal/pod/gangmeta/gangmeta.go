// Package gangmeta passes the flavors in the metadata of a workload on to its pods. The scheduler does not read workloads.
package gangmeta

import (
	"maps"

	"muster.sh/muster/api/v1alpha1"
)

// FlavorKeys lists the annotations that name flavors.
var FlavorKeys = []string{v1alpha1.FlavorsAnnotation, v1alpha1.ElasticFlavorsAnnotation}

// WithFlavors returns the annotations of a pod with each flavor list of its workload that the pod does not set itself. It does
// not change its arguments.
func WithFlavors(pod, workload map[string]string) map[string]string {
	for _, key := range FlavorKeys {
		if workload[key] != "" && pod[key] == "" {
			merged := map[string]string{}
			maps.Copy(merged, pod)
			merged[key], pod = workload[key], merged
		}
	}
	return pod
}
