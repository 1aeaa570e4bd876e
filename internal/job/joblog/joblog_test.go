package joblog

import (
	"context"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/jobview"
)

var seeds = flag.Uint64("seeds", 50, "the number of generated jobs whose logs are followed")

// live plays the life of a pod that starts late, writes in bursts, and may be restarted and deleted.
func (p *fakePod) live(rng *rand.Rand) {
	pause := func(longest time.Duration) { time.Sleep(time.Duration(rng.Int64N(int64(longest)))) }
	pause(5 * time.Second)
	for runs, n := 1+rng.IntN(3), 0; runs > 0; runs-- {
		p.start()
		rotated := time.Now()
		for range 1 + rng.IntN(12) {
			for range 1 + rng.IntN(20) {
				n++
				time.Sleep(time.Millisecond)
				l := Line{Time: time.Now(), Text: fmt.Sprint(n)}
				p.add(l)
				if rng.IntN(10) == 0 { // A line on stderr can be older than the line before it.
					p.add(Line{Time: l.Time.Add(-time.Duration(rng.IntN(2)) * time.Microsecond), Text: l.Text + "b"})
				}
			}
			if pause(8 * time.Second); time.Since(rotated) > lateStart && rng.IntN(2) == 0 && !p.cluster.keepsFiles {
				if n++; n%2 == 0 && !p.cluster.noStore {
					p.rotateWithin(fmt.Sprint(n, "-cut"))
				} else {
					p.rotate()
				}
				rotated = time.Now()
			}
		}
		p.stop()
		time.Sleep(10 * time.Second)
	}
	if rng.IntN(2) == 0 && !p.cluster.keepsFiles {
		p.delete()
	}
}

// With the store, every line arrives exactly once and in order. Without the store, no line arrives twice, and a missing
// line is reported. A node does not number its lines, so a report can only be ruled out if it has discarded none.
func TestEveryLineArrivesExactlyOnce(t *testing.T) {
	reported := 0
	// In the first two jobs, the kubelet skips a file within a line, because the client is slow. In the third job, a batch
	// fails while the logs of stopped containers are merged. In the fourth job, a response breaks silently before the last line.
	all := []uint64{152, 1156, 1398, 202}
	for seed := range *seeds {
		all = append(all, seed)
	}
	for _, seed := range all {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, rng := newFakeCluster(seed), rand.New(rand.NewPCG(seed, 1))
				c.noStore, c.hidden, c.breaks = seed%2 == 1, rng.IntN(2) == 0, rng.Float64()*0.01*float64(rng.IntN(2))
				c.keepsFiles = seed%8 == 7
				var pods, job sync.WaitGroup
				for i := range 3 {
					pods.Go(func() {
						time.Sleep(time.Duration(i) * 20 * time.Second)
						c.addPod(i).live(rand.New(rand.NewPCG(seed, uint64(2+i))))
					})
				}
				job.Go(func() {
					pods.Wait()
					c.end()
				})
				defer job.Wait()
				slow := rng.IntN(3) == 0
				got := &client{interrupt: func() bool {
					if slow && rng.IntN(100) == 0 {
						time.Sleep(time.Duration(rng.IntN(40)) * time.Second)
					}
					return rng.IntN(40) == 0
				}}
				q := Query{All: true, Follow: true}
				if seed%4 == 2 {
					q.Source = []string{"stdout", "stderr"}[rng.IntN(2)]
				}
				if err := got.read(t.Context(), c.sources(), q); err != nil || !got.End {
					t.Fatalf("the log ended with %v", err)
				}
				if job.Wait(); len(got.Lost) > 0 {
					reported++
				}
				for _, p := range c.pods {
					selected := slices.DeleteFunc(slices.Clone(p.written), func(l Line) bool {
						return q.Source != "" && !strings.EqualFold(q.Source, outputOf(&l))
					})
					have, want := texts(got.Lines, p.Name), texts(selected, "")
					switch {
					case !c.noStore && len(got.Lost) > 0:
						t.Fatalf("lines are reported as lost: %v", got.Lost)
					case have == want && !p.hasDiscarded() && slices.ContainsFunc(got.Lost, func(m Message) bool { return m.Pod == p.Name }):
						t.Errorf("pod %s: all lines arrived, with the reports %v", p.Name, got.Lost)
					case have == want:
					case !c.noStore || len(got.Lost)+len(got.Notices) == 0 || !isSubsequence(got.Lines, p):
						t.Errorf("pod %s: got\n%s\nwant\n%s\nwith the reports %v", p.Name, have, want, got.Lost)
					case len(got.Lost) == 0 && !slices.ContainsFunc(got.Notices, func(m Message) bool { return m.Code == LateStart }):
						t.Errorf("pod %s: lines are missing without a report: got\n%s\nwant\n%s", p.Name, have, want)
					}
				}
			})
		})
	}
	t.Logf("%d of %d logs without a store reported lost lines", reported, *seeds/2)
}

