package jobs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/rand"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
)

// submission is a job that is being submitted.
type submission struct {
	kind     *jobview.Kind
	object   *unstructured.Unstructured
	warnings []string
	// key is the idempotency key, and digest is the hash of the request. Both are empty without a key.
	key, digest             string
	dryRun, replace, update bool
	// replaced is the ID of the job or schedule that the submission has replaced.
	replaced types.UID
	// inPlaceOf lists the names that the scheduler may use for a waiting job. The forecast assumes that this submission
	// replaces that job.
	inPlaceOf []schedulerclient.Candidate
	// fromTemplate lists the fields that were taken from the template.
	fromTemplate []string
}

// prepare parses, validates and completes the manifest of a request.
func (a *API) prepare(ctx context.Context, r *SubmitRequest) (*submission, error) {
	s := &submission{key: r.Key, replace: r.Replace || r.Update, update: r.Update}
	o, err := a.requestManifest(r, s)
	if err != nil {
		return nil, err
	}
	kind, err := submittableKind(o)
	if err != nil {
		return nil, err
	}
	s.kind, s.object = kind, o
	if err := r.SubmitOptions.apply(kind, o); err != nil {
		return nil, err
	}
	ignored, err := a.checker.Check(kind, o)
	if err != nil {
		return nil, problem.New(http.StatusBadRequest, err.Error(), "Correct the manifest. A field may be misspelled or at the wrong level.")
	}
	notes, err := gpuclaim.Set(o, r.GPUMemory)
	if err != nil {
		return nil, at("query.gpuMemory", problem.New(http.StatusBadRequest, "gpuMemory: "+err.Error(), "Correct the request."))
	}
	s.warnings = slices.Concat(s.warnings, ignored, notes)
	if err := checkAnnotations(o.GetAnnotations()); err != nil {
		return nil, err
	}
	if err := checkNamespace(o, r.Namespace); err != nil {
		return nil, err
	}
	o.SetNamespace(cmp.Or(o.GetNamespace(), r.Namespace, auth.From(ctx).Home()))
	if s.kind, s.object, err = request.Schedule(kind, o, r.Schedule, r.TimeZone); err != nil {
		return nil, at("query.schedule", problem.New(http.StatusBadRequest, err.Error(), "Correct the parameters schedule and timeZone."))
	}
	return s, a.complete(s)
}

// checkNamespace returns a problem if the manifest and the request name different namespaces.
func checkNamespace(o *unstructured.Unstructured, requested string) error {
	if o.GetNamespace() == "" || requested == "" || o.GetNamespace() == requested {
		return nil
	}
	return at("body.metadata.namespace", problem.New(http.StatusBadRequest,
		fmt.Sprintf("the request specifies namespace %s, but the manifest specifies %s", requested, o.GetNamespace()),
		"Omit one of them."))
}

// requestManifest returns the manifest of a request, merged with the requested template.
func (a *API) requestManifest(r *SubmitRequest, s *submission) (*unstructured.Unstructured, error) {
	o := &unstructured.Unstructured{Object: map[string]any{}}
	if len(bytes.TrimSpace(r.RawBody)) > 0 || r.Template == "" {
		var err error
		if o, err = parseManifest(r.RawBody); err != nil {
			return nil, err
		}
	}
	manifest.StripServerFields(o)
	unstructured.RemoveNestedField(o.Object, "metadata", "annotations", v1alpha1.RetryOfAnnotation)
	if s.key != "" {
		s.digest = requestDigest(withoutLivyProgram(o), r.Namespace, r.SubmitOptions)
	}
	if r.Template == "" {
		return o, nil
	}
	template, err := a.templates.get(r.Template)
	if err != nil {
		return nil, problem.Of(err)
	}
	if o, s.fromTemplate, err = template.merge(o); err == nil && o.GetName() == "" && o.GetGenerateName() == "" {
		o.SetGenerateName(r.Template + "-")
	}
	return o, err
}

// LivyProgramAnnotation is the annotation of a driver pod that holds the program of a Livy session.
const LivyProgramAnnotation = "livy.muster.sh/program"

// withoutLivyProgram returns a copy of a manifest without the program of a Livy session. The server adds the program,
// so the program can differ between two identical requests if the server is upgraded.
func withoutLivyProgram(o *unstructured.Unstructured) map[string]any {
	fields := o.DeepCopy().Object
	unstructured.RemoveNestedField(fields, "spec", "driver", "template", "metadata", "annotations", LivyProgramAnnotation)
	return fields
}

