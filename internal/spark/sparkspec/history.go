package sparkspec

import "strings"

// HistoryServerOf returns the URL of the history server for a namespace. If each team has its own server, the
// configured URL contains the word NAMESPACE.
func HistoryServerOf(url, namespace string) string {
	return strings.ReplaceAll(url, "NAMESPACE", namespace)
}
