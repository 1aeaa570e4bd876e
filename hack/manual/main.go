// Command manual generates reference pages from the source code and from the binaries of "make build". Its tests check
// the links, commands, settings and events in the other documentation pages.
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

//go:generate go run . ../..

// generator produces one page. Its path is relative to the repository root.
type generator struct {
	path         string
	text         func(root string) (string, error)
	usesBinaries bool
}

var generators = []generator{
	{path: "docs/reference/configuration.md", text: configuration},
	{path: "docs/reference/resources.md", text: resources},
	{path: "docs/reference/http-routes.md", text: routes, usesBinaries: true},
	{path: "docs/reference/servers.md", text: helpPage(serversIntroduction, servers...), usesBinaries: true},
	{path: "docs/reference/cli.md", text: helpPage(cliIntroduction, "muster"), usesBinaries: true},
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: manual REPOSITORY_ROOT")
		os.Exit(2)
	}
	for _, g := range generators {
		if err := g.write(os.Args[1]); err != nil {
			fmt.Fprintf(os.Stderr, "manual: %s: %v\n", g.path, err)
			os.Exit(1)
		}
	}
}

func (g generator) write(root string) error {
	text, err := g.text(root)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(root, g.path), []byte(text), 0o644)
}
