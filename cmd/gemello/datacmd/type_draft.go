package datacmd

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/features/devicetypes/dtdl"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func newTypeSuggestCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "suggest --devices CONDITION", Short: "Write a device type from recent messages", Args: cobra.NoArgs,
		Long: "Print a device type that reads the recent messages of some devices. The command stores nothing. " +
			"Notes on standard error say what to check. Add labels, units and limits yourself, and then apply the file.",
		Example:     `gemello type suggest --devices "tags.model = 'th-200'" > thermostat.yaml`,
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	devices := cmd.Flags().String("devices", "", "condition that selects the devices, as in a device query")
	name := cmd.Flags().String("name", "suggested", "name of the type")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *devices == "" {
			return config.Usagef(`%s: give --devices with a condition, such as "tags.model = 'th-200'"`, cli.CommandName(cmd))
		}
		if err := cli.Typed("--devices", *devices); err != nil {
			return err
		}

		var d draft.Draft
		call := cli.Call{
			Method: http.MethodGet,
			Path:   "/type-suggestion",
			Query:  url.Values{"devices": {*devices}, "name": {*name}},
			Into:   &d,
			JSON:   &d,
		}
		return f.CallAndPrint(call, func() error {
			return printDraft(a, &d)
		})
	}
	return cmd
}

func newTypeImportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE...", Short: "Write a device type from a DTDL model, without a hub", Args: cobra.ArbitraryArgs,
		Long: "Print a device type for an IoT Plug and Play model in DTDL v2 or v3, or for a device template of IoT Central. " +
			"Further files and folders supply the interfaces that the model refers to, and - is standard input. " +
			"Notes on standard error say what the type leaves out.",
		Example: "gemello type import thermostat.json > thermostat.yaml\n" +
			"gemello type import ./models --model 'dtmi:com:example:Thermostat;1'",
	}
	var o dtdl.Options
	cmd.Flags().StringVar(&o.Model, "model", "", "ID of the interface to import, if the files have several models")
	cmd.Flags().StringVar(&o.Name, "name", "", "name of the type (default: the last part of the model's ID)")
	cmd.Flags().StringVar(&o.Language, "language", "en", "language of the labels, if the model has several")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if len(files) == 0 {
			return config.Usagef("%s: give a DTDL file, a folder, or - for standard input", cli.CommandName(cmd))
		}
		d, err := importModel(a, files, o)
		if err != nil {
			return config.Usagef("%s: %s", cli.CommandName(cmd), printable.Text(err.Error()))
		}
		return printDraft(a, d)
	}
	return cmd
}

func importModel(a *cli.App, files []string, o dtdl.Options) (*draft.Draft, error) {
	var library dtdl.Library
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && info.IsDir() {
			library.AddFolder(file, os.DirFS(file))
			continue
		}
		name, text, err := a.ReadText(file, nil)
		if err == nil {
			err = library.AddFile(name, text)
		}
		if err != nil {
			return nil, err
		}
	}
	return library.Import(o)
}

// printDraft prints the notes last, where a long type does not push them off the screen.
func printDraft(a *cli.App, d *draft.Draft) error {
	_, err := io.WriteString(a.Stdout, d.YAML)
	for _, note := range d.Notes {
		fmt.Fprintln(a.Stderr, "note:", printable.Text(note))
	}
	return err
}
