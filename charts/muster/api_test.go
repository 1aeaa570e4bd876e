package chart_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	chart "muster.sh/muster/charts/muster"
)

func TestTheChartDeploysTheAPIIfEnabled(t *testing.T) {
	if r := renderPart(t, "api"); r.deployment.Name != "" || len(r.roles) > 0 {
		t.Errorf("an upgrade creates %s with the roles %v", r.deployment.Name, r.roles)
	}
	if r := renderPart(t, "api", `api=null`); r.deployment.Name != "" { // as in the values of an older chart
		t.Errorf("without values, the chart creates %s", r.deployment.Name)
	}
	for name, c := range map[string]struct {
		set    []string
		port   int32
		scheme corev1.URIScheme
	}{
		"over HTTP":  {[]string{`api.enabled=true`, `schedulerName="own"`, `api.sparkConf={"spark.kubernetes.container.image":"spark:4.0.4"}`}, 80, ""},
		"over HTTPS": {[]string{`api.enabled=true`, `schedulerName="own"`, `api.tls.secretName="cert"`}, 443, corev1.URISchemeHTTPS},
	} {
		t.Run(name, func(t *testing.T) {
			r := renderPart(t, "api", c.set...)
			pod := r.deployment.Spec.Template
			container := pod.Spec.Containers[0]
			if !reflect.DeepEqual(r.clusterRole.Rules, chart.Rules("api-cluster")) || r.clusterwide.RoleRef.Name != r.clusterRole.Name {
				t.Errorf("unexpected cluster-wide rules: %v", r.clusterRole.Rules)
			}
			if pod.Spec.ServiceAccountName != r.account.Name || r.clusterwide.Subjects[0].Name != r.account.Name {
				t.Errorf("the role is bound to %v, but the pods run as %s", r.clusterwide.Subjects, pod.Spec.ServiceAccountName)
			}
			if !reflect.DeepEqual(r.service.Spec.Selector, pod.Labels) || !reflect.DeepEqual(r.deployment.Spec.Selector.MatchLabels, pod.Labels) {
				t.Errorf("the Service selects %v, and the pods have %v", r.service.Spec.Selector, pod.Labels)
			}
			if port := r.service.Spec.Ports[0]; port.Port != c.port || port.TargetPort.StrVal != container.Ports[0].Name {
				t.Errorf("the Service has %+v", port)
			}
			if !slices.Contains(container.Args, "--scheduler-name=own") || container.ReadinessProbe.HTTPGet.Scheme != c.scheme || container.LivenessProbe.HTTPGet.Scheme != c.scheme {
				t.Errorf("unexpected arguments %v or probe scheme %q", container.Args, container.ReadinessProbe.HTTPGet.Scheme)
			}
			if wanted := len(c.set) > 2 && c.scheme == ""; wanted != slices.Contains(container.Args, "--spark-conf=spark.kubernetes.container.image=spark:4.0.4") {
				t.Errorf("unexpected arguments: %v", container.Args)
			}
			if secure := c.scheme != ""; secure != slices.Contains(container.Args, "--tls-cert-file=/etc/muster/tls/tls.crt") || secure != (volumeOf(&pod.Spec, "tls") != nil) {
				t.Errorf("unexpected arguments %v or volumes %v", container.Args, pod.Spec.Volumes)
			}
		})
	}
}

// volumeOf returns the pod's volume with the given name, or nil.
func volumeOf(pod *corev1.PodSpec, name string) *corev1.Volume {
	for i := range pod.Volumes {
		if pod.Volumes[i].Name == name {
			return &pod.Volumes[i]
		}
	}
	return nil
}

// mountOf returns the mount path of a volume.
func mountOf(pod *corev1.PodSpec, name string) string {
	for _, m := range pod.Containers[0].VolumeMounts {
		if m.Name == name {
			return m.MountPath
		}
	}
	return ""
}

