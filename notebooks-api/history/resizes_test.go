package history

import (
	"math"
	"testing"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"
)

// The oracle adds up the pod's size hour by hour. A second server repeats earlier writes at random.
func TestAResizedPodIsBilledAtEachSize(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		rapid.Check(t, func(t *rapid.T) {
			const hours = 72
			hour := func(n int) time.Time { return at(n * 3600) }
			start := rapid.IntRange(-10, 40).Draw(t, "start")
			end := start + rapid.IntRange(1, 60).Draw(t, "duration")
			pod := Pod{ID: uuid.NewString(), Namespace: uuid.NewString(), GPU: 1, Started: hour(start)}
			pod.LentCPU, pod.LentMemory = rapid.Int64Range(0, 1).Draw(t, "lent cpu")*1500, rapid.Int64Range(0, 1).Draw(t, "lent memory")
			var written []Pod
			var want [hours / 24]Usage
			for h := start; h < end; h++ {
				if h == start || rapid.IntRange(0, 9).Draw(t, "resize") == 0 {
					pod.CPU, pod.Memory, pod.Sized = rapid.Int64Range(0, 4).Draw(t, "cpu")*500, rapid.Int64Range(0, 2).Draw(t, "memory"), hour(h)
					written = append(written, pod)
					write(t, s, &pod)
					write(t, s, &written[rapid.IntRange(0, len(written)-1).Draw(t, "repeated")])
				}
				if h >= 0 && h < hours {
					u := &want[h/24]
					u.Pods, u.CPU, u.Memory, u.GPU = 1, u.CPU+float64(pod.CPU)/1000, u.Memory+float64(pod.Memory), u.GPU+1
					u.LentCPU, u.LentMemory = u.LentCPU+float64(pod.LentCPU)/1000, u.LentMemory+float64(pod.LentMemory)
				}
			}
			pod.Ended = hour(end)
			write(t, s, &pod)
			var got [hours / 24]Usage
			query := &UsageQuery{By: ByQueue, Namespace: pod.Namespace, Periods: []Period{{hour(0), hour(24)}, {hour(24), hour(48)}, {hour(48), hour(hours)}}}
			for _, u := range must[[]Usage](t)(s.Usage(t.Context(), query)) {
				got[u.Period] = u
			}
			for i, u := range got {
				if w := want[i]; u.Pods != w.Pods || math.Abs(u.CPU-w.CPU)+math.Abs(u.Memory-w.Memory)+math.Abs(u.GPU-w.GPU) > 1e-6 ||
					math.Abs(u.LentCPU-w.LentCPU)+math.Abs(u.LentMemory-w.LentMemory) > 1e-6 {
					t.Errorf("day %d: got %+v, want %+v", i, u, w)
				}
			}
		})
	})
}
