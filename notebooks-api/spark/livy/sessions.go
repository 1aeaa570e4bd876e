package livy

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	pathSessions = "/sessions"
	pathSession  = pathSessions + "/{id}"
)

func (a *API) registerSessions(api huma.API) {
	create := operation("livy-create-session", http.MethodPost, pathSessions,
		"Start an interactive session, which keeps its variables between statements")
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, a.createSession)
	describeBody(api, pathSessions, SessionRequest{})
	huma.Register(api, operation("livy-list-sessions", http.MethodGet, pathSessions, "List sessions, oldest first and ended sessions last"),
		a.listSessions)
	huma.Register(api, operation("livy-get-session", http.MethodGet, pathSession, "Get a session"), a.getSession)
	huma.Register(api, operation("livy-get-session-state", http.MethodGet, pathSession+"/state", "Get the state of a session"), a.sessionState)
	huma.Register(api, operation("livy-read-session-log", http.MethodGet, pathSession+"/log", "Read the last lines of a session's log"),
		a.sessionLog)
	huma.Register(api, operation("livy-delete-session", http.MethodDelete, pathSession, "Stop and delete a session"), a.deleteSession)
	a.registerStatements(api)
}

// SessionRequest is the body of a request to start a session.
type SessionRequest struct {
	Kind        text   `json:"kind,omitempty" doc:"The kind of the session: pyspark (the default) or sql."`
	Heartbeat   number `json:"heartbeatTimeoutInSecond,omitempty" doc:"The session ends if it receives no request for this many seconds. Values below 300 are treated as 300."`
	TTL         text   `json:"ttl,omitempty" example:"8h" doc:"The maximum lifetime of the session, even if it is busy."`
	IdleTimeout text   `json:"idleTimeout,omitempty" example:"30m" doc:"The session ends after it has been idle for this long. Defaults to one hour."`
	Application
}

// program is the Python program that the driver of a session runs.
//
//go:embed session.py
var program string

const (
	pyspark = "pyspark"
	// programKey is the driver pod's annotation that holds the program, which is mounted as a file. A session is
	// therefore a single object, and is created atomically.
	programKey  = jobs.LivyProgramAnnotation
	programDir  = "/opt/muster"
	programFile = "session.py"
	// port is the port on which the program listens, on its pod's loopback address.
	port = 8998
	// idleTimeout is the same default as in Livy.
	idleTimeout = time.Hour
	// minHeartbeat leaves time for this server to be replaced, and for laptops to change networks.
	minHeartbeat = 5 * time.Minute
)

// settings are the program's arguments. Durations are in seconds.
type settings struct {
	Port      int     `json:"port"`
	Kind      string  `json:"kind"`
	Idle      float64 `json:"idle"`
	Heartbeat float64 `json:"heartbeat"`
	Lifetime  float64 `json:"lifetime"`
}

// parseKind returns the canonical kind of a session or a statement, or unset if none is requested.
func parseKind(requested text, unset string) (string, error) {
	switch kind := strings.ToLower(string(requested)); kind {
	case "":
		return unset, nil
	case pyspark, "pyspark3", "python", "python3":
		return pyspark, nil
	case "sql":
		return kind, nil
	}
	return "", problem.New(http.StatusBadRequest, fmt.Sprintf("sessions do not support kind %.40q", requested),
		"Use pyspark or sql. Programs in Scala, Java and R run as batches: POST /livy/batches.")
}

func newSettings(r *SessionRequest) (*settings, error) {
	kind, err := parseKind(r.Kind, pyspark)
	if err != nil {
		return nil, err
	}
	idle, err := duration("idleTimeout", r.IdleTimeout, idleTimeout)
	if err != nil {
		return nil, err
	}
	lifetime, err := duration("ttl", r.TTL, 0)
	if err != nil {
		return nil, err
	}
	s := &settings{Port: port, Kind: kind, Idle: idle.Seconds(), Lifetime: lifetime.Seconds()}
	if r.Heartbeat > 0 {
		s.Heartbeat = max(time.Duration(r.Heartbeat)*time.Second, minHeartbeat).Seconds()
	}
	return s, nil
}

var (
	span  = regexp.MustCompile(`^([0-9]{1,9}) ?([a-z]*)$`)
	units = map[string]time.Duration{
		"": time.Millisecond, "ms": time.Millisecond, "s": time.Second, "m": time.Minute, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	}
)

