package v1alpha1

import (
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// OperatorsKind is the kind of OperatorsConfiguration.
const OperatorsKind = "OperatorsConfiguration"

// OperatorsConfiguration configures muster-operators. Durations are written as "30s"
// or "5m".
type OperatorsConfiguration struct {
	metav1.TypeMeta `json:",inline"`

	// Controllers lists the controllers to run. All controllers run by default.
	Controllers []Controller `json:"controllers,omitempty"`

	// Namespaces lists the namespaces that the operators watch. The operators do not read, create or delete objects in
	// other namespaces. An empty list means all namespaces.
	Namespaces []string `json:"namespaces,omitempty"`

	// ClientConnection configures the connection to the API server. Its QPS limits how fast pods are created: a TFJob
	// needs two requests per pod, and a SparkApplication needs about eight.
	ClientConnection ClientConnection `json:"clientConnection,omitzero"`
	// LeaderElection configures leader election among the replicas.
	LeaderElection LeaderElection `json:"leaderElection,omitzero"`
	// Serving configures the metrics endpoint. The port defaults to 10264.
	Serving Serving `json:"serving,omitzero"`
	// HealthPort is the port for health checks, which are served over HTTP without authentication on
	// serving.bindAddress. 0 disables the port. Defaults to 10265.
	HealthPort *int32 `json:"healthPort,omitempty"`

	// Spark configures the SparkApplication controller.
	Spark SparkApplications `json:"spark,omitzero"`
	// TensorFlow configures the TFJob controller.
	TensorFlow TensorFlow `json:"tensorFlow,omitzero"`
	// Notebooks configures the Notebook controller.
	Notebooks Notebooks `json:"notebooks,omitzero"`
	// Microservices configures the Microservice controller.
	Microservices Microservices `json:"microservices,omitzero"`
	// LightVMs configures the LightVM controller.
	LightVMs LightVMs `json:"lightVMs,omitzero"`
	// Notifications restricts the destinations of job completion webhooks.
	Notifications Notifications `json:"notifications,omitzero"`
	// Metrics names the metrics store for AlertRules and canary checks.
	Metrics Metrics `json:"metrics,omitzero"`
	// DailySeriesLimit is the number of series that a namespace may have in a day, before the store drops the series of its young
	// pods. It needs the chart's metrics store. Defaults to 0, which means no limit.
	DailySeriesLimit int64 `json:"dailySeriesLimit,omitempty"`
	// Alerts configures the AlertRule controller.
	Alerts Alerts `json:"alerts,omitzero"`
	// PrePull configures the ImagePull controller.
	PrePull ImagePulls `json:"prePull,omitzero"`
	// Quarantine configures the quarantine of nodes on which jobs fail.
	Quarantine Quarantine `json:"quarantine,omitzero"`
}

// Controller is the name of a controller.
type Controller string

const (
	// SparkController runs SparkApplications and ScheduledSparkApplications.
	SparkController Controller = "spark"
	// TensorFlowController runs TFJobs.
	TensorFlowController Controller = "tensorflow"
	// LifecycleController implements the annotations that apply to every kind of job: dependencies, time limits and
	// notifications.
	LifecycleController Controller = "lifecycle"
	// NotebookController runs Notebooks.
	NotebookController Controller = "notebook"
	// MicroserviceController runs Microservices.
	MicroserviceController Controller = "microservice"
	// LightVMController runs LightVMs.
	LightVMController Controller = "lightvm"
	// AlertsController evaluates AlertRules, and exports the series that relate pods to workloads.
	AlertsController Controller = "alerts"
	// PrePullController pulls the images of ImagePulls, if prePull.enabled is set.
	PrePullController Controller = "prepull"
	// QuarantineController taints nodes on which jobs fail, if quarantine.enabled is set.
	QuarantineController Controller = "quarantine"
)

// Controllers lists all controllers.
var Controllers = []Controller{
	SparkController, TensorFlowController, LifecycleController, NotebookController, MicroserviceController, LightVMController,
	AlertsController, PrePullController, QuarantineController,
}

// SparkApplications configures the SparkApplication controller.
type SparkApplications struct {
	// SchedulerName is the name of the scheduler for applications that set no scheduler or that request any batch
	// scheduler. Defaults to muster.
	SchedulerName string `json:"schedulerName,omitempty"`
	// User is the user name that Hadoop file systems see. With spark-submit, this would be the name of the calling
	// user. Defaults to spark.
	User string `json:"user,omitempty"`
	// MaxTrackedExecutors is the maximum number of executors listed in an application's status. The limit keeps the
	// object small enough to store. With 0, no executors are listed. Defaults to 1000.
	MaxTrackedExecutors *int `json:"maxTrackedExecutors,omitempty"`
	// MetricLabels lists the labels of applications and executor pods that are copied to the spark_application_* and
	// spark_executor_* metrics. The entry "namespace" adds the namespace. Each combination of values creates a separate
	// time series.
	MetricLabels []string `json:"metricLabels,omitempty"`
	// Workers is the number of applications that are reconciled concurrently. Defaults to 8.
	Workers int `json:"workers,omitempty"`
	// Progress configures progress reporting for running applications.
	Progress SparkProgress `json:"progress,omitzero"`
	// HistoryServer is the URL of the Spark history server. If a finished application wrote an event log, its
	// webUIAddress points to this server. NAMESPACE in the URL stands for the application's namespace.
	HistoryServer string `json:"historyServer,omitempty"`
	// Connect enables the SparkConnect controller if the SparkConnect CRD is installed when the operator starts.
	// Defaults to true.
	Connect *bool `json:"connect,omitempty"`
	// RestrictSparkConf rejects applications that set service accounts, tokens, images or the API server address in
	// sparkConf. Users must set the corresponding spec fields, which admission policies can check. If false, the
	// operator only records an event that names the field to use. Defaults to false.
	RestrictSparkConf bool `json:"restrictSparkConf,omitempty"`
	// ReadSparkConfigMaps applies the file spark-defaults.conf of an application's sparkConfigMap, below the
	// application's own settings. The operators then need permission to get all ConfigMaps in job namespaces. Defaults
	// to false.
	ReadSparkConfigMaps bool `json:"readSparkConfigMaps,omitempty"`
	// Ingress configures the Ingresses for drivers.
	Ingress SparkIngress `json:"ingress,omitzero"`
}

// SparkIngress configures the Ingresses for Spark drivers. A SparkApplication can add its own annotations.
type SparkIngress struct {
	// URLFormat is the URL template for a driver's web UI, such as {{$appName}}.{{$appNamespace}}.example.com. It can
	// contain {{$appName}}, {{$appNamespace}} and {{$appId}}. If it is empty, no Ingress is created for the web UI.
	URLFormat string `json:"urlFormat,omitempty"`
	// ClassName is the IngressClass of the Ingresses. Defaults to the cluster's default class.
	ClassName string `json:"className,omitempty"`
	// Annotations adds annotations to every Ingress for a driver's web UI. They override the application's
	// sparkUIOptions.ingressAnnotations.
	Annotations map[string]string `json:"annotations,omitempty"`
	// TLS is the TLS configuration for the Ingresses of applications that do not set sparkUIOptions.ingressTLS.
	TLS []networkingv1.IngressTLS `json:"tls,omitempty"`
	// OfPorts creates Ingresses for an application's driverIngressOptions, on any host that the application specifies.
	// Defaults to false.
	OfPorts bool `json:"ofPorts,omitempty"`
}

// SparkProgress configures how the operator polls the drivers of running applications for their progress.
type SparkProgress struct {
	// Interval is the interval at which the operator polls each running driver for its progress. The minimum is 1s, and
	// 0s disables polling. The operator needs network access to the pods. Defaults to 10s.
	Interval *metav1.Duration `json:"interval,omitempty"`
}

// GangDeclaration is a method of declaring that the pods of a job form a gang.
type GangDeclaration string

const (
	// GangAuto selects PodGroup if Volcano's PodGroup CRD is installed when the operator starts, and Annotation
	// otherwise.
	GangAuto GangDeclaration = "Auto"
	// GangByPodGroup creates a Volcano PodGroup for each job, with a minimum for each role.
	GangByPodGroup GangDeclaration = "PodGroup"
	// GangByAnnotation sets the muster.sh/gang-members annotation on each pod. It does not need a CRD.
	GangByAnnotation GangDeclaration = "Annotation"
	// GangNone declares no gang, so pods are scheduled individually.
	GangNone GangDeclaration = "None"
)

// TensorFlow configures the TFJob controller.
type TensorFlow struct {
	// SchedulerName is the name of the scheduler for pods whose template sets no scheduler. Defaults to muster.
	SchedulerName string `json:"schedulerName,omitempty"`
	// Gangs selects how the pods of a TFJob are declared as a gang: PodGroup (a Volcano PodGroup), Annotation (an
	// annotation on each pod), None or Auto. Auto selects PodGroup if that CRD is installed when the operator starts,
	// and Annotation otherwise. Defaults to Auto.
	Gangs GangDeclaration `json:"gangs,omitempty"`
	// ClusterDomain is the DNS suffix of the host names in TF_CONFIG, such as cluster.local. If it is empty, the pods
	// resolve the names through their DNS search path.
	ClusterDomain string `json:"clusterDomain,omitempty"`
	// Workers is the number of TFJobs that are reconciled concurrently. Defaults to 8.
	Workers int `json:"workers,omitempty"`
}

// Notifications restricts the URLs that users can set to be notified when a job finishes.
type Notifications struct {
	// Hosts lists the hosts that may receive notifications, such as hooks.example.com. Use *.example.com to allow all
	// subdomains, and hooks.example.com:8443 to allow a port other than 80 and 443. No host is allowed by default.
	Hosts []string `json:"hosts,omitempty"`
	// Networks lists the private networks that notification hosts may resolve to, such as 10.1.0.0/16. By default only
	// public addresses are allowed.
	Networks []string `json:"networks,omitempty"`
}
