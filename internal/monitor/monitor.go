// Package monitor serves the health check and the metrics of a component that has no authenticated port for them.
// The series must therefore name no tenant.
package monitor

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"
)

var registry = prometheus.NewRegistry()

// Counter registers a counter with one label.
func Counter(name, help, label string) *prometheus.CounterVec {
	return promauto.With(registry).NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{label})
}

// AddFlag adds --monitor-address to a command and its subcommands.
func AddFlag(cmd *cobra.Command) {
	address := cmd.PersistentFlags().String("monitor-address", "", "serve /healthz and /metrics on this address, without authentication")
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if *address == "" {
			return nil
		}
		listener, err := net.Listen("tcp", *address)
		if err != nil {
			return fmt.Errorf("--monitor-address: %w", err)
		}
		server := &http.Server{Handler: handler(), ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second, MaxHeaderBytes: 8 << 10}
		context.AfterFunc(cmd.Context(), func() { _ = server.Close() })
		go func() { _ = server.Serve(listener) }() // If the server stops, the liveness probe fails.
		return nil
	}
}

func handler() http.Handler {
	process := prometheus.NewRegistry()
	process.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.Gatherers{registry, process}, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	return mux
}
