package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/transport"

	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/audit"
	"muster.sh/muster/registry/cluster"
	"muster.sh/muster/registry/server"
	"muster.sh/muster/registry/store"
)

// shutdownTimeout is how long requests may continue after a termination signal.
const shutdownTimeout = 18 * time.Second

func (f *flags) run(ctx context.Context) error {
	client, err := f.assemble(ctx)
	if err != nil {
		return err
	}
	_, port, err := net.SplitHostPort(f.apiAddress)
	if err != nil {
		return fmt.Errorf("--api-address: %w", err)
	}
	election, err := f.newElection(client, port)
	if err != nil {
		return err
	}
	f.Forward = election.forward
	registry := server.New(ctx, f.Options)
	failed := make(chan error, 4)
	servers, err := f.serve(ctx, registry, failed)
	if err != nil {
		return err
	}
	f.Log.Info("serving", "host", f.Host, "address", f.address)

	// The election and the audit log must outlast the last request.
	background, stopBackground := context.WithCancel(context.WithoutCancel(ctx))
	defer stopBackground()
	var services, writers sync.WaitGroup
	services.Go(func() { f.Audit.Run(background) })
	services.Go(func() {
		election.Run(background)
		failed <- errors.New("lost the Lease, so another replica may be writing")
	})
	writers.Go(func() {
		select {
		case <-ctx.Done():
		case <-election.elected:
			go func() {
				if err := f.Cluster.MaintainSecrets(ctx, f.Log); err != nil {
					failed <- err
				}
			}()
			if err := registry.CollectEvery(ctx, f.gcInterval, f.retention); err != nil && ctx.Err() == nil {
				failed <- err
			}
		}
	})
	for _, s := range servers {
		writers.Go(func() {
			<-ctx.Done()
			_ = s.Shutdown(background) // After a timeout, the process exits without releasing the Lease.
		})
	}
	stopped := make(chan bool, 2)
	context.AfterFunc(ctx, func() {
		time.AfterFunc(shutdownTimeout, func() { stopped <- false })
		writers.Wait()
		stopped <- true
	})
	select {
	case err := <-failed:
		return err
	case isIdle := <-stopped:
		stopBackground()
		if services.Wait(); !isIdle {
			return nil
		}
		return election.release(client, f.namespace)
	}
}

// assemble sets the dependencies in the options, except for Forward.
func (f *flags) assemble(ctx context.Context) (kubernetes.Interface, error) {
	defaults, err := f.validate()
	if err != nil {
		return nil, err
	}
	handler, err := f.logging.Handler()
	if err != nil {
		return nil, err
	}
	f.Log = slog.New(handler)
	redirectLogs(f.Log)
	if err := f.openStore(ctx); err != nil {
		return nil, err
	}
	auditClient := &http.Client{}
	if f.auditURL != "" {
		if auditClient.Transport, err = transport.NewBearerAuthWithRefreshRoundTripper("", f.auditTokenFile, http.DefaultTransport); err != nil {
			return nil, fmt.Errorf("--audit-token-file: %w", err)
		}
	}
	f.Audit = audit.New(f.Log, f.auditURL, auditClient)
	config, err := clientcmd.BuildConfigFromFlags("", f.kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("%w; specify a cluster with --kubeconfig", err)
	}
	config.QPS, config.Burst = 100, 200
	client, err := kubernetes.NewForConfig(config)
	// Callers cause reviews, so reviews have their own rate limit, and cannot delay the renewal of the Lease.
	reviews, reviewsErr := kubernetes.NewForConfig(config)
	objects, objectsErr := dynamic.NewForConfig(config)
	if err = errors.Join(err, reviewsErr, objectsErr); err != nil {
		return nil, err
	}
	if f.Cluster, err = cluster.Watch(ctx, client, objects, f.Host, defaults); err != nil {
		return nil, err
	}
	f.Access, err = access.NewControl(access.NewSigner([]byte(f.Secret), time.Now), reviews, f.Host, f.Cluster.PullPassword)
	return client, err
}

func (f *flags) openStore(ctx context.Context) (err error) {
	if f.Store, err = store.Open(f.storage); err == nil {
		_, err = f.Store.Projects(ctx)
	}
	if err != nil {
		return fmt.Errorf("--storage: %w", err)
	}
	f.Caches = map[string]*store.Cache{}
	for _, value := range f.caches {
		upstream, err := f.upstream(value)
		if err != nil {
			return err
		}
		if f.Caches[upstream.Name], err = f.Store.Cache(ctx, upstream); err != nil {
			return err
		}
	}
	return nil
}
