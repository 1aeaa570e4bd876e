// Command workload is the program in the pods of the colocation benchmark. Depending on the requests that it gets, it is a
// web service, the load generator of that service, or batch work.
package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

const requestsPerSecond = 300

func main() {
	http.HandleFunc("/page", page())
	http.HandleFunc("/load", load)
	busy := burn()
	http.HandleFunc("/burn", busy)
	http.HandleFunc("/burn/{yield}", busy)
	http.HandleFunc("/times", times)
	log.Fatal((&http.Server{Addr: os.Args[1], ReadHeaderTimeout: time.Minute}).ListenAndServe())
}

// page returns a handler that compresses a page of 16 KiB for each request.
func page() http.HandlerFunc {
	var text bytes.Buffer
	for i := 0; text.Len() < 16<<10; i++ {
		fmt.Fprintf(&text, "<li>item %d costs %d</li>", i, i*i%9973)
	}
	writers := sync.Pool{New: func() any { return gzip.NewWriter(nil) }}
	return func(w http.ResponseWriter, _ *http.Request) {
		z := writers.Get().(*gzip.Writer)
		defer writers.Put(z)
		z.Reset(w)
		_, _ = z.Write(text.Bytes()) // The client reports errors.
		_ = z.Close()
	}
}

var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}

// load sends requests at random times for the given number of seconds, and prints the median and the 99th percentile of
// the latency. Latency counts from the planned time, so that a delayed request hides no delay.
func load(w http.ResponseWriter, r *http.Request) {
	seconds, _ := strconv.Atoi(r.FormValue("n"))
	latencies := make([]float64, max(seconds, 1)*requestsPerSecond)
	random := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // All runs use the same times.
	var requests sync.WaitGroup
	next := time.Now()
	for i := range latencies {
		next = next.Add(time.Duration(random.ExpFloat64() * float64(time.Second) / requestsPerSecond))
		planned := next
		for time.Until(planned) > 0 { // Go's timers have a resolution of a millisecond.
			pause := unix.NsecToTimespec(int64(time.Until(planned)))
			_ = unix.Nanosleep(&pause, nil)
		}
		requests.Go(func() {
			response, err := client.Get("http://127.0.0.1:8080/page")
			if err != nil {
				log.Fatal(err)
			}
			defer response.Body.Close()
			_, _ = io.Copy(io.Discard, response.Body)
			latencies[i] = time.Since(planned).Seconds()
		})
	}
	requests.Wait()
	slices.Sort(latencies)
	fmt.Fprintln(w, latencies[len(latencies)/2], latencies[len(latencies)*99/100], len(latencies))
}

// burn returns a handler that sets the number of busy threads for each CPU, and how they yield: see restrict.
func burn() http.HandlerFunc {
	var generation atomic.Int64
	return func(_ http.ResponseWriter, r *http.Request) {
		threads, _ := strconv.Atoi(r.FormValue("n"))
		runtime.GOMAXPROCS(max(threads, 1) * runtime.NumCPU()) // Busy threads wait in the kernel's run queue, and not in Go's.
		own, how := generation.Add(1), r.PathValue("yield")
		for range threads * runtime.NumCPU() {
			go func() {
				if err := restrict(how); err != nil {
					log.Fatal(err)
				}
				for generation.Load() == own {
					continue
				}
			}()
		}
	}
}

// restrict gives the calling goroutine a thread of its own, with the policy SCHED_IDLE ("idle") or without the first CPU ("cpuset").
func restrict(how string) error {
	if how == "" {
		return nil
	}
	runtime.LockOSThread() // The thread ends with the goroutine.
	if how == "idle" {
		return unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_IDLE}, 0)
	}
	var cpus unix.CPUSet
	if err := unix.SchedGetaffinity(0, &cpus); err != nil {
		return err
	}
	cpus.Clear(0)
	return unix.SchedSetaffinity(0, &cpus)
}

// times prints the seconds that this process has run and has waited in run queues, and that the machine's CPUs were idle.
func times(w http.ResponseWriter, _ *http.Request) {
	proc, _ := procfs.NewDefaultFS() // Stat reports a missing /proc.
	machine, err := proc.Stat()
	threads, _ := proc.AllThreads(os.Getpid())
	var running, waiting uint64
	for i := 0; i < len(threads) && err == nil; i++ {
		var s procfs.ProcSchedstat
		s, err = threads[i].Schedstat()
		running, waiting = running+s.RunningNanoseconds, waiting+s.WaitingNanoseconds
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Fprintln(w, float64(running)/1e9, float64(waiting)/1e9, machine.CPUTotal.Idle)
}
