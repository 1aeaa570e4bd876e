package cluster

import (
	"maps"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/store"
)

const byProject = "project"

// pod holds the images that a pod uses, by project.
type pod struct {
	metav1.ObjectMeta
	uses map[string]store.Use
}

func projectsOf(object any) ([]string, error) {
	return slices.Collect(maps.Keys(object.(*pod).uses)), nil
}

// Uses returns the images of a project that each pending or running pod uses.
func (v *View) Uses(project string) (uses []store.Use) {
	for _, p := range v.podsThatUse(project) {
		uses = append(uses, p.(*pod).uses[project])
	}
	return uses
}

// UsesByName is like Uses, by the names of the pods. It does not reveal the pods of other tenants.
func (v *View) UsesByName(project string) map[string]store.Use {
	uses := map[string]store.Use{}
	for _, object := range v.podsThatUse(project) {
		p, name := object.(*pod), "pods of other namespaces"
		if p.Namespace == project {
			name = p.Name
		}
		uses[name] = append(uses[name], p.uses[project]...)
	}
	return uses
}

func (v *View) podsThatUse(project string) []any {
	pods, _ := v.pods.GetIndexer().ByIndex(byProject, project) // The index exists.
	return pods
}

// EndedPods holds the images of the pods that have ended or were deleted.
type EndedPods struct {
	// Added is ready when Take has a new result.
	Added chan struct{}
	mu    sync.Mutex
	uses  map[string]store.Use
}

// WatchEndedPods starts to record the pods that end.
func (v *View) WatchEndedPods() (*EndedPods, error) {
	ended := &EndedPods{Added: make(chan struct{}, 1), uses: map[string]store.Use{}}
	_, err := v.pods.AddEventHandler(cache.ResourceEventHandlerFuncs{DeleteFunc: func(object any) {
		if missed, is := object.(cache.DeletedFinalStateUnknown); is {
			object = missed.Obj
		}
		if p, is := object.(*pod); is && len(p.uses) > 0 {
			ended.add(p)
		}
	}})
	return ended, err
}

func (e *EndedPods) add(p *pod) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for project, use := range p.uses {
		e.uses[project] = append(e.uses[project], use...)
	}
	select {
	case e.Added <- struct{}{}:
	default:
	}
}

// Take returns the images that were added since the last call, by project.
func (e *EndedPods) Take() (uses map[string]store.Use) {
	e.mu.Lock()
	defer e.mu.Unlock()
	uses, e.uses = e.uses, map[string]store.Use{}
	return uses
}

func (v *View) trimPod(object any) (any, error) {
	full, isPod := object.(*corev1.Pod)
	if !isPod {
		return object, nil
	}
	p := &pod{metav1.ObjectMeta{Namespace: full.Namespace, Name: full.Name, ResourceVersion: full.ResourceVersion}, map[string]store.Use{}}
	pulled := map[string]string{}
	for _, s := range slices.Concat(full.Status.InitContainerStatuses, full.Status.ContainerStatuses) {
		pulled[s.Name] = s.ImageID
	}
	for _, c := range slices.Concat(full.Spec.InitContainers, full.Spec.Containers) {
		p.add(v.host, c.Image, pulled[c.Name], pulled[c.Name] != "")
	}
	for _, volume := range full.Spec.Volumes {
		if volume.Image != nil {
			p.add(v.host, volume.Image.Reference, "", full.Status.Phase == corev1.PodRunning)
		}
	}
	return p, nil
}

// add records an image of the pod, and the digest that its tag had at the time of the pull. An image of another namespace
// counts only after the pull, so that a tenant without access cannot keep the image from being deleted.
func (p *pod) add(host, image, imageID string, isPulled bool) {
	name, isOurs := strings.CutPrefix(image, host+"/")
	project, name, _ := strings.Cut(name, "/")
	if !isOurs || project != p.Namespace && !isPulled || validation.IsDNS1123Label(project) != nil {
		return
	}
	if !strings.Contains(name, ":") {
		name += ":latest"
	}
	reference, err := registryapi.ParseReference(name)
	if err != nil {
		return
	}
	p.uses[project] = append(p.uses[project], reference)
	// The ID can name any repository from which the node has pulled the same image.
	if _, digest, found := strings.Cut(imageID, "@"); found {
		p.uses[project] = append(p.uses[project], registryapi.Reference{Repository: reference.Repository, Version: digest})
	}
}
