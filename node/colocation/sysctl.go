package colocation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/host/osthread"
)

// parseSysctls returns the name and the value of each entry of the annotation.
func parseSysctls(text string, allowed []string) (sysctls [][2]string, err error) {
	for entry := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(entry, "=")
		switch name, value = strings.TrimSpace(name), singleSpaced(value); {
		case name == "" && value == "":
		case !slices.Contains(allowed, name):
			return nil, fmt.Errorf("%.64q is not allowed: ask an administrator to add it to colocation.allowedSysctls", name)
		case value == "" || slices.ContainsFunc(sysctls, func(s [2]string) bool { return s[0] == name }):
			return nil, fmt.Errorf("%s needs exactly one value: use entries such as net.core.somaxconn=4096", name)
		default:
			sysctls = append(sysctls, [2]string{name, value})
		}
	}
	return sysctls, nil
}

func singleSpaced(text string) string { return strings.Join(strings.Fields(text), " ") }

// applySysctls applies the annotation of each pod once, and again if the annotation or the network namespace changes.
func (a *agent) applySysctls(pods []*pod) {
	applied := map[string]string{}
	for _, p := range pods {
		text, c := p.Annotations[v1alpha1.SysctlsAnnotation], p.containers[0]
		if applied[c.sandbox] = text; text == "" || a.sysctls[c.sandbox] == text {
			continue
		}
		sysctls, err := parseSysctls(text, a.allowedSysctls)
		if p.Spec.HostNetwork || c.network == "" {
			err = errors.New("a pod on the host network cannot set sysctls")
		}
		if err == nil {
			err = writeSysctls(a.root, c.network, sysctls)
		}
		if err != nil {
			a.events.Eventf(p.Pod, corev1.EventTypeWarning, "SysctlRefused", "annotation %s: %v", v1alpha1.SysctlsAnnotation, err)
		}
	}
	a.sysctls = applied
}

// writeSysctls sets sysctls in a network namespace and reads them back. /proc/sys/net shows the namespace of the thread.
func writeSysctls(root, network string, sysctls [][2]string) error {
	if rest, found := strings.CutPrefix(network, "/var/run/"); found {
		if info, err := os.Lstat(filepath.Join(root, "var/run")); err == nil && !info.IsDir() {
			network = "/run/" + rest // An absolute link would lead into the agent's own container.
		}
	}
	namespace, err := os.Open(filepath.Join(root, network))
	if err != nil {
		return err
	}
	defer namespace.Close()
	thread, err := osthread.New(func() error { return unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET) })
	if err != nil {
		return fmt.Errorf("enter the pod's network: %w", err)
	}
	defer thread.End()
	return thread.Do(func() (errs error) {
		for _, s := range sysctls {
			file := filepath.Join(root, "proc/sys", strings.ReplaceAll(s[0], ".", "/"))
			if err := os.WriteFile(file, []byte(s[1]), 0); err != nil {
				errs = errors.Join(errs, fmt.Errorf("the kernel refuses %s=%.64q in a pod: %w", s[0], s[1], errors.Unwrap(err)))
			} else if stored, _ := os.ReadFile(file); singleSpaced(string(stored)) != s[1] {
				errs = errors.Join(errs, fmt.Errorf("the kernel stored %s=%q instead of %.64q", s[0], singleSpaced(string(stored)), s[1]))
			}
		}
		return errs
	})
}
