package submit

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/runes"
	"golang.org/x/text/transform"
	"golang.org/x/text/unicode/norm"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/sparkconf"
)

const (
	keyAppName   = "spark.app.name"
	keyNamespace = "spark.kubernetes.namespace"
)

// ignoredSettings lists settings that are common in spark-defaults.conf but have no effect in Muster, each with the
// reason.
var ignoredSettings = map[string]string{
	"spark.master":            "the application runs on the cluster that the kubeconfig selects",
	"spark.submit.deployMode": "the driver runs in the cluster",
}

// settings returns the Spark settings from the properties files, overridden by --conf and by the settingFlags.
func (f *sparkFlags) settings() (map[string]string, error) {
	conf := map[string]string{}
	for _, name := range slices.Concat([]string{f.localDefaults(), f.properties}, f.extraProperties) {
		if name == "" {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		props, err := sparkconf.ReadPropertiesFile(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		maps.Copy(conf, props)
	}
	for _, setting := range f.conf {
		key, value, ok := strings.Cut(setting, "=")
		if !ok || key == "" {
			return nil, fmt.Errorf("invalid --conf %q: use KEY=VALUE", setting)
		}
		conf[key] = value
	}
	for name, key := range settingFlags {
		if flag := f.set.Lookup(name); flag.Changed {
			conf[key] = flag.Value.String()
		}
	}
	if name, isLocal := localPath(conf[settingFlags["keytab"]]); isLocal && f.set.Changed("keytab") {
		return nil, fmt.Errorf(`a keytab is not uploaded: run "kubectl create secret generic keytab --from-file=keytab=%s", and set `+
			"--conf spark.kubernetes.driver.secrets.keytab=/etc/keytab --keytab local:///etc/keytab/keytab", name)
	}
	if strings.HasPrefix(conf["spark.master"], "yarn") {
		f.translateYARN(conf)
	}
	f.warnings = append(f.warnings, dropIgnored(conf)...)
	return conf, nil
}

// localDefaults returns the file that --load-spark-defaults selects, or "".
func (f *sparkFlags) localDefaults() string {
	if !f.loadDefaults {
		return ""
	}
	name := filepath.Join(cmp.Or(os.Getenv("SPARK_CONF_DIR"), filepath.Join(os.Getenv("SPARK_HOME"), "conf")), defaults.File)
	if _, err := os.Stat(name); err != nil {
		f.warnf("--load-spark-defaults is ignored: %s does not exist", name)
		return ""
	}
	return name
}

// dropIgnored removes the settings that spark-submit would ignore and the ignoredSettings, and returns warnings about
// them.
func dropIgnored(conf map[string]string) (warnings []string) {
	for _, key := range slices.Sorted(maps.Keys(conf)) {
		why, known := ignoredSettings[key]
		switch {
		case !strings.HasPrefix(key, "spark."):
			warnings = append(warnings, fmt.Sprintf("%q is ignored: Spark settings begin with \"spark.\"", key))
		case known:
			if conf[key] != "cluster" {
				warnings = append(warnings, fmt.Sprintf("%s=%q is ignored: %s", key, conf[key], why))
			}
		default:
			continue
		}
		delete(conf, key)
	}
	const maxWarnings = 10
	if over := len(warnings) - maxWarnings; over > 0 {
		warnings = append(warnings[:maxWarnings], fmt.Sprintf("%d more settings are ignored", over))
	}
	return warnings
}

// objectName returns the object name for an application. It returns the given name if that is valid. Otherwise it
// derives a name, with a random suffix, from the given name or the file name.
func objectName(given, file string) string {
	if given != "" && validation.IsDNS1035Label(given) == nil {
		return given
	}
	const maxLength = 50 // Leave space for the suffixes of pod names.
	base := cmp.Or(given, strings.TrimSuffix(path.Base(file), path.Ext(file)))
	name := strings.TrimLeft(notInNames.ReplaceAllString(strings.ToLower(stripDiacritics(base)), "-"), "-0123456789")
	name = strings.TrimRight(name[:min(maxLength, len(name))], "-")
	return cmp.Or(name, "spark") + "-" + rand.String(5)
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// stripDiacritics replaces characters such as ä with a.
func stripDiacritics(text string) string {
	stripped, _, err := transform.String(transform.Chain(norm.NFKD, runes.Remove(runes.In(unicode.Mn))), text)
	if err != nil {
		return text
	}
	return stripped
}
