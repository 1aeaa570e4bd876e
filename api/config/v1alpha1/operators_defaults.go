package v1alpha1

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// NewOperatorsConfiguration returns the default configuration.
func NewOperatorsConfiguration() *OperatorsConfiguration {
	c := &OperatorsConfiguration{TypeMeta: metav1.TypeMeta{APIVersion: APIVersion, Kind: OperatorsKind}}
	c.Default()
	return c
}

// Default sets the default values of unset fields.
func (c *OperatorsConfiguration) Default() {
	if c.Controllers == nil {
		c.Controllers = slices.Clone(Controllers)
	}
	c.ClientConnection.setDefaults()
	c.LeaderElection.setDefaults("muster-operators")
	c.Serving.setDefaults(10264)
	orPointer(&c.HealthPort, 10265)
	c.Spark.setDefaults()
	c.TensorFlow.setDefaults()
	c.Notebooks.setDefaults()
	c.Microservices.setDefaults()
	c.LightVMs.setDefaults()
	c.Alerts.setDefaults()
	c.PrePull.setDefaults()
	c.Quarantine.setDefaults()
	orString(&c.Microservices.Image, c.LightVMs.Image)
}

func (s *SparkApplications) setDefaults() {
	orString(&s.SchedulerName, "muster")
	orString(&s.User, "spark")
	if s.MaxTrackedExecutors == nil {
		s.MaxTrackedExecutors = new(1000)
	}
	orWorkers(&s.Workers)
	orPointer(&s.Connect, true)
	orPointer(&s.Progress.Interval, metav1.Duration{Duration: 10 * time.Second})
}

func (t *TensorFlow) setDefaults() {
	orString(&t.SchedulerName, "muster")
	orString(&t.Gangs, GangAuto)
	orWorkers(&t.Workers)
}

// orWorkers sets the default number of workers if *workers is 0.
func orWorkers(workers *int) {
	const defaultWorkers = 8
	if *workers == 0 {
		*workers = defaultWorkers
	}
}
