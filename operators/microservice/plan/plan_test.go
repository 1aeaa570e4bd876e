package plan

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

var options = &Options{SchedulerName: "muster", Gateway: &v1alpha1.MicroserviceGateway{Namespace: "infra", Name: "web", TLS: true}}

func shop(change func(*v1alpha1.MicroserviceSpec)) *v1alpha1.Microservice {
	ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop", UID: "u", Generation: 1}}
	ms.Spec.Image, ms.Spec.Queue, ms.Spec.Ports = "shop:1", "web", []v1alpha1.MicroservicePort{{Port: 8080}}
	if change != nil {
		change(&ms.Spec)
	}
	return ms
}

func first(ms *v1alpha1.Microservice) *Version {
	v, _ := Latest(ms, nil, 0)
	return v
}

func TestPodsAreChargedAndDrain(t *testing.T) {
	ms := shop(func(s *v1alpha1.MicroserviceSpec) {
		s.Files = []v1alpha1.MicroserviceFile{
			{Path: "/etc/a", Content: new("a")}, {Path: "/etc/key", Secret: &v1alpha1.MicroserviceKey{Name: "tls", Key: "key"}},
			{Path: "/etc/cert", Secret: &v1alpha1.MicroserviceKey{Name: "tls", Key: "cert"}}, {Path: "/etc/b", Content: new("b")},
		}
	})
	pod := Deployments(ms, &RolloutPlan{Serving: first(ms)}, options)[0].Spec.Template
	if pod.Spec.SchedulerName != "muster" || pod.Labels[v1alpha1.QueueLabel] != "web" || *pod.Spec.AutomountServiceAccountToken {
		t.Errorf("the pod has no queue, or has an API token: %+v", pod)
	}
	c := pod.Spec.Containers[0]
	if c.Lifecycle.PreStop.Sleep.Seconds == 0 || c.ReadinessProbe.TCPSocket.Port.IntVal != 8080 || len(pod.Spec.Volumes) != 2 || len(c.VolumeMounts) != 4 {
		t.Errorf("got container %+v, volumes %+v", c, pod.Spec.Volumes)
	}
	if items := pod.Spec.Volumes[1].Secret.Items; len(items) != 2 {
		t.Errorf("a missing key would become a directory: the volume requires %v", items)
	}
	files := Files(ms, first(ms), metav1.OwnerReference{})
	for _, mount := range c.VolumeMounts {
		if want := strings.TrimPrefix(mount.MountPath, "/etc/"); mount.Name == "files" && files.Data[mount.SubPath] != want {
			t.Errorf("%s contains %q", mount.MountPath, files.Data[mount.SubPath])
		}
	}
}

// Applying a manifest without replicas, or with a count that the autoscaler has exceeded, terminates no pod.
func TestTheAutoscalersNumberIsKept(t *testing.T) {
	auto := &v1alpha1.MicroserviceAutoscaling{Min: 2, Max: 10}
	for name, tc := range map[string]struct {
		auto    *v1alpha1.MicroserviceAutoscaling
		desired *int32
		running int32
		want    int32
	}{
		"replicas unset":                    {nil, nil, 0, 1},
		"replicas set":                      {nil, ptr.To[int32](3), 1, 3},
		"set by the autoscaler":             {auto, ptr.To[int32](6), 6, 6},
		"manifest without replicas applied": {auto, nil, 6, 6},
		"new service":                       {auto, nil, 0, 2},
		"below the minimum":                 {auto, ptr.To[int32](1), 1, 2},
		"stopped":                           {auto, ptr.To[int32](0), 6, 0},
	} {
		ms := shop(func(s *v1alpha1.MicroserviceSpec) { s.Autoscaling, s.Replicas = tc.auto, tc.desired })
		ms.Status.Replicas = tc.running
		if got := Replicas(ms); got != tc.want {
			t.Errorf("%s: %d pods, want %d", name, got, tc.want)
		}
	}
}

