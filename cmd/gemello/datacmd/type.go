package datacmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

func NewTypeCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("type", "Describe kinds of devices, so that all firmware versions give the same readings",
		newTypeApplyCmd(a), newTypeListCmd(a), newTypeShowCmd(a), newTypeExportCmd(a), newTypeDeleteCmd(a), newTypeTestCmd(a),
		newTypeSuggestCmd(a), newTypeImportCmd(a), newTypeRereadCmd(a))
}

// typePath returns the path of a type in the admin API.
func typePath(cmd *cobra.Command, name string) (string, error) {
	if err := definition.CheckName(name); err != nil {
		return "", config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	return "/types/" + name, nil
}

// readType reads a type, with the decoders and .proto files beside it.
func readType(a *cli.App, cmd *cobra.Command, file string, engine script.Engine) (*driver.Type, error) {
	name, text, err := a.ReadText(file, textfile.HashComments)
	var t *driver.Type
	if err == nil {
		source := func(name string) (pipeline.Source, error) { return config.ReadSourceBeside(file, name) }
		t, err = typefile.Parse(name, text, typefile.Options{Source: source, Load: engine.Load})
	}
	if err != nil {
		return nil, config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	return t, nil
}

func newTypeApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply FILE...", Short: "Create or replace device types from YAML files", Args: cobra.ArbitraryArgs,
		Long: "Create or replace one device type for each YAML file, or for standard input if FILE is -. " +
			"A type applies to the messages that arrive afterwards; 'gemello type reread' applies it to stored messages. The command checks all files before it applies any of them, " +
			"and names the pipelines and alarm rules that read a changed field.",
		Example: "gemello type apply -f thermostat.yaml",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	flagged := cmd.Flags().StringArrayP("file", "f", nil, "same as FILE")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if files = append(*flagged, files...); len(files) == 0 {
			return config.Usagef("%s: give a YAML file, or - for standard input", cli.CommandName(cmd))
		}
		engine := script.NewEngine()
		defer engine.Close()
		var all []*definition.Type
		fileOf := map[string]string{}
		for _, file := range files {
			t, err := readType(a, cmd, file, engine)
			if err != nil {
				return err
			}
			if other, ok := fileOf[t.Name]; ok {
				return config.Usagef("%s: %s and %s both have the type %s; rename one of them", cli.CommandName(cmd), other, file, t.Name)
			}
			all, fileOf[t.Name] = append(all, t.Type), file
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return applyTypes(ctx, f, c, all) })
	}
	return cmd
}

func applyTypes(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, all []*definition.Type) error {
	return applyFiles(f, all, func(t *definition.Type) (out appliedFile, err error) {
		_, err = f.Edit(ctx, c, http.MethodPut, "/types/"+t.Name, nil, t, &out)
		return out, err
	})
}

func newTypeListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the device types", Args: cobra.NoArgs,
		Example:     "gemello type list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var out struct{ Types []typeapi.Summary }
		call := cli.Call{Method: http.MethodGet, Path: "/types", Into: &out, JSON: &out.Types}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "NAME\tPRIORITY\tFIELDS\tDRIVERS\tUPDATED\tDEVICES")
			for _, t := range out.Types {
				w.Printf("%s\t%d\t%d\t%d\t%s\t%s\n", t.Name, t.Priority, len(t.Fields), t.Drivers, t.Updated.Format(time.RFC3339), t.Devices)
				if t.Error != "" {
					a.Warn(t.Error)
				}
			}
			return w.Flush()
		})
	}
	return cmd
}

// withType runs the body of a command whose argument names a type.
func withType(f *cli.AdminFlags, body func(context.Context, *cli.AdminClient, *typeapi.Details) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		path, err := typePath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var d typeapi.Details
			if err := c.Call(ctx, http.MethodGet, path, nil, nil, nil, &d); err != nil {
				return err
			}
			return body(ctx, c, &d)
		})
	}
}

func newTypeExportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export NAME", Short: "Print a device type as a YAML file", Args: cobra.ExactArgs(1),
		Example:     "gemello type export thermostat > thermostat.yaml",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = withType(f, func(_ context.Context, _ *cli.AdminClient, d *typeapi.Details) error {
		switch {
		case d.Definition == nil && d.Error != "":
			return errors.New(d.Error)
		case d.Definition == nil:
			return errors.New("a user who is limited to some devices cannot export a type; run gemello type show")
		case f.JSON:
			return f.PrintJSON(d.Definition)
		}
		_, err := fmt.Fprint(a.Stdout, d.YAML)
		return err
	})
	return cmd
}

func newTypeDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a device type", Args: cobra.ExactArgs(1),
		Long:    "Delete a device type. Stored messages keep their readings, and new messages are read as they were sent.",
		Example: "gemello type delete thermostat",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := typePath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.DeleteResource(path, nil, args[0])
	}
	return cmd
}
