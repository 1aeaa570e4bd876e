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

// accounts treats the token as the name of a service account, which may use ConfigMaps and Spark schedules in namespace a.
type accounts struct{}

func (accounts) Caller(r *http.Request) (*auth.Caller, error) {
	return &auth.Caller{Name: "system:serviceaccount:" + strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")}, nil
}

func access() *auth.Access {
	cluster := fake.NewClientset()
	cluster.PrependReactor("create", "selfsubjectaccessreviews", func(action clienttesting.Action) (bool, runtime.Object, error) {
		review := action.(clienttesting.CreateAction).GetObject().(*authorizationv1.SelfSubjectAccessReview)
		asked := review.Spec.ResourceAttributes
		review.Status.Allowed = asked.Namespace == "a" && (asked.Resource == "configmaps" || asked.Resource == "scheduledsparkapplications")
		return true, review, nil
	})
	return auth.NewAccess(cluster)
}

// service is a client of an artifact server, authenticated as user u of namespace a.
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
	store, err := Open(t.Context(), Options{Bucket: bucket, Address: "http://" + started.Listener.Addr().String(), MaxSize: 60, Quota: 100, Life: life,
		Cluster: newCluster(t)})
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

func (s *service) send(method, at string, body io.Reader) (status int, reply string) {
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
	status, body := s.send(http.MethodPut, s.url+"/v1/artifacts/"+url.PathEscape(name), strings.NewReader(content))
	var artifact Artifact
	if err := json.Unmarshal([]byte(body), &artifact); err != nil || status != http.StatusCreated {
		s.Fatalf("upload of %q: got %d: %s", name, status, body)
	}
	return artifact
}

func (s *service) list() []Artifact {
	s.Helper()
	_, body := s.send(http.MethodGet, s.url+"/v1/artifacts", http.NoBody)
	var list struct{ Items []Artifact }
	if err := json.Unmarshal([]byte(body), &list); err != nil {
		s.Fatalf("%v: %s", err, body)
	}
	return list.Items
}

// fetch downloads a file without a token, as a pod does.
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
	if files := s.list(); len(files) > 0 {
		s.Errorf("got %+v, want no files", files)
	}
	if err := s.store.each(s.Context(), uploadPrefix, func(o *blob.ListObject) error { s.Errorf("%s was not deleted", o.Key); return nil }); err != nil {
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
		artifact := s.upload(name, content)
		sum := sha256.Sum256([]byte(content))
		if artifact.Name != name || artifact.Namespace != "a" || artifact.Size != int64(len(content)) || artifact.SHA256 != hex.EncodeToString(sum[:]) {
			t.Errorf("%q is stored as %+v", name, artifact)
		}
		if strings.ContainsAny(artifact.URL, " ,&#$'\"+") || strings.Contains(artifact.URL, "%2C") || strings.Contains(artifact.URL, "%C3") || !strings.HasSuffix(artifact.URL, filepath.Ext(name)) {
			t.Errorf("Spark or a shell misreads the address %s", artifact.URL)
		}
		if listed := other.list(); len(listed) != 1 || listed[0].Name != name || listed[0].SHA256 != artifact.SHA256 {
			t.Errorf("the list is %+v", listed)
		}
		for _, at := range []string{artifact.URL, strings.Replace(artifact.URL, s.url, other.url, 1)} {
			if status, got := s.fetch(at); status != http.StatusOK || got != content {
				t.Errorf("%s is read as %q (%d)", at, got, status)
			}
		}
		if status, body := s.send(http.MethodDelete, s.url+"/v1/artifacts/"+url.PathEscape(name), http.NoBody); status != http.StatusNoContent {
			t.Errorf("deletion: got %d: %s", status, body)
		}
		if status, body := other.fetch(artifact.URL); status != http.StatusNotFound || !strings.Contains(body, "Upload it again") {
			t.Errorf("download of the deleted file: got %d: %s", status, body)
		}
		if again := s.upload(name, content); again.URL != artifact.URL {
			t.Errorf("the URL changed from %s to %s", artifact.URL, again.URL)
		}
		s.send(http.MethodDelete, s.url+"/v1/artifacts/"+url.PathEscape(name), http.NoBody)
		s.requireEmpty()
	}
}

func TestRepeatedUploadIsStoredOnce(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	first := s.upload("etl.py", strings.Repeat("x", 40))
	if again := s.upload("etl.py", strings.Repeat("x", 40)); again.URL != first.URL || again.Created.Before(first.Created) {
		t.Errorf("got %+v, then %+v", first, again)
	}
	if files := s.list(); len(files) != 1 {
		t.Errorf("got %+v, want one file", files)
	}
	changed := s.upload("etl.py", "y")
	if _, old := s.fetch(first.URL); changed.URL == first.URL || !strings.HasPrefix(old, "x") {
		t.Errorf("the old URL returns %q", old)
	}
}

