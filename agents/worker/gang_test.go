package worker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/job/script"
	"muster.sh/muster/internal/pod/reaper"
)

// sharedReaper returns the only reaper of the process. A second one would collect its children.
var sharedReaper = sync.OnceValue(reaper.New)

type tester interface {
	Fatal(args ...any)
	Cleanup(f func())
}

// reserveAddress returns an address for the coordinators of a test. A socket that is bound but does not listen keeps the kernel from
// giving the port to other processes while no coordinator runs.
func reserveAddress(t tester) string {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Close(fd) })
	syscall.CloseOnExec(fd)
	reuseErr := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	bindErr := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
	bound, err := syscall.Getsockname(fd)
	if err := errors.Join(reuseErr, bindErr, err); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint("127.0.0.1:", bound.(*syscall.SockaddrInet4).Port)
}

// mishap is what happens to one worker in a round. The other workers run until they are stopped.
type mishap struct {
	rank   int
	isLost bool
}

// TestWorkersRestartTogether runs rounds with one failure or loss each, followed by a round in which all workers succeed.
func TestWorkersRestartTogether(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size, retries := rapid.IntRange(2, 4).Draw(t, "size"), rapid.IntRange(0, 2).Draw(t, "retries")
		var rounds []mishap
		var want Outcome
		for i, failures := rapid.IntRange(0, 3).Draw(t, "rounds"), 0; i > 0 && want.Code == 0; i-- {
			m := mishap{rapid.IntRange(0, size-1).Draw(t, "rank"), rapid.IntRange(0, 5).Draw(t, "lost") == 5}
			if rounds = append(rounds, m); !m.isLost {
				if failures++; failures > retries {
					want = Outcome{Code: 3, Error: fmt.Sprintf("worker %d failed first: ValueError", m.rank)}
				}
			}
		}
		started := make([]sync.WaitGroup, len(rounds)+1)
		for i := range started {
			started[i].Add(size)
		}
		address, results := reserveAddress(t), make([]*Outcome, size)
		var workers sync.WaitGroup
		for rank := range size {
			workers.Go(func() {
				for results[rank] == nil || results[rank].Code == terminated { // A controller replaces a lost pod.
					pod, lose := context.WithCancel(t.Context())
					g := &Gang{Rank: rank, Size: size, Retries: retries, Coordinator: address, Token: "job"}
					results[rank] = g.Run(pod, func(ctx context.Context, round int) Outcome {
						started[round].Done() // It panics if a worker runs twice in a round.
						switch started[round].Wait(); {
						case round == len(rounds):
							return Outcome{}
						case rounds[round] == mishap{rank, false}:
							return Outcome{Code: 3, Error: "ValueError", At: time.Unix(1, 0)}
						case rounds[round] == mishap{rank, true}:
							lose()
						}
						<-ctx.Done()
						return Outcome{Code: 1, Error: "ConnectionError", At: time.Unix(2, 0), Stopped: true}
					}, io.Discard)
					lose()
				}
			})
		}
		workers.Wait()
		for rank, got := range results {
			if got.Code != want.Code || got.Error != want.Error {
				t.Fatalf("worker %d: got %+v, want %+v", rank, got, want)
			}
		}
	})
}

func TestATerminatedCoordinatorStartsNoRound(t *testing.T) {
	ours, theirs := net.Pipe()
	c := &coordinator{Gang: &Gang{Size: 2}, peers: map[int]*peer{1: {Conn: ours}}}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	go func() {
		c.round(ended, Outcome{})
		_ = ours.Close()
	}()
	if o := (order{}); json.NewDecoder(theirs).Decode(&o) == nil {
		t.Errorf("with a worker missing, the other got %+v", o)
	}
}

func TestTheFirstExceptionCountsEvenIfItsWorkerExitsLast(t *testing.T) {
	address, results := reserveAddress(t), make(chan *Outcome)
	for rank := range 2 {
		go func() {
			results <- (&Gang{Rank: rank, Size: 2, Coordinator: address}).Run(t.Context(), func(ctx context.Context, _ int) Outcome {
				if rank == 0 {
					return Outcome{Code: 1, Error: "RuntimeError: connection reset", At: time.Unix(2, 0)}
				}
				<-ctx.Done()
				return Outcome{Code: terminated, Error: "KeyError: 'lr'", At: time.Unix(1, 0), Stopped: true}
			}, io.Discard)
		}()
	}
	for range 2 {
		if got := <-results; got.Code != 1 || got.Error != "worker 1 failed first: KeyError: 'lr'" {
			t.Errorf("got %+v", got)
		}
	}
}

func TestAConnectionErrorCountsAsLaterThanItWasSeen(t *testing.T) {
	start := time.Now()
	o := runProgram(t.Context(), sharedReaper(), exec.Command("sh", "-c", "echo 'ConnectionError: peer closed' >&2; exit 1"))
	if o.Error != "ConnectionError: peer closed" || !o.At.After(start.Add(causeLead)) {
		t.Errorf("got %+v", o)
	}
}

func TestExceptionsAreFoundAcrossWrites(t *testing.T) {
	var e exceptions
	for _, part := range []string{"Traceback (most recent call last):\n" + strings.Repeat("x", 9000), "\n[rank1]: Value", "Error: bad\nChildFailedError:\n"} {
		_, _ = e.Write([]byte(part))
	}
	if len(e.recent) != 2 || e.recent[0].Error != "ValueError: bad" {
		t.Errorf("got %+v", e.recent)
	}
}

func TestAnInteractiveJobEndsWithItsClient(t *testing.T) {
	file, held := filepath.Join(t.TempDir(), "alive"), make(chan *Outcome)
	go func() { held <- hold(t.Context(), file, time.Hour) }()
	if err := keepFile(t.Context(), file, strings.NewReader("\n"), io.Discard); !errors.Is(err, io.EOF) {
		t.Fatalf("after a lost connection: %v", err)
	}
	if err := keepFile(t.Context(), file, bytes.NewReader([]byte{'\n', script.Release}), io.Discard); err != nil {
		t.Fatal(err)
	}
	if got := <-held; got.Code != 0 {
		t.Errorf("after the release: %+v", got)
	}
	if got := hold(t.Context(), file, time.Nanosecond); got.Code == 0 || !strings.Contains(got.Error, "no client") {
		t.Errorf("without a client: %+v", got)
	}
}
