package vms

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/podexec"
	"muster.sh/muster/internal/vm/disklayer"
	"muster.sh/muster/internal/vm/vmpod"
)

// savedVM is a light VM that is being saved as an image.
type savedVM struct {
	*v1alpha1.LightVM
	base      string // The name that this computer uses to pull the VM's base image.
	plainHTTP bool
	report    func(string) // Receives progress messages.
}

func newSaveCommand(c *apiclient.Caller) *cobra.Command {
	s := savedVM{}
	cmd := &cobra.Command{
		Use: "save NAME IMAGE", Short: "Save a stopped light VM as an image", Args: cobra.ExactArgs(2),
		Long: `Add the files of a stopped light VM as a layer to its image, and push the result to a registry. A VM that uses
the new image starts with these files, and gets its own machine ID and SSH host keys.

Muster's registry needs no prior login. For other registries, the command uses the credentials of "docker login".`,
		Example: "  muster vm stop t1 --wait\n  muster vm save t1 registry.example.com/games/server:2",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := connectDirectly(cmd, c)
			if err != nil {
				return err
			}
			if s.LightVM, err = getVM(cmd.Context(), conn, args[0]); err != nil {
				return err
			}
			s.report = func(why string) { fmt.Fprintln(cmd.OutOrStdout(), why) }
			digest, err := saveVM(cmd.Context(), c, conn, s, args[1])
			if err != nil {
				return fmt.Errorf("save light VM %s: %w", args[0], err)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "light VM %s is saved as %s@%s\n", args[0], args[1], digest)
			return err
		},
	}
	cmd.Flags().StringVar(&s.base, "base", "", "image to add the layer to (default: the image that the VM last ran)")
	cmd.Flags().BoolVar(&s.plainHTTP, "plain-http", false, "connect to the registries without TLS")
	return cmd
}

func (s *savedVM) check() error {
	switch {
	case s.Status.Phase != v1alpha1.LightVMStopped:
		return fmt.Errorf("the VM is %s, so its files could change; stop it first: muster vm stop %s -n %s --wait",
			strings.ToLower(string(s.Status.Phase)), s.Name, s.Namespace)
	case s.Status.ClaimName == "":
		return errors.New("the VM has no persistent disk")
	case s.Status.Image == "":
		return errors.New("the VM was never started")
	}
	return nil
}

// saveVM reads a VM's disk through a temporary pod, and pushes the content as a new layer on the base image.
func saveVM(ctx context.Context, c *apiclient.Caller, conn *apiclient.Cluster, s savedVM, to string) (v1.Hash, error) {
	if err := s.check(); err != nil {
		return v1.Hash{}, err
	}
	s.base = cmp.Or(s.base, s.Status.PinnedImage, s.Status.Image) // The tag may have moved since the VM ran.
	from, tag, err := s.parseReferences(to)
	if err != nil {
		return v1.Hash{}, err
	}
	pod, err := conn.Kube.CoreV1().Pods(s.Namespace).Create(ctx, s.readerPod(), metav1.CreateOptions{})
	if err != nil {
		return v1.Hash{}, err
	}
	defer func() {
		// Delete the pod even after an interrupt.
		_ = conn.Kube.CoreV1().Pods(s.Namespace).Delete(context.WithoutCancel(ctx), pod.Name,
			metav1.DeleteOptions{GracePeriodSeconds: ptr.To[int64](0)})
	}()
	if err := awaitRunning(ctx, conn, pod, s.report); err != nil {
		return v1.Hash{}, err
	}
	// Detect registry problems before reading the disk, which is slow.
	options := []remote.Option{remote.WithContext(ctx), remote.WithAuthFromKeychain(newKeychain(ctx, conn)), remote.WithUserAgent("muster")}
	platform, err := platformOf(ctx, c, pod)
	if err != nil {
		return v1.Hash{}, err
	}
	base, err := remote.Image(from, append(options, remote.WithPlatform(platform))...)
	if err != nil {
		return v1.Hash{}, fmt.Errorf("get the base image: %w; if %s was deleted or has another name here, set --base", err, s.base)
	}
	layer, err := os.CreateTemp("", "muster-vm-")
	if err != nil {
		return v1.Hash{}, err
	}
	defer func() { _ = os.Remove(layer.Name()) }()
	if err := errors.Join(readDisk(ctx, c, pod, layer), layer.Close()); err != nil {
		return v1.Hash{}, fmt.Errorf("read the disk: %w", err)
	}
	return s.push(base, layer.Name(), tag, options)
}

// savedDisk is the mount path of the disk in the reader pod.
const savedDisk = "/disk"

// readerPod returns an idle pod that mounts the VM's disk. The pod has the LightVM as its owner, and has a deadline so
// that the pod ends even if this process dies.
func (s *savedVM) readerPod() *corev1.Pod {
	const deadline = time.Hour
	minimal := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("128Mi")}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Namespace, GenerateName: s.Name + "-save-",
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(s.LightVM, v1alpha1.GroupVersion.WithKind("LightVM"))},
		},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever, HostUsers: new(false), AutomountServiceAccountToken: new(false),
			NodeSelector: s.Spec.NodeSelector, Tolerations: s.Spec.Tolerations, ActiveDeadlineSeconds: new(int64(deadline.Seconds())),
			ImagePullSecrets: s.Spec.ImagePullSecrets,
			Containers: []corev1.Container{{
				Name: "disk", Image: s.Status.Image, Command: []string{"sleep", "infinity"},
				Resources:       corev1.ResourceRequirements{Requests: minimal, Limits: minimal},
				SecurityContext: &corev1.SecurityContext{RunAsUser: ptr.To[int64](0), AllowPrivilegeEscalation: new(false)},
				VolumeMounts:    []corev1.VolumeMount{{Name: "disk", MountPath: savedDisk, ReadOnly: true}},
			}},
			Volumes: []corev1.Volume{{Name: "disk", VolumeSource: corev1.VolumeSource{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: s.Status.ClaimName},
			}}},
		},
	}
}

