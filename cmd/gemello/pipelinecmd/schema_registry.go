package pipelinecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/schemaregistry"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sql/pipeline"
)

func NewSchemaRegistryCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("schema-registry", "Manage the schema registries that pipelines and sinks can use",
		newSchemaRegistryApplyCmd(a), newSchemaRegistryListCmd(a), newSchemaRegistryDeleteCmd(a))
}

func newSchemaRegistryApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply URL", Short: "Add a schema registry, or replace its credentials", Args: cobra.ExactArgs(1),
		Long: "Add a schema registry that has Confluent's REST API, or replace its credentials. The node checks the registry first, " +
			"and stores the credentials encrypted. Afterwards, other users can name the URL in --registry.",
		Example: "gemello schema-registry apply https://registry.example.com \\\n  --user KEY --password @secret.txt",
	}
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	f.AddDryRun()
	var body schemaregistry.Request
	fs.StringVar(&body.User, "user", "", "user name or API key for basic authentication")
	secrets := a.SecretFlags("schema-registry apply")
	secrets.Add(fs, &body.Password, "password", "password or API secret of the user")
	secrets.Add(fs, &body.Token, "bearer-token", "bearer token, in place of a user")
	caFile := fs.String("registry-ca", "", "file with the CA certificate of the registry (default: the system's CAs)")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := secrets.Read(); err != nil {
			return err
		}
		if body.CA, err = cli.ReadCA(*caFile); err != nil {
			return config.Usagef("schema-registry apply: --registry-ca: %v", err)
		}
		body.URL = args[0]
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			effects, err := f.Edit(ctx, c, http.MethodPut, cli.SchemaRegistriesPath, nil, body, &raw)
			if err != nil {
				return err
			}

			if f.JSON && !f.DryRun {
				effects = nil // the printed response contains the warnings
			}
			return f.PrintEdit(effects, &raw, func() error {
				address, _, _ := pipeline.ParseRegistry(body.URL) // the node has accepted it
				fmt.Fprintf(a.Stdout, "saved the schema registry %s\n", address)
				return nil
			})
		})
	}
	return cmd
}

func newSchemaRegistryListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the schema registries, and what uses them", Args: cobra.NoArgs,
		Example: "gemello schema-registry list", Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out struct{ Registries json.RawMessage }
			if err := c.Call(ctx, http.MethodGet, cli.SchemaRegistriesPath, nil, nil, nil, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintRaw(out.Registries)
			}
			var list []schemaregistry.Registry
			if err := json.Unmarshal(out.Registries, &list); err != nil {
				return fmt.Errorf("cannot decode the list of schema registries: %w", err)
			}
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "URL\tAUTHENTICATION\tSTORED SCHEMAS\tUSED BY")
			for _, r := range list {
				w.Printf("%s\t%s\t%d\t%s\n", r.URL, r.Authentication, r.Schemas, cmp.Or(strings.Join(r.UsedBy, ", "), "-"))
			}
			return w.Flush()
		})
	}
	return cmd
}

func newSchemaRegistryDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete URL", Short: "Remove an unused schema registry, and the hub's copies of its schemas", Args: cobra.ExactArgs(1),
		Example: "gemello schema-registry delete https://registry.example.com",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		address, _, wrong := pipeline.ParseRegistry(args[0])
		if wrong != nil {
			return config.Usagef("schema-registry delete: %v", wrong)
		}
		return f.DeleteNamedWith(cli.SchemaRegistriesPath, url.Values{"url": {address}}, address)
	}
	return cmd
}