func TestTheHistoryIsOnAVolumeOrInPostgreSQL(t *testing.T) {
	r := renderPart(t, "api", `api.enabled=true`)
	pod := &r.deployment.Spec.Template.Spec
	if *r.deployment.Spec.Replicas != 1 || r.deployment.Spec.Strategy.RollingUpdate.MaxSurge.IntVal != 0 || *pod.SecurityContext.FSGroup != *pod.SecurityContext.RunAsUser {
		t.Errorf("the volume is used by %+v", r.deployment.Spec)
	}
	if r.claim.Name == "" || r.claim.Annotations["helm.sh/resource-policy"] != "keep" || volumeOf(pod, "history").PersistentVolumeClaim.ClaimName != r.claim.Name ||
		!slices.Contains(pod.Containers[0].Args, "--database="+mountOf(pod, "history")+"/history.db") {
		t.Errorf("with the claim %+v it runs %v on %+v", r.claim, pod.Containers[0].Args, pod.Volumes)
	}
	r = renderPart(t, "api", `api.enabled=true`, `api.replicas=3`, `api.database={"secretName":"db","days":30}`)
	pod = &r.deployment.Spec.Template.Spec
	if r.claim.Name != "" || volumeOf(pod, "database").Secret.SecretName != "db" || !slices.Contains(pod.Containers[0].Args, "--database-file="+mountOf(pod, "database")+"/url") ||
		!slices.Contains(pod.Containers[0].Args, "--history-days=30") {
		t.Errorf("with a Secret it runs %v on %+v", pod.Containers[0].Args, pod.Volumes)
	}
	// Values that are reused from an older chart have no database key.
	for _, without := range []string{`api.database=null`, `api.database.enabled=false`} {
		r := renderPart(t, "api", `api.enabled=true`, `api.replicas=2`, without)
		if pod := &r.deployment.Spec.Template.Spec; r.claim.Name != "" || volumeOf(pod, "history") != nil || volumeOf(pod, "database") != nil {
			t.Errorf("%s: it uses %+v", without, pod.Volumes)
		}
	}
	if _, err := helm(t, image, `api.enabled=true`, `api.replicas=2`); err == nil || !strings.Contains(err.Error(), "api.database.secretName") {
		t.Errorf("two servers on one file: error %v", err)
	}
}

func TestTheChartConfiguresArtifactStorage(t *testing.T) {
	claim := `api.artifacts.volume={"persistentVolumeClaim":{"claimName":"files"}}`
	for name, c := range map[string]struct {
		set, args []string
		mounted   bool
	}{
		"nowhere":                     {[]string{`api.database.enabled=false`}, nil, false},
		"beside the history":          {nil, []string{"--artifacts=/var/lib/muster/artifacts", "--artifacts-address=http://r-api.ns.svc"}, false},
		"on a volume":                 {[]string{claim}, []string{"--artifacts=/var/lib/muster/artifacts", "--artifacts-address=http://r-api.ns.svc"}, true},
		"on a volume, over HTTPS":     {[]string{claim, `api.tls.secretName="cert"`}, []string{"--artifacts-address=https://r-api.ns.svc"}, true},
		"in a bucket, behind a proxy": {[]string{`api.artifacts.bucket="s3://b"`, `api.artifacts.url="https://muster.example.com"`}, []string{"--artifacts=s3://b", "--artifacts-address=https://muster.example.com"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			pod := renderPart(t, "api", append(c.set, `api.enabled=true`)...).deployment.Spec.Template.Spec
			if c.args == nil && slices.ContainsFunc(pod.Containers[0].Args, func(arg string) bool { return strings.HasPrefix(arg, "--artifacts") }) {
				t.Errorf("unexpected arguments: %v", pod.Containers[0].Args)
			}
			for _, arg := range c.args {
				if !slices.Contains(pod.Containers[0].Args, arg) {
					t.Errorf("the arguments %v lack %s", pod.Containers[0].Args, arg)
				}
			}
			isFiles := func(m corev1.VolumeMount) bool { return m.MountPath == "/var/lib/muster/artifacts" }
			if mounted := slices.ContainsFunc(pod.Containers[0].VolumeMounts, isFiles); mounted != c.mounted || mounted && pod.SecurityContext.FSGroup == nil {
				t.Errorf("it mounts %v, as %+v", pod.Containers[0].VolumeMounts, pod.SecurityContext)
			}
		})
	}
	for set, says := range map[string]string{
		`api.artifacts.bucket="s3://b"`:        "set only one of them",
		`api.artifacts.volume={"emptyDir":{}}`: "api.replicas to 1",
	} {
		if _, err := helm(t, image, `api.enabled=true`, `api.database.enabled=false`, `api.replicas=2`, claim, set); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: unexpected error %v", set, err)
		}
	}
}
