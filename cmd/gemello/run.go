package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/spelling"
)

// Exit codes of every command.
const (
	exitDone   = 0
	exitFailed = 1
	exitUsage  = 2
)

// section is a group of commands in the program's help.
type section struct {
	title    string
	commands []func(*app) *cobra.Command
}

// sections lists the top-level commands. A new command needs an entry here, a separate file and
// an Example. If the command talks to a node and changes nothing, annotate it with readOnly.
func sections() []section {
	type list = []func(*app) *cobra.Command
	edge := func(a *app) *cobra.Command { return newEdgeCmd(a, newEdgeRunCmd(a)) }
	return []section{
		{"Devices", list{
			newDeviceCmd, newTypeCmd, newTwinCmd, newQueryCmd, newHistoryCmds, newIndexCmd, newMethodCmd, newCommandCmd, newJobCmd, newConfigurationCmd,
			newFileCmd, newMQTTCmd, newConnectionStringCmd, newTokenCmd, newRefusalsCmd,
		}},
		{"Provisioning", list{newProvisioningCmd, newEnrollmentCmd, newEnrollmentGroupCmd, newRegistrationCmd, newLinkedHubCmd, newCACmd}},
		{"Updates", list{newUpdateCmd, newCampaignCmd}},
		{"Edge", list{edge}},
		{"Streams", list{newPipelineCmd, newSQLCmds, newDashboardCmd, newRouteCmd, newSinkCmd, newSchemaRegistryCmd, newTailCmd, newTopicCmd}},
		{"Alarms", list{newAlarmCmd}},
		{"Operations", list{
			newServeCmd, newStatusCmd, newConsoleCmd, newLoginCmd, newLogoutCmd, newMetricsCmd, newPoolsCmd, newClusterCmd, newNodeCmd, newLogCmd, newBackupCmd,
			newRestoreCmd, newUserCmd, newPolicyCmd, newIPFilterCmd, newAuditCmd,
		}},
		{toolsSection, list{newSimulateCmd, newTrustCmd, newBenchCmd, newVerifyCmd, newVersionCmd}},
	}
}

// toolsSection also holds the commands that cobra adds: help and completion.
const toolsSection = "Tools"

// app is what a command sees of the process around it.
type app struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	lookupEnv      func(string) (string, bool)
	environ        func() []string
	executable     func() (string, error) // the binary that child processes run
	exit           func(code int)         // ends the process at once
	version        string                 // as set at link time; see versionText
	progress       *progress              // nil: nobody watches
}

// root returns the program's commands.
func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "gemello",
		Short: "A self-hosted IoT hub with a built-in event-time stream processor",
		Long: "gemello is a self-hosted IoT hub with a built-in event-time stream processor. Devices that use Azure IoT Hub " +
			"can switch to gemello by changing their host name. To try it, run:\n\n" +
			"    gemello serve --demo\n\n" +
			"Most commands talk to a running node, which you select with --data or --admin. The default is the node in " +
			"./data. If ./data does not exist and you are running exactly one node, read-only commands use that node.",
		SilenceUsage:  true,
		SilenceErrors: true,
		Version:       a.versionText(),
	}
	root.Flags().BoolP("version", "v", false, "print the version of gemello")
	root.SetVersionTemplate("gemello {{.Version}}\n")
	root.DisableSuggestions = true // they take more than a line; see meant
	root.SetIn(a.stdin)
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	for _, s := range sections() {
		root.AddGroup(&cobra.Group{ID: s.title, Title: s.title + ":"})
		for _, add := range s.commands {
			cmd := add(a)
			cmd.GroupID = s.title
			root.AddCommand(cmd)
		}
	}
	root.SetHelpCommandGroupID(toolsSection)
	root.SetCompletionCommandGroupID(toolsSection)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	completeWithoutPackage(root)
	prepareHelp(root)
	a.completeNames(root)
	return root
}

// run runs one command line and returns the exit code. It starts nothing
// that outlives it.
func (a *app) run(ctx context.Context, args []string) int {
	if isTerminal(a.stderr) {
		a.watch()
	}
	root := a.root()
	root.SetArgs(args)
	a.allowDeviceNamedLikeCommand(root, args)
	// An error from before the command's own code is a mistake in the command
	// line: an unknown command or flag, or a wrong number of arguments.
	started := false
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		started = true
		if !talks(cmd) {
			a.progress.begin(cmd.CommandPath())
		}
		return checkLimitFlags(cmd)
	}
	defer a.progress.end()
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitDone
	}
	if !started {
		err = config.Usagef("%v%s; see %s --help", err, meant(cmd, args, err), cmd.CommandPath())
	}
	fmt.Fprintf(a.stderr, "gemello: %s\n", printable.Lines(err.Error()))
	var usage *config.UsageError
	if errors.As(err, &usage) {
		return exitUsage
	}
	return exitFailed
}

// interruptible ends the context at the first interrupt or termination signal;
// after stop, or after that first one, a second signal ends the process.
func interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// commandGroup makes a command that only holds others and says so when one is missing
// or unknown.
func commandGroup(use, short string, subs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  cobra.ArbitraryArgs, Annotations: map[string]string{groupAnnotation: "yes"},
		// Flags behind a mistyped command are those of the command that was meant.
		FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true},
		RunE: func(cmd *cobra.Command, args []string) error {
			names := make([]string, 0, len(subs))
			for _, s := range subs {
				names = append(names, s.Name())
			}
			allowed := strings.Join(names, ", ")
			if len(args) == 0 {
				return config.Usagef("%q requires a subcommand: %s", commandName(cmd), allowed)
			}
			return config.Usagef("%s: unknown subcommand %q%s; available subcommands: %s", commandName(cmd), args[0], spelling.DidYouMean(args[0], names), allowed)
		},
	}
	cmd.AddCommand(subs...)
	return cmd
}
