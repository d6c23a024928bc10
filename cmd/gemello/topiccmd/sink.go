package topiccmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks/definition"
)

func NewSinkCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("sink", "Deliver a topic to PostgreSQL, files, Kafka, a webhook or devices, and alarms by e-mail",
		newSinkApplyCmd(a), newSinkListCmd(a), newSinkShowCmd(a),
		newSinkStateCmd(a, "pause", "paused", "Stop a sink from delivering, and keep its position"),
		newSinkStateCmd(a, "resume", "resumed", "Let a paused sink continue, and acknowledge the records that a sink has lost"),
		newSinkRetryCmd(a), newSinkTestCmd(a), newSinkDeleteCmd(a))
}

// sinkPath returns the path of a sink in the admin API.
func sinkPath(cmd *cobra.Command, name string) (string, error) {
	if err := definition.CheckName(name); err != nil {
		return "", config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	return "/sinks/" + name, nil
}

func newSinkApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply NAME", Short: "Create or update a sink", Args: cobra.ExactArgs(1),
		Long: "Create or update a sink, which delivers the records of a topic to one destination: --postgres, --files, --kafka, --webhook, --action or --mqtt. " +
			"The node tries the connection first, and stores nothing if that fails.\n\n" +
			"With --alarms instead of --topic, the sink delivers the alarms of the rules that name it in --notify, to --email or --webhook.\n\n" +
			"An existing sink keeps its position, and keeps the destination, the secrets and --versions if you do not give them again. Its other options return " +
			"to their defaults unless you repeat them. Use --restart to begin again at --from.\n\n" +
			"For an S3 bucket, the options that you leave out are taken from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION and AWS_ENDPOINT_URL.",
		Example: "gemello sink apply warehouse --topic temperature --postgres @url.txt\n" +
			"gemello sink apply archive --topic temperature --files history\n" +
			"gemello sink apply to-company --topic temperature --kafka broker:9093 \\\n" +
			"  --kafka-tls --kafka-topic iot.temperature --format avro \\\n" +
			"  --registry https://registry.example.com\n" +
			"gemello sink apply table --topic daily --kafka local \\\n" +
			"  --kafka-topic daily-table --upsert\n" +
			"gemello sink apply pager --alarms --webhook https://pager.example.com/hook\n" +
			"gemello sink apply ops --alarms --email ops@example.com \\\n" +
			"  --smtp smtp://hub@mail.example.com --smtp-password @password.txt\n" +
			"gemello sink apply cool-down --topic too-hot --action twin\n" +
			"gemello sink apply live --topic temperature --mqtt 'results/{{deviceId}}'",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	d, secrets := &definition.Sink{}, a.SecretFlags("sink apply")
	for _, o := range d.Options() {
		switch v := o.Value.(type) {
		case *bool:
			cmd.Flags().BoolVar(v, o.Flag(), false, o.Usage)
		case *[]string:
			cmd.Flags().StringSliceVar(v, o.Flag(), nil, o.Usage)
		case *string:
			if o.Secret {
				secrets.Add(cmd.Flags(), v, o.Flag(), o.Usage)
			} else {
				cmd.Flags().StringVar(v, o.Flag(), "", o.Usage)
			}
		}
	}
	cmd.Flags().Lookup("template").Usage += "; give the text or @FILE"
	restart := cmd.Flags().Bool("restart", false, "forget the position of an existing sink and begin again at --from, which can deliver records a second time")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		d.Name = args[0]
		path, err := sinkPath(cmd, d.Name)
		if err != nil {
			return err
		}
		if err := completeSink(a, d, secrets); err != nil {
			return err
		}
		q := url.Values{}
		if *restart {
			q.Set("restart", "true")
		}

		var out sinkapi.Applied
		call := cli.Call{Method: http.MethodPut, Path: path, Query: q, Body: d, Into: &out, JSON: &out}
		return f.EditAndPrint(call, func() error { return printAppliedSink(a, &out) })
	}
	return cmd
}

// completeSink reads the values that the flags refer to, and checks the definition.
func completeSink(a *cli.App, d *definition.Sink, secrets *cli.SecretFlags) error {
	for _, o := range d.Options() {
		if value, _ := o.Value.(*string); o.NeedsFile() && *value != "-" && !strings.HasPrefix(*value, "@") {
			return config.Usagef("sink apply: --%s contains a secret, which other users of this machine can see in the process list; pass the value as @FILE, or as - to read it from standard input", o.Flag())
		}
	}
	if err := secrets.Read(); err != nil {
		return err
	}
	if file, named := strings.CutPrefix(d.Template, "@"); named {
		_, text, err := a.ReadText(file, nil)
		if err != nil {
			return config.Usagef("sink apply: --template: %v", err)
		}
		if d.Template = strings.TrimSpace(string(text)); d.Template == "" {
			return config.Usagef("sink apply: --template: the file is empty")
		}
	}
	for i := range d.Key {
		d.Key[i] = strings.TrimSpace(d.Key[i])
	}
	for i := range d.Email {
		d.Email[i] = strings.TrimSpace(d.Email[i])
	}
	for i := range d.Tags {
		d.Tags[i] = strings.TrimSpace(d.Tags[i])
	}
	if d.IsS3() {
		addS3Environment(a, d)
	}
	switch {
	case d.Alarms && d.Topic != "":
		return config.Usagef("sink apply: --alarms takes the place of --topic; remove one of them")
	case len(d.Email) > 0 && !d.Alarms:
		return config.Usagef("sink apply: an e-mail sink delivers only alarms; use --alarms instead of --topic, and name the sink in a rule with %s", shellword.Gemello("alarm", "apply", "--notify", d.Name))
	case d.Topic == "" && !d.Alarms:
		return config.Usagef("sink apply: --topic is required, unless the sink has --alarms; run gemello topic list to see the topics")
	case d.Kind() == "" || len(d.Email) > 0 && d.SMTP == "":
		return nil // only the node knows whether the sink exists and has a destination
	}
	if err := d.Validate(); err != nil {
		return config.Usagef("sink apply: --%s: %s", definition.Option{Key: err.Key}.Flag(), err.Reason)
	}
	return nil
}

