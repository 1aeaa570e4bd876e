package submit

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	kjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/spark/sparkconf"
)

// localPath returns the path of a file on this machine, and false if the file is remote or in the image.
func localPath(reference string) (string, bool) {
	name, hasScheme := strings.CutPrefix(reference, "file:")
	return name, hasScheme || name != "" && name != "spark-internal" && !strings.Contains(name, ":")
}

// readLocalFiles takes the pod templates and the main class from local files, and expands patterns, as spark-submit does.
func readLocalFiles(spec *sparkv1beta2.SparkApplicationSpec, warn func(string)) error {
	if name, isLocal := localPath(ptr.Deref(spec.MainApplicationFile, "")); isLocal && spec.MainClass == nil {
		override(&spec.MainClass, mainClassOf(name))
	}
	return errors.Join(
		readPodTemplate(spec.SparkConf, "driver", &spec.Driver.SparkPodSpec, warn),
		readPodTemplate(spec.SparkConf, "executor", &spec.Executor.SparkPodSpec, warn),
		expand(&spec.Deps.Jars, spec.SparkConf, "spark.jars"), expand(&spec.Deps.PyFiles, spec.SparkConf, "spark.submit.pyFiles"),
		expand(&spec.Deps.Files, spec.SparkConf, "spark.files"), expand(&spec.Deps.Archives, spec.SparkConf, "spark.archives"),
	)
}

// expand moves a setting that names local files to its field, and replaces each local pattern with its matches.
func expand(field *[]string, conf map[string]string, key string) error {
	entries := strings.FieldsFunc(conf[key], func(r rune) bool { return r == ',' })
	hasLocal := slices.ContainsFunc(entries, func(e string) bool { _, isLocal := localPath(strings.TrimSpace(e)); return isLocal })
	if len(*field) == 0 && hasLocal {
		*field = entries
		delete(conf, key)
	}
	var files []string
	for _, entry := range *field {
		entry = strings.TrimSpace(entry)
		pattern, isLocal := localPath(entry)
		if _, err := os.Stat(pattern); err == nil || !isLocal || !strings.ContainsAny(pattern, "*?[") || strings.Contains(pattern, "#") {
			files = append(files, entry)
			continue
		}
		matches, _ := filepath.Glob(pattern)
		if len(matches) == 0 {
			return fmt.Errorf("no local file matches %s; for files in the image, prefix each path with local://", entry)
		}
		files = append(files, matches...)
	}
	*field = files
	return nil
}

// readPodTemplate moves a pod template file into the spec. The planner reports a setting that remains.
func readPodTemplate(conf map[string]string, role string, to *sparkv1beta2.SparkPodSpec, warn func(string)) error {
	fileKey, containerKey := "spark.kubernetes."+role+".podTemplateFile", "spark.kubernetes."+role+".podTemplateContainerName"
	name, isLocal := localPath(conf[fileKey])
	if !isLocal || to.Template != nil {
		return nil
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		text, err = userfile.YAML(text)
	}
	if err != nil {
		return fmt.Errorf("pod template %s: %w", name, err)
	}
	pod, err := sparkconf.ReadTemplate(string(text))
	if invalid := new(sparkconf.KeyError); errors.As(err, &invalid) {
		return fmt.Errorf("pod template %s %s", name, invalid.Why)
	}
	document, _ := yaml.YAMLToJSON(text) // ReadTemplate has reported the errors.
	unknown, _ := kjson.UnmarshalStrict(document, &corev1.Pod{})
	for _, field := range unknown {
		warn(fmt.Sprintf("pod template %s: the %v has no effect", name, field))
	}
	containers := pod.Spec.Containers
	if i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == conf[containerKey] }); i > 0 {
		containers[0], containers[i] = containers[i], containers[0] // Spark runs in the first container.
	}
	to.Template = &corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}
	delete(conf, fileKey)
	delete(conf, containerKey)
	return nil
}

var mainClassLine = regexp.MustCompile(`(?mi)^Main-Class: *(\S+)`)

// mainClassOf returns the Main-Class of a JAR, or "".
func mainClassOf(name string) string {
	jar, err := zip.OpenReader(name)
	if err != nil {
		return ""
	}
	defer jar.Close()
	file, err := jar.Open("META-INF/MANIFEST.MF")
	if err != nil {
		return ""
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, sparkconf.MaxTextBytes))
	unfolded := strings.NewReplacer("\r\n ", "", "\n ", "").Replace(string(text)) // Lines have at most 72 bytes.
	if found := mainClassLine.FindStringSubmatch(unfolded); found != nil {
		return found[1]
	}
	return ""
}

// zipModules writes the Python files of a folder to a ZIP file in dir, and returns its path. A package keeps its name.
// The same files always give the same archive, so that the server stores it once.
func zipModules(folder, dir string) (string, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return "", err
	}
	name, prefix := filepath.Join(dir, filepath.Base(folder)+".zip"), ""
	if _, err := os.Stat(filepath.Join(folder, "__init__.py")); err == nil {
		prefix = filepath.Base(folder) + "/"
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	file, err := os.Create(name)
	if err != nil {
		return "", err
	}
	archive := zip.NewWriter(file)
	err = fs.WalkDir(os.DirFS(folder), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || path == ".":
			return err
		case entry.IsDir() && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "__pycache__"):
			return fs.SkipDir
		case entry.IsDir():
			_, err := archive.Create(prefix + path + "/") // Python needs the entry for a package without __init__.py.
			return err
		case !entry.Type().IsRegular() || filepath.Ext(path) != ".py":
			return nil
		}
		text, readErr := os.ReadFile(filepath.Join(folder, path))
		w, err := archive.Create(prefix + path)
		if err == nil {
			_, err = w.Write(text)
		}
		return cmp.Or(readErr, err)
	})
	return name, errors.Join(err, archive.Close(), file.Close())
}
