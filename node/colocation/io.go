package colocation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/node/colocation/cgroup"
)

// ioLimits holds the bytes and the operations per second that a batch pod may read and write on each disk, in the order of
// ioKinds. Zero means no limit.
type ioLimits [4]int64

var ioKinds = [4]struct{ v2, v1 string }{{"rbps", "read_bps"}, {"wbps", "write_bps"}, {"riops", "read_iops"}, {"wiops", "write_iops"}}

// ioWeights holds the weights of the classes. The kernel's default is 100.
var ioWeights = map[v1alpha1.WorkloadClass]string{v1alpha1.ClassBatch: "10", v1alpha1.ClassLatencySensitive: "1000"}

// disk is a whole block device. The kernel accepts no limits for partitions.
type disk struct {
	name, number string
	// weightFile is the file that sets the weights on the disk, or "" if the disk ignores weights.
	weightFile string
	// isStacked is true for a device on top of other devices, such as an LVM volume.
	isStacked bool
}

var notADisk = regexp.MustCompile(`^(loop|ram|zram|sr|fd)\d`)

// disks lists all disks of the host. Limiting all of them covers every layout of partitions and volumes.
func disks(root string, fs cgroup.FS) (all []disk) {
	content := func(file string) string {
		data, _ := os.ReadFile(file) // A missing file means that the device or the kernel lacks the feature.
		return strings.TrimSpace(string(data))
	}
	dirs, _ := filepath.Glob(filepath.Join(root, "sys/block/*")) // The pattern is valid.
	costs := "\n" + content(fs.Path("/", "io.cost.qos"))
	for _, dir := range dirs {
		d := disk{name: filepath.Base(dir), number: content(dir + "/dev")}
		if d.number == "" || notADisk.MatchString(d.name) || content(dir+"/size") == "0" {
			continue
		}
		below, _ := os.ReadDir(dir + "/slaves") // Only stacked devices have entries.
		d.isStacked = len(below) > 0
		if strings.Contains(costs, "\n"+d.number+" enable=1") {
			d.weightFile = "io.weight"
		} else if fs.V2 && strings.Contains(content(dir+"/queue/scheduler"), "[bfq]") {
			d.weightFile = "io.bfq.weight"
		}
		all = append(all, d)
	}
	return all
}

// divideDisks adds the IO weights of all pods, and the IO limits of batch pods.
func (p *plan) divideDisks(pods []*pod, all []disk, limits ioLimits) {
	var unweighted []string
	weightFiles := map[string]bool{}
	for _, d := range all {
		if d.weightFile != "" {
			weightFiles[d.weightFile] = true
		} else if !d.isStacked {
			unweighted = append(unweighted, d.name)
		}
	}
	if len(unweighted) > 0 {
		p.problems["io.weight"] = fmt.Errorf("IO weights have no effect on %.200s: they need cgroup v2, and io.cost or the BFQ scheduler",
			strings.Join(unweighted, ", "))
	}
	if !p.V2 && limits != (ioLimits{}) {
		p.problems["io.max"] = errors.New("limits for buffered writes need cgroup v2, so only reads and direct writes are limited")
	}
	for _, pod := range pods {
		for file := range weightFiles {
			if weight := ioWeights[pod.class]; weight != "" {
				p.settings = append(p.settings, cgroup.Setting{Path: p.Path(pod.cgroup, file), Key: "default", Value: weight})
			}
		}
		for _, d := range all {
			if pod.class == v1alpha1.ClassBatch && limits != (ioLimits{}) {
				p.limitIO(pod, d, limits)
			}
		}
	}
}

func (p *plan) limitIO(pod *pod, d disk, limits ioLimits) {
	if p.V2 {
		p.settings = append(p.settings, cgroup.Setting{
			Path: p.Path(pod.cgroup, "io.max"), Key: d.number, Value: limits.format(), Unset: ioLimits{}.format(),
		})
		return
	}
	for _, c := range pod.containers { // On cgroup v1, a limit does not apply to child cgroups.
		for i, kind := range ioKinds {
			if limits[i] > 0 {
				p.settings = append(p.settings, cgroup.Setting{
					Path: p.Path(c.cgroup, "blkio.throttle."+kind.v1+"_device"), Key: d.number, Value: fmt.Sprint(limits[i]), Unset: "0",
				})
			}
		}
	}
}

// format returns the limits as a line of io.max.
func (l ioLimits) format() string {
	fields := make([]string, len(l))
	for i, kind := range ioKinds {
		if fields[i] = kind.v2 + "=max"; l[i] > 0 {
			fields[i] = fmt.Sprintf("%s=%d", kind.v2, l[i])
		}
	}
	return strings.Join(fields, " ")
}