func TestAVersionIsNewWhenItsPodsWouldDiffer(t *testing.T) {
	ms := shop(nil)
	v := first(ms)
	revision, err := Revision(ms, v)
	if err != nil {
		t.Fatal(err)
	}
	history, err := servicespec.History([]appsv1.ControllerRevision{*revision})
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		change func(*v1alpha1.MicroserviceSpec)
		isNew  bool
	}{
		"nothing":            {func(*v1alpha1.MicroserviceSpec) {}, false},
		"the number of pods": {func(s *v1alpha1.MicroserviceSpec) { s.Replicas = ptr.To[int32](9) }, false},
		"a host":             {func(s *v1alpha1.MicroserviceSpec) { s.Hosts = []v1alpha1.MicroserviceHost{"a"} }, false},
		"the image":          {func(s *v1alpha1.MicroserviceSpec) { s.Image = "shop:2" }, true},
		"a variable":         {func(s *v1alpha1.MicroserviceSpec) { s.Env = []corev1.EnvVar{{Name: "A"}} }, true},
		"a file": {func(s *v1alpha1.MicroserviceSpec) {
			s.Files = []v1alpha1.MicroserviceFile{{Path: "/a", Content: new("")}}
		}, true},
	} {
		v, isNew := Latest(shop(tc.change), history, 1)
		if want := map[bool]int64{false: 1, true: 2}[tc.isNew]; isNew != tc.isNew || v.Number != want {
			t.Errorf("%s: version %d, new %v", name, v.Number, isNew)
		}
	}
	var many []Version
	for i := range int64(historyLimit + 2) {
		many = append(many, Version{Number: i + 1})
	}
	if old := Outdated(many, 1); !slices.Equal(old, []int64{2}) {
		t.Errorf("outdated versions: %v", old)
	}
}

func TestLoadBalancerPorts(t *testing.T) {
	ports := []v1alpha1.MicroservicePort{{Port: 80}, {Port: 7000, Protocol: v1alpha1.MicroserviceUDP}, {Name: "chat", Port: 7001, Protocol: v1alpha1.MicroserviceTCP}}
	for name, tc := range map[string]struct {
		named  []string
		ports  []v1alpha1.MicroservicePort
		want   []string
		refuse string
	}{
		"no port named":      {nil, ports, []string{"udp-7000", "chat"}, ""},
		"by name and number": {[]string{"http-80", "7001"}, ports, []string{"http-80", "chat"}, ""},
		"unknown port":       {[]string{"game"}, ports, nil, "no port game; choose from http-80, udp-7000, chat"},
		"no TCP or UDP port": {nil, ports[:1], nil, "spec.loadBalancer.ports"},
	} {
		ms := shop(func(s *v1alpha1.MicroserviceSpec) {
			s.Ports, s.LoadBalancer = tc.ports, &v1alpha1.MicroserviceLoadBalancer{Ports: tc.named}
		})
		s, err := Public(ms, first(ms))
		if (err == nil) != (tc.refuse == "") || err != nil && !strings.Contains(err.Error(), tc.refuse) {
			t.Errorf("%s: error %v", name, err)
		}
		if err == nil {
			var got []string
			for _, p := range s.Spec.Ports {
				got = append(got, p.Name)
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("%s: %v", name, got)
			}
		}
	}
}

