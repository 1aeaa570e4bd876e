package localcluster

import (
	"fmt"
	"os"
	"path/filepath"
)

// layout provides the paths in a cluster's state directory.
type layout struct{ dir string }

func (l layout) pki() string                   { return filepath.Join(l.dir, "pki") }
func (l layout) logs() string                  { return filepath.Join(l.dir, "logs") }
func (l layout) log(component string) string   { return filepath.Join(l.logs(), component+".log") }
func (l layout) kubeconfigs() string           { return filepath.Join(l.dir, "kubeconfig") }
func (l layout) kubeconfig(user string) string { return filepath.Join(l.kubeconfigs(), user+".yaml") }
func (l layout) config() string                { return filepath.Join(l.dir, "config") }
func (l layout) configFile(name string) string { return filepath.Join(l.config(), name+".yaml") }
func (l layout) etcdData() string              { return filepath.Join(l.dir, "etcd") }
func (l layout) auditPolicy() string           { return l.configFile("audit-policy") }
func (l layout) auditLog() string              { return filepath.Join(l.dir, "audit.log") }
func (l layout) apiData() string               { return filepath.Join(l.dir, "muster-api") }
func (l layout) logStore() string              { return filepath.Join(l.dir, "victoria-logs") }
func (l layout) monitoring() string            { return filepath.Join(l.dir, "monitoring") }
func (l layout) token(component string) string { return filepath.Join(l.pki(), component+".token") }
func (l layout) nodes() string                 { return filepath.Join(l.dir, "nodes") }
func (l layout) volumes() string               { return filepath.Join(l.dir, "volumes") }
func (l layout) state() string                 { return filepath.Join(l.dir, "cluster.json") }
func (l layout) lock() string                  { return filepath.Join(l.dir, "lock") }

// create creates the directories. Only the owner can access them, because they contain keys.
func (l layout) create() error {
	for _, dir := range []string{l.dir, l.pki(), l.logs(), l.kubeconfigs(), l.config()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create cluster directory: %w", err)
		}
	}
	return nil
}

// remove deletes the cluster's files, and the directory if it is then empty.
func (l layout) remove() error {
	for _, path := range []string{
		l.nodes(), l.volumes(), l.etcdData(), l.apiData(), l.logStore(), l.monitoring(),
		l.pki(), l.kubeconfigs(), l.config(), l.logs(), l.auditLog(), l.state(), l.lock(),
	} {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("remove cluster state: %w", err)
		}
	}
	// Removal fails if the directory has other files, which is not an error.
	_ = os.Remove(l.dir)
	return nil
}
