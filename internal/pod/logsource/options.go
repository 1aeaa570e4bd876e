package logsource

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"muster.sh/muster/api/v1alpha1"
)

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// Apply returns the log files after the given changes. A change is NAME=PATH, a PATH whose file name gives the name, or
// NAME- to remove a file. The CRDs validate the names and paths.
func Apply(files []v1alpha1.LogFile, changes []string) ([]v1alpha1.LogFile, error) {
	files, added := slices.Clone(files), map[string]string{}
	for _, text := range changes {
		name, file, named := strings.Cut(text, "=")
		hasName := func(f v1alpha1.LogFile) bool { return f.Name == name }
		switch {
		case strings.HasPrefix(text, "/"):
			base := strings.ToLower(strings.TrimSuffix(path.Base(text), path.Ext(text)))
			name, file = cmp.Or(strings.Trim(notInName.ReplaceAllString(base, "-"), "-"), "log"), text
		case !named && strings.HasSuffix(text, "-"):
			name = strings.TrimSuffix(text, "-")
			files = slices.DeleteFunc(files, hasName)
			continue
		}
		if name == "" || !strings.HasPrefix(file, "/") {
			return nil, fmt.Errorf("log file %.80q: write PATH or NAME=PATH with an absolute path, such as access=/var/log/shop/access.log", text)
		}
		if other, exists := added[name]; exists && other != file {
			return nil, fmt.Errorf("log files %.80q and %.80q have the same name %.40q: name them with NAME=PATH", other, file, name)
		}
		added[name] = file
		if at := slices.IndexFunc(files, hasName); at >= 0 {
			files[at].Path = file
		} else {
			files = append(files, v1alpha1.LogFile{Name: name, Path: file})
		}
	}
	if len(files) > v1alpha1.MaxLogFiles {
		return nil, fmt.Errorf("too many log files (%d): declare at most %d", len(files), v1alpha1.MaxLogFiles)
	}
	return files, nil
}
