package quarantine

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/operators/quarantine/plan"
)

const storeName, storeKey = "muster-operators-quarantine", "failures"

// store keeps the evidence in a ConfigMap in the operators' namespace, because the evidence names the pods of tenants.
type store struct {
	client    client.Client
	namespace string

	failures []plan.Failure
	isLoaded bool
	saved    string
}

// load reads the stored evidence once.
func (s *store) load(ctx context.Context) error {
	if s.isLoaded {
		return nil
	}
	var stored corev1.ConfigMap
	if err := s.client.Get(ctx, client.ObjectKey{Namespace: s.namespace, Name: storeName}, &stored); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("read the evidence: %w", err)
	}
	s.isLoaded, s.saved = true, stored.Data[storeKey]
	if err := json.Unmarshal([]byte(s.saved), &s.failures); err != nil && s.saved != "" {
		s.failures = nil
		ctrl.LoggerFrom(ctx).Error(err, "Discarding invalid evidence", "configMap", storeName)
	}
	return nil
}

// save writes the evidence if it has changed.
func (s *store) save(ctx context.Context) error {
	text, err := json.Marshal(append([]plan.Failure{}, s.failures...))
	if err != nil || string(text) == s.saved {
		return err
	}
	stored := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.namespace, Name: storeName}, Data: map[string]string{storeKey: string(text)},
	}
	if err = s.client.Update(ctx, stored); apierrors.IsNotFound(err) {
		err = s.client.Create(ctx, stored)
	}
	if err != nil {
		return fmt.Errorf("store the evidence: %w", err)
	}
	s.saved = string(text)
	return nil
}
