package toolchain

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"muster.sh/muster/internal/dev/localcluster/gobuild"
)

// ownPackages is the directory of the NodeTools sources in this module.
const ownPackages = "internal/dev/localcluster/node/programs"

// recipe describes how to build one tool.
type recipe struct {
	tool     string
	dir      string   // root of the module that pins the tool
	packages []string // packages to build
	tags     []string
	ldflags  []string
	cgo      bool
	inputs   []string // files that affect the result
	key      string   // a hash of all the above and of the Go version
}

// newRecipe returns the recipe for a tool in the source tree.
func newRecipe(ctx context.Context, source, tool string) (*recipe, error) {
	r := &recipe{
		tool:     tool,
		dir:      moduleDir(source, tool),
		packages: []string{"tool"}, // the pattern for all tools that go.mod lists
		ldflags:  []string{"-s", "-w"},
	}
	switch tool {
	case Containerd:
		r.tags = []string{"no_btrfs", "no_devmapper", "no_rdt", "no_tracing", "no_zfs", "urfave_cli_no_docs"}
		if err := r.stampContainerd(ctx); err != nil {
			return nil, err
		}
	case Runc:
		// runc needs cgo, because some of its C code must run before the Go runtime starts any threads.
		r.cgo = true
		r.tags = []string{"netgo", "osusergo", "runc_nocriu"}
		r.ldflags = append(r.ldflags, "-extldflags=-static")
		if HasSeccomp(ctx) {
			r.tags = append(r.tags, "seccomp")
		}
	case CNI, Coscheduling, Kueue, Karpenter, GangControllers, Multus, Helm, SparkOperator, VersityGW, Skipper, MetalLB,
		VictoriaLogs, VictoriaMetrics, Alertmanager, OCIConformance:
	case CoreDNS, Monitoring, MPIOperator, Trainer:
		r.packages = []string{"."}
	case JobOperators:
		r.packages = []string{"./..."}
	case NodeTools:
		r.dir = filepath.Join(source, ownPackages)
		r.packages = []string{"./..."}
	default:
		if !strings.HasPrefix(tool, kubernetesPrefix) {
			return nil, fmt.Errorf("unknown tool %q", tool)
		}
		if err := r.stampKubernetes(ctx); err != nil {
			return nil, err
		}
	}
	return r, r.seal(ctx)
}

// moduleDir returns the directory of the Go module that fixes a tool's version. It searches all subdirectories of
// tools/, and returns an empty string if the source tree has no such module.
func moduleDir(source, tool string) string {
	for _, group := range []string{"cluster", "build", "peers"} {
		if dir := filepath.Join(source, "tools", group, tool); present(dir) {
			return dir
		}
	}
	return ""
}

// stampContainerd adds a linker flag that sets containerd's version.
func (r *recipe) stampContainerd(ctx context.Context) error {
	const module = "github.com/containerd/containerd/v2"
	version, err := r.moduleVersion(ctx, module)
	if err != nil {
		return err
	}
	r.ldflags = append(r.ldflags, "-X", module+"/version.Version="+version)
	return nil
}

// moduleVersion returns the version of a module that the tool's go.mod requires. A binary that is built from a module
// dependency must be given its version through a linker flag.
func (r *recipe) moduleVersion(ctx context.Context, module string) (string, error) {
	version, err := r.output(ctx, "list", "-m", "-f", "{{.Version}}", module)
	if err != nil {
		return "", fmt.Errorf("read the version of %s: %w", module, err)
	}
	return version, nil
}

// seal finds the recipe's input files and computes the hash that identifies the build in the cache.
func (r *recipe) seal(ctx context.Context) error {
	if !present(r.dir) {
		return fmt.Errorf("building %s needs a checkout of Muster: run inside a checkout, or set %s to its path", r.tool, SourceVariable)
	}
	var err error
	for _, pattern := range []string{"go.mod", "go.sum", "*.go", "*/*.go"} {
		files, err := filepath.Glob(filepath.Join(r.dir, pattern))
		if err != nil {
			return fmt.Errorf("list the sources of %s: %w", r.tool, err)
		}
		r.inputs = append(r.inputs, files...)
	}
	slices.Sort(r.inputs)
	version, err := r.output(ctx, "env", "GOVERSION")
	if err != nil {
		return fmt.Errorf("get the Go version: %w", err)
	}
	r.key, err = r.hash(version)
	return err
}

func (r *recipe) hash(goVersion string) (string, error) {
	sum := sha256.New()
	// Quote the values so that different recipes cannot produce the same text.
	build := r.goBuild("OUT")
	fmt.Fprintf(sum, "%q %q %q %q %q\n", goVersion, runtime.GOARCH, build.Args, build.Packages, build.Env)
	for _, file := range r.inputs {
		content, err := os.Open(file)
		if err != nil {
			return "", fmt.Errorf("hash the sources of %s: %w", r.tool, err)
		}
		fmt.Fprintf(sum, "%q\n", filepath.Base(file))
		_, err = io.Copy(sum, content)
		_ = content.Close() // opened read-only
		if err != nil {
			return "", fmt.Errorf("hash the sources of %s: %w", r.tool, err)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))[:16], nil
}

// goBuild returns the build that writes the tool's binaries to the directory out.
func (r *recipe) goBuild(out string) gobuild.Build {
	args := []string{"-ldflags=" + strings.Join(r.ldflags, " "), "-o", out + "/"}
	if len(r.tags) > 0 {
		args = append(args, "-tags="+strings.Join(r.tags, ","))
	}
	return gobuild.Build{Dir: r.dir, Env: r.environment(), Args: args, Packages: r.packages}
}

// environment returns the additional environment variables for the go command.
func (r *recipe) environment() []string {
	cgo := "CGO_ENABLED=0"
	if r.cgo {
		cgo = "CGO_ENABLED=1"
	}
	return []string{cgo, gobuild.Flags, "GOWORK=off"}
}

// command returns a go command that runs in the tool's module.
func (r *recipe) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), r.environment()...)
	return cmd
}

// output runs the go command and returns its standard output.
func (r *recipe) output(ctx context.Context, args ...string) (string, error) {
	out, err := r.command(ctx, args...).Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) && len(exit.Stderr) > 0 {
		err = fmt.Errorf("%w: %s", err, strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}
