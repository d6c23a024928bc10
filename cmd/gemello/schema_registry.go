package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/features/schemaregistry"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sql/pipeline"
)

const schemaRegistriesPath = "/schema-registries"

func newSchemaRegistryCmd(a *app) *cobra.Command {
	return commandGroup("schema-registry", "Manage the schema registries that pipelines and sinks can use",
		newSchemaRegistryApplyCmd(a), newSchemaRegistryListCmd(a), newSchemaRegistryDeleteCmd(a))
}

func newSchemaRegistryApplyCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply URL", Short: "Add a schema registry, or replace its credentials", Args: cobra.ExactArgs(1),
		Long: "Add a schema registry that has Confluent's REST API, or replace its credentials. The node checks the registry first, " +
			"and stores the credentials encrypted. Afterwards, other users can name the URL in --registry.",
		Example: "gemello schema-registry apply https://registry.example.com \\\n  --user KEY --password @secret.txt",
	}
	f, fs := addAdminFlags(a, cmd), cmd.Flags()
	var body schemaregistry.Request
	fs.StringVar(&body.User, "user", "", "user name or API key for basic authentication")
	secrets := a.secretFlags("schema-registry apply")
	secrets.add(fs, &body.Password, "password", "password or API secret of the user")
	secrets.add(fs, &body.Token, "bearer-token", "bearer token, in place of a user")
	caFile := fs.String("registry-ca", "", "file with the CA certificate of the registry (default: the system's CAs)")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := secrets.read(); err != nil {
			return err
		}
		if body.CA, err = readCA(*caFile); err != nil {
			return config.Usagef("schema-registry apply: --registry-ca: %v", err)
		}
		body.URL = args[0]
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var raw json.RawMessage
			if err := c.Call(ctx, http.MethodPut, schemaRegistriesPath, nil, nil, body, &raw); err != nil {
				return err
			}
			if f.json {
				return f.printRaw(raw)
			}
			address, _, _ := pipeline.ParseRegistry(body.URL) // the node has accepted it
			_, err := fmt.Fprintf(a.stdout, "saved the schema registry %s\n", address)
			return err
		})
	}
	return cmd
}

func newSchemaRegistryListCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the schema registries, and what uses them", Args: cobra.NoArgs,
		Example: "gemello schema-registry list", Annotations: readOnly(),
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			var out struct{ Registries json.RawMessage }
			if err := c.Call(ctx, http.MethodGet, schemaRegistriesPath, nil, nil, nil, &out); err != nil {
				return err
			}
			if f.json {
				return f.printRaw(out.Registries)
			}
			var list []schemaregistry.Registry
			if err := json.Unmarshal(out.Registries, &list); err != nil {
				return fmt.Errorf("cannot decode the list of schema registries: %w", err)
			}
			w := newTable(a.stdout)
			fmt.Fprintln(w, "URL\tAUTHENTICATION\tSTORED SCHEMAS\tUSED BY")
			for _, r := range list {
				w.printf("%s\t%s\t%d\t%s\n", r.URL, r.Authentication, r.Schemas, cmp.Or(strings.Join(r.UsedBy, ", "), "-"))
			}
			return w.Flush()
		})
	}
	return cmd
}

func newSchemaRegistryDeleteCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete URL", Short: "Remove an unused schema registry, and the hub's copies of its schemas", Args: cobra.ExactArgs(1),
		Example: "gemello schema-registry delete https://registry.example.com",
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		address, _, wrong := pipeline.ParseRegistry(args[0])
		if wrong != nil {
			return config.Usagef("schema-registry delete: %v", wrong)
		}
		return f.deleteNamedWith(cmd, schemaRegistriesPath, url.Values{"url": {address}}, address)
	}
	return cmd
}