func TestHostBelongsToOneRoute(t *testing.T) {
	ms := shop(func(s *v1alpha1.MicroserviceSpec) { s.Hosts = []v1alpha1.MicroserviceHost{"shop.example"} })
	route := Route(ms, &RolloutPlan{Serving: first(ms)}, options)
	at := func(second int64) metav1.Time { return metav1.Unix(second, 0) }
	now := route.DeepCopy()
	now.CreationTimestamp = at(5)
	elsewhere := now.DeepCopy()
	elsewhere.Spec.ParentRefs[0].Name = "inside"
	withPath := func(r *gatewayv1.HTTPRoute, path string) *gatewayv1.HTTPRoute {
		r.Spec.Rules[0].Matches = []gatewayv1.HTTPRouteMatch{{Path: &gatewayv1.HTTPPathMatch{Value: &path}}}
		return r
	}
	redirect := func(to gatewayv1.HTTPRequestRedirectFilter) func(*gatewayv1.HTTPRoute) {
		return func(r *gatewayv1.HTTPRoute) {
			r.Spec.ParentRefs[0].SectionName = ptr.To[gatewayv1.SectionName]("http")
			r.Spec.Rules = []gatewayv1.HTTPRouteRule{{Filters: []gatewayv1.HTTPRouteFilter{{RequestRedirect: &to}}}}
		}
	}
	for name, tc := range map[string]struct {
		now    *gatewayv1.HTTPRoute
		change func(*gatewayv1.HTTPRoute)
		taken  bool
	}{
		"another route has the host":            {nil, func(*gatewayv1.HTTPRoute) {}, true},
		"this route had the host first":         {now, func(r *gatewayv1.HTTPRoute) { r.CreationTimestamp = at(9) }, false},
		"both have it, and the other is older":  {now, func(r *gatewayv1.HTTPRoute) { r.CreationTimestamp = at(1) }, true},
		"moved from another Gateway":            {elsewhere, func(r *gatewayv1.HTTPRoute) { r.CreationTimestamp = at(9) }, true},
		"at another Gateway":                    {nil, func(r *gatewayv1.HTTPRoute) { r.Spec.ParentRefs[0].Name = "inside" }, false},
		"another host":                          {nil, func(r *gatewayv1.HTTPRoute) { r.Spec.Hostnames[0] = "b.example" }, false},
		"a hand-written route in the namespace": {nil, func(r *gatewayv1.HTTPRoute) { r.Namespace, r.Labels = "team", nil }, false},
		"another Microservice of the namespace": {nil, func(r *gatewayv1.HTTPRoute) { r.Namespace = "team" }, true},
		"another path in the namespace":         {nil, func(r *gatewayv1.HTTPRoute) { r.Namespace = "team"; withPath(r, "/api") }, false},
		"another path in another namespace":     {nil, func(r *gatewayv1.HTTPRoute) { withPath(r, "/api") }, true},
		"a path of a newer route":               {withPath(now.DeepCopy(), "/api"), func(r *gatewayv1.HTTPRoute) { r.Namespace, r.CreationTimestamp = "team", at(9) }, true},
		"another listener":                      {nil, func(r *gatewayv1.HTTPRoute) { r.Spec.ParentRefs[0].SectionName = ptr.To[gatewayv1.SectionName]("http") }, true},
		"a redirect to HTTPS":                   {nil, redirect(gatewayv1.HTTPRequestRedirectFilter{Scheme: new("https")}), false},
		"a redirect to another host":            {nil, redirect(gatewayv1.HTTPRequestRedirectFilter{Hostname: ptr.To[gatewayv1.PreciseHostname]("a")}), true},
		"the route itself":                      {now, func(r *gatewayv1.HTTPRoute) { r.Namespace, r.Name = "team", "shop" }, false},
	} {
		other := route.DeepCopy()
		other.Namespace, other.Name, other.Labels = "other", "else", map[string]string{v1alpha1.MicroserviceLabel: "else"}
		tc.change(other)
		if why := Taken(route, tc.now, []gatewayv1.HTTPRoute{*other}); (why != "") != tc.taken || strings.Contains(why, "namespace other") {
			t.Errorf("%s: %q", name, why)
		}
	}
}

func TestANewRouteNeedsFreeNamesForItsBackends(t *testing.T) {
	routeOf := func(key string) *gatewayv1.HTTPRoute {
		ms := shop(func(s *v1alpha1.MicroserviceSpec) {
			s.Hosts = []v1alpha1.MicroserviceHost{v1alpha1.MicroserviceHost(strings.ReplaceAll(key, "/", "."))}
		})
		ms.Namespace, ms.Name, _ = strings.Cut(key, "/")
		return Route(ms, &RolloutPlan{Serving: first(ms)}, options)
	}
	others := []gatewayv1.HTTPRoute{*routeOf("a-b/c")}
	for key, taken := range map[string]bool{"a/b-c": true, "a/b--c": true, "a-b-c/next": true, "a/b-c-next": true, "a-b/c": false, "a/bc": false} {
		route := routeOf(key)
		if why := Taken(route, nil, others); (why != "") != taken {
			t.Errorf("%s: %q", key, why)
		}
		if why := Taken(route, route, others); why != "" {
			t.Errorf("%s loses its stored route: %q", key, why)
		}
	}
}

