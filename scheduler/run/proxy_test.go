package run

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/apiserver/pkg/authentication/authenticatorfactory"
	"k8s.io/apiserver/pkg/authentication/request/headerrequest"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/server/dynamiccertificates"
	"k8s.io/client-go/util/cert"
)

func TestAProxiedRequestIsRetriedUntilItCanBeAuthenticated(t *testing.T) {
	bundle, _, err := cert.GenerateSelfSignedCertKey("proxy", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := dynamiccertificates.NewStaticCAContent("proxy", bundle)
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		headers            headerrequest.StaticStringSlice
		certificates, want int
	}{
		"loaded":                {[]string{"X-Remote-User"}, 1, http.StatusNotFound},
		"no header names":       {nil, 1, http.StatusServiceUnavailable},
		"no client certificate": {[]string{"X-Remote-User"}, 0, http.StatusServiceUnavailable},
	} {
		ctx := apirequest.WithRequestInfo(t.Context(), &apirequest.RequestInfo{IsResourceRequest: true})
		r, w := httptest.NewRequestWithContext(ctx, http.MethodGet, "https://scheduler/", nil), httptest.NewRecorder()
		r.Header.Set("X-Remote-User", "user")
		r.TLS.PeerCertificates = make([]*x509.Certificate, test.certificates)
		proxy := &authenticatorfactory.RequestHeaderConfig{UsernameHeaders: test.headers, CAContentProvider: ca}
		if untilProxyIsKnown(http.NotFoundHandler(), proxy).ServeHTTP(w, r); w.Code != test.want {
			t.Errorf("%s: got %d, want %d", name, w.Code, test.want)
		}
	}
}
