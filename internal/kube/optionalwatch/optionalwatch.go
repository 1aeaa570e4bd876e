// Package optionalwatch watches a resource that the cluster may not serve yet, such as the kind of another project.
package optionalwatch

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/pause"
)

// Client lists and watches one resource.
type Client[L runtime.Object] interface {
	List(ctx context.Context, options metav1.ListOptions) (L, error)
	Watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error)
}

// Source is the source of a reflector or an informer.
type Source struct{ cache.ListWatch }

// IsWatchListSemanticsUnSupported turns off streaming lists, whose end the API server reports up to 1.25 seconds late.
func (*Source) IsWatchListSemanticsUnSupported() bool { return true }

// Of returns the source of the objects that match a label selector and a field selector. Both can be empty.
func Of[L runtime.Object](client Client[L], labels, fields string) *Source {
	return &Source{cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			o.LabelSelector, o.FieldSelector = labels, fields
			return client.List(ctx, o)
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			o.LabelSelector, o.FieldSelector = labels, fields
			return client.Watch(ctx, o)
		},
	}}
}

// IsAbsent reports whether an error means that a resource is not installed or not permitted.
func IsAbsent(err error) bool { return apierrors.IsNotFound(err) || apierrors.IsForbidden(err) }

// retryInterval is how often an absent resource is tried again.
const retryInterval = 30 * time.Second

// Fill keeps a store up to date until ctx ends. While the resource is absent, it calls absent with the error of each attempt,
// and with the number of earlier attempts.
func (s *Source) Fill(ctx context.Context, name string, store cache.ReflectorStore, absent func(err error, attempt int)) {
	for attempt := 0; ; {
		_, err := s.ListWithContext(ctx, metav1.ListOptions{Limit: 1})
		if err == nil {
			break
		}
		delay := time.Second
		if IsAbsent(err) {
			absent(err, attempt)
			delay, attempt = retryInterval, attempt+1
		}
		if pause.For(ctx, delay) != nil {
			return
		}
	}
	cache.NewReflectorWithOptions(s, nil, store, cache.ReflectorOptions{Name: name}).RunWithContext(ctx)
}
