package localcluster

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/dev/layer"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// platformServers maps the binaries of other projects to the tools that build them.
var platformServers = map[string]string{
	"victoria-logs": toolchain.VictoriaLogs, "victoria-metrics": toolchain.VictoriaMetrics, "vmalert": toolchain.VictoriaMetrics,
	"alertmanager": toolchain.Alertmanager,
}

// loadPlatformImages returns the tag of Muster's image, which changes with the binaries.
func (c *Cluster) loadPlatformImages(ctx context.Context) (tag string, err error) {
	files, versions := map[string]string{}, sha256.New()
	for _, name := range layer.MusterPrograms {
		program := filepath.Join(filepath.Dir(c.plan.binary), name)
		info, err := os.Stat(program)
		if err != nil {
			return "", fmt.Errorf("build Muster's image: %w: run make build", err)
		}
		files["usr/local/bin/"+name] = program
		fmt.Fprint(versions, info.Size(), info.ModTime())
	}
	tag = fmt.Sprintf("local-%.6x", versions.Sum(nil))
	config := v1.Config{User: "65532:65532", Env: []string{"PATH=/usr/local/bin"}}
	if err := c.loadFiles(ctx, chartrender.Repository+":"+tag, config, files); err != nil {
		return "", err
	}
	for program, tool := range platformServers {
		if err := c.LoadProgram(ctx, "muster.local/"+program+":local", c.tools.Program(tool, program)); err != nil {
			return "", err
		}
	}
	return tag, c.LoadGatewayImages(ctx)
}
