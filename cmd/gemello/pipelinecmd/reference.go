package pipelinecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

func newPipelineReferenceCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("reference", "Inspect and replace the reference data of a pipeline",
		newReferenceSetCmd(a), newReferenceListCmd(a), newReferenceShowCmd(a))
}

func referencePath(args []string) string {
	return pipelinePath(args[0]) + "/references/" + url.PathEscape(args[1])
}

func newReferenceSetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set PIPELINE NAME FILE",
		Short: "Replace the reference data of a running pipeline",
		Long: "Replace the reference data NAME of a pipeline with the rows of a CSV or JSON file; - reads\n" +
			"standard input. The pipeline keeps its open windows. The command returns when the pipeline\n" +
			"joins new records with the new data. If the file cannot be read, the data stays as it is.",
		Args:    cobra.ExactArgs(3),
		Example: "gemello pipeline reference set too-hot limits limits.csv",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			types, err := referenceTypes(ctx, c, args[0], args[1])
			if err != nil {
				return fmt.Errorf("cannot replace the reference data: %w", err)
			}
			var data pipeline.Reference
			q := url.Values{}
			if args[2] == "-" {
				data, err = recordfile.Reference(a.Stdin, recordfile.Options{Types: types})
			} else {
				data, err = recordfile.ReadReference(args[2], recordfile.Options{Types: types})
				q.Set("file", pipeline.BaseName(args[2]))
			}
			if err != nil {
				return config.Usagef("pipeline reference set: cannot read the reference data, so the pipeline keeps its current version: %v", err)
			}
			ctx, cancel := context.WithTimeout(ctx, 2*client.Timeout)
			defer cancel()
			resp, err := c.Request(ctx, "PUT", referencePath(args), q, nil, data.Rows.Array())
			if err != nil {
				return fmt.Errorf("cannot replace the reference data: %w", err)
			}
			defer resp.Body.Close()
			var r struct {
				pipelineapi.Reference
				Effects []resource.Effect `json:"effects,omitempty"`
			}
			if err := json.NewDecoder(io.LimitReader(resp.Body, client.MaxResponseBytes)).Decode(&r); err != nil {
				return fmt.Errorf("cannot decode the description of the reference data in the node's response: %w", err)
			}
			r.Warnings = slices.Concat(data.Warnings, r.Warnings)
			for _, w := range r.Warnings {
				fmt.Fprintf(a.Stderr, "%s: warning: %s\n", args[0], config.OneLine(w))
			}
			if r.Pending {
				fmt.Fprintf(a.Stderr, "%s: some partitions have not confirmed the new version yet, and switch to it when they can\n", args[0])
			}
			for _, e := range r.Effects {
				a.Warn(e.Warnings...)
			}
			if f.JSON {
				return f.PrintJSON(r)
			}
			_, err = fmt.Fprintf(a.Stdout, "set %s of %s to version %d (rows: %d)\n", printable.Text(r.Name), args[0], r.Version, r.RowCount)
			return err
		})
	}
	return cmd
}

// referenceTypes returns the types that a pipeline declares for a reference.
func referenceTypes(ctx context.Context, c *cli.AdminClient, name, reference string) (pipeline.ColumnTypes, error) {
	var out struct{ References []pipelineapi.Reference }
	err := c.Call(ctx, "GET", pipelinePath(name)+"/references", nil, nil, nil, &out)
	for i := range out.References {
		if r := &out.References[i]; strings.EqualFold(r.Name, reference) {
			return r.Types, err
		}
	}
	return nil, err
}

// warnOfReferences prints the warnings about the reference files of pipelines. The node cannot give
// them, because it gets only the rows.
func warnOfReferences(a *cli.App, defs ...pipeline.Definition) {
	for i := range defs {
		for _, w := range defs[i].References.Warnings() {
			fmt.Fprintf(a.Stderr, "%s: warning: %s\n", defs[i].Name, config.OneLine(w))
		}
	}
}

func newReferenceListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list PIPELINE", Short: "List the reference data of a pipeline with its versions", Args: cobra.ExactArgs(1),
		Example:     "gemello pipeline reference list too-hot",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var out struct{ References []pipelineapi.Reference }
		call := cli.Call{Method: http.MethodGet, Path: pipelinePath(args[0]) + "/references", Into: &out, JSON: &out.References}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "REFERENCE\tFROM\tVERSION\tROWS\tUPDATED\tPROBLEM")
			for i := range out.References {
				r := &out.References[i]
				w.Printf("%s\t%s\t%d\t%d\t%s\t%s\n", r.Name, referenceOrigin(r), r.Version, r.RowCount, referenceTime(r), config.OneLine(r.Problem))
			}
			return w.Flush()
		})
	}
	return cmd
}

func referenceOrigin(r *pipelineapi.Reference) string {
	if r.Topic != "" {
		return "topic " + r.Topic
	}
	return cmp.Or(r.File, "upload")
}

func referenceTime(r *pipelineapi.Reference) string {
	if r.Updated.IsZero() {
		return "-"
	}
	return r.Updated.UTC().Format(time.RFC3339)
}

func newReferenceShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show PIPELINE NAME", Short: "Show the version, column types and first rows of reference data", Args: cobra.ExactArgs(2),
		Example:     "gemello pipeline reference show too-hot limits",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	limit := cmd.Flags().Int("limit", 20, "maximum number of rows to print")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var r pipelineapi.Reference
		call := cli.Call{
			Method: http.MethodGet,
			Path:   referencePath(args),
			Query:  url.Values{"limit": {strconv.Itoa(*limit)}},
			Into:   &r,
			JSON:   &r,
		}
		return f.CallAndPrint(call, func() error {
			var columns []string
			for _, column := range r.Columns {
				columns = append(columns, column.Name+" "+cmp.Or(strings.Join(column.Types, " or "), "null"))
			}

			w := cli.NewTable(a.Stdout)
			for _, line := range [][2]string{
				{"from", referenceOrigin(&r)}, {"version", strconv.Itoa(r.Version)}, {"updated", referenceTime(&r)}, {"rows", strconv.Itoa(r.RowCount)},
				{"versions kept", strconv.Itoa(r.KeptVersions)}, {"columns", strings.Join(columns, ", ")}, {"problem", config.OneLine(r.Problem)},
			} {
				if line[1] != "" {
					w.Printf("%s\t%s\n", line[0], line[1])
				}
			}
			fmt.Fprintln(w)
			for _, row := range r.Rows {
				w.Printf("%s\n", []byte(row))
			}
			return w.Flush()
		})
	}
	return cmd
}
