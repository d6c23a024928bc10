package provisioncmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/provisioning/enrollments"
	"github.com/gemello/gemello/hub/config"
)

func (k enrollmentCommands) exportFile() *cobra.Command {
	cmd := &cobra.Command{
		Use: "export [FILE]", Short: "Export all " + k.Noun + "s with their keys", Args: cobra.MaximumNArgs(1),
		Example: k.example(
			"gemello enrollment export enrollments.txt",
			"gemello enrollment-group export groups.txt"),
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Export all " + k.Noun + "s with their keys and certificates to FILE or standard output. The output has one JSON " +
		"object per line, in the format of Azure's Device Provisioning Service."
	f := cli.AddAdminFlags(k.app, cmd)
	noKeys := cmd.Flags().Bool("no-keys", false, "do not export keys and other secrets")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return f.Export(args, k.Noun+"s", func(ctx context.Context, c *cli.AdminClient, out io.Writer) (int, error) {
			return k.store(c).Export(ctx, !*noKeys, out)
		})
	}
	return cmd
}

func (k enrollmentCommands) importFile() *cobra.Command {
	cmd := &cobra.Command{
		Use: "import [FILE]", Short: "Import " + k.Noun + "s from gemello or Azure", Args: cobra.MaximumNArgs(1),
		Example: k.example(
			"gemello enrollment import enrollments.txt --refused refused.txt\n"+
				"gemello enrollment import azure.json --hubs hub.example.com",
			"gemello enrollment-group import groups.txt\n"+
				"gemello enrollment-group import azure.json --certificate factory-ca.pem"),
	}
	cmd.Long = "Import " + k.Noun + "s from FILE or standard input. The input has one JSON object per line, as the export " +
		"command writes them, or the arrays and indented objects that the Azure CLI prints.\n\n" +
		"Each object is imported independently. Rejected objects are reported with their line number and error, and the " +
		"exit code is then 1.\n\n" +
		"An " + k.Noun + " that already exists with identical data is not an error. You can therefore repeat an interrupted " +
		"import, or resume it with --from-line."
	im := cli.AddImportFlags(k.app, cmd, k.Noun)
	hubs := cmd.Flags().StringSlice("hubs", nil, "replace the hubs that the input names with these linked hubs; an empty value means all linked hubs")
	var files []string
	if k.Group {
		cmd.Flags().StringArrayVar(&files, "certificate", nil, "file with CA certificates, for groups that have only the thumbprint of their CA in the input; can be repeated")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		run := enrollments.Import{Update: im.Update, From: im.From, Hubs: given(cmd, "hubs", trimmed(*hubs))}
		run.Report = func(r *enrollments.Result) error { return addEnrollments(im, r) }
		for _, file := range files {
			certs, err := enrollments.ReadCertificates(file)
			if err != nil {
				return config.Usagef("%s: --certificate: %v", cli.CommandName(cmd), err)
			}
			run.Certificates = append(run.Certificates, certs...)
		}
		return im.Run(args, func(ctx context.Context, c *cli.AdminClient, in io.Reader) error {
			run.Store = k.store(c)
			err := run.Run(ctx, in)
			for _, warning := range run.Warnings() {
				fmt.Fprintf(k.app.Stderr, "warning: %s\n", warning)
			}
			return err
		})
	}
	return cmd
}

func addEnrollments(im *cli.FileImport, r *enrollments.Result) error {
	for _, refused := range r.Refused {
		if err := im.Refuse(refused); err != nil {
			return err
		}
	}
	return im.Add(&cli.ImportResult{Imported: r.Imported, Unchanged: r.Unchanged, Next: r.Next})
}