func isSubsequence(lines []Line, of *fakePod) bool {
	rest := of.written
	for _, l := range lines {
		if l.Pod != of.Name {
			continue
		}
		i := slices.IndexFunc(rest, func(w Line) bool { return w.Text == l.Text })
		if i < 0 {
			return false
		}
		rest = rest[i+1:]
	}
	return true
}

func TestTheSameQueryWorksWhereverTheLinesAre(t *testing.T) {
	for _, place := range []string{"node", "rotated", "deleted"} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			earlier := c.addPod(0).start().write("of-an-earlier-job")
			c.job.UID = "2"
			first, second := c.addPod(0).start().write("a", "\x1b[31mERROR\x1b[0m-disk"), c.addPod(1).start().write("b")
			time.Sleep(time.Minute)
			middle := time.Now()
			if place == "rotated" {
				first.rotate()
			}
			first.write("c", "Error-disk").stop()
			second.write("d").stop()
			earlier.write("late")
			if c.end(); place == "deleted" {
				first.delete()
				second.delete()
			}
			const colored = "\x1b[31mERROR\x1b[0m-disk"
			for want, q := range map[string]Query{
				"a " + colored + " c Error-disk": {}, "b d": {Role: "pod-1", Follow: true}, "a " + colored + " b c Error-disk d": {All: true},
				"b c Error-disk d": {All: true, Tail: 4}, colored + " Error-disk": {Text: "error-D", Tail: 2},
				"c Error-disk": {Since: middle}, "d": {All: true, Role: "pod-1", Tail: 1}, colored + " b": {All: true, Until: middle, Tail: 2},
				"b": {All: true, Source: "stderr"}, "Error-disk d": {All: true, Source: "stdout", Tail: 2},
				colored: {All: true, Level: Warning, Tail: 1},
			} {
				var got client
				if err := got.read(t.Context(), c.sources(), q); err != nil || texts(got.Lines, "") != want || len(got.Lost) > 0 {
					t.Errorf("%s, %+v: got %q, %v, %v; want %q", place, q, texts(got.Lines, ""), got.Lost, err, want)
				}
			}
		})
	}
}

func TestALineThatSpansARotationArrivesOnce(t *testing.T) {
	for _, rest := range [][]string{nil, {"c"}} {
		for _, deleted := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				c := newFakeCluster(0)
				p := c.addPod(0).start().write("a")
				time.Sleep(time.Minute)
				p.rotateWithin("cut")
				p.write(rest...).stop()
				if c.end(); deleted {
					p.delete()
				}
				all := append([]string{"a", "cut"}, rest...)
				for q, want := range map[Query][]string{
					{}: all, {Follow: true}: all, {Source: "stdout"}: all, {Text: "t"}: {"cut"}, {Text: "t", Tail: 1}: {"cut"},
					{Tail: 1}: all[len(all)-1:], {Tail: 2}: all[len(all)-2:], {Tail: 3}: all,
				} {
					var got client
					err := got.read(t.Context(), c.sources(), q)
					if err != nil || texts(got.Lines, "") != strings.Join(want, " ") || len(got.Lost) > 0 {
						t.Errorf("deleted %t, %+v: got %q, %v, %v; want %q", deleted, q, texts(got.Lines, ""), got.Lost, err, want)
					}
				}
			})
		}
	}
}

func TestTheTailOfAGrowingLogHasTheRequestedLength(t *testing.T) {
	for _, q := range []Query{{Tail: 2}, {Tail: 2, Source: "stdout"}, {Tail: 2, All: true, Text: "line"}} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			p := c.addPod(0).start().write("line", "line", "line")
			time.Sleep(time.Minute)
			from := c.sources()
			from.Node = growingNode{p}
			var got client
			if err := got.read(t.Context(), from, q); err != nil || len(got.Lines) != 2 || len(got.Lost) > 0 {
				t.Errorf("%+v: got %+v, %v", q, got.Batch, err)
			}
		})
	}
}

