package vmspec

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/uuid"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/volumeusers"
)

const publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ann\n"

func newClient(t *testing.T, objects ...client.Object) Client {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	return Client{Objects: fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()}
}

func newVM() *v1alpha1.LightVM {
	return &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1"}}
}

func TestSizesAreReadAsUsersIntend(t *testing.T) {
	for text, want := range map[string]string{"512m": "512Mi", "4g": "4Gi", "2Gi": "2Gi"} {
		vm, o := newVM(), &Options{Size: Size{Memory: text, Disk: text}}
		err := newClient(t).Create(t.Context(), vm, o)
		if memory := vm.Spec.Resources.Limits.Memory().String(); err != nil || memory != want || vm.Spec.Disk.Size != want {
			t.Errorf("%s: memory %s, disk %s, error %v; want %s", text, memory, vm.Spec.Disk.Size, err, want)
		}
		if warnings := o.Warnings(); (len(warnings) == 2) != (text != want) {
			t.Errorf("%s: warnings %q", text, warnings)
		}
	}
}

func TestARefusedVMIsNotCreated(t *testing.T) {
	foreign := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1-ssh-keys"}}
	for want, o := range map[string]*Options{
		"cpu: ":                 {Size: Size{CPU: "two"}},
		"only 4 bytes":          {Size: Size{Memory: "4"}},
		"disk: ":                {Size: Size{Disk: "-1Gi"}},
		"no persistent disk":    {Ephemeral: true, StorageClass: "fast"},
		"invalid storage class": {StorageClass: "Fast SSD"},
		"needs a pool":          {Address: "10.20.0.7"},
		"sshKeys[1]":            {SSHKeys: []string{publicKey, publicKey[:40]}},
		"not both":              {SSHKeys: []string{publicKey}, SSHKeysSecret: "keys"},
		"firstStart: ":          {FirstStart: "a\x00"},
		"--ssh-keys-secret":     {SSHKeys: []string{publicKey}},
	} {
		c, vm := newClient(t, foreign.DeepCopy()), newVM()
		if err := c.Create(t.Context(), vm, o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
		if c.Objects.Get(t.Context(), client.ObjectKeyFromObject(vm), vm) == nil {
			t.Errorf("%s: the VM exists", want)
		}
	}
}

func TestAForeignDiskIsNotResized(t *testing.T) {
	vm := newVM()
	vm.Spec.Disk.ClaimName = "mine"
	if err := newClient(t, vm).Resize(t.Context(), vm, Size{Disk: "20Gi"}); err == nil || !strings.Contains(err.Error(), "pvc mine") {
		t.Errorf("error %v", err)
	}
}

func TestADiskDoesNotShrink(t *testing.T) {
	for name, tc := range map[string]struct{ spec, claim, size, current string }{
		"a default disk that does not exist yet": {size: "1Gi", current: "10Gi"},
		"a default disk":                         {claim: "10Gi", size: "1Gi", current: "10Gi"},
		"a disk that has grown":                  {spec: "20Gi", claim: "20Gi", size: "15Gi", current: "20Gi"},
		"a disk that could not grow":             {spec: "20Gi", claim: "10Gi", size: "10Gi"},
		"a disk that could not be created":       {spec: "20Ti", size: "20Gi"},
		"the same size":                          {size: "10Gi"},
		"the small disk of a deleted VM":         {claim: "2Gi", size: "5Gi"},
	} {
		vm := newVM()
		vm.Spec.Disk.Size = tc.spec
		objects := []client.Object{vm}
		if tc.claim != "" {
			claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1-disk"}}
			claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(tc.claim)}
			objects = append(objects, claim)
		}
		err := newClient(t, objects...).Resize(t.Context(), vm, Size{Disk: tc.size})
		switch {
		case tc.current == "" && (err != nil || vm.Spec.Disk.Size != tc.size):
			t.Errorf("%s: size %q, error %v; want %s", name, vm.Spec.Disk.Size, err, tc.size)
		case tc.current != "" && (!apierrors.IsInvalid(err) || !strings.Contains(err.Error(), "current size of "+tc.current)):
			t.Errorf("%s: error %v, want the current size %s", name, err, tc.current)
		}
	}
}

