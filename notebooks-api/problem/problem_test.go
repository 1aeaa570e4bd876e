package problem

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// A name that can't be in a path never reaches the API server. That is the caller's fault, not the cluster's.
func TestInvalidNamesAreBadRequests(t *testing.T) {
	nowhere := &rest.Config{Host: "http://127.0.0.1:1"}
	typed, err := kubernetes.NewForConfig(nowhere)
	if err != nil {
		t.Fatal(err)
	}
	objects, err := dynamic.NewForConfig(nowhere)
	if err != nil {
		t.Fatal(err)
	}
	pods := objects.Resource(corev1.SchemeGroupVersion.WithResource("pods"))
	for name, ask := range map[string]func() error{
		"a namespace with a slash": func() error {
			_, err := pods.Namespace("a/b").List(t.Context(), metav1.ListOptions{})
			return err
		},
		"a namespace with a slash, typed": func() error {
			_, err := typed.CoreV1().Pods("a/b").List(t.Context(), metav1.ListOptions{})
			return err
		},
		"a name with path traversal": func() error {
			_, err := pods.Namespace("a").Get(t.Context(), "..", metav1.GetOptions{})
			return err
		},
		"a name with a per cent sign, typed": func() error {
			_, err := typed.CoreV1().Pods("a").Get(t.Context(), "x%2F", metav1.GetOptions{})
			return err
		},
		"no name": func() error {
			_, err := pods.Namespace("a").Get(t.Context(), "", metav1.GetOptions{})
			return err
		},
	} {
		var p *Problem
		if err := Of(ask()); !errors.As(err, &p) || p.Status != http.StatusBadRequest {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestARuleOnTheWholeObjectNamesNoField(t *testing.T) {
	rule := field.Invalid(nil, field.OmitValueType{}, "use lowercase letters")
	err := Of(apierrors.NewInvalid(schema.GroupKind{Group: "muster.sh", Kind: "Notebook"}, "Lab", field.ErrorList{rule}))
	const want = `Notebook "Lab" is invalid: use lowercase letters`
	if p := (*Problem)(nil); !errors.As(err, &p) || p.Status != http.StatusUnprocessableEntity || p.Title != want {
		t.Errorf("got %v, want status 422 and %q", err, want)
	}
}

func TestTextsFromTheRequestAreBounded(t *testing.T) {
	const reason = "is too long"
	name := strings.Repeat("語", 300_000)
	text := name + " " + reason
	for source, err := range map[string]error{
		"a handler":      New(http.StatusBadRequest, text, text),
		"a limit":        Later(http.StatusTooManyRequests, time.Second, text, text),
		"the API server": Of(apierrors.NewInvalid(schema.GroupKind{Kind: "Job"}, name, field.ErrorList{field.Invalid(field.NewPath("name"), name, reason)})),
		"the framework":  FromHuma(http.StatusUnprocessableEntity, "", slices.Repeat([]error{&huma.ErrorDetail{Location: name, Message: text}, errors.New(text)}, 100)...),
	} {
		var p *Problem
		if !errors.As(err, &p) {
			t.Fatalf("%s: got %T", source, err)
		}
		texts := []string{p.Title, p.Detail}
		for _, at := range p.Wrong {
			texts = append(texts, at.Location, at.Message)
		}
		if len(p.Wrong) > maxErrors || slices.ContainsFunc(texts, func(s string) bool { return len(s) > maxText || !utf8.ValidString(s) }) {
			t.Errorf("%s: the problem is too large, or has invalid UTF-8", source)
		}
		if !strings.HasSuffix(p.Title, reason) {
			t.Errorf("%s: the title has lost the reason", source)
		}
	}
}
