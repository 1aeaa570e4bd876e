package localcluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
)

// startMirror deploys the chart's image mirror and its tracker on the real nodes.
func (c *Cluster) startMirror(ctx context.Context) error {
	if !c.spec.Mirror {
		return nil
	}
	return c.steps.run(ctx, "image mirror", func(ctx context.Context) error {
		// The namespace and the Secret come first. A kubelet that cannot mount a Secret waits before it tries again.
		if err := c.applyNodePrograms(ctx, nil); err != nil {
			return err
		}
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: MirrorName}, StringData: map[string]string{"key": rand.Text() + rand.Text()},
		}
		_, err := c.client.CoreV1().Secrets(MusterNamespace).Create(ctx, secret, metav1.CreateOptions{})
		if err != nil && !apierrors.IsAlreadyExists(err) {
			return err
		}
		objects, err := renderMirror()
		if err != nil {
			return err
		}
		if err := c.applyNodePrograms(ctx, objects); err != nil {
			return err
		}
		if err := c.awaitDaemonSet(ctx, MirrorName); err != nil {
			return err
		}
		return c.awaitTracker(ctx)
	})
}

func (c *Cluster) awaitTracker(ctx context.Context) error {
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, readyTimeout, true, func(ctx context.Context) (bool, error) {
		tracker, err := c.client.AppsV1().Deployments(MusterNamespace).Get(ctx, MirrorName+"-tracker", metav1.GetOptions{})
		return err == nil && tracker.Status.ReadyReplicas > 0, err
	})
	if err != nil {
		return fmt.Errorf("wait for the mirror's tracker: %w", err)
	}
	return nil
}
