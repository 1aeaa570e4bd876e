package notebook

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

const (
	confVariable = "SPARK_CONF_DIR"
	defaults     = "spark-defaults.conf"
)

// prepareSpark makes Spark sessions that start in this pod run on the cluster. It writes a configuration directory that
// extends the image's configuration, and sets SPARK_CONF_DIR for the server and its children.
func prepareSpark(conf []string, dir string) error {
	if len(conf) == 0 {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	imageDir := os.Getenv(confVariable)
	if home := os.Getenv("SPARK_HOME"); imageDir == "" && home != "" {
		imageDir = filepath.Join(home, "conf")
	}
	before, err := copyConf(imageDir, dir)
	if err != nil {
		return fmt.Errorf("copy the image's Spark configuration: %w", err)
	}
	address := os.Getenv("MUSTER_POD_IP")
	if strings.Contains(address, ":") {
		address = "[" + address + "]"
	}
	apiServer := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), cmp.Or(os.Getenv("KUBERNETES_SERVICE_PORT"), "443"))
	own := []string{
		"spark.master=k8s://https://" + apiServer,
		"spark.submit.deployMode=client",
		"spark.driver.host=" + address, // Executors connect to the driver at this address.
	}
	text := before + "\n" // For a repeated key, the last line wins.
	for _, setting := range append(own, conf...) {
		key, value, _ := strings.Cut(setting, "=")
		text += escaped.Replace(key) + " " + escapedValue.Replace(value) + "\n"
	}
	return errors.Join(os.WriteFile(filepath.Join(dir, defaults), []byte(text), 0o644), os.Setenv(confVariable, dir))
}

// These replacers escape keys and values for a Java properties file.
var (
	escaped      = strings.NewReplacer(`\`, `\\`, "=", `\=`, ":", `\:`, " ", `\ `, "#", `\#`, "!", `\!`, "\n", `\n`)
	escapedValue = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
)

// copyConf copies the files of a directory, if it exists, except spark-defaults.conf, whose contents it returns.
func copyConf(from, to string) (string, error) {
	if from == "" {
		return "", nil
	}
	files, err := os.ReadDir(from)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	text := ""
	for _, file := range files {
		if !file.Type().IsRegular() {
			continue
		}
		content, err := os.ReadFile(filepath.Join(from, file.Name()))
		if err != nil {
			return "", err
		}
		if file.Name() == defaults {
			text = string(content)
			continue
		}
		if err := os.WriteFile(filepath.Join(to, file.Name()), content, 0o644); err != nil {
			return "", err
		}
	}
	return text, err
}
