package backupcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/persistence/disk"
)

// AddHistoryCmds adds the subcommands that mend the history to the command history, and returns that command.
func AddHistoryCmds(a *cli.App, history *cobra.Command) *cobra.Command {
	history.AddCommand(newHistoryRestoreCmd(a), newDeleteSetAsideCmd(a))
	return history
}

func newHistoryRestoreCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "restore [LOCATION]", Short: "Take missing and damaged history files from a backup", Args: cobra.MaximumNArgs(1),
		Long: "Read all files of the running hub's history, and replace each missing or damaged file with the newest intact copy in " +
			"the exact backups. LOCATION is a folder on the node's machine, or a bucket. The default is backup.location, or else " +
			"the location of the last gemello backup --to.\n\n" +
			"The command fails if no backup has a file. With --give-up, the history does without such a file for good, and " +
			"queries of its time warn of the gap.\n\n" +
			"To print the history of a device with the ID restore, add a flag of gemello history, such as --from.",
		Example: "gemello history restore\ngemello history restore /mnt/backups/hub\ngemello history restore --give-up",
	}
	giveUp := cmd.Flags().Bool("give-up", false, "take the files that no backup has out of the history")
	f := cli.AddAdminFlags(a, cmd)
	bucket := newBucketFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request := statusapi.RestoreRequest{GiveUp: *giveUp}
		if len(args) == 0 && len(bucket.Args()) > 0 {
			return config.Usagef("the --backup.s3 flags need a bucket; add the argument s3://BUCKET/PREFIX")
		}
		if len(args) > 0 {
			where, err := exactRequest(args[0], false, bucket)
			if err != nil {
				return err
			}
			request.Location, request.S3 = where.Location, where.S3
		}

		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var result statusapi.Restored
			if err := c.Patient().Call(ctx, http.MethodPost, "/history/restore", nil, nil, request, &result); err != nil {
				return err
			}
			return printRestoredFiles(f, result)
		})
	}
	return cmd
}

// printRestoredFiles returns an error if any file is still lost.
func printRestoredFiles(f *cli.AdminFlags, result statusapi.Restored) (err error) {
	verbs := map[string]string{statusapi.TakenFromBackup: "restored", statusapi.GivenUp: "gave up", statusapi.StillLost: "cannot restore"}

	var text string
	counts := map[string]int{}
	for _, file := range result.Files {
		text += fmt.Sprintf("%s %s\n", verbs[file.Outcome], printable.Text(file.File))
		counts[file.Outcome]++
	}

	text += fmt.Sprintf("checked %s of the history, and found %d missing or damaged\n", plural.Count(result.Checked, "file"), len(result.Files))
	if counts[statusapi.TakenFromBackup] > 0 {
		text += "if rows stay in doubt, 'gemello problems' says what to do\n"
	}
	if result.Warning != "" {
		text += warningLines([]string{result.Warning})
	}

	if f.JSON {
		err = f.PrintJSON(result)
	} else {
		_, err = io.WriteString(f.App.Stdout, text)
	}

	if lost := counts[statusapi.StillLost]; lost > 0 && err == nil {
		err = fmt.Errorf("found no intact copy of %s; give the location of other backups, or to accept the loss, run 'gemello history restore --give-up'",
			plural.Count(lost, "file"))
	}
	return err
}

func newDeleteSetAsideCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete-set-aside", Short: "Delete the history that a restore has set aside", Args: cobra.NoArgs,
		Long: "Delete the folder _set-aside in history.location, where a restore keeps the history that it has replaced. " +
			"That folder may have the only copy of the readings from after the backup. This cannot be undone.",
		Example: "gemello history delete-set-aside",
	}
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var deleted statusapi.DeletedAside
			if err := c.Patient().Call(ctx, http.MethodDelete, "/history/set-aside", nil, nil, nil, &deleted); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(deleted)
			}

			_, err := fmt.Fprintf(a.Stdout, "deleted %s with %s\n", plural.Count(deleted.Files, "file"), disk.Size(deleted.Bytes))
			return err
		})
	}
	return cmd
}
