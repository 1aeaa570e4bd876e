package submission

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

//nolint:gosec // These are names of settings, not credentials.
const (
	prefixCredentials  = "spark.kubernetes.authenticate.driver."
	keyServiceAccount  = prefixCredentials + "serviceAccountName"
	keyToken           = prefixCredentials + "oauthToken"
	keyMountedToken    = prefixCredentials + "mounted.oauthTokenFile"
	credentialsDir     = "/mnt/secrets/spark-kubernetes-credentials"
	credentialsVolume  = "kubernetes-credentials"
	tokenInCredentials = "oauth-token"
)

// HasDriverCredentials reports whether the settings give the driver a token or a client certificate for the API server.
func HasDriverCredentials(conf map[string]string) bool {
	return conf[keyToken] != "" || conf[keyMountedToken] != "" || conf[prefixCredentials+"mounted.clientCertFile"] != ""
}

// credentials sets the driver's credentials for the API server: a service account, or a token in a Secret.
func (b *builder) credentials() {
	for _, name := range []string{"caCertFile", "clientKeyFile", "clientCertFile"} {
		if key, file, found := b.conf.Text(prefixCredentials + name); found {
			b.conf.Fail(key, file, "is a file that can't be read from here",
				"mount a Secret into the driver, and set the path of the file in "+prefixCredentials+"mounted."+name)
		}
	}
	for key := range b.stored {
		if strings.HasSuffix(key, "oauthToken") {
			b.stored[key] = "<present_but_redacted>"
		}
	}
	_, token, found := b.conf.Text(keyToken)
	if !found {
		b.serviceAccount()
		return
	}
	name := b.prefix + "-kubernetes-credentials"
	b.owned = append(b.owned, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: b.namespace},
		Immutable:  new(true),
		Data:       map[string][]byte{tokenInCredentials: []byte(token)},
	})
	b.mount(secretVolume(credentialsVolume, name), corev1.VolumeMount{MountPath: credentialsDir})
	setUnset(b.stored, keyMountedToken, credentialsDir+"/"+tokenInCredentials, true)
}

func (b *builder) serviceAccount() {
	if _, name, found := b.conf.Text(keyServiceAccount); found {
		b.pod.Spec.ServiceAccountName = name
		b.pod.Spec.DeprecatedServiceAccount = name
	}
}
