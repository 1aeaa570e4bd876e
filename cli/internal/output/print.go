package output

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/yamltext"
)

// PrintAs prints a value as JSON or YAML. otherFormats lists the formats that the caller handles itself, so that the
// error for an invalid format can name them.
func PrintAs(out io.Writer, format string, value any, otherFormats ...string) error {
	var text []byte
	var err error
	switch format {
	case "json":
		text, err = json.MarshalIndent(value, "", "  ")
		text = append(text, '\n')
	case "yaml":
		text, err = yamltext.Marshal(value)
	default:
		return fmt.Errorf("invalid output format %q: use %s or yaml", format, strings.Join(append(otherFormats, "json"), ", "))
	}
	if err != nil {
		return err
	}
	_, err = out.Write(text)
	return err
}

// PrintAll prints objects as YAML manifests.
func PrintAll(out io.Writer, objects []client.Object) error {
	for i, o := range objects {
		content, err := ManifestOf(o)
		if err != nil {
			return err
		}
		text, err := yamltext.Marshal(content)
		if err != nil {
			return err
		}
		if i > 0 {
			fmt.Fprintln(out, "---")
		}
		if _, err := out.Write(text); err != nil {
			return err
		}
	}
	return nil
}

// ManifestOf returns the fields of an object without its status.
func ManifestOf(o client.Object) (map[string]any, error) {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	delete(content, "status") // Users cannot set the status.
	return content, err
}

// PrintNotes prints notes about how the user's input was interpreted. It skips empty notes.
func PrintNotes(cmd *cobra.Command, notes ...string) {
	for _, note := range notes {
		if note != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "Warning:", Sanitize(note))
		}
	}
}
