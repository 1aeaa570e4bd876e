package run

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"

	"github.com/go-logr/logr"
	"github.com/sirupsen/logrus"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
)

// redirectLogs sends the logs of all libraries to one logger.
func redirectLogs(log *slog.Logger) {
	slog.SetDefault(log)
	klog.SetSlogLogger(log)
	ctrllog.SetLogger(logr.FromSlogHandler(log.Handler()))
	logrus.SetOutput(io.Discard)
	logrus.SetLevel(logrus.ErrorLevel)
	logrus.AddHook(distributionLog{log})
}

// distributionLog passes on the errors of distribution. It omits the URLs of requests, which contain the state of uploads.
type distributionLog struct{ log *slog.Logger }

// Levels returns all levels.
func (distributionLog) Levels() []logrus.Level { return logrus.AllLevels }

// Fire logs an entry. Distribution also logs expected responses as errors, such as the response for a new layer.
func (d distributionLog) Fire(e *logrus.Entry) error {
	level := slog.LevelWarn
	if status, isResponse := e.Data["http.response.status"].(int); isResponse && status < http.StatusInternalServerError {
		level = slog.LevelDebug
	}
	attributes := []any{"repository", e.Data["vars.name"]}
	if cause := cmp.Or(e.Data["err.detail"], e.Data[logrus.ErrorKey]); cause != nil {
		attributes = append(attributes, "error", fmt.Sprint(cause))
	}
	d.log.Log(context.Background(), level, e.Message, attributes...)
	return nil
}
