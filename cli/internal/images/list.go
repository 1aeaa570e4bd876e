package images

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/registryapi"
)

func newListCommand(c *apiclient.Caller) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "list [REPOSITORY[:TAG]]", Aliases: []string{"ls"}, Args: cobra.MaximumNArgs(1),
		Short:   "List the images of a namespace, with its usage and quota",
		Example: "  muster image list\n  muster image list trainer -o json",
		RunE: func(cmd *cobra.Command, args []string) error {
			registry, namespace, err := connect(c)
			if err != nil {
				return err
			}
			project, err := registry.Project(cmd.Context(), namespace)
			if err != nil {
				return err
			}
			output.PrintNotes(cmd, project.Warning)
			summary := summarize(project)
			if len(args) > 0 {
				name := strings.TrimPrefix(args[0], project.Host+"/"+namespace+"/")
				project.Images = slices.DeleteFunc(project.Images, func(i registryapi.RegistryImage) bool { return !matches(&i, name) })
				if len(project.Images) == 0 {
					c.Note.Printf("namespace %s has no repository or image %q", namespace, name)
				}
			}
			if format != "" {
				return output.PrintAs(cmd.OutOrStdout(), format, project)
			}
			lines := output.TerminalOf(cmd.OutOrStdout()).Lines(imageTable(summary, project.Images))
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
			return err
		},
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

// matches reports whether name is the repository of an image, alone or with a tag or the digest of the image.
func matches(image *registryapi.RegistryImage, name string) bool {
	reference, err := registryapi.ParseReference(name)
	if err != nil {
		return image.Repository == name
	}
	return image.Repository == reference.Repository && (image.Digest == reference.Version || slices.Contains(image.Tags, reference.Version))
}

func summarize(p *registryapi.ImageProject) string {
	quota := ", with no quota"
	if p.QuotaBytes > 0 {
		quota = " of " + formatSize(p.QuotaBytes)
	}
	summary := fmt.Sprintf("Project %s/%s has %s and uses %s%s.",
		p.Host, p.Namespace, output.Count(len(p.Images), "image"), formatSize(p.UsedBytes), quota)
	if len(p.Images) == 0 {
		summary += ` Before you push an image, run "muster registry login".`
	}
	return summary
}

// imageTable returns one row for each image. The first column is a valid argument of "muster image delete".
func imageTable(summary string, images []registryapi.RegistryImage) *output.Table {
	t := &output.Table{Summary: summary, Headings: []string{"IMAGE", "SIZE", "PODS", "AGE", "OTHER TAGS"}, Numbers: 3}
	for _, image := range images {
		name, otherTags := registryapi.Reference{Repository: image.Repository, Version: image.Digest}, ""
		if len(image.Tags) > 0 {
			name.Version, otherTags = image.Tags[0], strings.Join(image.Tags[1:], ", ")
		}
		t.Rows = append(t.Rows, output.Row{Cells: []string{
			name.String(), formatSize(image.SizeBytes), strconv.Itoa(image.Pods),
			duration.HumanDuration(max(0, time.Since(image.Pushed))), output.OrDash(otherTags),
		}})
	}
	return t
}
