package auth

import (
	"errors"
	"slices"
	"strings"
)

// Homes lists the default namespaces of groups, each as NAMESPACE=GROUP. It is a repeatable flag.
type Homes []string

// Set adds an entry.
func (h *Homes) Set(entry string) error {
	if namespace, group, _ := strings.Cut(entry, "="); namespace == "" || group == "" {
		return errors.New("want NAMESPACE=GROUP")
	}
	*h = append(*h, entry)
	return nil
}

// String returns the entries.
func (h *Homes) String() string { return strings.Join(*h, " ") }

// Type names the format in the flag's help.
func (h *Homes) Type() string { return "NAMESPACE=GROUP" }

// of returns the first namespace that is listed for any of the groups, or "".
func (h *Homes) of(groups []string) string {
	for _, entry := range *h {
		if namespace, group, _ := strings.Cut(entry, "="); slices.Contains(groups, group) {
			return namespace
		}
	}
	return ""
}