func TestInvalidUploadsAreRejected(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	chunked := func(text string) io.Reader { return io.MultiReader(strings.NewReader(text)) } // unknown length
	digest := strings.Repeat("0", 64)
	for name, c := range map[string]struct {
		at     string
		body   io.Reader
		status int
		says   string
	}{
		"wrong digest":              {"x?sha256=" + digest, strings.NewReader("x"), 400, "not " + digest},
		"too large":                 {"x", strings.NewReader(strings.Repeat("x", 61)), 413, "maximum size of 60 B"},
		"too large, unknown length": {"x", chunked(strings.Repeat("x", 1000)), 413, "maximum size of 60 B"},
		"a path":                    {"..%2Fx", strings.NewReader("x"), 400, "is a path"},
		"a Windows path":            {"a%5Cx", strings.NewReader("x"), 400, "is a path"},
		"the parent directory":      {"%2e%2e", strings.NewReader("x"), 400, "is not supported"},
		"a name of two lines":       {"a%0Ax", strings.NewReader("x"), 400, "not a valid file name"},
		"invalid UTF-8":             {"%ff", strings.NewReader("x"), 400, "not a valid file name"},
		"a name that is too long":   {strings.Repeat("x", 256), strings.NewReader("x"), 400, "255"},
		"a forbidden namespace":     {"x?namespace=b", strings.NewReader("x"), 403, "ConfigMaps"},
		"an invalid namespace":      {"x?namespace=..%2Fa", strings.NewReader("x"), 422, "namespace"},
	} {
		t.Run(name, func(t *testing.T) {
			s := *s
			s.T = t
			if status, body := s.send(http.MethodPut, s.url+"/v1/artifacts/"+c.at, c.body); status != c.status || !strings.Contains(body, c.says) {
				t.Errorf("got %d: %s", status, body)
			}
			s.requireEmpty()
		})
	}
}

func TestInterruptedUploadLeavesNothing(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	_, err := s.store.put(t.Context(), &upload{"a", "x", "", 50, io.MultiReader(strings.NewReader("x"), broken{})})
	if err == nil || !strings.Contains(err.Error(), "interrupted after 1 B") {
		t.Errorf("got %v", err)
	}
	s.requireEmpty()
	if len(s.store.accounts) > 0 {
		t.Errorf("%v is still claimed", s.store.accounts)
	}
}

type broken struct{}

func (broken) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

func TestANamespaceKeepsNoMoreThanItsQuota(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	s.upload("first", strings.Repeat("x", 60))
	if status, body := s.send(http.MethodPut, s.url+"/v1/artifacts/second", strings.NewReader(strings.Repeat("x", 41))); status != http.StatusForbidden || !strings.Contains(body, "60 B of 100 B") {
		t.Errorf("upload over the quota: got %d: %s", status, body)
	}
	s.upload("third", strings.Repeat("x", 40))
}

// The URL of one file cannot be modified to download another file.
func TestURLGrantsAccessToOnlyOneFile(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	one, two := s.upload("one", "1"), s.upload("two", "2")
	for name, at := range map[string]string{
		"another name":      strings.Replace(one.URL, "/b25l/", "/dHdv/", 1),
		"another content":   strings.Replace(one.URL, one.SHA256, two.SHA256, 1),
		"another namespace": strings.Replace(one.URL, "/a/", "/b/", 1),
		"no signature":      s.url + "/artifacts/a/" + one.SHA256 + "/x/b25l/one",
		"the key":           s.url + "/artifacts/..%2F../x/x/a2V5/key",
	} {
		if status, body := s.fetch(at); status != http.StatusNotFound {
			t.Errorf("%s: got %d: %s", name, status, body)
		}
	}
}

func TestOldFilesAreDeleted(t *testing.T) {
	folder := t.TempDir()
	s, late := serve(t, folder, time.Hour), serve(t, folder, 0)
	artifact := s.upload("x", "x")
	if err := s.store.sweep(t.Context()); err != nil || len(s.list()) != 1 {
		t.Errorf("a new file is gone (%v)", err)
	}
	if err := late.store.sweep(t.Context()); err != nil {
		t.Error(err)
	}
	if status, _ := late.fetch(strings.Replace(artifact.URL, s.url, late.url, 1)); status != http.StatusNotFound || len(late.list()) > 0 {
		t.Errorf("download of an expired file: got %d", status)
	}
	s.requireEmpty()
}

func TestErrorExplainsHowToConfigureStorage(t *testing.T) {
	s := serve(t, "", time.Hour)
	if status, body := s.send(http.MethodPut, s.url+"/v1/artifacts/x", bytes.NewReader(nil)); status != http.StatusNotImplemented || !strings.Contains(body, "api.artifacts.volume") {
		t.Errorf("upload: got %d: %s", status, body)
	}
	s.store.Expire(context.Background(), nil) // Returns immediately.
}

func TestFilesLeaveSpaceForOthers(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	s.store.Quota = 1 << 62
	if _, err := s.store.claim(t.Context(), &upload{namespace: "a", length: 1 << 60}); err == nil || !strings.Contains(err.Error(), "almost full") {
		t.Errorf("upload that fills the volume: got %v", err)
	}
}