// requestDigest returns a hash of a request. It is the same for JSON and YAML forms of a manifest.
func requestDigest(fields map[string]any, namespace string, options SubmitOptions) string {
	all := map[string]any{"manifest": fields, "namespace": namespace}
	if options != (SubmitOptions{}) { // Requests without options keep the digests that earlier versions stored.
		all["wishes"] = options
	}
	text, err := json.Marshal(all)
	if err != nil {
		panic(err) // Encoding cannot fail, because the fields were decoded from JSON.
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// complete sets the defaults that make the job's pods run as a gang.
func (a *API) complete(s *submission) error {
	if err := s.kind.Complete(s.object, a.schedulerName); err != nil {
		return problem.New(http.StatusBadRequest, err.Error(), "Correct the manifest. /docs has an example.")
	}
	return nil
}

// name generates a name for a job that has none. With an idempotency key the name is deterministic, so the API server
// guarantees that only one job is created, even across retries, replicas and crashes.
func (s *submission) name(user string) {
	o := s.object
	if o.GetName() != "" {
		return
	}
	const digits = 12
	suffix := rand.String(digits)
	if s.key != "" {
		sum := sha256.Sum256([]byte(user + "\x00" + o.GetNamespace() + "\x00" + s.key))
		suffix = hex.EncodeToString(sum[:])[:digits]
	}
	o.SetName(cmp.Or(o.GetGenerateName(), s.kind.Name+"-") + suffix)
	o.SetGenerateName("")
}

// annotate records the submitter, the idempotency key and the request digest on the object.
func (s *submission) annotate(user string) {
	annotations := s.object.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	for _, reserved := range []string{v1alpha1.CancelledByAnnotation, v1alpha1.CauseAnnotation, v1alpha1.IdempotencyKeyAnnotation,
		v1alpha1.RequestDigestAnnotation} {
		delete(annotations, reserved)
	}
	annotations[v1alpha1.SubmittedByAnnotation] = user
	if s.key != "" {
		annotations[v1alpha1.IdempotencyKeyAnnotation], annotations[v1alpha1.RequestDigestAnnotation] = s.key, s.digest
	}
	s.object.SetAnnotations(annotations)
}

// submit creates a job. If the same key and request have already created one, it returns that job with existed set.
func (a *API) submit(ctx context.Context, s *submission, user string) (o *unstructured.Unstructured, existed bool, err error) {
	if s.key != "" { // The key may belong to a job with another name, which the API server would not detect.
		if before := a.index.submitted(submissionKey{s.object.GetNamespace(), user, s.key}); before != nil {
			o, err := a.getObject(ctx, before)
			if err == nil {
				return o, true, s.sameAs(o, user)
			}
			if !apierrors.IsNotFound(err) {
				return nil, false, problem.Of(err)
			}
		}
	}
	o = s.object.DeepCopy()
	result, err := request.Create(ctx, callerObjects{a.objects}, &request.Submission{
		Kind: s.kind, Object: o, Replace: s.replace, Update: s.update, DryRun: s.dryRun, SchedulerName: a.schedulerName,
		IsRepeated: func(existing *unstructured.Unstructured) bool { return s.hasKey(existing, user) },
	})
	s.replaced, s.warnings = result.Replaced, append(s.warnings, result.Warnings...)
	switch {
	case err == nil && result.Repeated:
		a.index.put(s.kind, o)
		return o, true, s.sameAs(o, user)
	case err == nil && !s.dryRun && s.kind.Class != jobview.ServerClass:
		a.index.put(s.kind, o) // Makes the job visible to the next request without waiting for the watch.
		return o, false, nil
	case fault.Is(err, request.NameTaken):
		return nil, false, nameTaken(fault.Of(err))
	case apierrors.IsNotFound(err) && strings.Contains(err.Error(), "namespaces"):
		return nil, false, problem.New(http.StatusNotFound, "there is no namespace "+s.object.GetNamespace(),
			"Specify another namespace in the manifest or the request.")
	case apierrors.IsNotFound(err) && s.kind.External:
		return nil, false, problem.New(http.StatusBadRequest, "the cluster has no CRD for "+s.kind.API,
			"Ask an administrator to install its operator.")
	case apierrors.IsNotFound(err) && !s.kind.IsBuiltIn():
		return nil, false, problem.New(http.StatusBadRequest, "the cluster has no CRD for "+s.kind.API,
			"Ask an administrator to install Muster's chart with operators.enabled.")
	}
	return o, false, withFields(err)
}

// hasKey reports whether existing was submitted by the same user with the same idempotency key.
func (s *submission) hasKey(existing *unstructured.Unstructured, user string) bool {
	annotations := existing.GetAnnotations()
	return s.key != "" && annotations[v1alpha1.IdempotencyKeyAnnotation] == s.key && annotations[v1alpha1.SubmittedByAnnotation] == user
}

// sameAs returns a problem unless existing was created by the same user with the same key and request.
func (s *submission) sameAs(existing *unstructured.Unstructured, user string) error {
	switch {
	case !s.hasKey(existing, user):
		return nameTaken(request.Taken(new(s.kind.Stored(existing))))
	case existing.GetAnnotations()[v1alpha1.RequestDigestAnnotation] != s.digest:
		return problem.New(http.StatusConflict,
			fmt.Sprintf("the idempotency key was used for another request, which created %s %s", existing.GetKind(), existing.GetName()),
			"Send the original request again, or use another key.")
	}
	return nil
}

func nameTaken(taken *fault.Error) error {
	return at("body.metadata.name", problem.New(http.StatusConflict, taken.Problem, taken.Fix))
}

// fieldManager is this server's name in managedFields.
const fieldManager = "muster-api"