// growingNode makes a pod write a line before each request.
type growingNode struct{ pod *fakePod }

func (n growingNode) Open(ctx context.Context, namespace, name string, o *corev1.PodLogOptions) (io.ReadCloser, error) {
	return n.pod.write("line").cluster.Open(ctx, namespace, name, o)
}

// The status shows an earlier moment of a container that runs three times in quick succession.
func TestAStaleStatusHidesNoLoss(t *testing.T) {
	for i := range 2 * 3 * 6 * 2 {
		q, runs, staleAt, duration := Query{Follow: i%2 == 1}, 1+i/2%3, i/6%6, time.Duration(i/36)*3*time.Second
		if staleAt >= 2*runs {
			continue
		}
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			c.noStore = true
			p := c.addPod(0)
			var states []*Workload
			observe := func() {
				w, _ := c.observe(t.Context())
				states = append(states, w)
			}
			for n := range runs {
				if n == 2 {
					time.Sleep(10 * time.Second)
				}
				p.start().write(fmt.Sprint(n))
				observe()
				time.Sleep(duration)
				p.stop()
				observe()
			}
			c.end()
			from, updated := c.sources(), time.Now().Add(time.Second)
			from.Observe = func(ctx context.Context) (*Workload, error) {
				if time.Now().Before(updated) {
					return states[staleAt], nil
				}
				return c.observe(ctx)
			}
			var got client
			err := got.read(t.Context(), from, q)
			if want := []string{"0", "0 1", "1 2"}[runs-1]; err != nil || texts(got.Lines, "") != want || (len(got.Lost) > 0) != (runs == 3) {
				t.Errorf("%+v, %d runs of %s, state %d: got %+v, %v", q, runs, duration, staleAt, got.Batch, err)
			}
		})
	}
}

func TestAFollowerWaitsForARestartOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		p := c.addPod(0).start().write("a", "b", "c", "d")
		time.Sleep(time.Minute)
		p.rotate()
		p.write("e").stop()
		c.end()
		c.storeFailures = 2
		var got client
		if err := got.read(t.Context(), c.sources(), Query{Follow: true}); err != nil || texts(got.Lines, "") != "a b c d e" || len(got.Lost) > 0 {
			t.Errorf("got %+v, %v", got.Batch, err)
		}
	})
}

func TestAPodThatIsNeverSeenRunningIsFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		p := c.addPod(0)
		time.AfterFunc(2100*time.Millisecond, func() {
			p.start().write("a").delete()
			c.end()
		})
		var got client
		if err := got.read(t.Context(), c.sources(), Query{Follow: true}); err != nil || texts(got.Lines, "") != "a" {
			t.Errorf("got %+v, %v", got.Batch, err)
		}
	})
}

func TestLinesOfAnEarlierReleaseAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		p := c.addPod(0).start().write("{}", "plain", "{}")
		p.legacy = true
		p.delete()
		c.end()
		var all, split client
		if err := all.read(t.Context(), c.sources(), Query{}); err != nil || texts(all.Lines, "") != "{} plain {}" ||
			!slices.Equal(all.Notices, []Message{rebuiltLines}) {
			t.Errorf("got %+v, %v", all.Batch, err)
		}
		if err := split.read(t.Context(), c.sources(), Query{Source: "stderr"}); err != nil || len(split.Lost) != 1 || split.Lost[0].Code != SourceUnknown {
			t.Errorf("stderr: got %+v, %v", split.Batch, err)
		}
	})
}

func TestAnOutputOfARunningPodWaitsForTheCollector(t *testing.T) {
	for _, noCollector := range []bool{false, true} {
		for want, q := range map[string]Query{"1b 2b 3b": {}, "3b": {Tail: 1}, "2b": {Previous: true}} {
			synctest.Test(t, func(t *testing.T) {
				c := newFakeCluster(0)
				c.noCollector, q.Source = noCollector, "stderr"
				p := c.addPod(0)
				p.start().write("1", "1b").stop()
				p.start().write("2", "2b").stop()
				p.start().write("3b", "3")
				var got client
				err := got.read(t.Context(), c.sources(), q)
				if err != nil || noCollector != (len(got.Lost) > 0) || !noCollector && texts(got.Lines, "") != want {
					t.Errorf("%+v, without a collector %t: got %q, %v, %v", q, noCollector, texts(got.Lines, ""), got.Lost, err)
				}
			})
		}
	}
}

