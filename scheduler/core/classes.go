package core

import (
	"strconv"
	"strings"

	"muster.sh/muster/scheduler/booking"
)

// application returns the class under which the runtimes of the gang's application are recorded. It returns false if
// the gang names no application.
func (g *group) application() (booking.Class, bool) {
	if g.decl.Application == "" {
		return booking.Class{}, false
	}
	_, namespace, _ := g.decl.ID.Split()
	return booking.Class{Namespace: namespace, Application: g.decl.Application}, true
}

// runtimeClasses returns the classes of similar gangs that a gang belongs to, most specific first. Earlier runs in these
// classes predict the gang's runtime.
func (g *group) runtimeClasses() []booking.Class {
	if g.classes == nil {
		g.classes = g.classify()
	}
	return g.classes
}

func (g *group) classify() []booking.Class {
	var out []booking.Class
	shape := g.shape()
	if class, named := g.application(); named {
		sized := class
		sized.Shape = shape
		out = append(out, sized, class)
	}
	_, namespace, _ := g.decl.ID.Split()
	if stem := stem(g.decl.Owner.Name); stem != "" {
		out = append(out, booking.Class{Namespace: namespace, Stem: stem, Shape: shape})
	}
	return append(out, booking.Class{Queue: g.queueName(), Shape: shape})
}

// shape returns a key made of the gang's minimum size and the requests of its first member.
func (g *group) shape() string {
	members := strconv.Itoa(g.decl.MinMember)
	if len(g.order) == 0 {
		return members
	}
	return members + "×" + g.order[0].Shape.Request.String()
}

// stem returns a name without the parts that contain digits, such as dates and random suffixes, which differ between
// runs of one job. It returns "" if no part remains.
func stem(name string) string {
	parts := strings.FieldsFunc(name, func(r rune) bool { return r == '-' || r == '.' || r == '_' })
	kept := parts[:0]
	for _, part := range parts {
		if !strings.ContainsAny(part, "0123456789") {
			kept = append(kept, part)
		}
	}
	return strings.Join(kept, "-")
}
