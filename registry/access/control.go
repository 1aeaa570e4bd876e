package access

import (
	"context"
	"crypto/subtle"
	"errors"
	"strings"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apiserver/pkg/authentication/serviceaccount"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/internal/registryapi"
)

// PodsPrefix is followed by the namespace in the user name of a pull secret.
const PodsPrefix = "pods."

// ErrUnauthenticated is returned for missing or invalid credentials.
var ErrUnauthenticated = errors.New("the credentials are missing or invalid")

// Control checks passwords and permissions.
type Control struct {
	*Signer
	client       kubernetes.Interface
	host         string
	rbac         authorizer.Authorizer
	pullPassword func(namespace string) string
}

// NewControl returns a Control. pullPassword returns the password in a namespace's pull secret, or "".
func NewControl(signer *Signer, client kubernetes.Interface, host string, pullPassword func(string) string) (*Control, error) {
	rbac, err := authorizerfactory.DelegatingAuthorizerConfig{
		SubjectAccessReviewClient: client.AuthorizationV1(), AllowCacheTTL: 10 * time.Second, DenyCacheTTL: time.Second,
		WebhookRetryBackoff: &wait.Backoff{Duration: 500 * time.Millisecond, Steps: 3},
	}.New()
	return &Control{signer, client, host, rbac, pullPassword}, err
}

// Authenticate accepts a pull secret, a password from a login, or a Kubernetes token.
func (c *Control) Authenticate(ctx context.Context, username, password string) (*Caller, error) {
	if password = strings.TrimSpace(password); password == "" {
		return nil, ErrUnauthenticated
	}
	if namespace, isPods := strings.CutPrefix(username, PodsPrefix); isPods {
		if subtle.ConstantTimeCompare([]byte(password), []byte(c.pullPassword(namespace))) == 0 {
			return nil, ErrUnauthenticated
		}
		return PodsOf(namespace), nil
	}
	if caller, err := c.Verify(password, Password); !errors.Is(err, ErrUnauthenticated) {
		return caller, err
	}
	return c.reviewToken(ctx, password)
}

// PodsOf returns the caller that has the pull secret of a namespace.
func PodsOf(namespace string) *Caller {
	return &Caller{PodsOf: namespace, User: user.DefaultInfo{
		Name: "system:muster-registry:pods:" + namespace, Groups: append(serviceaccount.MakeGroupNames(namespace), user.AllAuthenticated),
	}}
}

// reviewToken accepts the tokens whose audience is the registry or the API server.
func (c *Control) reviewToken(ctx context.Context, token string) (*Caller, error) {
	for _, audiences := range [][]string{{c.host}, nil} {
		review, err := c.client.AuthenticationV1().TokenReviews().Create(ctx, &authenticationv1.TokenReview{
			Spec: authenticationv1.TokenReviewSpec{Token: token, Audiences: audiences},
		}, metav1.CreateOptions{})
		if err != nil {
			return nil, err
		}
		if u := review.Status.User; review.Status.Authenticated {
			caller := &Caller{User: user.DefaultInfo{Name: u.Username, UID: u.UID, Groups: u.Groups, Extra: map[string][]string{}}}
			for name, values := range u.Extra {
				caller.User.Extra[name] = values
			}
			return caller, nil
		}
	}
	return nil, ErrUnauthenticated
}

// Permission is a verb on a resource of the registry. The namespace and the name are optional.
type Permission struct {
	Verb            string
	Resource        schema.GroupResource
	Namespace, Name string
}

// String returns the permission in the words of RBAC.
func (p Permission) String() string {
	text := p.Verb + " " + p.Resource.String()
	if p.Namespace != "" {
		text += " in namespace " + p.Namespace
	}
	return text
}

// Allows reports whether a caller has a permission. A namespace's pods need no RBAC rule to pull its images.
func (c *Control) Allows(ctx context.Context, caller *Caller, p Permission) (bool, error) {
	if caller.PodsOf != "" && (p.Verb != "get" || caller.PodsOf == p.Namespace) {
		return p.Verb == "get", nil
	}
	decision, _, err := c.rbac.Authorize(ctx, authorizer.AttributesRecord{
		User: &caller.User, ResourceRequest: true, APIGroup: p.Resource.Group, APIVersion: registryapi.GroupVersion.Version,
		Verb: p.Verb, Resource: p.Resource.Resource, Namespace: p.Namespace, Name: registryapi.ResourceName(p.Name),
	})
	return decision == authorizer.DecisionAllow, err
}