func TestLossesBeforeTheFirstReadAreReportedWithoutAStore(t *testing.T) {
	write := func(p *fakePod, lines int) { p.write(slices.Repeat([]string{strings.Repeat("x", 2000)}, lines)...) }
	for name, c := range map[string]struct {
		live func(p *fakePod)
		lost bool
	}{
		"rotation":     {func(p *fakePod) { write(p, 5000); p.rotate(); write(p, 100) }, true},
		"two restarts": {func(p *fakePod) { p.write("a").stop(); p.start().stop(); p.start().write("b") }, true},
		"silent start": {func(p *fakePod) { time.Sleep(time.Minute); write(p, 10) }, false},
		"fast start":   {func(p *fakePod) { write(p, 100) }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster(0)
			cluster.noStore = true
			c.live(cluster.addPod(0).start())
			var got, tail client
			err := errors.Join(got.read(t.Context(), cluster.sources(), Query{}), tail.read(t.Context(), cluster.sources(), Query{Tail: 1}))
			if err != nil || c.lost != (len(got.Lost) == 1 && got.Lost[0].Code == Rotated) || len(tail.Lost) > 0 {
				t.Errorf("%s: got %v, and %v for the last line: %v", name, got.Lost, tail.Lost, err)
			}
		})
	}
}

func TestALogOfManyPodsCanBeContinued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, text := newFakeCluster(0), strings.Repeat("x", 1000)
		c.noStore = true
		const pods = 400
		for i := range pods {
			time.Sleep(50 * time.Millisecond)
			p := c.addPod(i)
			p.Spec.RestartPolicy = corev1.RestartPolicyNever
			if p.start().write(text); i > 0 {
				p.stop()
			}
		}
		batches := 0
		got := client{interrupt: func() bool { batches++; return batches == 4 }}
		if err := got.read(t.Context(), c.sources(), Query{All: true}); err != nil || len(got.Lines) != pods || got.Cursor == "" {
			t.Fatalf("got %d lines and the cursor %q: %v", len(got.Lines), got.Cursor, err)
		}
		c.pods[0].write("new")
		if err := got.read(t.Context(), c.sources(), Query{All: true}); err != nil || texts(got.Lines[pods:], "") != "new" {
			t.Errorf("got %d more lines: %v", len(got.Lines)-pods, err)
		}
		c.pods[1].delete()
		if err := got.read(t.Context(), c.sources(), Query{All: true}); !errors.As(err, new(*Message)) {
			t.Errorf("without one of the pods, the cursor causes %v", err)
		}
	})
}

func TestACursorOfVersion1IsAccepted(t *testing.T) {
	c, valid := decodeCursor(base64.RawURLEncoding.EncodeToString([]byte("\x01worklo\x0astream\x12\x04\x01\x0e")))
	if !valid || c.since != 5 || c.positions[key([]byte("stream"))] != (position{time: 9, count: 2, run: 3, ended: true}) {
		t.Errorf("got %+v", c)
	}
}

func TestThePreviousRunOfADeletedPodIsExplained(t *testing.T) {
	for want, noStore := range map[string]bool{"the log store has no lines": false, "logs.enabled": true} {
		c := newFakeCluster(0)
		c.noStore = noStore
		c.addPod(0).start().delete()
		c.end()
		if _, err := Open(t.Context(), c.sources(), Query{Previous: true}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestThePreviousRunOfADeletedPodComesFromTheStore(t *testing.T) {
	for restarts, want := range []string{"has not restarted", "run 0", "run 1"} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			p := c.addPod(0)
			for run := range restarts + 1 {
				p.start().write(fmt.Sprint("run ", run)).stop()
				time.Sleep(time.Minute)
			}
			p.delete()
			c.end()
			var got client
			err := got.read(t.Context(), c.sources(), Query{Previous: true})
			if texts(got.Lines, "") != want && !strings.Contains(fmt.Sprint(err), want) || len(got.Lost) > 0 {
				t.Errorf("got %+v, %v, want %q", got.Batch, err, want)
			}
		})
	}
}

