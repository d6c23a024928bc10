package datacmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sql/pipeline"
)

// addPayloadFlags declares the flags that say how a query reads payloads. They are those of a pipeline,
// except that --format is the format of the result. The returned function adds them to a request.
func addPayloadFlags(cmd *cobra.Command) func(body map[string]any) error {
	var d pipeline.Definition
	format := cmd.Flags().String("payload", "json", "format of the payloads: json, csv, cbor, avro, protobuf, sparkplug, influx or bytes")
	settings := cli.PipelineFlags(cmd, &d, "delimiter", "header", "columns", "proto", "message", "precision", "decoder", "schema", "registry")
	return func(body map[string]any) error {
		if !strings.EqualFold(*format, "json") {
			d.Format = pipeline.Format(strings.ToLower(*format))
		}
		if err := cli.SetFromFlags(&d, settings); err != nil {
			return err
		}
		p := d.Payload()
		if wrong := p.Validate(); wrong != nil {
			if wrong.Key == "format" {
				wrong.Key = "payload"
			}
			return config.Usagef("--%v", wrong)
		}
		members := map[string]any{"format": p.Format}
		for name, text := range map[string]string{
			"delimiter": p.Delimiter, "proto": string(p.Proto), "message": p.Message, "precision": p.Precision, "decoder": string(p.Decoder),
			"schema": string(p.Schema), "registry": p.Registry,
		} {
			if text != "" {
				members[name] = text
			}
		}
		if p.Format == pipeline.CSV {
			members["header"], members["columns"] = p.Header, p.Columns
		}
		if !p.IsJSON() {
			body["payload"] = members
		}
		return nil
	}
}
