package sparkdist

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/dev/layer"
)

// Parsing and verifying Spark's thousands of classes takes 40% of the executors' CPU time in a short job. The image
// therefore includes a class data sharing archive, which Java maps into memory instead. Java uses the archive only if
// the class path begins with the same entries as when the archive was created. Those entries must not include a
// non-empty directory, so Spark's configuration directory must come later in the class path.
const (
	// ClasspathJar is a jar whose manifest lists all of Spark's jars in a fixed order. It must be the first entry of
	// the class path. Without this jar, the order of Spark's jars would depend on the file system.
	ClasspathJar = sparkHome + "/classpath.jar"
	// ClassArchive is the path of the archive, for the Java option -XX:SharedArchiveFile.
	ClassArchive = sparkHome + "/classes.jsa"
)

// rehearsal is the Spark application that loads the classes to archive.
//
//go:embed rehearsal.py
var rehearsal []byte

// buildClasses creates the class archive in an unpacked copy of the image's lower layers.
func buildClasses(ctx context.Context, lower []string, dest string) error {
	root, err := os.MkdirTemp(filepath.Dir(dest), "classes"+tempMark)
	if err != nil {
		return err
	}
	defer os.RemoveAll(root)
	for _, layer := range lower {
		if err := run(exec.CommandContext(ctx, "tar", "-C", root, "-xpf", layer)); err != nil {
			return fmt.Errorf("unpack %s: %w", filepath.Base(layer), err)
		}
	}
	if err := writeClasspathJar(filepath.Join(root, ClasspathJar), filepath.Join(root, sparkHome, "jars")); err != nil {
		return fmt.Errorf("write %s: %w", ClasspathJar, err)
	}
	if err := rehearse(ctx, root); err != nil {
		return fmt.Errorf("archive Spark's classes (are you root?): %w", err)
	}
	return writeTar(dest, func(t *layer.Writer) error {
		for _, name := range []string{ClasspathJar, ClassArchive} {
			content, err := os.ReadFile(filepath.Join(root, name))
			if err != nil {
				return err
			}
			if err := t.File(strings.TrimPrefix(name, "/"), content, 0o644); err != nil {
				return err
			}
		}
		return nil
	})
}

// rehearse runs a short Spark application that loads the classes for the class archive. The application runs in the
// root file system at the path root, like a driver in a container.
func rehearse(ctx context.Context, root string) error {
	const program = "/tmp/rehearsal.py"
	for name, content := range map[string][]byte{program: rehearsal, "/etc/hosts": []byte("127.0.0.1 localhost\n")} {
		if err := os.WriteFile(filepath.Join(root, name), content, 0o644); err != nil {
			return err
		}
	}
	cmd := exec.CommandContext(ctx, "unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "--root="+root,
		"tini", "--", sparkHome+"/bin/spark-submit", // The entry point would switch to a user who cannot write the archive.
		"--conf", "spark.ui.enabled=false", "--conf", "spark.driver.extraClassPath="+ClasspathJar,
		"--conf", "spark.driver.extraJavaOptions="+archiveAtExit(ClassArchive), program, unreachableServer)
	cmd.Env = slices.Concat(imageConfig.Env, []string{"SPARK_LOCAL_IP=127.0.0.1"})
	cmd.WaitDelay = 10 * time.Second
	return run(cmd)
}

// unreachableServer is the Kubernetes API address for the Spark runs that only create class archives. Connections to
// this address are refused.
const unreachableServer = "https://127.0.0.1:1"

// archiveAtExit returns the Java options that write a class archive when the JVM exits. The options also disable the
// optimizing compiler and retries of Kubernetes requests.
func archiveAtExit(archive string) string {
	return "-XX:TieredStopAtLevel=1 -Dkubernetes.request.retry.backoffLimit=0 -XX:ArchiveClassesAtExit=" + archive
}

// writeClasspathJar writes a jar whose manifest lists all jars in jarsDir, which must be next to dest.
func writeClasspathJar(dest, jarsDir string) error {
	jars, err := os.ReadDir(jarsDir)
	if err != nil {
		return err
	}
	line := "Class-Path:"
	for _, jar := range jars {
		line += " " + filepath.Base(jarsDir) + "/" + jar.Name()
	}
	dir, err := os.MkdirTemp(filepath.Dir(dest), "classpath"+tempMark)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	manifest := filepath.Join(dir, "META-INF", "MANIFEST.MF")
	err = writeFile(manifest, strings.NewReader("Manifest-Version: 1.0\n"+folded(line)), 0o644)
	// Java accepts the archive only if the jar's modification time is unchanged.
	return errors.Join(err, writeZip(dest, dir), os.Chtimes(dest, layerTime, layerTime))
}

// folded wraps a manifest line at 72 bytes and starts continuation lines with a space, as the format requires.
func folded(line string) string {
	const width = 72
	var text strings.Builder
	for len(line) > width {
		text.WriteString(line[:width] + "\n")
		line = " " + line[width:]
	}
	return text.String() + line + "\n"
}