func TestAPreviousRunThatTheNodeHasDiscardedComesFromTheStore(t *testing.T) {
	for _, isRemoved := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			p := c.addPod(0).start().write("earlier")
			p.stop()
			p.start().write("a")
			time.Sleep(time.Minute)
			p.rotate()
			p.write("b", "c").stop()
			if p.start().write("later"); isRemoved {
				p.runs[1].file = nil
			}
			for want, q := range map[string]Query{"a b c": {Previous: true}, "b c": {Previous: true, Tail: 2}} {
				time.Sleep(time.Minute)
				var got client
				if err := got.read(t.Context(), c.sources(), q); err != nil || texts(got.Lines, "") != want || len(got.Lost) > 0 {
					t.Errorf("removed %t, %+v: got %+v, %v", isRemoved, q, got.Batch, err)
				}
			}
			c.noStore = true
			var m *Message
			if _, err := Open(t.Context(), c.sources(), Query{Previous: true}); isRemoved && (!errors.As(err, &m) || m.Code != Rotated) {
				t.Errorf("without a store: got %v", err)
			}
		})
	}
}

func TestTheTextOfALogIsUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, long := newFakeCluster(0), strings.Repeat("ü", maxLineBytes)
		c.noStore = true
		p := c.addPod(0).start().write("", "a\xff", long, "b")
		time.Sleep(time.Millisecond)
		p.add(Line{Time: time.Now(), Text: "no line end", Partial: true})
		p.stop()
		c.end()
		for _, q := range []Query{{}, {Follow: true}, {Tail: 5}} {
			var got client
			err := got.read(t.Context(), c.sources(), q)
			if text := string(q.AppendText(nil, got.Lines)); err != nil || text != "\na\xff\n"+long+"\nb\nno line end" {
				t.Errorf("%+v: got %q, %v", q, strings.ReplaceAll(text, long, "LONG"), err)
			} else if len(got.Lines[2].Text) != maxLineBytes {
				t.Errorf("%+v: the first part of a long line has %d bytes, unlike in the store", q, len(got.Lines[2].Text))
			}
		}
	})
}

func TestARunThatEndsWithinALineIsNotJoinedToTheNextRun(t *testing.T) {
	for _, noStore := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			c.noStore = noStore
			p := c.addPod(0).start()
			p.add(Line{Time: time.Now(), Text: "no line end", Partial: true})
			p.stop()
			time.Sleep(time.Minute)
			p.start().write("next").stop()
			if c.end(); !noStore {
				time.Sleep(time.Minute)
				p.delete()
			}
			var got client
			err := got.read(t.Context(), c.sources(), Query{})
			if text := string(new(Query).AppendText(nil, got.Lines)); err != nil || text != "no line end\nnext\n" {
				t.Errorf("without a store %t: got %q, %v", noStore, text, err)
			}
		})
	}
}

func TestAnAttemptThatEndsWithinALineIsNotJoinedToTheNextAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		c.noStore = true
		for attempt := range 2 {
			p := c.addPod(0).start()
			p.Name += strings.Repeat("x", attempt)
			p.add(Line{Time: time.Now(), Text: "no line end", Partial: true})
			p.stop()
			time.Sleep(time.Minute)
		}
		c.end()
		for _, q := range []Query{{}, {Follow: true}, {Tail: 3}} {
			var got client
			err := got.read(t.Context(), c.sources(), q)
			if text := string(q.AppendText(nil, got.Lines)); err != nil || text != "no line end\nno line end" {
				t.Errorf("%+v: got %q, %v", q, text, err)
			}
		}
	})
}

func TestARestartDuringTheRequestDoesNotAddASecondPreviousRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		c.noStore = true
		p := c.addPod(0).start().write("first")
		p.stop()
		p.start().write("second")
		reader, err := Open(t.Context(), c.sources(), Query{Previous: true})
		if err != nil {
			t.Fatal(err)
		}
		var lines []Line
		if err := reader.Read(t.Context(), func(b *Batch) error { lines = append(lines, b.Lines...); return nil }); err != nil {
			t.Fatal(err)
		}
		p.stop()
		p.start()
		w, _ := c.observe(t.Context())
		if texts(lines, "") != "first" || reader.streams[0].hasWork(w) {
			t.Errorf("got %q, and the stream would continue: %t", texts(lines, ""), reader.streams[0].hasWork(w))
		}
	})
}