// addS3Environment fills the options of a bucket from the variables that other S3 tools use.
func addS3Environment(a *cli.App, d *definition.Sink) {
	env := func(name string) string {
		value, _ := a.LookupEnv(name)
		return value
	}
	// The two halves of a key must not come from different places.
	if d.S3SecretKey == "" && (d.S3AccessKey == "" || d.S3AccessKey == env("AWS_ACCESS_KEY_ID")) {
		d.S3SecretKey = env("AWS_SECRET_ACCESS_KEY")
	}
	d.S3AccessKey = cmp.Or(d.S3AccessKey, env("AWS_ACCESS_KEY_ID"))
	if d.S3AccessKey != "" && d.S3AccessKey == env("AWS_ACCESS_KEY_ID") { // a token is valid only with its own key
		d.S3SessionToken = cmp.Or(d.S3SessionToken, env("AWS_SESSION_TOKEN"))
	}
	d.S3Region = cmp.Or(d.S3Region, env("AWS_REGION"), env("AWS_DEFAULT_REGION"))
	d.S3Endpoint = cmp.Or(d.S3Endpoint, env("AWS_ENDPOINT_URL_S3"), env("AWS_ENDPOINT_URL"))
}

func newSinkListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the sinks with their state and lag", Args: cobra.NoArgs,
		Example:     "gemello sink list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	topic := cmd.Flags().String("topic", "", "list only the sinks of this topic")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			list, err := c.Sinks(ctx, *topic)
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(list)
			}
			return printSinks(a, list)
		})
	}
	return cmd
}

func newSinkShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a sink's options, state and lag, without its secrets", Args: cobra.ExactArgs(1),
		Example:     "gemello sink show warehouse",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return callSink(f, cmd, http.MethodGet, args[0], "", func(ctx context.Context, c *cli.AdminClient, s *sinkapi.Status) error {
			return printSink(a, s, c.Links(ctx, resource.Sink.Named(s.Name)))
		})
	}
	return cmd
}

func newSinkStateCmd(a *cli.App, verb, done, short string) *cobra.Command {
	cmd := &cobra.Command{
		Use: verb + " NAME", Short: short, Args: cobra.ExactArgs(1),
		Example: shellword.Gemello("sink", verb, "warehouse").String(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return callSink(f, cmd, http.MethodPost, args[0], "/"+verb, func(context.Context, *cli.AdminClient, *sinkapi.Status) error {
			_, err := fmt.Fprintf(a.Stdout, "%s %s\n", done, args[0])
			return err
		})
	}
	return cmd
}

// callSink makes a request whose response is the status of a sink, and prints the response.
func callSink(f *cli.AdminFlags, cmd *cobra.Command, method, name, suffix string, show func(context.Context, *cli.AdminClient, *sinkapi.Status) error) error {
	path, err := sinkPath(cmd, name)
	if err != nil {
		return err
	}
	return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
		var s sinkapi.Status
		if err := c.Call(ctx, method, path+suffix, nil, nil, nil, &s); err != nil {
			return err
		}
		if f.JSON {
			return f.PrintJSON(s)
		}
		return show(ctx, c, &s)
	})
}

func newSinkDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a sink (the topic and the delivered data are kept)", Args: cobra.ExactArgs(1),
		Example: "gemello sink delete warehouse",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	force := cmd.Flags().Bool("force", false, "delete the sink even if alarm rules notify it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := sinkPath(cmd, args[0])
		if err != nil {
			return err
		}
		q := url.Values{}
		if *force {
			q.Set("force", "true")
		}
		return f.DeleteResource(path, q, args[0])
	}
	return cmd
}

// CompleteSinkFlags completes the values of the flags of "sink apply".
func CompleteSinkFlags(a *cli.App, root *cobra.Command) {
	cmd, _, err := root.Find([]string{"sink", "apply"})
	cobra.CheckErr(err)
	for flag, values := range map[string][]string{
		"format":     {"parquet", "csv", "jsonl", definition.FormatJSON, definition.FormatAvro, definition.FormatConnectJSON},
		"kafka-sasl": {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "AWS_MSK_IAM"},
		"action":     {"twin", "command", "method"}, "from": {definition.FromStart, definition.FromNow},
		"s3-addressing": {"auto", "path", "virtual"}, "qos": {"0", "1", "2"},
	} {
		cobra.CheckErr(cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)))
	}
	topics := a.Complete(cli.Listing{Path: "/topics", List: "topics", Name: "topic"})
	cobra.CheckErr(cmd.RegisterFlagCompletionFunc("topic", func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		return topics(cmd, nil, begun)
	}))
}
