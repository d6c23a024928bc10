package servecmd

import (
	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/edge"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
)

func NewEdgeRunCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run --hostname NAME --connection FILE [--hub-ca FILE]",
		Short: "Start an edge gateway",
		Long: "Start an edge gateway and run it until you press Ctrl-C. The gateway serves the devices of a site, also while " +
			"the hub cannot be reached, and forwards their messages to the hub. It also runs the modules of its deployment.\n\n" +
			"A gateway is a small node, and you configure it like 'gemello serve': in a file, in environment variables or with flags.",
		Args:    cobra.NoArgs,
		Example: "gemello edge run --data ./gw1 --hostname gw1.site --connection gw1.txt",
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	source := &cli.ConfigSource{App: a, Gateway: true}
	fs.StringVar(&source.Hostname, "hostname", "", "host name that devices use to reach the gateway (their GatewayHostName); it becomes the first entry of --hostnames")
	fs.StringVar(&source.File, "config", "", "path to a YAML configuration file")
	source.Flags = cli.ConfigFlags(fs, config.DefaultGateway(), func(key string) bool { return !config.IsHubOnly(key) })
	for _, short := range [][2]string{{"connection", "edge.connection"}, {"hub-ca", "edge.hub_ca"}} {
		fs.Var(source.Flags[short[1]], short[0], fs.Lookup(short[1]).Usage)
		cobra.CheckErr(fs.MarkHidden(short[1]))
	}
	s := &server{app: a, drain: hub.NewDrain(), run: edge.Serve}
	s.trial.add(fs)
	s.parent.add(fs)
	printConfig := fs.Bool("print-config", false, "print the effective configuration with secrets masked, then exit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		cfg, err := source.Load()
		if err != nil {
			return err
		}
		if err := s.trial.check(cfg.Hub); err != nil {
			return err
		}
		if *printConfig {
			return cfg.Print(a.Stdout)
		}
		s.unknownVars = unknownVariables(a)
		ctx, stop := s.untilDrained(cmd.Context())
		defer stop()
		return s.serve(ctx, cfg)
	}
	return cmd
}
