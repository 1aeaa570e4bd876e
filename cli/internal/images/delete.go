package images

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/registryapi"
)

// deleter deletes the images that a command line names.
type deleter struct {
	registry          operations
	namespace         string
	explicitNamespace bool // Whether --namespace is set.
	force             bool
	host              string // The registry's host, or empty until a name needs it.
}

func newDeleteCommand(c *apiclient.Caller) *cobra.Command {
	var d deleter
	cmd := &cobra.Command{
		Use: "delete IMAGE...", Short: "Delete tags or images", Args: cobra.MinimumNArgs(1),
		Long: `REPOSITORY:TAG deletes a tag, and also the image if no other tag remains. REPOSITORY@DIGEST deletes an image with
all of its tags. A full name, which starts with HOST/NAMESPACE/, also selects the namespace.`,
		Example: "  muster image delete trainer:v1\n  muster image delete registry.example.com/team/trainer:v1",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if d.registry, d.namespace, err = connect(c); err != nil {
				return err
			}
			d.explicitNamespace = *c.Flags.Namespace != ""
			var failures []error
			for _, name := range args {
				deletion, err := d.delete(cmd.Context(), name)
				switch {
				case err != nil:
					failures = append(failures, fmt.Errorf("%s: %w", name, err))
				case len(deletion.RemainingTags) > 0:
					tags := output.Sanitize(strings.Join(deletion.RemainingTags, ", "))
					fmt.Fprintf(cmd.OutOrStdout(), "tag %s deleted; the image is still tagged %s\n", name, tags)
				default:
					fmt.Fprintf(cmd.OutOrStdout(), "image %s deleted; %s freed\n", name, formatSize(deletion.FreedBytes))
				}
			}
			return errors.Join(failures...)
		},
	}
	cmd.Flags().BoolVar(&d.force, "force", false, "delete an image even if pods use it")
	return cmd
}

func (d *deleter) delete(ctx context.Context, name string) (*registryapi.ImageDeletion, error) {
	first, rest, hasPath := strings.Cut(name, "/")
	if !hasPath || !strings.ContainsAny(first, ".:") && first != "localhost" {
		return d.deleteIn(ctx, d.namespace, name)
	}
	if d.host == "" {
		login, err := d.registry.Login(ctx) // Unlike a list of images, a login needs no permission in a namespace.
		if err != nil {
			return nil, err
		}
		d.host = login.Host
	}
	namespace, image, _ := strings.Cut(rest, "/")
	switch {
	case !strings.EqualFold(first, d.host): // The name of a repository can also contain dots.
		deletion, err := d.deleteIn(ctx, d.namespace, name)
		if err != nil {
			return nil, fmt.Errorf("%w; a full name must start with %s/", err, d.host)
		}
		return deletion, nil
	case namespace == "" || image == "":
		return nil, fmt.Errorf("incomplete name: use %s/NAMESPACE/REPOSITORY:TAG", d.host)
	case strings.Contains(namespace, "."):
		return nil, fmt.Errorf("cannot delete from the pull-through cache %s: the registry removes cached images automatically", namespace)
	case d.explicitNamespace && namespace != d.namespace:
		return nil, fmt.Errorf("the image is in namespace %s, but --namespace is %s: correct the name or remove the flag", namespace, d.namespace)
	}
	return d.deleteIn(ctx, namespace, image)
}

func (d *deleter) deleteIn(ctx context.Context, namespace, name string) (*registryapi.ImageDeletion, error) {
	image, err := registryapi.ParseReference(name)
	if err != nil {
		return nil, err
	}
	return d.registry.Delete(ctx, namespace, image, d.force)
}