func TestDeleteReportsTheDisk(t *testing.T) {
	for name, tc := range map[string]struct {
		owner, inStatus string
		withDisk        bool
		want            volumeusers.Outcome
	}{
		"own disk":                   {"t1", "t1-disk", true, volumeusers.Deleted},
		"own disk, not asked":        {"t1", "t1-disk", false, volumeusers.Kept},
		"own disk, before its start": {"t1", "", true, volumeusers.Deleted},
		"another VM's disk":          {"t2", "t1-disk", true, volumeusers.Kept},
	} {
		vm := newVM()
		vm.Status.ClaimName = tc.inStatus
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
			Namespace: "team", Name: "t1-disk", Labels: map[string]string{v1alpha1.LightVMLabel: tc.owner},
		}}
		c := newClient(t, vm, claim)
		got, err := c.Delete(t.Context(), vm, tc.withDisk)
		exists := c.Objects.Get(t.Context(), client.ObjectKeyFromObject(claim), claim) == nil
		if err != nil || got != (Deletion{Disk: tc.want, ClaimName: "t1-disk"}) || exists != (tc.want == volumeusers.Kept) {
			t.Errorf("%s: %+v, claim exists %t, error %v", name, got, exists, err)
		}
	}
}

func TestKeysThatAnotherVMUsesAreKept(t *testing.T) {
	c, ctx := newClient(t), t.Context()
	create := func(name string, o *Options) (*v1alpha1.LightVM, error) {
		vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: uuid.NewUUID()}}
		return vm, c.Create(ctx, vm, o)
	}
	own := &Options{SSHKeys: []string{publicKey}}
	a, errA := create("a", own)
	b, errB := create("b", &Options{SSHKeysSecret: "a-ssh-keys"})
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: "team", Name: "a-ssh-keys"}
	if err := errors.Join(errA, errB, c.Objects.Get(ctx, key, secret)); err != nil || len(secret.OwnerReferences) > 0 {
		t.Fatalf("owners %v, error %v; want no owner, so that kubectl delete keeps the Secret", secret.OwnerReferences, err)
	}

	// Earlier releases set an owner.
	secret.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(a, v1alpha1.GroupVersion.WithKind("LightVM"))}
	if err := c.Objects.Update(ctx, secret); err != nil {
		t.Fatal(err)
	}
	got, err := c.Delete(ctx, a, false)
	if err := errors.Join(err, c.Objects.Get(ctx, key, secret)); err != nil || got.Keys != volumeusers.Kept || got.KeysUsedBy != "LightVM b" {
		t.Fatalf("%+v, error %v", got, err)
	}
	if !slices.ContainsFunc(secret.OwnerReferences, func(r metav1.OwnerReference) bool { return r.UID == b.UID }) {
		t.Errorf("owners %v lack b", secret.OwnerReferences)
	}
	if _, err := create("a", own); err == nil || !strings.Contains(err.Error(), "LightVM b uses it") {
		t.Errorf("replacing the keys of b: error %v", err)
	}

	_, errB = c.Delete(ctx, b, false)
	a, errA = create("a", own)
	got, err = c.Delete(ctx, a, false)
	if err := errors.Join(errA, errB, err); err != nil || got.Keys != volumeusers.Deleted || c.Objects.Get(ctx, key, secret) == nil {
		t.Errorf("unused keys: %+v, error %v", got, err)
	}
}

func TestAVMGetsItsImagePullSecrets(t *testing.T) {
	vm := newVM()
	err := newClient(t).Create(t.Context(), vm, &Options{ImagePullSecrets: []string{"registry"}})
	if want := []corev1.LocalObjectReference{{Name: "registry"}}; err != nil || !slices.Equal(vm.Spec.ImagePullSecrets, want) {
		t.Errorf("got %v, %v, want %v", vm.Spec.ImagePullSecrets, err, want)
	}
}

func TestTheDiskOfAnEphemeralVMIsALimitThatSurvivesAResize(t *testing.T) {
	vm, c := newVM(), newClient(t)
	if err := c.Create(t.Context(), vm, &Options{Ephemeral: true, Size: Size{Disk: "5Gi"}}); err != nil {
		t.Fatal(err)
	}
	err := c.Resize(t.Context(), vm, Size{CPU: "3"})
	limits := vm.Spec.Resources.Limits
	if err != nil || limits.Cpu().Value() != 3 || limits.StorageEphemeral().String() != "5Gi" || vm.Spec.Disk.Size != "" {
		t.Errorf("got %+v, want 3 CPUs, a limit of 5Gi and no disk size: %v", vm.Spec, err)
	}
}
