package localcluster

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Teams lists the teams of examples/platform.yaml.
var Teams = []string{"nlp", "vision"}

// strictAdmission enforces Pod Security in namespaces without a label, and admits system priority classes only with a quota, as GKE does.
const strictAdmission = `
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults: {enforce: baseline}
  - name: ResourceQuota
    configuration:
      apiVersion: apiserver.config.k8s.io/v1
      kind: ResourceQuotaConfiguration
      limitedResources:
        - resource: pods
          matchScopes: [{scopeName: PriorityClass, operator: In, values: [system-cluster-critical, system-node-critical]}]
`

// platformArgs returns the API server's flags for the reference installation. It also writes a kubeconfig for a member of each team.
// Their tokens stand in for an OIDC issuer that the API server trusts.
func (b *blueprint) platformArgs() ([]string, error) {
	if b.spec.Platform == nil {
		return nil, nil
	}
	config, configErr := clientcmd.LoadFromFile(b.paths.kubeconfig("admin"))
	secret, err := os.ReadFile(b.ca.KeyFile("service-account"))
	if err = errors.Join(configErr, err); err != nil {
		return nil, err
	}
	var users []byte
	for _, team := range Teams {
		token := fmt.Sprintf("%x", sha256.Sum256(append([]byte(team), secret...)))
		users = fmt.Appendf(users, "%s,%s-member,%[2]s,oidc:%[2]s\n", token, team)
		config.AuthInfos = map[string]*clientcmdapi.AuthInfo{team: {Token: token}}
		config.Contexts[contextName] = &clientcmdapi.Context{Cluster: contextName, AuthInfo: team, Namespace: team}
		err = errors.Join(err, clientcmd.WriteToFile(*config, b.paths.kubeconfig(team)))
	}
	tokens, admission := b.paths.token("teams"), b.paths.configFile("admission")
	return []string{"--token-auth-file=" + tokens, "--admission-control-config-file=" + admission},
		errors.Join(err, os.WriteFile(tokens, users, 0o600), os.WriteFile(admission, []byte(strictAdmission), 0o600))
}

// TeamKubeconfig returns the path of the kubeconfig of a team's member, in the reference installation in dir.
func TeamKubeconfig(dir, team string) string { return layout{dir: dir}.kubeconfig(team) }
