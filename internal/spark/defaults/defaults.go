// Package defaults reads the Spark settings that apply below an application's own settings. Each source is a
// spark-defaults.conf file in a ConfigMap.
package defaults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/internal/spark/sparkconf"
)

const (
	// ConfigMap is the name of the defaults of a namespace. The ConfigMap in kube-public applies to the whole cluster.
	ConfigMap = "muster-spark-defaults"
	// File is the key of the settings. The cluster's ConfigMap can also have a key NAMESPACE.spark-defaults.conf.
	File = "spark-defaults.conf"

	// ImageKey is the setting for the image.
	ImageKey = "spark.kubernetes.container.image"
	// VersionKey is the version of Spark in that image, if its tag does not show it.
	VersionKey = "spark.version"
)

// Value is the default for one setting.
type Value struct {
	Text string
	// Source names the ConfigMap.
	Source string
	// Trusted is true if an administrator has set the value.
	Trusted bool
}

// Set maps Spark settings to their defaults.
type Set map[string]Value

// Getter returns a ConfigMap.
type Getter func(context.Context, types.NamespacedName) (*corev1.ConfigMap, error)

// ErrInvalid indicates a ConfigMap that its owner must correct.
var ErrInvalid = errors.New("invalid Spark defaults")

// Read returns the defaults of the cluster, overridden by the defaults of a namespace, and then by the application's
// own ConfigMap, if its name is not empty. It skips defaults that the caller may not read, because the chart grants
// access to the cluster's ConfigMap only when it creates one.
func Read(ctx context.Context, get Getter, namespace, own string) (Set, error) {
	set := Set{}
	for i, name := range []types.NamespacedName{
		{Namespace: metav1.NamespacePublic, Name: ConfigMap}, {Namespace: namespace, Name: ConfigMap}, {Namespace: namespace, Name: own},
	} {
		if name.Name == "" {
			continue
		}
		object, err := get(ctx, name)
		switch {
		case name.Name == ConfigMap && (apierrors.IsNotFound(err) || apierrors.IsForbidden(err)):
			continue
		case err != nil:
			return nil, err
		case i == 1 && len(object.Data)+len(object.BinaryData) > 0 && fileOf(object, File) == nil:
			return nil, fmt.Errorf("%w: ConfigMap %s has no key %s", ErrInvalid, name, File)
		}
		for _, key := range []string{File, namespace + "." + File} {
			from := Value{Source: "ConfigMap " + name.String(), Trusted: i == 0}
			if key != File {
				from.Source += " for namespace " + namespace
			}
			if err := set.add(fileOf(object, key), from); err != nil {
				return nil, fmt.Errorf("%w in ConfigMap %s: %w", ErrInvalid, name, err)
			}
		}
	}
	return set, nil
}

// Peek is like Read, but returns no defaults after an error. The operator reports that error on the application.
func Peek(ctx context.Context, objects dynamic.Interface, namespace string) Set {
	set, _ := Read(ctx, func(ctx context.Context, name types.NamespacedName) (*corev1.ConfigMap, error) {
		stored, err := objects.Resource(corev1.SchemeGroupVersion.WithResource("configmaps")).Namespace(name.Namespace).
			Get(ctx, name.Name, metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		object := &corev1.ConfigMap{}
		return object, runtime.DefaultUnstructuredConverter.FromUnstructured(stored.Object, object)
	}, namespace, "")
	return set
}

// AddImage adds the default image and its version to settings that name no image.
func (s Set) AddImage(conf map[string]string) {
	if conf[ImageKey] == "" && s[ImageKey].Text != "" {
		conf[ImageKey], conf[VersionKey] = s[ImageKey].Text, cmp.Or(conf[VersionKey], s[VersionKey].Text)
	}
}

// fileOf returns nil for a missing key. kubectl stores a file that is not UTF-8 as binary data.
func fileOf(object *corev1.ConfigMap, key string) []byte {
	if text, found := object.Data[key]; found {
		return []byte(text)
	}
	return object.BinaryData[key]
}

func (s Set) add(file []byte, from Value) error {
	props, err := sparkconf.ReadPropertiesFile(file)
	if props[ImageKey] != "" {
		delete(s, VersionKey) // It describes another image.
	}
	for key, text := range props {
		from.Text = strings.TrimSpace(text)
		s[key] = from
	}
	return err
}