func TestWildcardsOfOthersAreRespected(t *testing.T) {
	routeFor := func(host string) *gatewayv1.HTTPRoute {
		ms := shop(func(s *v1alpha1.MicroserviceSpec) {
			s.Hosts = []v1alpha1.MicroserviceHost{v1alpha1.MicroserviceHost(host)}
		})
		return Route(ms, &RolloutPlan{Serving: first(ms)}, options)
	}
	for host, tc := range map[string]struct{ taken, reserved bool }{
		"a.lab.example": {true, true}, "a.b.lab.example": {true, true}, "*.b.lab.example": {true, true},
		"*.example": {true, false}, "lab.example": {}, "alab.example": {},
	} {
		route, other := routeFor(host), routeFor("*.lab.example")
		if why := Reserved(route, []string{"*.lab.example"}); (why != "") != tc.reserved {
			t.Errorf("%s beside a reserved wildcard: %q", host, why)
		}
		other.Name = "else"
		if why := Taken(route, nil, []gatewayv1.HTTPRoute{*other}); why != "" {
			t.Errorf("%s beside a wildcard of the same namespace: %q", host, why)
		}
		other.Namespace = "other"
		if why := Taken(route, nil, []gatewayv1.HTTPRoute{*other}); (why != "") != tc.taken {
			t.Errorf("%s beside a wildcard of another namespace: %q", host, why)
		}
		if why := Taken(route, route, []gatewayv1.HTTPRoute{*other}); why != "" {
			t.Errorf("%s loses a host that it already has: %q", host, why)
		}
		other.Spec.Rules[0].BackendRefs = nil
		if why := Taken(route, nil, []gatewayv1.HTTPRoute{*other}); why != "" {
			t.Errorf("%s beside a redirect: %q", host, why)
		}
	}
}

func TestStatusMessage(t *testing.T) {
	ready := func(s *Observed) {
		s.Deployment.Status = appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1, AvailableReplicas: 1}
	}
	pod := func(state corev1.ContainerStatus) func(*Observed) {
		return func(s *Observed) {
			s.Pods = []corev1.Pod{{ObjectMeta: metav1.ObjectMeta{Name: "shop-a"}, Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{state}}}}
		}
	}
	parent := func(conditions ...metav1.Condition) []gatewayv1.RouteParentStatus {
		return []gatewayv1.RouteParentStatus{{ParentRef: gatewayv1.ParentReference{Name: "web", Namespace: ptr.To(gatewayv1.Namespace("infra"))}, Conditions: conditions}}
	}
	for name, tc := range map[string]struct {
		spec    func(*v1alpha1.MicroserviceSpec)
		seen    func(*Observed)
		message string
		url     string
	}{
		"healthy":       {nil, ready, "", "http://shop.team:8080"},
		"starting":      {nil, func(*Observed) {}, "0 of 1 pods are ready: waiting", ""},
		"no such image": {nil, pod(corev1.ContainerStatus{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "not found"}}}), "not found. Correct spec.image", ""},
		"crashing": {nil, pod(corev1.ContainerStatus{RestartCount: 2, LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 3, Message: "no database\n"}}}),
			"exits with code 3: no database", ""},
		"a quota is full": {nil, func(s *Observed) {
			s.Deployment.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue,
				Message: `pods "shop-1" is forbidden: exceeded quota: team, requested: pods=1, used: pods=5, limited: pods=5`}}
		}, "waiting for ResourceQuota team", ""},
		"the cluster has no Gateway API": {atHost, ready, "CRDs are not installed", "http://shop.team:8080"},
		"the Gateway has not responded":  {atHost, func(s *Observed) { ready(s); s.HasRoutes = true }, "waiting for Gateway infra/web", "http://shop.team:8080"},
		"the Gateway rejects the route": {atHost, func(s *Observed) {
			ready(s)
			s.HasRoutes, s.Route = true, &gatewayv1.HTTPRoute{}
			s.Route.Status.Parents = parent(metav1.Condition{Type: "Accepted", Status: metav1.ConditionFalse, Reason: "NotAllowedByListeners", Message: "not from here"})
		}, "set allowedRoutes.namespaces on its listeners", "http://shop.team:8080"},
		"the Gateway has not decided": {atHost, func(s *Observed) {
			ready(s)
			s.HasRoutes, s.Route = true, &gatewayv1.HTTPRoute{}
			s.Route.Status.Parents = parent(metav1.Condition{Type: "Accepted", Status: metav1.ConditionUnknown})
		}, "waiting for Gateway infra/web", ""},
		"the Gateway accepts the route": {atHost, func(s *Observed) {
			ready(s)
			s.HasRoutes, s.Route = true, &gatewayv1.HTTPRoute{}
			s.Route.Status.Parents = parent(metav1.Condition{Type: "Accepted", Status: metav1.ConditionTrue})
		}, "", "https://shop.example"},
	} {
		t.Run(name, func(t *testing.T) {
			ms := shop(tc.spec)
			v := first(ms)
			c := &RolloutPlan{Serving: v}
			seen := &Observed{Deployment: Deployments(ms, c, options)[0]}
			tc.seen(seen)
			s := Status(ms, v, c, seen, options)
			if tc.message == "" && s.Message != "" || !strings.Contains(s.Message, tc.message) {
				t.Errorf("got message %q", s.Message)
			}
			if tc.url != "" && s.URL != tc.url {
				t.Errorf("got URL %s", s.URL)
			}
			ms.Status = s
			if again := Status(ms, v, c, seen, options); len(Events(&s, &again)) > 0 || again.Message != s.Message {
				t.Error("a second evaluation changed the status")
			}
			if c := meta.FindStatusCondition(Refused(ms, ReasonTaken, "taken").Conditions, v1alpha1.MicroserviceAccepted); c.Status != metav1.ConditionFalse {
				t.Error("a refused spec is reported as accepted")
			}
		})
	}
}

