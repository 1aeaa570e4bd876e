package joblog

import (
	"errors"
	"flag"
	"fmt"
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
				if rng.IntN(10) == 0 {
					l.Text = "I" + l.Time.Add(-200*time.Microsecond).UTC().Format("0102_15:04:05.000000") + " 1 a.go:1] " + l.Text
					l.Text = strings.Replace(l.Text, "_", " ", 1)
				}
				p.add(l)
				if rng.IntN(10) == 0 && l.Text[0] != 'I' { // A line on stderr can be older than the line before it.
					p.add(Line{Time: l.Time.Add(-time.Duration(rng.IntN(2)) * time.Microsecond * time.Duration(p.inversions())), Text: l.Text + "b"})
				}
			}
			if pause(8 * time.Second); time.Since(rotated) > lateStart && rng.IntN(2) == 0 {
				p.rotate()
				rotated = time.Now()
			}
		}
		p.stop()
		time.Sleep(10 * time.Second)
	}
	if rng.IntN(2) == 0 {
		p.delete()
	}
}

// inversions returns 1 if lines may be out of order. The store sorts lines by time, so a test with a store has none.
func (p *fakePod) inversions() int {
	if p.cluster.noStore {
		return 1
	}
	return 0
}

// With the store, every line arrives exactly once and in order. Without the store, no line arrives twice, and a missing
// line is reported.
func TestEveryLineArrivesExactlyOnce(t *testing.T) {
	reported := 0
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, rng := newFakeCluster(seed), rand.New(rand.NewPCG(seed, 1))
				c.noStore, c.hidden, c.breaks = seed%2 == 1, rng.IntN(2) == 0, rng.Float64()*0.01*float64(rng.IntN(2))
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
				if err := got.read(t.Context(), c.sources(), Query{All: true, Follow: true}); err != nil || !got.End {
					t.Fatalf("the log ended with %v", err)
				}
				if job.Wait(); len(got.Lost) > 0 {
					reported++
				}
				for _, p := range c.pods {
					have, want := texts(got.Lines, p.Name), texts(p.written, "")
					switch {
					case !c.noStore && len(got.Lost) > 0:
						t.Fatalf("lines are reported as lost: %v", got.Lost)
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
			} {
				var got client
				if err := got.read(t.Context(), c.sources(), q); err != nil || texts(got.Lines, "") != want || len(got.Lost) > 0 {
					t.Errorf("%s, %+v: got %q, %v, %v; want %q", place, q, texts(got.Lines, ""), got.Lost, err, want)
				}
			}
		})
	}
}

func TestBackdatedLinesArriveOnceAndRebuiltLinesAreReportedOnce(t *testing.T) {
	for _, age := range []time.Duration{time.Second / 2, 8 * time.Hour} {
		for _, rotated := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(24 * time.Hour) // The simulated clock starts at the beginning of a year.
				c := newFakeCluster(0)
				header := "I" + time.Now().Add(-age).UTC().Format("0102 15:04:05.000000") + " 1 a.go:1] "
				p, notices := c.addPod(0).start(), 0
				if rotated {
					p.write(header+"same", header+"rotated").rotate()
					notices = 1
				}
				p.write("plain", header+"same", header+"last").stop()
				c.end()
				time.Sleep(time.Minute)
				var got client
				err := got.read(t.Context(), c.sources(), Query{})
				have, want := strings.Fields(texts(got.Lines, "")), strings.Fields(texts(p.written, ""))
				slices.Sort(have)
				slices.Sort(want)
				if err != nil || !slices.Equal(have, want) || !slices.Equal(got.Notices, slices.Repeat([]Message{rebuiltLines}, notices)) {
					t.Errorf("age %s, rotated %t: got %q, %v, %v", age, rotated, texts(got.Lines, ""), got.Notices, err)
				}
			})
		}
	}
}

func TestThePreviousRunOfADeletedPodIsExplained(t *testing.T) {
	for want, noStore := range map[string]bool{"omit the option previous": false, "logs.enabled": true} {
		c := newFakeCluster(0)
		c.noStore = noStore
		c.addPod(0).start().delete()
		c.end()
		if _, err := Open(t.Context(), c.sources(), Query{Previous: true}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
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
			}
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
		c.addPod(0).start().write("a")
		c.addPod(1)
		other := (&cursor{workload: keyOf("other", "")}).encode()
		for want, q := range map[string]Query{
			"its pods are pod-0, pod-1": {Role: "pod-7"}, "is not running yet": {Role: "pod-1"}, "has not restarted": {Previous: true},
			"its containers are main, log-access": {Container: "x"}, "its sources are stdout, stderr, access": {Source: "x", Follow: true},
			"PodLogsQuerySplitStreams": {Source: "stderr"}, "the cursor is invalid": {Cursor: "!"}, "belongs to another log": {Cursor: other},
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
	f.Add((&cursor{since: 5, positions: map[key]position{keyOf("p", "c"): {time: 9, count: 2, skew: -1, run: 3, ended: true}}}).encode())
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
