package topiccmd

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/schemaregistry"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sql/pipeline"
)

// addTailPayloadFlags declares the flags that say how tail decodes the records. The returned function
// adds them to the parameters of a request.
func addTailPayloadFlags(cmd *cobra.Command) func(url.Values) error {
	var d pipeline.Definition
	settings := cli.PipelineFlags(cmd, &d, "format", "registry", "schema", "proto", "message")
	cmd.Flag("format").Usage = "print the payloads of this format as JSON, such as avro or protobuf (default: print them as they are)"
	return func(q url.Values) error {
		if err := cli.SetFromFlags(&d, settings); err != nil {
			return err
		}
		if wrong := d.Payload().Validate(); wrong != nil {
			return config.Usagef("--%v", wrong)
		}
		address, credentials, _ := pipeline.ParseRegistry(d.Registry)
		if credentials != nil { // proxies log the URLs of requests
			return config.Usagef(`tail: leave the credentials out of --registry, and set them with "gemello schema-registry apply"`)
		}
		for name, text := range map[string]string{"format": string(d.Format), "registry": address, "schema": string(d.Schema), "proto": string(d.Proto), "message": d.Message} {
			if text != "" {
				q.Set(name, text)
			}
		}
		return nil
	}
}

// introduceRegistry adds a registry that the hub does not know, because a request for records cannot add it.
func introduceRegistry(ctx context.Context, c *cli.AdminClient, address string) error {
	var list schemaregistry.List
	// A user who may not list the registries can still name a stored registry.
	if address == "" || c.Call(ctx, http.MethodGet, cli.SchemaRegistriesPath, nil, nil, nil, &list) != nil ||
		slices.ContainsFunc(list.Registries, func(r schemaregistry.Registry) bool { return r.URL == address }) {
		return nil //nolint:nilerr // the request for records reports what is wrong
	}
	return c.Call(ctx, http.MethodPut, cli.SchemaRegistriesPath, nil, nil, schemaregistry.Request{URL: address}, new(schemaregistry.Registry))
}
