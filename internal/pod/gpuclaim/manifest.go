package gpuclaim

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Convert replaces MemoryPerGPU, and its equivalents in KAI Scheduler and HAMi, with resource claims in all pod templates
// of a manifest. The notes describe the values that it has interpreted.
func Convert(job *unstructured.Unstructured) (notes []string, err error) {
	c := &converter{}
	for _, pod := range podTemplates(job.Object) {
		if err := c.translate(pod); err != nil {
			return nil, err
		}
		regular := len(items(at(pod, "spec"), "containers"))
		for i, container := range containers(pod) {
			if err := c.claim(at(pod, "spec"), container, i >= regular && container["restartPolicy"] == nil); err != nil {
				return nil, fmt.Errorf("container %.63s: %w", textOf(container, "name"), err)
			}
		}
	}
	return c.notes, checkSpark(job)
}

type converter struct{ notes []string }

func (c *converter) note(field, text string) {
	if note := field + ": " + text; text != "" && !slices.Contains(c.notes, note) {
		c.notes = append(c.notes, note)
	}
}

// claim converts one container. If the container ends before the other containers start, it reuses a claim of the same size.
func (c *converter) claim(spec, container object, endsFirst bool) error {
	memory := amount(container, MemoryPerGPU)
	if memory == "" {
		return nil
	}
	count, ok := wholeNumber(cmp.Or(amount(container, GPU), "1"), maxCount)
	if !ok || count == 0 {
		return fmt.Errorf("invalid number of GPUs %.40q: a share can use 1 to %d GPUs", amount(container, GPU), maxCount)
	}
	s, note, err := Parse(memory, count)
	if err != nil {
		return fmt.Errorf("%s: %w", MemoryPerGPU, err)
	}
	c.note(MemoryPerGPU, note)
	removeAmount(container, GPU)
	removeAmount(container, MemoryPerGPU)
	name, claims := claimName, items(spec, "resourceClaims")
	if i := slices.IndexFunc(claims, func(o object) bool { return o[templateField] == s.TemplateName() }); endsFirst && i >= 0 {
		name = textOf(claims[i], "name")
	} else {
		for n := 2; indexOf(claims, name) >= 0; n++ {
			name = claimName + "-" + strconv.Itoa(n)
		}
		appendItem(spec, "resourceClaims", object{"name": name, templateField: s.TemplateName()})
	}
	appendItem(at(container, "resources"), "claims", object{"name": name})
	tolerates := object{"key": toleration.Key, "operator": string(toleration.Operator), "effect": string(toleration.Effect)}
	if !slices.ContainsFunc(items(spec, "tolerations"), func(o object) bool { return reflect.DeepEqual(o, tolerates) }) {
		appendItem(spec, "tolerations", tolerates)
	}
	return nil
}

const templateField = "resourceClaimTemplateName"

// Revert is the inverse of Convert, but keeps the toleration. It writes each share as GPU and MemoryPerGPU, which are easier to edit.
func Revert(job *unstructured.Unstructured) {
	for _, pod := range podTemplates(job.Object) {
		for _, claim := range items(at(pod, "spec"), "resourceClaims") {
			s, isShare := named(textOf(claim, templateField))
			for _, container := range containers(pod) {
				if name := textOf(claim, "name"); isShare && removeItem(at(container, "resources"), "claims", name) {
					removeItem(at(pod, "spec"), "resourceClaims", name)
					setAmount(container, GPU, strconv.FormatInt(s.Count, 10))
					setAmount(container, MemoryPerGPU, s.Memory().String())
				}
			}
		}
	}
}

// OfManifest returns the distinct shares of a converted manifest.
func OfManifest(job *unstructured.Unstructured) (shares []Share) {
	for _, pod := range podTemplates(job.Object) {
		for _, claim := range items(at(pod, "spec"), "resourceClaims") {
			if s, ok := named(textOf(claim, templateField)); ok && !slices.Contains(shares, s) {
				shares = append(shares, s)
			}
		}
	}
	return shares
}

// Set changes each GPU of a converted manifest to a share with the given memory. If the manifest requests no GPU, its only
// pod template or its Spark executors get a share of one GPU. Set does nothing if memory is empty.
func Set(job *unstructured.Unstructured, memory string) (notes []string, err error) {
	if memory == "" {
		return nil, nil
	}
	s, note, err := Parse(memory, 1)
	if err != nil {
		return nil, err
	}
	if note != "" {
		notes = []string{"GPU memory: " + note}
	}
	if job.GetKind() == "Notebook" {
		ensure(job.Object, "spec")["gpuMemory"] = s.Memory().String()
		return notes, nil
	}
	Revert(job)
	moveSparkGPUs(job)
	chosen, err := gpuContainers(job)
	if err != nil {
		return nil, err
	}
	for _, container := range chosen {
		setAmount(container, MemoryPerGPU, s.Memory().String())
	}
	_, err = Convert(job)
	return notes, err
}

// gpuContainers returns the containers to which Set applies.
func gpuContainers(job *unstructured.Unstructured) (chosen []object, err error) {
	pods := podTemplates(job.Object)
	for _, pod := range pods {
		for _, container := range containers(pod) {
			if cmp.Or(amount(container, GPU), "0") != "0" {
				chosen = append(chosen, container)
			}
		}
	}
	switch {
	case len(chosen) > 0:
		return chosen, nil
	case sparkSpec(job) != nil:
		return []object{sparkContainer(sparkSpec(job), "executor")}, nil
	case len(pods) == 0:
		return nil, fmt.Errorf("this %s has no pod template, so it cannot use a GPU share", job.GetKind())
	case len(pods) == 1:
		return containers(pods[0])[:1], nil
	}
	return nil, errors.New("the job has several roles, and none requests a GPU: add the limit " + GPU + " to the containers that need a share")
}