func atHost(s *v1alpha1.MicroserviceSpec) { s.Hosts = []v1alpha1.MicroserviceHost{"shop.example"} }

func TestSidecarsShareTheVolumes(t *testing.T) {
	ms := shop(func(s *v1alpha1.MicroserviceSpec) {
		s.Volumes = []v1alpha1.MicroserviceVolume{
			{MountPath: "/a", ClaimName: "data", SubPath: "a"}, {MountPath: "/b", ClaimName: "data", ReadOnly: true},
			{MountPath: "/key", SecretName: "tls", SubPath: "key"},
		}
		s.Sidecars, s.TerminationGracePeriodSeconds = []v1alpha1.MicroserviceSidecar{{Name: "proxy", Image: "proxy:1"}}, ptr.To[int64](4)
	})
	pod := Deployments(ms, &RolloutPlan{Serving: first(ms)}, options)[0].Spec.Template.Spec
	if len(pod.Volumes) != 2 || len(pod.Volumes[1].Secret.Items) != 1 {
		t.Errorf("got volumes %+v", pod.Volumes)
	}
	if c := pod.InitContainers[0]; c.RestartPolicy == nil || len(c.VolumeMounts) != 3 || *c.SecurityContext.AllowPrivilegeEscalation {
		t.Errorf("got sidecar %+v", c)
	}
	if drain := pod.Containers[0].Lifecycle.PreStop.Sleep.Seconds; drain != 2 || *pod.TerminationGracePeriodSeconds != 4 {
		t.Errorf("the pod drains for %d of %d seconds", drain, *pod.TerminationGracePeriodSeconds)
	}
}

// Envoy Gateway counts the requests of each backend only if a backend has a filter.
func TestOnlyChecksOfEnvoyClustersAddAFilter(t *testing.T) {
	ms := shop(atHost)
	for query, want := range map[string]int{"{{service}}": 0, "rule/0{{backend}}": 1} {
		c := &RolloutPlan{Serving: first(ms), Next: first(ms), MarksCanary: (&metricCheck{query: query}).needsMark()}
		if got := Route(ms, c, options).Spec.Rules[0].BackendRefs[1].Filters; len(got) != want {
			t.Errorf("%s: got filters %v", query, got)
		}
	}
}
