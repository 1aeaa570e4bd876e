package coretest

import (
	"slices"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// SetQueue declares a queue, or changes it.
func (w *World) SetQueue(s queue.Spec) {
	s.Weight = max(s.Weight, 1)
	w.Queues[s.Name] = s
	w.post("queue/"+s.Name, core.QueueSet{Queue: s})
}

// RemoveQueue removes a queue.
func (w *World) RemoveQueue(name string) {
	delete(w.Queues, name)
	w.post("queue/"+name, core.QueueGone{Name: name})
}

// SetHome sets the default queue of a namespace. An empty name removes the default.
func (w *World) SetHome(namespace, name string) {
	w.Homes[namespace] = name
	if name == "" {
		delete(w.Homes, namespace)
	}
	w.post("namespace/"+namespace, core.NamespaceSet{Name: namespace, Queue: name})
}

// SetHours reports the GPU hours that the queues have used in this month.
func (w *World) SetHours(hours map[string]float64) {
	w.hours = hours
	w.post("hours", core.HoursSpent{ByQueue: hours})
}

// SetWindows reports windows in the states that follow from the current time. It must be called again at window.NextChange.
func (w *World) SetWindows(all ...window.Window) {
	w.Windows = slices.Clone(all)
	for i := range all {
		for in := &w.Windows[i]; in.Period > 0 && !in.End.After(w.Now); {
			in.Start, in.End = in.Start.Add(in.Period), in.End.Add(in.Period)
		}
		w.Windows[i].SetState(w.Now)
	}
	w.post("windows", core.WindowsSet{Windows: w.Windows})
}
