package gpuclaim

import (
	"fmt"
	"maps"
	"slices"
)

// object is a part of a manifest that has not been validated. Values of the wrong type are treated as missing.
type object = map[string]any

// at returns the object at a path, or nil.
func at(o object, path ...string) object {
	for _, key := range path {
		o, _ = o[key].(object)
	}
	return o
}

// ensure returns the object at a path, and creates it if it is missing.
func ensure(o object, path ...string) object {
	for _, key := range path {
		if at(o, key) == nil {
			o[key] = object{}
		}
		o = at(o, key)
	}
	return o
}

// items returns the objects in a list.
func items(o object, key string) (all []object) {
	list, _ := o[key].([]any)
	for _, value := range list {
		if item, ok := value.(object); ok {
			all = append(all, item)
		}
	}
	return all
}

func appendItem(o object, key string, item object) {
	list, _ := o[key].([]any)
	o[key] = append(list, item)
}

func indexOf(list []object, name string) int {
	return slices.IndexFunc(list, func(item object) bool { return item["name"] == name })
}

// removeItem removes the item with a name from a list, and reports whether the item existed.
func removeItem(o object, key, name string) bool {
	list := items(o, key)
	i := indexOf(list, name)
	if i < 0 {
		return false
	}
	delete(o, key)
	for _, item := range slices.Delete(list, i, i+1) {
		appendItem(o, key, item)
	}
	return true
}

// textOf returns a string or a number as text, or "" if the field is missing.
func textOf(o object, key string) string {
	if o[key] == nil {
		return ""
	}
	return fmt.Sprint(o[key])
}

// podTemplates returns the pod templates in a manifest of any kind. Each has at least one container.
func podTemplates(o object) (all []object) {
	if len(items(at(o, "spec"), "containers")) > 0 {
		return []object{o}
	}
	for _, key := range slices.Sorted(maps.Keys(o)) {
		for _, child := range append(items(o, key), at(o, key)) {
			if child != nil {
				all = append(all, podTemplates(child)...)
			}
		}
	}
	return all
}

// containers returns the containers of a pod template, followed by its init containers.
func containers(pod object) []object {
	return slices.Concat(items(at(pod, "spec"), "containers"), items(at(pod, "spec"), "initContainers"))
}

// amount returns a container's request for a resource, or else its limit.
func amount(container object, name string) string {
	if text := textOf(at(container, "resources", "requests"), name); text != "" {
		return text
	}
	return textOf(at(container, "resources", "limits"), name)
}

func setAmount(container object, name, text string) {
	removeAmount(container, name)
	ensure(container, "resources", "limits")[name] = text
}

func removeAmount(container object, name string) {
	delete(at(container, "resources", "requests"), name)
	delete(at(container, "resources", "limits"), name)
}
