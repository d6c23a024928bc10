package servecmd

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

const restoreAdvice = "a repair cannot fix this damage, so restore a backup or an undamaged copy of the log; see gemello restore --help"

// newLogToolCmds returns the commands that look at a log which nothing has open.
func newLogToolCmds(a *cli.App) []*cobra.Command {
	return []*cobra.Command{newLogDumpCmd(a), newLogVerifyCmd(a), newLogRepairCmd(a)}
}

// offlineFlag adds --data to a command and returns what it says.
func offlineFlag(cmd *cobra.Command) func() (storage.Offline, error) {
	data := cmd.Flags().String("data", "", "directory of a stopped log: the --data directory of \"gemello log\", or the log subdirectory of a node's data directory")
	return func() (storage.Offline, error) {
		if *data == "" {
			return storage.Offline{}, config.Usagef("%s: --data is required; specify the directory where the log is stored", cli.CommandName(cmd))
		}
		return storage.Offline{Dir: *data}, nil
	}
}

func newLogDumpCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "dump --data DIR [--topic T [--partition N]]",
		Short: "Print the contents of a stopped log as JSON lines",
		Args:  cobra.NoArgs,
		Example: "gemello log dump --data ./data/log --state\n" +
			"gemello log dump --data ./data/log --topic recent --records",
	}
	offline := offlineFlag(cmd)
	var f storage.DumpFilter
	fs := cmd.Flags()
	fs.StringVar(&f.Topic, "topic", "", "print only this topic (default: all topics)")
	fs.Int32Var(&f.Partition, "partition", -1, "print only this partition; -1 means all partitions")
	fs.Int64Var(&f.From, "from", 0, "first offset to print")
	fs.Int64Var(&f.To, "to", 0, "offset at which to stop (default: the end of the partition)")
	fs.BoolVar(&f.State, "state", false, "print the state of topics, partitions, producers, transactions and consumer groups")
	fs.BoolVar(&f.Batches, "batches", false, "print the header of each record batch")
	fs.BoolVar(&f.Records, "records", false, "print the records, including those of aborted transactions")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o, err := offline()
		if err != nil {
			return err
		}
		if f.From < 0 || f.To < 0 {
			return config.Usagef("log dump: the offsets in --from and --to cannot be negative")
		}
		if !f.State && !f.Batches && !f.Records {
			f.State, f.Batches = true, true
		}
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		if err := o.Dump(ctx, a.Stdout, f); err != nil {
			return fmt.Errorf("log dump: %w", err)
		}
		return nil
	}
	return cmd
}

func newLogVerifyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "verify --data DIR",
		Short:   "Check a stopped log for damage",
		Long:    "Read all data in a stopped log and report any damage. The log is not modified. The exit code is 1 if problems are found.",
		Args:    cobra.NoArgs,
		Example: "gemello log verify --data ./data/log",
	}
	offline := offlineFlag(cmd)
	asJSON := cmd.Flags().Bool("json", false, "print the report as JSON")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o, err := offline()
		if err != nil {
			return err
		}
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		r, err := o.Verify(ctx)
		if err != nil {
			return fmt.Errorf("log verify: %w", err)
		}
		if *asJSON {
			err = writeIndented(a, r)
		} else {
			err = writeReport(a, r)
		}
		if err == nil && !r.Sound() {
			advice := fmt.Sprintf("to see what a repair would discard, run: %s", shellword.Gemello("log", "repair", "--data", o.Dir, "--drop-damaged", "--dry-run"))
			if storage.NeedsBackup(r.Findings) {
				advice = restoreAdvice
			}
			err = fmt.Errorf("log verify: found %d problems; %s", len(r.Findings)+r.Omitted, advice)
		}
		return err
	}
	return cmd
}

func writeReport(a *cli.App, r storage.Report) error {
	for _, f := range r.Findings {
		if _, err := fmt.Fprintln(a.Stdout, printable.Text(fmt.Sprint(f))); err != nil {
			return err
		}
	}
	if r.Omitted > 0 {
		if _, err := fmt.Fprintf(a.Stdout, "and %d more\n", r.Omitted); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(a.Stdout, "%d topics, %d partitions, %d batches, %d records, %d bytes, %d transactional IDs, %d consumer groups: %d problems\n",
		r.Topics, r.Partitions, r.Batches, r.Records, r.Bytes, r.Transactions, r.Groups, len(r.Findings)+r.Omitted)
	return err
}

func newLogRepairCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "repair --data DIR [--dry-run] [--drop-damaged]",
		Short: "Repair the damage that \"gemello log verify\" finds",
		Long: "Repair a stopped log and report what data was lost. Make a copy of the directory first.\n\n" +
			"Damaged record batches at the end of a partition are discarded. Damaged batches in the middle of a partition " +
			"and the end of a damaged write-ahead log are discarded only with --drop-damaged. The original write-ahead log " +
			"files are then kept in a directory named damaged-N. " +
			"The offsets of discarded records are never reused, unless the end of a write-ahead log is gone.\n\n" +
			"The exit code is 1 if problems remain.",
		Args:    cobra.NoArgs,
		Example: "gemello log repair --data ./data/log --dry-run",
	}
	offline := offlineFlag(cmd)
	asJSON := cmd.Flags().Bool("json", false, "print the report as JSON")
	var how storage.Repairs
	cmd.Flags().BoolVar(&how.DropDamaged, "drop-damaged", false, "also discard these kinds of damaged data: record batches in the middle of a partition, unreadable log state, and the end of a damaged write-ahead log")
	cmd.Flags().BoolVar(&how.DryRun, "dry-run", false, "show what would be repaired without changing anything")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o, err := offline()
		if err != nil {
			return err
		}
		how.Now = time.Now().UnixMilli()
		r, err := o.Repair(cmd.Context(), how)
		if err != nil {
			return fmt.Errorf("log repair: %w", err)
		}
		if *asJSON {
			err = writeIndented(a, r)
		} else {
			err = writeRepaired(a, r, how.DryRun)
		}
		if err == nil && len(r.Left) > 0 {
			advice := fmt.Sprintf("to discard the damaged data, copy the directory and run: %s", shellword.Gemello("log", "repair", "--data", o.Dir, "--drop-damaged"))
			if how.DropDamaged || storage.NeedsBackup(r.Left) {
				advice = restoreAdvice
			}
			err = fmt.Errorf("log repair: %d problems remain; %s", len(r.Left), advice)
		}
		return err
	}
	return cmd
}

func writeRepaired(a *cli.App, r storage.Repaired, dry bool) error {
	would := ""
	if dry {
		would = "would be "
	}
	for _, f := range r.Lost {
		if _, err := fmt.Fprintf(a.Stdout, "%slost: %s\n", would, printable.Text(fmt.Sprint(f))); err != nil {
			return err
		}
	}
	for _, s := range r.Done {
		if _, err := fmt.Fprintf(a.Stdout, "%sdone: %s\n", would, s); err != nil {
			return err
		}
	}
	for _, f := range r.Left {
		if _, err := fmt.Fprintf(a.Stdout, "not repaired: %s\n", printable.Text(fmt.Sprint(f))); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(a.Stdout, "%d lost, %d repairs, %d problems remaining\n", len(r.Lost), len(r.Done), len(r.Left))
	return err
}

func writeIndented(a *cli.App, v any) error {
	enc := json.NewEncoder(a.Stdout)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}
