package submit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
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
	references := []*string{cmp.Or(app.Spec.MainApplicationFile, new(""))}
	for _, list := range [][]string{app.Spec.Deps.Jars, app.Spec.Deps.Files, app.Spec.Deps.PyFiles, app.Spec.Deps.Archives} {
		for i := range list {
			references = append(references, &list[i])
		}
	}
	for _, reference := range references {
		file, alias, renamed := strings.Cut(*reference, "#") // The alias is the file's name in the application.
		name, isLocal := localPath(file)
		if !isLocal {
			continue
		}
		if len(s.files) > 0 {
			s.Note.Printf("uploading the local file %s", name)
		}
		uploaded, err := uploadFile(ctx, server, namespace, name)
		if err != nil {
			return err
		}
		if *reference = uploaded; renamed {
			*reference += "#" + alias
		}
	}
	return nil
}

// uploadFile uploads a file and returns the URL at which jobs can read it.
func uploadFile(ctx context.Context, s *apiclient.Server, namespace, name string) (string, error) {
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
	request, err := http.NewRequestWithContext(ctx, http.MethodPut,
		s.Server+"/v1/artifacts/"+url.PathEscape(filepath.Base(name)), io.NopCloser(file))
	if err != nil {
		return "", err
	}
	request.ContentLength = info.Size()
	request.URL.RawQuery = url.Values{"namespace": {namespace}}.Encode()
	resp, err := s.HTTP.Do(request)
	if err != nil {
		return "", err
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		return "", fmt.Errorf("upload %s: %w", name, apiclient.ReadError(resp))
	}
	defer resp.Body.Close()
	var uploaded struct{ URL string }
	err = json.NewDecoder(io.LimitReader(resp.Body, apiclient.MaxResponseBytes)).Decode(&uploaded)
	return uploaded.URL, err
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
