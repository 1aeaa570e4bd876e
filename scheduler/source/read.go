package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	v1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/spark/sparkconf"
)

// Poll intervals for the ConfigMaps of a Spark driver. spark-submit creates the ConfigMaps a few tenths of a second
// after the driver pod. The scheduler polls because a watch would need permission to read all ConfigMaps.
const (
	initialPollInterval = 100 * time.Millisecond
	maxPollInterval     = time.Second
	// latePollInterval is the poll interval after the ConfigMap timeout has expired and the Spark application has been
	// rejected.
	latePollInterval = 10 * time.Second
)

// readConf polls the ConfigMaps that hold a Spark application's settings until the ConfigMaps exist.
func (s *Source) readConf(ctx context.Context, e readConf) {
	began, pause, late := s.cfg.Clock.Now(), initialPollInterval, false
	awaited := e.driver.Spec.NodeName == ""
	for {
		in, err := s.fetchConf(ctx, e)
		if err == nil {
			s.step(func(c *collector) { c.confRead(e.driver.UID, in) })
			return
		}
		if ctx.Err() != nil {
			return
		}
		timeout := s.cfg.ConfigMapTimeout
		if apierrors.IsNotFound(err) {
			timeout = e.timeout
		}
		if !late && s.cfg.Clock.Since(began) >= timeout {
			late = true
			klog.FromContext(ctx).Info("Settings of a Spark application can't be read",
				"pod", klog.KObj(e.driver), "configMap", e.properties.ConfigMap, "err", err)
			s.step(func(c *collector) { c.confMissing(e.driver.UID, err) })
		}
		if awaited && (apierrors.IsNotFound(err) || errors.Is(err, errNoKey)) { // An incomplete submission must not delay a new leader.
			awaited = false
			s.step(func(c *collector) { c.awaitedDone(e.driver.UID) })
		}
		if late {
			pause = latePollInterval
		}
		if !s.pause(ctx, pause) {
			return
		}
		pause = min(pause*3/2, maxPollInterval)
	}
}

// pause waits for d. It returns false if ctx is canceled first.
func (s *Source) pause(ctx context.Context, d time.Duration) bool {
	timer := s.cfg.Clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C():
		return true
	case <-ctx.Done():
		return false
	}
}

// fetchConf reads all inputs that determine the size of an application's executors.
func (s *Source) fetchConf(ctx context.Context, e readConf) (conf, error) {
	namespace := e.driver.Namespace
	in := conf{runtimeClass: s.runtimeClass}
	var err error
	if in.properties, err = s.configMap(ctx, namespace, e.properties); err != nil {
		return conf{}, err
	}
	if e.template != nil {
		if in.template, err = s.configMap(ctx, namespace, *e.template); err != nil {
			return conf{}, err
		}
	}
	if in.limits, err = s.limits.LimitRanges(namespace).List(labels.Everything()); err != nil {
		return conf{}, fmt.Errorf("list LimitRanges of namespace %s: %w", namespace, err)
	}
	return in, nil
}

var errNoKey = errors.New("no key")

// configMap reads one entry of a ConfigMap.
func (s *Source) configMap(ctx context.Context, namespace string, at sparkconf.Source) (string, error) {
	select {
	case s.reads <- struct{}{}:
		defer func() { <-s.reads }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	cm, err := s.cfg.Client.CoreV1().ConfigMaps(namespace).Get(ctx, at.ConfigMap, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	text, ok := cm.Data[at.Key]
	if !ok {
		return "", fmt.Errorf("configmap %q has %w %q", at.ConfigMap, errNoKey, at.Key)
	}
	return text, nil
}

func (s *Source) runtimeClass(name string) *nodev1.RuntimeClass {
	class, err := s.classes.Get(name)
	if err != nil {
		return nil
	}
	return class
}

// listReservations lists the Reservations that a previous leader stored.
func (s *Source) listReservations(ctx context.Context) ([]reservation, error) {
	list, err := s.cfg.Dynamic.Resource(v1alpha1.ReservationResource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list reservations.muster.sh (are Muster's CRDs installed?): %w", err)
	}
	out := make([]reservation, 0, len(list.Items))
	for i := range list.Items {
		var r reservation
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(list.Items[i].Object, &r); err != nil {
			// Keep only the name. A Reservation without an owner matches no gang, so it is deleted later.
			r = reservation{ObjectMeta: metav1.ObjectMeta{Namespace: list.Items[i].GetNamespace(), Name: list.Items[i].GetName()}}
		}
		out = append(out, r)
	}
	return out, nil
}

// keepQueue stores the queue of a pod in its status. It retries until the pod is gone or the context ends.
func (s *Source) keepQueue(ctx context.Context, e keepQueue) {
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": e.pod.UID},
		"status": map[string]any{"conditions": []v1.PodCondition{{
			Type: v1alpha1.QueuePodCondition, Status: v1.ConditionTrue, Reason: e.reason, Message: e.queue,
			LastTransitionTime: metav1.NewTime(s.cfg.Clock.Now()),
		}}},
	})
	must(err)
	for s.Pod(podID(e.pod)) != nil {
		_, err := s.cfg.Client.CoreV1().Pods(e.pod.Namespace).Patch(ctx, e.pod.Name,
			types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
		if err == nil || apierrors.IsNotFound(err) {
			return
		}
		klog.FromContext(ctx).Error(err, "Cannot store the queue of a pod", "pod", klog.KObj(e.pod))
		if !s.pause(ctx, latePollInterval) {
			return
		}
	}
}

// discard deletes a Reservation that belongs to no existing gang. If the deletion fails, the garbage collector or the
// next leader deletes the Reservation.
func (s *Source) discard(ctx context.Context, e discard) {
	err := s.cfg.Dynamic.Resource(v1alpha1.ReservationResource).Namespace(e.namespace).Delete(ctx, e.name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		klog.FromContext(ctx).Error(err, "A reservation without an owner could not be removed", "reservation", klog.KRef(e.namespace, e.name))
	}
}
