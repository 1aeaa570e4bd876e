package auth

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/clitest"
)

func TestServerPrecedence(t *testing.T) {
	const a, b, saved = "https://a.example.com", "https://b.example.com", "https://saved.example.com"
	for name, tc := range map[string]struct {
		args                 []string
		flag, variable, want string
	}{
		"the argument before the flag":        {args: []string{a}, flag: b, want: a},
		"the flag before the variable":        {flag: a, variable: b, want: a},
		"the variable before the saved login": {variable: a, want: a},
		"the saved login":                     {want: saved},
	} {
		t.Run(name, func(t *testing.T) {
			clitest.Isolate(t)
			t.Setenv(apiclient.ServerVariable, tc.variable)
			if err := (&apiclient.Login{Server: saved, Token: "old"}).Save(); err != nil {
				t.Fatal(err)
			}
			c := &apiclient.Caller{Flags: genericclioptions.NewConfigFlags(false)}
			*c.Flags.APIServer = tc.flag
			if got, err := loginFor(c, tc.args); err != nil || got.Server != tc.want || got.Token != "" {
				t.Errorf("got %+v, %v; want %s without a token", got, err, tc.want)
			}
		})
	}
}

func TestTokenSources(t *testing.T) {
	file := clitest.WriteFile(t, "token", "from-file")
	t.Chdir(filepath.Dir(file))
	t.Setenv(apiclient.TokenVariable, "from-variable\n")
	for name, tc := range map[string]struct {
		stdin                     io.Reader
		file, flag                string
		token, tokenFile, problem string
	}{
		"standard input before the flag": {stdin: strings.NewReader("\ufefffrom-stdin\r\n"), flag: "from-flag", token: "from-stdin"},
		"empty standard input":           {stdin: strings.NewReader("\n"), problem: "no token found"},
		"a relative path":                {file: "token", flag: "from-flag", tokenFile: file},
		"a missing file":                 {file: "missing", problem: "missing"},
		"the flag before the variable":   {flag: "from-flag", token: "from-flag"},
		"the variable":                   {token: "from-variable"},
	} {
		c, got := &apiclient.Caller{Flags: genericclioptions.NewConfigFlags(false)}, &apiclient.Login{}
		*c.Flags.BearerToken = tc.flag
		err := readToken(got, c, tc.stdin, tc.stdin != nil, tc.file)
		switch {
		case tc.problem != "" && (err == nil || !strings.Contains(err.Error(), tc.problem)):
			t.Errorf("%s: error %v, want %q", name, err, tc.problem)
		case tc.problem == "" && (err != nil || got.Token != tc.token || got.TokenFile != tc.tokenFile):
			t.Errorf("%s: got %+v, %v; want token %q and file %q", name, got, err, tc.token, tc.tokenFile)
		}
	}
}
