package hostsconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

// The lines around the mirror's entry in a hosts.toml file.
const (
	blockStart = "\n# BEGIN muster-node mirror (removed when the mirror stops)\n"
	blockEnd   = "# END muster-node mirror\n"
)

var blockPattern = regexp.MustCompile("(?s)" + regexp.QuoteMeta(blockStart) + ".*?" + regexp.QuoteMeta(blockEnd))

// host holds the settings of one server in a hosts.toml file.
type host struct {
	Server       string         `toml:"server"`
	Capabilities []string       `toml:"capabilities"`
	CA           any            `toml:"ca"`
	SkipVerify   bool           `toml:"skip_verify"`
	OverridePath bool           `toml:"override_path"`
	Client       any            `toml:"client"`
	Header       map[string]any `toml:"header"`
}

// file is a hosts.toml file without the mirror's entry.
type file struct {
	dir  string
	text []byte
	// hosts lists the servers in the order in which containerd tries them. The last one is the registry itself.
	hosts []host
	// firstHost is the offset of the line with the first host table, or the length of the text.
	firstHost int
}

func parse(dir string, text []byte) (*file, error) {
	f := &file{dir: dir, text: blockPattern.ReplaceAll(text, nil)}
	var content struct {
		host
		Hosts map[string]host `toml:"host"`
	}
	if err := toml.Unmarshal(f.text, &content); err != nil {
		return nil, fmt.Errorf("invalid TOML: %w", err)
	}
	f.firstHost = len(f.text)
	var parser unstable.Parser // A map loses the order of the tables.
	for parser.Reset(f.text); parser.NextExpression(); {
		if parser.Expression().Kind != unstable.Table {
			continue
		}
		key := parser.Expression().Key()
		if !key.Next() || string(key.Node().Data) != "host" {
			continue
		}
		f.firstHost = min(f.firstHost, bytes.LastIndexByte(f.text[:key.Node().Raw.Offset], '\n')+1)
		if key.Next() {
			h := content.Hosts[string(key.Node().Data)]
			h.Server = string(key.Node().Data)
			f.hosts = append(f.hosts, h)
		}
	}
	f.hosts = append(f.hosts, content.host)
	return f, nil
}

// upstream returns the server from which containerd would pull without the mirror.
func (f *file) upstream() (*host, error) {
	i := slices.IndexFunc(f.hosts, func(h host) bool {
		return len(h.Capabilities) == 0 || slices.ContainsFunc(h.Capabilities, func(c string) bool { return strings.EqualFold(c, "pull") })
	})
	switch {
	case i < 0:
		return nil, errors.New("no server has the capability pull")
	case f.hosts[i].Client != nil || len(f.hosts[i].Header) > 0:
		return nil, errors.New("the server requires a client certificate or headers")
	}
	return &f.hosts[i], nil
}

// withMirror returns the text with the mirror as its first host. containerd requests tokens with the TLS settings of the
// mirror's entry, so the entry repeats the settings of the upstream server.
func (f *file) withMirror(address string) ([]byte, error) {
	upstream, err := f.upstream()
	if err != nil {
		return nil, err
	}
	authorities := []string{strconv.Quote("../" + certificateFile)}
	for _, name := range upstream.authorities() {
		authorities = append(authorities, strconv.Quote(name))
	}
	block := fmt.Sprintf("%s[host.%q]\n  capabilities = [\"pull\"]\n  ca = [%s]\n  skip_verify = %t\n%s",
		blockStart, "https://"+address, strings.Join(authorities, ", "), upstream.SkipVerify, blockEnd)
	text := slices.Concat(f.text[:f.firstHost], []byte(block), f.text[f.firstHost:])
	if err := toml.Unmarshal(text, &map[string]any{}); err != nil {
		return nil, fmt.Errorf("cannot add a host table: %w", err)
	}
	return text, nil
}

// authorities returns the files in the setting ca, which is a string or a list.
func (h *host) authorities() (names []string) {
	values, isList := h.CA.([]any)
	if !isList {
		values = []any{h.CA}
	}
	for _, value := range values {
		if name, ok := value.(string); ok {
			names = append(names, name)
		}
	}
	return names
}

func (f *file) absolute(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.dir, name)
}

// url returns the root of the server's API, with containerd's defaults.
func (h *host) url(registry string) (*url.URL, error) {
	if registry == "docker.io" {
		registry = "registry-1.docker.io"
	}
	server := cmp.Or(h.Server, registry)
	if !strings.HasPrefix(h.Server, "http") {
		server = "https://" + server
	}
	u, err := url.Parse(server)
	if err != nil {
		return nil, errors.New("invalid server URL") // The URL can contain a password.
	}
	if u.Path = strings.TrimSuffix(u.Path, "/"); !h.OverridePath && !strings.HasSuffix(u.Path, "/v2") {
		u.Path += "/v2"
	}
	return u, nil
}

// localMirror returns the address of another mirror on this node, such as Spegel or Dragonfly, or "".
func (f *file) localMirror(nodeIP string) string {
	for _, h := range f.hosts[:len(f.hosts)-1] {
		u, err := h.url("")
		// A mirror differs from a registry on the node in that it does not take pushes.
		if err != nil || len(h.Capabilities) == 0 || slices.Contains(h.Capabilities, "push") {
			continue
		}
		if name := u.Hostname(); name == "localhost" || name == nodeIP || net.ParseIP(name).IsLoopback() {
			return u.Host
		}
	}
	return ""
}
