package sparksubmit

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/dev/sparkdist"
)

// Client submits applications to one cluster.
type Client struct {
	// Dist is the Spark distribution that submits and runs applications.
	Dist sparkdist.Dist
	// API is the URL of the API server.
	API string
	// Dir holds the credentials and the output of spark-submit.
	Dir string
}

// tokenLife is the lifetime of the submitter's token in seconds.
const tokenLife = 3600

// Login returns a client that uses a service account with permission only to submit applications. The objects from
// [Access] must exist in the cluster. The token is valid for an hour and is stored in dir, which must exist.
func Login(ctx context.Context, dist sparkdist.Dist, admin kubernetes.Interface, config *rest.Config, dir string) (*Client, error) {
	config = rest.CopyConfig(config)
	if err := rest.LoadTLSFiles(config); err != nil {
		return nil, fmt.Errorf("read the cluster's certificate: %w", err)
	}
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: ptr.To[int64](tokenLife)}}
	token, err := admin.CoreV1().ServiceAccounts(Namespace).CreateToken(ctx, submitterAccount, request, metav1.CreateOptions{})
	if err != nil {
		return nil, fmt.Errorf("get a token for the submitter: %w", err)
	}
	c := &Client{Dist: dist, API: config.Host, Dir: dir}
	if err := os.WriteFile(c.CAFile(), config.CAData, 0o644); err != nil {
		return nil, fmt.Errorf("store the cluster's certificate: %w", err)
	}
	if err := os.WriteFile(c.tokenFile(), []byte(token.Status.Token), 0o600); err != nil {
		return nil, fmt.Errorf("store the submitter's token: %w", err)
	}
	return c, nil
}

// CAFile returns the path of the cluster's CA certificate.
func (c *Client) CAFile() string    { return filepath.Join(c.Dir, "ca.crt") }
func (c *Client) tokenFile() string { return filepath.Join(c.Dir, "token") }

// Submit runs spark-submit and waits for the process to exit. spark-submit exits as soon as it has created the driver
// pod and related objects.
func (c *Client) Submit(ctx context.Context, app Application) error {
	log, err := os.Create(filepath.Join(c.Dir, app.Name+".submit.log"))
	if err != nil {
		return fmt.Errorf("create the log file of spark-submit: %w", err)
	}
	defer log.Close()
	cmd := c.Command(ctx, c.Arguments(app)...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("spark-submit of %s: %w (its output: %s)", app.Name, err, log.Name())
	}
	return nil
}

// Command returns a spark-submit command that inherits only PATH from the environment. Canceling ctx terminates the
// command and its children.
func (c *Client) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(c.Dist.Home, "bin", "spark-submit"), args...)
	cmd.Dir = c.Dir
	cmd.Env = append(JavaEnv(c.Dist),
		"PATH="+os.Getenv("PATH"), "HOME="+c.Dir, "KUBECONFIG="+os.DevNull, "SPARK_HOME="+c.Dist.Home,
		// A fixed local IP address lets spark-submit run even if the host's name does not resolve.
		"SPARK_LOCAL_IP=127.0.0.1")
	// The scripts start Java as a child, so signal the whole process group.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// JavaEnv returns the environment variables that select Java for spark-submit, and that reduce its CPU usage.
func JavaEnv(dist sparkdist.Dist) []string {
	return []string{
		"JAVA_HOME=" + dist.JavaHome,
		"SPARK_LAUNCHER_OPTS=" + lowCPUOptions, "SPARK_SUBMIT_OPTS=" + lowCPUOptions + archived(dist.ClientArchive),
	}
}
