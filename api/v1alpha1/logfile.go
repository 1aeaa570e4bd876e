package v1alpha1

// MaxLogFiles is the maximum number of log files of a LightVM or a Microservice.
const MaxLogFiles = 8

// LogFile is a file whose lines are available as a log source.
type LogFile struct {
	// Name is the name of the log source, such as access. The container log-NAME prints the file.
	//
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",message="invalid name: use lowercase letters, digits and dashes, such as access"
	// +kubebuilder:validation:XValidation:rule="!(self in ['stdout', 'stderr', 'journal'])",message="stdout, stderr and journal are built-in log sources: choose another name"
	Name string `json:"name"`
	// Path is the absolute path of the file, such as /var/log/shop/access.log. Wildcards are not supported. The file
	// does not need to exist yet.
	//
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^(/[-A-Za-z0-9_.@+]+){2,}$') && !self.matches('/[.][.]?(/|$)')",message="invalid path: use an absolute path in a directory, such as /var/log/shop/access.log, with only letters, digits and -_.@+"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^/(proc|sys|dev|muster|muster-[^/]*)/')",message="a log file cannot be in /proc, /sys, /dev or Muster's directories: choose a directory such as /var/log"
	Path string `json:"path"`
}
