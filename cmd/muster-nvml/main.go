// muster-nvml reports a machine's GPUs to muster-node. It is a separate binary because NVIDIA's library needs cgo and
// access to the machine's devices, unlike the rest of Muster.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"muster.sh/muster/gpu/nvml"
	"muster.sh/muster/internal/host/gpureport"
)

func main() {
	if filepath.Base(os.Args[0]) == gpureport.HookName {
		if err := nvml.RunHook(os.Args); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", gpureport.HookName, err)
			os.Exit(1)
		}
		return
	}
	var o nvml.Options
	host, _ := os.Hostname() // used only to name mock GPUs
	flag.StringVar(&o.Root, "root", "/", "the root file system that contains the NVIDIA driver, or a directory with only the driver's files")
	flag.StringVar(&o.HostRoot, "host-root", "", "host path of --root, if --root belongs to a driver container")
	flag.StringVar(&o.Hook, "hook", "", "host path of this binary under the name "+gpureport.HookName+
		", for container runtimes to call (default: use the NVIDIA Container Toolkit)")
	flag.IntVar(&o.Mocked, "mock-gpus", 0, "simulate this many GPUs, modeled on a DGX A100")
	flag.IntVar(&o.Lost, "mock-lost", -1, "index of a mock GPU that has fallen off the bus")
	flag.StringVar(&o.Faults, "mock-faults", "", "file for injecting faults into mock GPUs. Each appended line contains a GPU's index or "+
		"UUID, and one of: "+strings.Join(nvml.Faults, ", "))
	parts := flag.String("mock-mig", "", "partition mock GPUs into these MIG profiles, such as 3g.20gb,2g.10gb")
	flag.IntVar(&o.Divided, "mock-mig-gpus", 0, "number of mock GPUs to partition (default: all)")
	flag.StringVar(&o.Name, "name", host, "machine name, which makes the UUIDs of mock GPUs unique")
	watch := flag.Bool("watch", false, "keep running, and print a new report after every change")
	usage := flag.Bool("usage", false, "with --watch, also print GPU usage at each interval")
	podMemory := flag.Bool("pod-memory", false, "with --usage, print the GPU memory of each pod every second; needs the host's PID namespace")
	interval := flag.Duration("interval", 5*time.Second, "polling interval for --watch")
	flag.Usage = func() {
		fmt.Fprintln(flag.CommandLine.Output(), "muster-nvml prints this machine's GPUs as JSON for muster-node.\n\nFlags:")
		flag.PrintDefaults()
	}
	flag.Parse()
	o.MIG = strings.FieldsFunc(*parts, func(r rune) bool { return r == ',' })
	if err := run(nvml.Open(o), *watch, *usage, *podMemory, *interval); err != nil {
		fmt.Fprintln(os.Stderr, "muster-nvml:", err)
		os.Exit(1)
	}
}

func run(machine nvml.Machine, watch, usage, podMemory bool, interval time.Duration) error {
	var last []byte
	printReport := func(r *gpureport.Report) error {
		data, err := json.MarshalIndent(r, "", "  ")
		if err != nil || bytes.Equal(data, last) {
			return err
		}
		last = data
		_, err = os.Stdout.Write(append(data, '\n'))
		return err
	}
	if !watch {
		return printReport(machine.Look())
	}
	listener := nvml.Listener{Report: printReport, PodMemory: podMemory}
	if usage {
		listener.Usage = func(all []gpureport.Usage) error {
			return json.NewEncoder(os.Stdout).Encode(gpureport.Usages{Usage: all})
		}
	}
	return machine.Watch(interval, listener)
}
