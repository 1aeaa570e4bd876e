package localcluster

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/chartrender"
)

// This file adapts the chart to components that run as processes of the host.

// hostNamespace has the Leases and ConfigMaps of host processes.
const hostNamespace = metav1.NamespaceSystem

// chartArgs returns the arguments that the chart passes to a Muster binary. It also writes the configuration file that the arguments
// refer to: the chart's configuration merged with overrides. Callers append flags for local settings such as addresses, which take
// precedence over the file.
func (b *blueprint) chartArgs(program, component string, overrides ...string) ([]string, error) {
	part, file := strings.TrimPrefix(program, "muster-"), b.paths.configFile(component)
	// The schedulers of one machine cannot share a fixed second port.
	objects, err := chartrender.Objects(hostNamespace, "visibility: {port: 0}", part+"-config", part+"-deployment")
	if err != nil {
		return nil, err
	}
	deployed := chartrender.ProcessOf(objects, program)
	args := []string{"--kubeconfig=" + b.paths.kubeconfig(component)}
	for _, arg := range deployed.Args {
		args = append(args, strings.ReplaceAll(arg, chartrender.ConfigDir+part+".yaml", file))
	}
	settings, err := chartrender.Merge(append([]string{deployed.Files[part+".yaml"]}, overrides...)...)
	if err != nil {
		return nil, fmt.Errorf("configuration of %s: %w", component, err)
	}
	data, err := yaml.Marshal(settings)
	return args, errors.Join(err, os.WriteFile(file, data, 0o600))
}

var (
	roleKinds   = []string{"ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding"}
	accountName = regexp.MustCompile("system:serviceaccount:" + hostNamespace + ":muster-[a-z]+")
)

// hostRoles returns the roles and bindings in the templates, for a user instead of the service accounts.
func hostRoles(user, values string, templates ...string) ([]*unstructured.Unstructured, error) {
	objects, err := chartrender.Objects(hostNamespace, values, templates...)
	objects = ofKinds(objects, roleKinds...)
	for _, o := range objects {
		if prefixRole(o); o.Object["subjects"] != nil {
			o.SetName(o.GetName() + ":" + user) // Several schedulers can share a role.
			o.Object["subjects"] = []any{map[string]any{"apiGroup": rbacv1.GroupName, "kind": rbacv1.UserKind, "name": user}}
		}
	}
	return objects, err
}

// prefixRole renames one of the chart's roles or bindings, so that Helm can still install the original.
func prefixRole(o *unstructured.Unstructured) {
	o.SetName(roleName(o.GetName()))
	if role, binds := o.Object["roleRef"].(map[string]any); binds && strings.HasPrefix(role["name"].(string), "muster-") {
		role["name"] = roleName(role["name"].(string))
	}
}

// hostPolicies returns the objects in the templates, with a user in place of the service accounts that their expressions name.
func hostPolicies(user, values string, templates ...string) ([]*unstructured.Unstructured, error) {
	objects, err := chartrender.Objects(hostNamespace, values, templates...)
	for _, o := range objects {
		text, encodeErr := o.MarshalJSON()
		err = errors.Join(err, encodeErr, o.UnmarshalJSON(accountName.ReplaceAllLiteral(text, []byte(user))))
	}
	return objects, err
}

func ofKinds(objects []*unstructured.Unstructured, kinds ...string) []*unstructured.Unstructured {
	return slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return !slices.Contains(kinds, o.GetKind()) })
}
