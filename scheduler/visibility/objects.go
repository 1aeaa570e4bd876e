package visibility

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/visibility/v1alpha1"
)

// response is an object or a list that can also be rendered as a table.
type response interface {
	// table returns the table. If whole is true, each row includes the full object.
	table(whole bool) *metav1.Table
}

type (
	gangObject  v1alpha1.Gang
	gangList    v1alpha1.GangList
	queueObject v1alpha1.Queue
	queueList   v1alpha1.QueueList
	nodeObject  v1alpha1.Node
	nodeList    v1alpha1.NodeList
	whatIf      v1alpha1.WhatIf
)

func typeOf(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: kind}
}

func gangsOf(list *explainv1.GangList) *gangList {
	out := &gangList{
		TypeMeta: typeOf("GangList"), ListMeta: metav1.ListMeta{Continue: list.Continue},
		Items: make([]v1alpha1.Gang, len(list.Items)), Others: list.Others,
	}
	for i := range list.Items {
		out.Items[i] = v1alpha1.Gang(gangOf(&list.Items[i]))
	}
	return out
}

func gangOf(g *explainv1.Gang) gangObject {
	return gangObject{
		TypeMeta: typeOf("Gang"), Status: *g,
		ObjectMeta: metav1.ObjectMeta{Namespace: g.Namespace, Name: nameOf(g), CreationTimestamp: metav1.NewTime(g.Created)},
	}
}

const uidLength = 36

// nameOf returns the API object name of a gang. A gang's internal name may have a suffix after a slash. The suffix is
// either the owner's UID, which distinguishes the gang from an earlier gang of the same name, or an index among the
// owner's gangs.
func nameOf(g *explainv1.Gang) string {
	name, number, _ := strings.Cut(g.Name, "/")
	if number != "" && len(number) < uidLength {
		return strings.ReplaceAll(g.Name, "/", ".")
	}
	return cmp.Or(g.Owner.Name, name) // the owner is unknown until the object that defines the gang exists
}

func queuesOf(list *explainv1.QueueList) *queueList {
	out := &queueList{
		TypeMeta: typeOf("QueueList"), ListMeta: metav1.ListMeta{Continue: list.Continue},
		Items: make([]v1alpha1.Queue, len(list.Items)), Total: list.Total, Unavailable: list.Unavailable,
	}
	for i := range list.Items {
		out.Items[i] = v1alpha1.Queue(queueOf(&list.Items[i]))
	}
	return out
}

func queueOf(q *explainv1.Queue) queueObject {
	return queueObject{TypeMeta: typeOf("Queue"), ObjectMeta: metav1.ObjectMeta{Name: q.Name}, Status: *q}
}

func nodesOf(list *explainv1.NodeList) *nodeList {
	out := &nodeList{
		TypeMeta: typeOf("NodeList"), ListMeta: metav1.ListMeta{Continue: list.Continue}, Items: make([]v1alpha1.Node, len(list.Items)),
	}
	for i := range list.Items {
		out.Items[i] = v1alpha1.Node(nodeOf(&list.Items[i]))
	}
	return out
}

func nodeOf(n *explainv1.Node) nodeObject {
	return nodeObject{TypeMeta: typeOf("Node"), ObjectMeta: metav1.ObjectMeta{Name: n.Name}, Status: *n}
}
