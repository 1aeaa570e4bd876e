package backup

import (
	"archive/zip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
)

// restoration is one run of "muster restore".
type restoration struct {
	*installation
	*index
	verifyOnly, emptyVolumes, replaceKey bool
	// current maps the UID of each saved object to the object in this cluster.
	current map[types.UID]*object
	created int
	// acceptBy ends the wait for the restored services.
	acceptBy time.Time
}

// NewRestoreCommand returns the command "muster restore".
func NewRestoreCommand(c *apiclient.Caller) *cobra.Command {
	r := &restoration{current: map[types.UID]*object{}}
	cmd := &cobra.Command{
		Use: "restore FILE", Short: "Restore a backup to an installation of Muster", Args: cobra.ExactArgs(1),
		Long: `Add the objects, history, uploads and images of a backup that the cluster lacks. Install the chart first.
Existing objects and tags keep their content, so you can repeat the command.
A notebook or VM is restored only after its claim, because it would start with an empty volume.`,
		Example: "  muster restore muster.zip\n  muster restore muster.zip --verify-only",
		RunE: func(cmd *cobra.Command, args []string) error {
			archive, err := zip.OpenReader(args[0])
			if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
				return err
			} else if err == nil {
				defer archive.Close()
				r.index, err = readIndex(&archive.Reader)
			}
			if err != nil {
				return fmt.Errorf("%s is not a complete result of muster backup: %w", args[0], err)
			}
			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "Verified the backup of %s, with %s\n", r.Time.Format(time.RFC3339), output.Count(len(r.Objects), "object"))
			if printVolumes(out, r.Volumes); r.verifyOnly {
				return nil
			}
			if r.installation, err = findInstallation(cmd.Context(), c, out); err != nil {
				return err
			}
			return r.restore(cmd.Context(), archive)
		},
	}
	cmd.Flags().BoolVar(&r.verifyOnly, "verify-only", false, "check the file, and change nothing")
	cmd.Flags().BoolVar(&r.emptyVolumes, "empty-volumes", false, "also restore the notebooks and VMs whose claims are missing")
	cmd.Flags().BoolVar(&r.replaceKey, "replace-signing-key", false, "use the backup's key for upload URLs, even if newer uploads exist")
	return cmd
}

func (r *restoration) restore(ctx context.Context, archive fs.FS) error {
	for _, component := range []string{api, registry} {
		if err := r.restoreStore(ctx, archive, component); err != nil {
			return err
		}
	}
	failures := []error{r.restoreRuntimes(ctx)}
	for _, step := range []func(context.Context, *object) error{r.restoreObject, r.restoreOwners, r.checkService} {
		for _, saved := range r.Objects {
			if err := step(ctx, saved); ctx.Err() != nil {
				return ctx.Err()
			} else if err != nil {
				failures = append(failures, fmt.Errorf("  %s %s: %w", saved.GetKind(), klog.KObj(saved), err))
			}
		}
	}
	fmt.Fprintf(r.out, "Restored %s, and kept %d that existed\n", output.Count(r.created, "object"), len(r.current)-r.created)
	if err := errors.Join(failures...); err != nil {
		return fmt.Errorf("the restore is incomplete; fix these problems, and run the command again:\n%w", err)
	}
	return nil
}

// describeWindow names a restored window that will empty nodes. Its reason may have passed since the backup.
func describeWindow(out io.Writer, saved *object) {
	state, _, _ := unstructured.NestedString(saved.Object, "status", "state")
	if saved.GetKind() == "NodeWindow" && state != "Ended" {
		fmt.Fprintf(out, "Window %s applies again; if it is obsolete, run: muster window delete %[1]s\n", saved.GetName())
	}
}

func (r *restoration) restoreStore(ctx context.Context, archive fs.FS, component string) error {
	content, err := archive.Open(entryOf(component))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !r.storesData(component):
		return fmt.Errorf("the backup has data of muster-%s, but this installation stores none: install the chart with the saved values",
			component)
	}
	args := []string{"restore"}
	if component == api && r.replaceKey {
		args = append(args, "--replace-signing-key")
	}
	if err := r.run(ctx, component, r.withProgress(content), r.out, args...); err != nil || component != registry {
		return err
	}
	return r.restart(ctx, registry) // Even without new files, because an earlier run may have been interrupted at this point.
}

func (r *restoration) restoreRuntimes(ctx context.Context) error {
	if r.Runtimes == nil {
		return nil
	}
	o := portable(r.Runtimes)
	o.SetNamespace(r.namespace)
	if err := r.Create(ctx, o); err != nil {
		return client.IgnoreAlreadyExists(err)
	}
	return r.restart(ctx, scheduler)
}

