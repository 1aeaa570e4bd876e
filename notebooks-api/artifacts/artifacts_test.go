package artifacts

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gocloud.dev/blob"
	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/server"
)

// accounts take the token for the name of a service account, which may do in the namespace a what it
// likes.
type accounts struct{}

func (accounts) Caller(r *http.Request) (*auth.Caller, error) {
	return &auth.Caller{Name: "system:serviceaccount:" + strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")}, nil
}

func access() *auth.Access {
	cluster := fake.NewClientset()
	cluster.PrependReactor("create", "selfsubjectaccessreviews", func(action clienttesting.Action) (bool, runtime.Object, error) {
		review := action.(clienttesting.CreateAction).GetObject().(*authorizationv1.SelfSubjectAccessReview)
		asked := review.Spec.ResourceAttributes
		review.Status.Allowed = asked.Namespace == "a" && asked.Resource == "configmaps"
		return true, review, nil
	})
	return auth.NewAccess(cluster)
}

// service is a server that keeps files, as the user u of the namespace a sees it.
type service struct {
	*testing.T
	url     string
	store   *Store
	handler http.Handler
}

// streams is the limit of open streams.
const streams = 10

// serve starts a server with a store of 100 bytes for each namespace, and 60 for each file.
func serve(t *testing.T, bucket string, life time.Duration) *service {
	t.Helper()
	started := httptest.NewUnstartedServer(nil)
	store, err := Open(t.Context(), Options{Bucket: bucket, Address: "http://" + started.Listener.Addr().String(), MaxSize: 60, Quota: 100, Life: life})
	if err != nil {
		t.Fatal(err)
	}
	started.Config.Handler = server.New(server.Options{
		Callers: accounts{}, Requests: 1000, Burst: 1000, Streams: streams, Log: slog.New(slog.DiscardHandler),
	}, New(store, access())).Handler()
	started.Start()
	t.Cleanup(started.Close)
	return &service{t, started.URL, store, started.Config.Handler}
}

func (s *service) send(method, at string, body io.Reader) (status int, answer string) {
	s.Helper()
	r, err := http.NewRequestWithContext(s.Context(), method, at, body)
	if err != nil {
		s.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer a:u")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		s.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		s.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// upload sends a file as curl -T does.
func (s *service) upload(name, content string) Artifact {
	s.Helper()
	status, answer := s.send(http.MethodPut, s.url+"/v1/artifacts/"+url.PathEscape(name), strings.NewReader(content))
	var its Artifact
	if err := json.Unmarshal([]byte(answer), &its); err != nil || status != http.StatusCreated {
		s.Fatalf("the upload of %q is answered %d: %s", name, status, answer)
	}
	return its
}

func (s *service) list() []Artifact {
	s.Helper()
	_, answer := s.send(http.MethodGet, s.url+"/v1/artifacts", http.NoBody)
	var its struct{ Items []Artifact }
	if err := json.Unmarshal([]byte(answer), &its); err != nil {
		s.Fatalf("%v: %s", err, answer)
	}
	return its.Items
}

// fetch reads a file as a pod does, which has no token.
func (s *service) fetch(address string) (status int, content string) {
	s.Helper()
	response, err := http.Get(address)
	if err != nil {
		s.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		s.Fatal(err)
	}
	return response.StatusCode, string(text)
}

func (s *service) requireEmpty() {
	s.Helper()
	if its := s.list(); len(its) > 0 {
		s.Errorf("there are %+v", its)
	}
	if err := s.store.each(s.Context(), arriving, func(o *blob.ListObject) error { s.Errorf("%s stays", o.Key); return nil }); err != nil {
		s.Error(err)
	}
}

func TestFilesKeepTheirNamesAndContent(t *testing.T) { keepNamesAndContent(t, t.TempDir()) }

func keepNamesAndContent(t *testing.T, bucket string) {
	s := serve(t, bucket, time.Hour)
	other := serve(t, bucket, time.Hour) // another replica
	for _, name := range []string{
		"etl.py", "my script.py", "100% März #2.txt", "a@b+c,d&e=f$g.jar", "読み込み.py", `it's "quoted"?.zip`, ".env", "a.tar.gz", "key", strings.Repeat("é", 127) + "x",
	} {
		content := "print(1)\r\n\x00\xff" + name[:2]
		its := s.upload(name, content)
		sum := sha256.Sum256([]byte(content))
		if its.Name != name || its.Namespace != "a" || its.Size != int64(len(content)) || its.SHA256 != hex.EncodeToString(sum[:]) {
			t.Errorf("%q is kept as %+v", name, its)
		}
		if strings.ContainsAny(its.URL, " ,&#$'\"+") || strings.Contains(its.URL, "%2C") || strings.Contains(its.URL, "%C3") || !strings.HasSuffix(its.URL, filepath.Ext(name)) {
			t.Errorf("Spark or a shell misreads the address %s", its.URL)
		}
		if listed := other.list(); len(listed) != 1 || listed[0].Name != name || listed[0].SHA256 != its.SHA256 {
			t.Errorf("listed are %+v", listed)
		}
		for _, at := range []string{its.URL, strings.Replace(its.URL, s.url, other.url, 1)} {
			if status, got := s.fetch(at); status != http.StatusOK || got != content {
				t.Errorf("%s is read as %q (%d)", at, got, status)
			}
		}
		if status, answer := s.send(http.MethodDelete, s.url+"/v1/artifacts/"+url.PathEscape(name), http.NoBody); status != http.StatusNoContent {
			t.Errorf("its deletion is answered %d: %s", status, answer)
		}
		if status, answer := other.fetch(its.URL); status != http.StatusNotFound || !strings.Contains(answer, "Upload it again") {
			t.Errorf("the deleted file is answered %d: %s", status, answer)
		}
		if again := s.upload(name, content); again.URL != its.URL {
			t.Errorf("a job that waits reads %s, and not %s", its.URL, again.URL)
		}
		s.send(http.MethodDelete, s.url+"/v1/artifacts/"+url.PathEscape(name), http.NoBody)
		s.requireEmpty()
	}
}

func TestAFileThatIsSentAgainIsKeptOnce(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	first := s.upload("etl.py", strings.Repeat("x", 40))
	if again := s.upload("etl.py", strings.Repeat("x", 40)); again.URL != first.URL || again.Created.Before(first.Created) {
		t.Errorf("it is %+v, and then %+v", first, again)
	}
	if its := s.list(); len(its) != 1 {
		t.Errorf("there are %+v", its)
	}
	changed := s.upload("etl.py", "y")
	if _, old := s.fetch(first.URL); changed.URL == first.URL || !strings.HasPrefix(old, "x") {
		t.Errorf("a job that waits reads %q", old)
	}
}

func TestWhatIsNotAsSaidIsNotKept(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	chunked := func(text string) io.Reader { return io.MultiReader(strings.NewReader(text)) } // of no known length
	digest := strings.Repeat("0", 64)
	for name, c := range map[string]struct {
		at     string
		body   io.Reader
		status int
		says   string
	}{
		"another digest":           {"x?sha256=" + digest, strings.NewReader("x"), 400, "not " + digest},
		"too large":                {"x", strings.NewReader(strings.Repeat("x", 61)), 413, "may have 60 B"},
		"too large, and says not":  {"x", chunked(strings.Repeat("x", 1000)), 413, "may have 60 B"},
		"a path":                   {"..%2Fx", strings.NewReader("x"), 400, "is a path"},
		"a path of Windows":        {"a%5Cx", strings.NewReader("x"), 400, "is a path"},
		"the folder above":         {"%2e%2e", strings.NewReader("x"), 400, "can't be kept"},
		"a name of two lines":      {"a%0Ax", strings.NewReader("x"), 400, "no name"},
		"a name in no encoding":    {"%ff", strings.NewReader("x"), 400, "no name"},
		"a name that is too long":  {strings.Repeat("x", 256), strings.NewReader("x"), 400, "255"},
		"another's namespace":      {"x?namespace=b", strings.NewReader("x"), 403, "ConfigMaps"},
		"a namespace that is none": {"x?namespace=..%2Fa", strings.NewReader("x"), 422, "namespace"},
	} {
		t.Run(name, func(t *testing.T) {
			s := *s
			s.T = t
			if status, answer := s.send(http.MethodPut, s.url+"/v1/artifacts/"+c.at, c.body); status != c.status || !strings.Contains(answer, c.says) {
				t.Errorf("it is answered %d: %s", status, answer)
			}
			s.requireEmpty()
		})
	}
}

func TestAnUploadThatBreaksOffLeavesNothing(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	_, err := s.store.put(t.Context(), &upload{"a", "x", "", 50, io.MultiReader(strings.NewReader("x"), broken{})})
	if err == nil || !strings.Contains(err.Error(), "broken off after 1 B") {
		t.Errorf("it is answered %v", err)
	}
	s.requireEmpty()
	if len(s.store.accounts) > 0 {
		t.Errorf("%v stays claimed", s.store.accounts)
	}
}

type broken struct{}

func (broken) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

func TestANamespaceKeepsNoMoreThanItsQuota(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	s.upload("first", strings.Repeat("x", 60))
	if status, answer := s.send(http.MethodPut, s.url+"/v1/artifacts/second", strings.NewReader(strings.Repeat("x", 41))); status != http.StatusForbidden || !strings.Contains(answer, "60 B of 100 B") {
		t.Errorf("more than that is answered %d: %s", status, answer)
	}
	s.upload("third", strings.Repeat("x", 40))
}

// Whoever knows the address of a file can't make another of it.
func TestAnAddressOpensItsFileAlone(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	one, two := s.upload("one", "1"), s.upload("two", "2")
	for name, at := range map[string]string{
		"another name":      strings.Replace(one.URL, "/b25l/", "/dHdv/", 1),
		"another content":   strings.Replace(one.URL, one.SHA256, two.SHA256, 1),
		"another namespace": strings.Replace(one.URL, "/a/", "/b/", 1),
		"no signature":      s.url + "/artifacts/a/" + one.SHA256 + "/x/b25l/one",
		"the key":           s.url + "/artifacts/..%2F../x/x/a2V5/key",
	} {
		if status, answer := s.fetch(at); status != http.StatusNotFound {
			t.Errorf("%s is answered %d: %s", name, status, answer)
		}
	}
}

func TestOldFilesAreDeleted(t *testing.T) {
	folder := t.TempDir()
	s, late := serve(t, folder, time.Hour), serve(t, folder, 0)
	its := s.upload("x", "x")
	if err := s.store.sweep(t.Context()); err != nil || len(s.list()) != 1 {
		t.Errorf("a new file is gone (%v)", err)
	}
	if status, _ := late.fetch(strings.Replace(its.URL, s.url, late.url, 1)); status != http.StatusNotFound || len(late.list()) > 0 {
		t.Errorf("an old file is answered %d", status)
	}
	if err := late.store.sweep(t.Context()); err != nil {
		t.Error(err)
	}
	s.requireEmpty()
}

func TestWithoutAPlaceForFilesTheCureIsSaid(t *testing.T) {
	s := serve(t, "", time.Hour)
	if status, answer := s.send(http.MethodPut, s.url+"/v1/artifacts/x", bytes.NewReader(nil)); status != http.StatusNotImplemented || !strings.Contains(answer, "api.artifacts.volume") {
		t.Errorf("an upload is answered %d: %s", status, answer)
	}
	s.store.Expire(context.Background(), nil) // It has nothing to do.
}

func TestFilesLeaveSpaceForOthers(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	s.store.Quota = 1 << 62
	if _, err := s.store.claim(t.Context(), &upload{namespace: "a", length: 1 << 60}); err == nil || !strings.Contains(err.Error(), "almost full") {
		t.Errorf("an upload that fills the volume is answered %v", err)
	}
}