// duration parses a duration in Livy's format.
func duration(field string, written text, unset time.Duration) (time.Duration, error) {
	if written == "" {
		return unset, nil
	}
	found := span.FindStringSubmatch(strings.ToLower(strings.TrimSpace(string(written))))
	if found == nil || units[found[2]] == 0 {
		return 0, problem.New(http.StatusBadRequest, fmt.Sprintf("%s: invalid duration %.40q", field, written), "Use a value such as 30m or 8h.")
	}
	n, err := strconv.Atoi(found[1])
	return time.Duration(n) * units[found[2]], err
}

// Session is Livy's representation of a session.
type Session struct {
	Batch
	State string `json:"state" enum:"starting,idle,busy,shutting_down,dead,killed"`
	Kind  string `json:"kind"`
}

// SessionResponse is a response that contains one session.
type SessionResponse struct {
	Location string `header:"Location"`
	Body     Session
}

func (a *API) createSession(ctx context.Context, r *CreateRequest) (*SessionResponse, error) {
	request := &SessionRequest{}
	if err := decodeBody(r.RawBody, request); err != nil {
		return nil, err
	}
	config, err := newSettings(request)
	if err != nil {
		return nil, err
	}
	app, err := a.application(ctx, &request.Application)
	if err != nil {
		return nil, err
	}
	arguments, err := json.Marshal(config)
	if err != nil {
		return nil, err
	}
	app.Annotations = map[string]string{v1alpha1.InfrastructureRetriesAnnotation: "0"} // A restarted driver would have lost its variables.
	app.Spec.Type, app.Spec.MainApplicationFile = sparkv1beta2.SparkApplicationTypePython, new("local://"+programDir+"/"+programFile)
	app.Spec.Arguments, app.Spec.Driver.Template = []string{string(arguments)}, driverTemplate()
	job, id, err := a.submit(ctx, app, v1alpha1.LivySessionLabel, r.Key)
	if err != nil {
		return nil, err
	}
	session := Session{Batch: newBatch(ctx, id, job), State: "starting", Kind: config.Kind}
	session.Name = optional(string(request.Name))
	return &SessionResponse{Location: prefix + pathSessions + "/" + formatID(id), Body: session}, nil
}

// driverTemplate returns a driver pod template that mounts the program.
func driverTemplate() *corev1.PodTemplateSpec {
	const volume = "muster-session"
	return &corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{programKey: program}},
		Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: common.SparkDriverContainerName,
				VolumeMounts: []corev1.VolumeMount{{Name: volume, MountPath: programDir}}}},
			Volumes: []corev1.Volume{{Name: volume, VolumeSource: corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{
				Items: []corev1.DownwardAPIVolumeFile{{Path: programFile,
					FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + programKey + "']"}}},
			}}}},
		},
	}
}

// describeSession returns the current state of a session. It queries the driver of a running session.
func (a *API) describeSession(ctx context.Context, target *found) (Session, error) {
	s := Session{Batch: describeBatch(ctx, target), Kind: sessionKind(target.object)}
	var err error
	switch target.job.State {
	case jobs.Running:
		s.State, err = a.driverState(ctx, target)
	case jobs.Cancelled:
		s.State = "killed"
	case jobs.Succeeded, jobs.Failed:
		s.State = "dead"
	default:
		s.State = "starting"
	}
	return s, err
}

// logTail returns the last lines of a session's log, which explain why it ended.
func (a *API) logTail(ctx context.Context, job *jobs.Job) ([]string, error) {
	const maxLines = 10
	lines, err := a.lines(ctx, job)
	return lines[max(0, len(lines)-maxLines):], err
}

func (a *API) getSession(ctx context.Context, r *One) (*SessionResponse, error) {
	target, err := a.find(ctx, v1alpha1.LivySessionLabel, r.ID)
	if err != nil {
		return nil, err
	}
	session, err := a.describeSession(ctx, target)
	if session.State == "dead" {
		session.Log, err = a.logTail(ctx, target.job)
	}
	return &SessionResponse{Body: session}, err
}

func (a *API) sessionState(ctx context.Context, r *One) (*State, error) {
	session, err := a.getSession(ctx, r)
	if err != nil {
		return nil, err
	}
	return newState(r.ID, session.Body.State), nil
}

func (a *API) sessionLog(ctx context.Context, r *LogRequest) (*LogLines, error) {
	return a.log(ctx, v1alpha1.LivySessionLabel, r)
}

func (a *API) deleteSession(ctx context.Context, r *One) (*Done, error) {
	return a.remove(ctx, v1alpha1.LivySessionLabel, r.ID)
}