func awaitRunning(ctx context.Context, c *apiclient.Cluster, pod *corev1.Pod, report func(string)) error {
	const pollInterval = 300 * time.Millisecond
	for lastMessage := ""; ; {
		now, err := c.Kube.CoreV1().Pods(pod.Namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		switch {
		case err != nil:
			return err
		case now.Status.Phase == corev1.PodRunning:
			return nil
		case now.Status.Phase != corev1.PodPending:
			return fmt.Errorf("pod %s, which reads the disk, has ended: %s", pod.Name, now.Status.Message)
		}
		if why := jobview.LightVM.Obstacle(time.Now(), *now).Message; why != "" && why != lastMessage {
			lastMessage = why
			report(output.FirstLine(why))
		}
		if err := pause.For(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// readDisk writes the content of the disk as a gzip-compressed image layer.
func readDisk(ctx context.Context, c *apiclient.Caller, pod *corev1.Pod, to io.Writer) error {
	run, err := podExecutor(c, pod, corev1.PodExecOptions{
		Container: pod.Spec.Containers[0].Name, Stdout: true, Stderr: true,
		Command: []string{
			"tar", "--create", "--directory=" + savedDisk + "/" + vmpod.Files, "--format=pax", "--xattrs", "--xattrs-include=*", "--file=-", ".",
		},
	})
	if err != nil {
		return err
	}
	out, in := io.Pipe()
	stderr := &strings.Builder{}
	go func() {
		err := run.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: in, Stderr: stderr})
		if err != nil {
			err = fmt.Errorf("%w %s", err, strings.TrimSpace(stderr.String()))
		}
		in.CloseWithError(err)
	}()
	packed, err := gzip.NewWriterLevel(to, gzip.BestSpeed)
	if err != nil {
		return err
	}
	err = disklayer.Convert(out, packed)
	if err == nil {
		_, err = io.Copy(io.Discard, out) // Read tar's trailing zeros, because its exit status comes after them.
	}
	return errors.Join(err, out.Close(), packed.Close())
}

// parseReferences parses the names of the base image and the new image.
func (s *savedVM) parseReferences(to string) (from name.Reference, tag name.Tag, err error) {
	var options []name.Option
	if s.plainHTTP {
		options = append(options, name.Insecure)
	}
	if from, err = name.ParseReference(s.base, options...); err == nil {
		tag, err = name.NewTag(to, options...)
	}
	return from, tag, err
}

// platformOf returns the platform of a pod's node. The caller uses the platform to select an image from a
// multi-platform image index.
func platformOf(ctx context.Context, c *apiclient.Caller, pod *corev1.Pod) (v1.Platform, error) {
	run, err := podExecutor(c, pod, corev1.PodExecOptions{
		Container: pod.Spec.Containers[0].Name, Stdout: true, Stderr: true, Command: []string{"uname", "-m"},
	})
	if err != nil {
		return v1.Platform{}, err
	}
	machine, stderr := &strings.Builder{}, &strings.Builder{}
	if err := run.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: machine, Stderr: stderr}); err != nil {
		return v1.Platform{}, fmt.Errorf("determine the CPU architecture: %w %s", err, strings.TrimSpace(stderr.String()))
	}
	return platformNamed(strings.TrimSpace(machine.String())), nil
}

// platformNamed returns the image platform for the output of "uname -m".
func platformNamed(machine string) v1.Platform {
	platform := v1.Platform{OS: "linux", Architecture: machine}
	if other, differs := map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[machine]; differs {
		platform.Architecture = other
	}
	return platform
}

// push appends the layer to the base image and pushes the result.
func (s *savedVM) push(base v1.Image, layer string, to name.Tag, options []remote.Option) (v1.Hash, error) {
	layerType := types.OCILayer
	if format, err := base.MediaType(); err == nil && format == types.DockerManifestSchema2 {
		layerType = types.DockerLayer // Podman and skopeo reject an OCI layer in a Docker manifest.
	}
	files, err := tarball.LayerFromFile(layer, tarball.WithMediaType(layerType))
	if err != nil {
		return v1.Hash{}, err
	}
	image, err := mutate.Append(base, mutate.Addendum{
		Layer: files, History: v1.History{Created: v1.Time{Time: time.Now()}, CreatedBy: "muster vm save " + s.Name},
	})
	if err != nil {
		return v1.Hash{}, err
	}
	if err := remote.Write(to, image, options...); err != nil {
		return v1.Hash{}, fmt.Errorf("push %s: %w", to, err)
	}
	return image.Digest()
}

// podExecutor returns an executor that runs a command in a pod.
func podExecutor(c *apiclient.Caller, pod *corev1.Pod, options corev1.PodExecOptions) (remotecommand.Executor, error) {
	_, config, err := c.RestConfig()
	if err != nil {
		return nil, err
	}
	return podexec.New(config, pod.Namespace, pod.Name, options)
}
