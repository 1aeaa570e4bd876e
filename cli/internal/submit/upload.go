package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/cli/internal/apiclient"
)

// upload uploads the local files that an application references to Muster's server, as spark-submit would, and replaces
// the references with the files' URLs.
func (s *submission) upload(ctx context.Context, server *apiclient.Server, namespace string, app *sparkv1beta2.SparkApplication) error {
	for _, f := range localFiles(&app.Spec) {
		if len(s.files) > 0 {
			s.Note.Printf("uploading the local file %s", f.path)
		}
		// On Kubernetes, Spark supports an alias only for an archive, so other files are stored under their alias.
		name, fragment := cmp.Or(f.alias, f.path), ""
		if f.isArchive && f.alias != "" {
			name, fragment = f.path, "#"+f.alias
		}
		uploaded, err := uploadFile(ctx, server, namespace, f.path, filepath.Base(name))
		if err != nil {
			return err
		}
		*f.reference = uploaded + fragment
	}
	return nil
}

// localFile is a file on this machine that a spec references as PATH or PATH#ALIAS.
type localFile struct {
	reference   *string
	path, alias string
	isArchive   bool
}

func localFiles(spec *sparkv1beta2.SparkApplicationSpec) (files []localFile) {
	add := func(reference *string, isArchive bool) {
		file, alias, _ := strings.Cut(*reference, "#")
		if path, isLocal := localPath(file); isLocal {
			files = append(files, localFile{reference, path, alias, isArchive})
		}
	}
	add(cmp.Or(spec.MainApplicationFile, new("")), false)
	for _, list := range []*[]string{&spec.Deps.Jars, &spec.Deps.Files, &spec.Deps.PyFiles, &spec.Deps.Archives} {
		for i := range *list {
			add(&(*list)[i], list == &spec.Deps.Archives)
		}
	}
	return files
}

// uploadFile uploads a file and returns the URL at which jobs can read it.
func uploadFile(ctx context.Context, s *apiclient.Server, namespace, name, storedAs string) (string, error) {
	file, err := os.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("local file %s does not exist; for a file in the image, prefix its path with local://", name)
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		return "", err
	}
	uploaded, err := s.Upload(ctx, namespace, storedAs, file, info.Size())
	if err != nil {
		return "", fmt.Errorf("upload %s: %w", name, err)
	}
	return uploaded, nil
}

// uploadFor uploads the local files that an application references, if the user is signed in to Muster's server.
func (s *submission) uploadFor(ctx context.Context, app *sparkv1beta2.SparkApplication) error {
	remote, err := s.Server()
	if remote == nil || err != nil {
		return err
	}
	namespace, _, err := s.RestConfig()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "muster-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for i, entry := range app.Spec.Deps.PyFiles {
		name, isLocal := localPath(entry)
		if info, err := os.Stat(name); isLocal && err == nil && info.IsDir() {
			s.Note.Printf("uploading only the .py files of the folder %s", name)
			if app.Spec.Deps.PyFiles[i], err = zipModules(name, filepath.Join(dir, strconv.Itoa(i))); err != nil {
				return err
			}
		}
	}
	return s.upload(ctx, remote, cmp.Or(app.Namespace, namespace), app)
}
