package visibility

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/scheduler/explain"
)

type (
	windowObject v1alpha1.Window
	windowList   v1alpha1.WindowList
)

func (a *API) windows(r *http.Request) (response, error) {
	list, err := a.Explain.Windows(explainRequest(r))
	if err != nil {
		return nil, err
	}
	out := &windowList{TypeMeta: typeOf("WindowList"), Items: make([]v1alpha1.Window, len(list.Items)), Booked: list.Booked}
	for i := range list.Items {
		out.Items[i] = v1alpha1.Window(*windowOf(&list.Items[i]))
	}
	return out, nil
}

func (a *API) window(r *http.Request) (response, error) {
	found, err := a.Explain.OneWindow(r)
	if err != nil {
		return nil, err
	}
	return windowOf(found), nil
}

func (a *API) checkWindow(r *http.Request) (response, error) {
	var w windowObject
	if err := explain.Decode(r, &w); err != nil {
		return nil, err
	}
	found, err := a.Explain.CheckWindow(r, w.Name, w.Spec)
	if err != nil {
		return nil, err
	}
	return windowOf(found), nil
}

func windowOf(w *explainv1.Window) *windowObject {
	return &windowObject{TypeMeta: typeOf("Window"), ObjectMeta: metav1.ObjectMeta{Name: w.Name}, Status: *w}
}

func (w *windowObject) table(whole bool) *metav1.Table {
	return (&windowList{Items: []v1alpha1.Window{v1alpha1.Window(*w)}}).table(whole)
}

func (l *windowList) table(whole bool) *metav1.Table {
	cell := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return t.UTC().Format(time.RFC3339)
	}
	t := newTable(l.ListMeta, "Name", "State", "Start", "End", "Nodes", "Queues")
	for i := range l.Items {
		w, s := &l.Items[i], &l.Items[i].Status
		t.Rows = append(t.Rows, rowOf(w.ObjectMeta, w, whole,
			w.Name, s.State, cell(s.Start), cell(s.End), fmt.Sprint(s.Nodes), strings.Join(s.Queues, ",")))
	}
	return t
}