func (r *restoration) restoreObject(ctx context.Context, saved *object) error {
	serving, err := r.Serving.apply(saved)
	if err != nil {
		return err
	}
	o := portable(serving)
	switch err = r.Get(ctx, client.ObjectKeyFromObject(o), o); {
	case apierrors.IsNotFound(err):
		if jobview.Named(o.GetKind()) != nil { // Otherwise admission would record the administrator as the submitter.
			o.SetAnnotations(labels.Merge(labels.Set{v1alpha1.SubmittedByAnnotation: ""}, o.GetAnnotations()))
		}
		if err = r.checkVolumes(ctx, saved); err == nil {
			err = r.Create(ctx, o)
		}
		if err == nil {
			r.created++
			r.Serving.describe(r.out, saved)
			describeWindow(r.out, saved)
		}
	case err != nil:
	case o.GetDeletionTimestamp() != nil:
		err = errors.New("it is being deleted")
	case o.GetUID() == saved.GetUID():
		err = r.complete(ctx, o, saved)
	default:
		err = r.complete(ctx, o, serving)
	}
	if err != nil {
		return err
	}
	switch r.current[saved.GetUID()] = o; o.GetKind() {
	case kindQueue:
		return closeOnce(ctx, r, o, saved)
	case kindVM:
		return restoreLastStart(ctx, r, o, saved)
	}
	return nil
}

// complete adds the saved labels and annotations to a namespace or Queue that the chart or a user has created again. It reports
// the differences that remain in any object.
func (r *restoration) complete(ctx context.Context, o, saved *object) error {
	want := portable(saved)
	if kind := o.GetKind(); o.GetUID() != saved.GetUID() && (kind == kindNamespace || kind == kindQueue) {
		patch := client.MergeFrom(o.DeepCopy())
		o.SetLabels(labels.Merge(want.GetLabels(), o.GetLabels()))
		o.SetAnnotations(labels.Merge(want.GetAnnotations(), o.GetAnnotations()))
		if err := r.Patch(ctx, o, patch); err != nil {
			return err
		}
	}
	differs := !equality.Semantic.DeepEqual(portable(o).Object["spec"], want.Object["spec"])
	if o.GetKind() == kindQueue { // Its annotations are settings.
		for key, value := range want.GetAnnotations() {
			differs = differs || strings.HasPrefix(key, "muster.sh/") && o.GetAnnotations()[key] != value
		}
	}
	if differs {
		fmt.Fprintf(r.out, "Kept %s %s, which differs from the backup\n", o.GetKind(), klog.KObj(o))
	}
	return nil
}

// restoreLastStart gives a VM the record of its last start. That record keeps the image under its disk from garbage collection.
func restoreLastStart(ctx context.Context, c client.Client, vm, saved *object) error {
	status, _, _ := unstructured.NestedMap(saved.Object, "status")
	maps.DeleteFunc(status, func(field string, _ any) bool {
		return field != "image" && field != "pinnedImage" && field != "claimName"
	})
	if image, _, _ := unstructured.NestedString(vm.Object, "status", "image"); image != "" || len(status) == 0 {
		return nil
	}
	patch, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		return err
	}
	return c.Status().Patch(ctx, vm, client.RawPatch(types.MergePatchType, patch))
}

// closedLike is an annotation on a restored Queue. It holds the UID of the closed Queue in the backup.
const closedLike = "restore.muster.sh/closed-like"

// closeOnce closes a Queue that was closed in the backup, unless an earlier run has done so and an administrator may have reopened it.
func closeOnce(ctx context.Context, c client.Client, queue, saved *object) error {
	state, _, _ := unstructured.NestedString(saved.Object, "status", "state")
	uid := string(saved.GetUID())
	if state != "Closed" && state != "Closing" || string(queue.GetUID()) == uid || queue.GetAnnotations()[closedLike] == uid {
		return nil
	}
	if err := c.Status().Patch(ctx, queue, client.RawPatch(types.MergePatchType, []byte(`{"status":{"state":"Closed"}}`))); err != nil {
		return err
	}
	patch := client.MergeFrom(queue.DeepCopy())
	queue.SetAnnotations(labels.Merge(queue.GetAnnotations(), map[string]string{closedLike: uid}))
	return c.Patch(ctx, queue, patch)
}

func (r *restoration) checkVolumes(ctx context.Context, saved *object) error {
	if kind := saved.GetKind(); r.emptyVolumes || kind != kindNotebook && kind != kindVM { // Other workloads wait for their claims.
		return nil
	}
	for _, v := range r.Volumes {
		if v.Kind != saved.GetKind() || v.Namespace != saved.GetNamespace() || v.Name != saved.GetName() {
			continue
		}
		if _, err := r.Kube.CoreV1().PersistentVolumeClaims(v.Namespace).Get(ctx, v.Claim, metav1.GetOptions{}); apierrors.IsNotFound(err) {
			return fmt.Errorf("restore its claim %s first, or pass --empty-volumes", v.Claim)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// restoreOwners gives a Secret its owners again, once all of them exist. The operators adopt the other objects.
func (r *restoration) restoreOwners(ctx context.Context, saved *object) error {
	o, owners := r.current[saved.GetUID()], saved.GetOwnerReferences()
	if o == nil || o.GetKind() != "Secret" || len(o.GetOwnerReferences()) > 0 ||
		slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return r.current[owner.UID] == nil }) {
		return nil
	}
	for i := range owners {
		owners[i].UID = r.current[owners[i].UID].GetUID()
	}
	patch := client.MergeFrom(o.DeepCopy())
	o.SetOwnerReferences(owners)
	return r.Patch(ctx, o, patch)
}
