package root

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/accesscmd"
	"github.com/gemello/gemello/cmd/gemello/alarmcmd"
	"github.com/gemello/gemello/cmd/gemello/backupcmd"
	"github.com/gemello/gemello/cmd/gemello/benchcmd"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/datacmd"
	"github.com/gemello/gemello/cmd/gemello/demo"
	"github.com/gemello/gemello/cmd/gemello/devicecmd"
	"github.com/gemello/gemello/cmd/gemello/fleetcmd"
	"github.com/gemello/gemello/cmd/gemello/foldercmd"
	"github.com/gemello/gemello/cmd/gemello/nodecmd"
	"github.com/gemello/gemello/cmd/gemello/pipelinecmd"
	"github.com/gemello/gemello/cmd/gemello/provisioncmd"
	"github.com/gemello/gemello/cmd/gemello/servecmd"
	"github.com/gemello/gemello/cmd/gemello/topiccmd"
	"github.com/gemello/gemello/cmd/gemello/verifycmd"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

// section is a group of commands in the program's help.
type section struct {
	title    string
	commands []func(*cli.App) *cobra.Command
}

// sections lists the top-level commands. A new command needs an entry here, a separate file and
// an Example. If the command talks to a node and changes nothing, annotate it with cli.ReadOnly.
func sections() []section {
	type list = []func(*cli.App) *cobra.Command
	edge := func(a *cli.App) *cobra.Command { return fleetcmd.NewEdgeCmd(a, servecmd.NewEdgeRunCmd(a)) }
	history := func(a *cli.App) *cobra.Command { return backupcmd.AddHistoryCmds(a, datacmd.NewHistoryCmds(a)) }
	return []section{
		{"Devices", list{
			devicecmd.NewDeviceCmd, datacmd.NewTypeCmd, devicecmd.NewTwinCmd, devicecmd.NewQueryCmd, history,
			devicecmd.NewIndexCmd, devicecmd.NewMethodCmd, devicecmd.NewCommandCmd, devicecmd.NewJobCmd,
			fleetcmd.NewConfigurationCmd, devicecmd.NewFileCmd, topiccmd.NewMQTTCmd, devicecmd.NewConnectionStringCmd,
			devicecmd.NewTokenCmd, devicecmd.NewRefusalsCmd,
		}},
		{"Provisioning", list{
			provisioncmd.NewProvisioningCmd, provisioncmd.NewEnrollmentCmd, provisioncmd.NewEnrollmentGroupCmd,
			provisioncmd.NewRegistrationCmd, provisioncmd.NewLinkedHubCmd, provisioncmd.NewCACmd,
		}},
		{"Updates", list{fleetcmd.NewUpdateCmd, fleetcmd.NewCampaignCmd}},
		{"Edge", list{edge}},
		{"Streams", list{
			pipelinecmd.NewPipelineCmd, datacmd.NewSQLCmds, datacmd.NewDashboardCmd, topiccmd.NewRouteCmd, topiccmd.NewSinkCmd,
			pipelinecmd.NewSchemaRegistryCmd, topiccmd.NewTailCmd, topiccmd.NewTopicCmd,
		}},
		{"Alarms", list{alarmcmd.NewAlarmCmd}},
		{"The hub as a folder", list{foldercmd.NewExportCmd, foldercmd.NewCheckCmd, foldercmd.NewDiffCmd, foldercmd.NewApplyCmd}},
		{"Operations", list{
			servecmd.NewServeCmd, nodecmd.NewStatusCmd, nodecmd.NewProblemsCmd,
			accesscmd.NewConsoleCmd, accesscmd.NewLoginCmd, accesscmd.NewLogoutCmd,
			nodecmd.NewMetricsCmd, nodecmd.NewPoolsCmd, nodecmd.NewClusterCmd, nodecmd.NewNodeCmd, servecmd.NewLogCmd,
			backupcmd.NewBackupCmd, backupcmd.NewRestoreCmd, accesscmd.NewUserCmd, accesscmd.NewPolicyCmd,
			accesscmd.NewIPFilterCmd, accesscmd.NewAuditCmd,
		}},
		{toolsSection, list{
			demo.NewSimulateCmd, accesscmd.NewTrustCmd, benchcmd.NewBenchCmd, verifycmd.NewVerifyCmd, newVersionCmd,
		}},
	}
}

// toolsSection also holds the commands that cobra adds: help and completion.
const toolsSection = "Tools"

// New returns the program's commands.
func New(a *cli.App) *cobra.Command {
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
		Version:       a.VersionText(),
	}
	root.Flags().BoolP("version", "v", false, "print the version of gemello")
	root.SetVersionTemplate("gemello {{.Version}}\n")
	root.DisableSuggestions = true // they take more than a line; see meant
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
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
	completeNames(a, root)
	return root
}

// Run runs one command line and returns the exit code. It starts nothing
// that outlives it.
func Run(ctx context.Context, a *cli.App, args []string) int {
	if cli.IsTerminal(a.Stderr) {
		a.Watch()
	}
	root := New(a)
	root.SetArgs(args)
	datacmd.AllowDeviceNamedLikeCommand(a, root, args)
	// An error from before the command's own code is a mistake in the command
	// line: an unknown command or flag, or a wrong number of arguments.
	started := false
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		started = true
		warnOfRepeatedFlags(a, cmd, args)
		if !cli.Talks(cmd) {
			a.Progress.Begin(cmd.CommandPath())
		}
		return checkLimitFlags(cmd)
	}
	defer a.Progress.End()
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return cli.ExitDone
	}
	if errors.Is(err, cli.ErrDiffers) {
		return cli.ExitDiffers
	}
	if !started {
		err = config.Usagef("%v%s; see %s --help", err, meant(cmd, args, err), cmd.CommandPath())
	}
	fmt.Fprintf(a.Stderr, "gemello: %s\n", printable.Lines(err.Error()))
	var usage *config.UsageError
	if errors.As(err, &usage) {
		return cli.ExitUsage
	}
	return cli.ExitFailed
}
