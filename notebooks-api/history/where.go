package history

import (
	"strconv"
	"strings"
)

// where builds a WHERE clause and its arguments.
type where struct {
	conditions []string
	args       []any
}

// arg adds an argument and returns its placeholder.
func (w *where) arg(value any) string {
	w.args = append(w.args, value)
	return "$" + strconv.Itoa(len(w.args))
}

// and adds a comparison, such as "created <", with one value or a tuple of values.
func (w *where) and(compared string, with ...any) {
	w.conditions = append(w.conditions, compared+" "+w.tuple(with))
}

func (w *where) tuple(values []any) string {
	names := make([]string, len(values))
	for i, value := range values {
		names[i] = w.arg(value)
	}
	if len(names) == 1 {
		return names[0]
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// is requires a column to equal value. It does nothing if value is empty.
func (w *where) is(column, value string) {
	if value != "" {
		w.and(column+" =", name(value))
	}
}

// in requires a column to equal one of the values.
func (w *where) in(column string, values []string) {
	names := make([]string, len(values))
	for i, value := range values {
		names[i] = w.arg(name(value))
	}
	w.conditions = append(w.conditions, column+" IN ("+strings.Join(names, ", ")+")")
}

var likeEscaper = strings.NewReplacer("!", "!!", "%", "!%", "_", "!_")

// contains requires an expression to contain one of the texts.
func (w *where) contains(expression string, texts ...string) {
	alternatives := make([]string, len(texts))
	for i, text := range texts {
		alternatives[i] = expression + " LIKE " + w.arg("%"+likeEscaper.Replace(name(text))+"%") + " ESCAPE '!'"
	}
	w.conditions = append(w.conditions, "("+strings.Join(alternatives, " OR ")+")")
}

// scopes restricts the kinds and namespaces. It does nothing if list is nil.
func (w *where) scopes(list []Scope) {
	if list == nil {
		return
	}
	pairs := make([]string, len(list))
	for i, p := range list {
		pairs[i] = "(" + w.arg(name(p.Kind)) + ", " + w.arg(name(p.Namespace)) + ")"
	}
	w.conditions = append(w.conditions, "(kind, namespace) IN (VALUES "+strings.Join(pairs, ", ")+")")
}

// String returns the WHERE clause, with a leading space.
func (w *where) String() string { return " WHERE " + strings.Join(w.conditions, " AND ") }