func TestATailDoesNotReportTheLossOfARunThatItDoesNotNeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		c.noStore = true
		p := c.addPod(0).start().write("a")
		p.stop()
		p.start().write("b", "c").stop()
		p.runs[0].file = nil
		var got client
		if err := got.read(t.Context(), c.sources(), Query{Tail: 1}); err != nil || texts(got.Lines, "") != "c" || len(got.Lost) > 0 {
			t.Errorf("got %+v, %v", got.Batch, err)
		}
	})
}

func TestLossesAreReportedWithoutAStore(t *testing.T) {
	for want, lose := range map[Code]func(*fakePod){Rotated: (*fakePod).rotate, PodDeleted: (*fakePod).delete} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(0)
			c.noStore = true
			p := c.addPod(0).start().write("a")
			var got client
			first := got.read(t.Context(), c.sources(), Query{})
			lose(p.write("lost"))
			p.write("b")
			if err := errors.Join(first, got.read(t.Context(), c.sources(), Query{})); err != nil || len(got.Lost) != 1 || got.Lost[0].Code != want {
				t.Errorf("got %v, %v; want %s", got.Lost, err, want)
			}
		})
	}
}

func TestQueriesThatSelectNothingAreExplained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(0)
		c.noStore = true
		c.addPod(0).start().write("a")
		c.addPod(1)
		other := (&cursor{workload: keyOf("other", "")}).encode()
		for want, q := range map[string]Query{
			"its pods are pod-0, pod-1": {Role: "pod-7"}, "is not running yet": {Role: "pod-1"}, "has not restarted": {Previous: true},
			"its containers are main, log-access": {Container: "x"}, "its sources are stdout, stderr, access": {Source: "x", Follow: true},
			"logs.enabled": {Source: "stderr"}, "the cursor is invalid": {Cursor: "!"}, "belongs to another log": {Cursor: other},
			"the time range is empty": {Since: time.Now().Add(-time.Minute), Until: time.Now().Add(-time.Hour)},
		} {
			if _, err := Open(t.Context(), c.sources(), q); !errors.As(err, new(*Message)) || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want %q", q, err, want)
			}
		}
	})
}

func TestPodsWithoutAUIDBelongToTheWorkloadOfTheirTime(t *testing.T) {
	o, created := jobview.Spark.Object(), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	o.SetCreationTimestamp(metav1.NewTime(created))
	w := &Workload{Job: jobview.Job{Kind: jobview.Spark, Object: o}, Deleted: created.Add(time.Minute)}
	for age, want := range map[time.Duration]bool{-time.Second: false, 0: true, 59 * time.Second: true, 61 * time.Second: false} {
		if got := w.owns(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(created.Add(age))}}); got != want {
			t.Errorf("a pod that started after %s: got %t", age, got)
		}
	}
}

func FuzzCursor(f *testing.F) {
	f.Add((&cursor{since: 5, positions: map[key]position{keyOf("p", "c"): {time: 9, count: 2, run: 3, ended: true}}}).encode())
	f.Add("AQ")
	f.Fuzz(func(t *testing.T, text string) {
		c, valid := decodeCursor(text)
		if !valid {
			return
		}
		if again, valid := decodeCursor(c.encode()); !valid || !reflect.DeepEqual(again, c) {
			t.Errorf("%+v is encoded as %+v", c, again)
		}
		// Whatever a cursor holds, it selects a part of the log, and the log ends.
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster(0)
			p := cluster.addPod(0).start().write("a", "b")
			p.stop()
			cluster.end()
			forged := &cursor{workload: keyOf("1", ""), since: c.since, positions: map[key]position{}}
			for _, position := range c.positions {
				forged.positions[keyOf(p.Name, "main")] = position
			}
			got := client{Batch: Batch{Cursor: forged.encode()}}
			if err := got.read(t.Context(), cluster.sources(), Query{Follow: true}); err != nil || !isSubsequence(got.Lines, p) {
				t.Errorf("got %v, %v", got.Lines, err)
			}
		})
	})
}
