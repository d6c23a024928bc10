package foldercmd

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/cmd/folder/kinds"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// NewCheckCmd returns the command check.
func NewCheckCmd(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check DIR",
		Short: "Check a folder and run its test cases, without a hub",
		Long: "Compile every resource of a folder, check that the topics, fields and sinks which they read exist, and run " +
			"the folder's test cases. The command needs no hub and no secrets. The exit code is 1 if the folder has a mistake.",
		Example: "gemello check examples/demo",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withFolder(a, args[0], true, func(f *folder.Folder) error {
				f.CheckLinks(nil)
				passed := 0
				if len(f.Errors) == 0 {
					passed = runCases(cmd.Context(), f, a.Stderr)
				}
				if err := report(a, f); err != nil {
					return err
				}
				_, err := fmt.Fprintf(a.Stdout, "%s checked, %s passed\n", plural.Count(len(f.Items), "resource"), plural.Count(passed, "test case"))
				return err
			})
		},
	}
}

// withFolder loads a folder for body, and hides the values of its variables in body's error.
func withFolder(a *cli.App, dir string, allowUnset bool, body func(*folder.Folder) error) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return config.Usagef("cannot open the folder %s: %v; give the directory that has hub.yaml", dir, errors.Unwrap(err))
	}
	defer root.Close()
	f := folder.Load(folder.Options{FS: root.FS(), Dir: dir, Kinds: kinds.All(), LookupEnv: a.LookupEnv, AllowUnset: allowUnset})
	err = body(f)
	if err != nil && !errors.Is(err, cli.ErrDiffers) && len(f.Errors) == 0 && f.Hide(err.Error()) != err.Error() {
		return errors.New(f.Hide(err.Error()))
	}
	return err
}

// report prints the warnings and errors of a folder, and returns an error if the folder has any.
func report(a *cli.App, f *folder.Folder) error {
	a.Warn(f.Warnings...)
	for _, err := range f.Errors {
		fmt.Fprintln(a.Stderr, printable.Lines(f.Hide(err.Error())))
	}
	if len(f.Errors) > 0 {
		return fmt.Errorf("%s did not pass the checks; correct the errors above", f.Dir)
	}
	return nil
}
