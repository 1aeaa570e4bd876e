package submission

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/internal/spark/sparkconf"
)

// Application is the input of a submission.
type Application struct {
	// SparkVersion is the version of Spark in the image, such as 4.3.0.
	SparkVersion string
	// Properties are Spark's settings.
	Properties sparkconf.Properties
	// MainClass is the main class. Only Java and Scala applications need it.
	MainClass string
	// Resource is the main application file. As with spark-submit, its extension determines the language. It is empty
	// if the class is in the image.
	Resource string
	// Args are the program's arguments.
	Args []string
	// ProxyUser is the user that the driver impersonates, if any.
	ProxyUser string
	// User is the name of the submitting user, which Hadoop's file systems see.
	User string
	// DriverTemplate is the pod template of the driver, or nil.
	DriverTemplate *corev1.Pod
	// ExecutorTemplate is the text of the executor pod template, or "".
	ExecutorTemplate string
}

// Identity holds the values that are unique to each submission.
type Identity struct {
	// AppID is the label value that identifies all pods of the application: "spark-" and 32 hexadecimal digits.
	AppID string
	// UniqueID is a string of 16 hexadecimal digits that is included in object names.
	UniqueID string
	// SubmitTime is when the application was submitted.
	SubmitTime time.Time
}

// Object is a Kubernetes API object.
type Object interface {
	metav1.Object
	runtime.Object
}

// Objects holds the objects that a submission creates.
type Objects struct {
	// Driver is the driver pod, which is created first.
	Driver *corev1.Pod
	// Owned holds the objects other than the driver pod. The driver pod owns these objects, so they are deleted with
	// the pod; see [Own].
	Owned []Object
}

// Own sets the created driver pod as the owner of an object.
func Own(object Object, driver *corev1.Pod) {
	object.SetOwnerReferences([]metav1.OwnerReference{{
		APIVersion: "v1", Kind: "Pod", Name: driver.Name, UID: driver.UID, Controller: new(true),
	}})
}
