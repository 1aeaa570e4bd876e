package registry

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// pushUntagged pushes a new image to a repository of the namespace ann, and returns its name.
func (r *replica) pushUntagged(repository string) string {
	image := r.image(1, 10)
	digest, err := image.Digest()
	r.must(err)
	name := "ann/" + repository + "@" + digest.String()
	r.must(r.push(image, name, r.robot("ann")))
	return name
}

// create creates an object. Its manifest has a placeholder for the image.
func (r *replica) create(namespace, manifest, image string) {
	objects, err := client.New(r.RESTConfig(), client.Options{})
	r.must(err)
	o := &unstructured.Unstructured{}
	r.must(yaml.Unmarshal(fmt.Appendf(nil, manifest, host+"/"+image), o))
	o.SetNamespace(namespace)
	o.SetName(cmp.Or(o.GetName(), "pinned"))
	r.must(objects.Create(r.ctx, o))
}

func (r *replica) restart(args ...string) {
	r.stop(syscall.SIGTERM)
	r.args = append(r.args, args...)
	r.start()
}

func (r *replica) keepsTheImagesOfWorkloadsWithoutPods() {
	const schedule = `{apiVersion: batch/v1, kind: CronJob, spec: {suspend: true, schedule: "@daily",
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: %q}]}}}}}}`
	var kept []string
	for repository, manifest := range map[string]string{
		"nightly":      schedule,
		"shop/earlier": `{apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: {image: %q}}`,
		"legacy": `{apiVersion: v1, kind: ReplicationController, spec: {replicas: 0,
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: %q}]}}}}`,
		"spark": `{apiVersion: v1, kind: ConfigMap, metadata: {name: muster-spark-defaults}, data: {image: %q}}`,
	} {
		kept = append(kept, r.pushUntagged(repository))
		r.create("ann", manifest, kept[len(kept)-1])
	}
	ann, forbidden, unused := r.robot("ann"), r.pushUntagged("private"), r.pushUntagged("unused")
	r.create("bob", schedule, forbidden)
	kept = append(kept, r.pushUntagged("profile"))
	r.restart("--keep-untagged=1ms", "--keep-image="+host+"/"+kept[len(kept)-1])
	r.await("the unused images are deleted", func() bool { return r.pull(unused, ann) != nil && r.pull(forbidden, ann) != nil })
	r.restart("--keep-untagged=7d") // The collection ends first.
	for _, name := range kept {
		r.must(r.pull(name, ann))
	}
}

// The time of an image's link is the stored start of its retention.
func (r *replica) notesAPodBetweenTwoCollections() {
	linkOf := func(image string) string {
		return r.dir + "/data/projects/ann/docker/registry/v2/repositories/" + strings.Replace(image, "@sha256:", "/_manifests/revisions/sha256/", 1) + "/link"
	}
	name, old, longAgo := r.pushUntagged("brief"), r.pushUntagged("old"), time.Now().AddDate(0, 0, -6)
	r.must(os.Chtimes(linkOf(name), longAgo, longAgo))
	r.must(os.Chtimes(linkOf(old), longAgo, longAgo.AddDate(0, 0, -2)))
	r.restart("--gc-interval=1h")
	ann := r.robot("ann")
	r.await("the first collection has run", func() bool { return r.pull(old, ann) != nil })
	r.create("ann", `{apiVersion: v1, kind: Pod, spec: {serviceAccountName: robot, schedulerName: none, containers: [{name: main, image: %q}]}}`, name)
	r.must(r.Client().CoreV1().Pods("ann").Delete(r.ctx, "pinned", metav1.DeleteOptions{}))
	r.await("the retention starts again", func() bool {
		link, err := os.Stat(linkOf(name))
		return err == nil && link.ModTime().After(longAgo.Add(time.Hour))
	})
	r.restart("--gc-interval=100ms")
}
