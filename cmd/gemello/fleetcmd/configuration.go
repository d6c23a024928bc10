package fleetcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
)

func NewConfigurationCmd(a *cli.App) *cobra.Command {
	cmd := cli.CommandGroup("configuration", "Apply desired properties to all matching devices",
		newConfigurationPutCmd(a, "create", "Create an automatic device configuration"), newConfigurationListCmd(a), newConfigurationShowCmd(a),
		newConfigurationPutCmd(a, "update", "Update a configuration; settings you omit stay unchanged"), newConfigurationDeleteCmd(a), newConfigurationTestCmd(a))
	cmd.Aliases = []string{"configurations"}
	return cmd
}

func configurationPath(id string) string { return "/configurations/" + url.PathEscape(id) }

// configurationFlags say what a configuration is to be.
type configurationFlags struct {
	target, file             string
	priority                 int
	desired, module, content string
	metrics, labels          []string
}

func addConfigurationFlags(cmd *cobra.Command) *configurationFlags {
	c := &configurationFlags{}
	fs := cmd.Flags()
	fs.StringVar(&c.target, "target", "", "condition that selects the devices, such as \"tags.site = 'a'\"; use * for all devices, or FROM "+
		"devices.modules WHERE … for modules (default: no devices)")
	fs.IntVar(&c.priority, "priority", 0, "if several configurations set the same property, the highest priority wins, then the newest configuration")
	fs.StringVar(&c.desired, "desired", "", "desired properties to set on the devices: JSON, @FILE or - for standard input")
	fs.StringVar(&c.module, "module-desired", "", "desired properties to set on the modules that --target selects: JSON, @FILE or - for standard input")
	fs.StringVar(&c.content, "content", "", "complete content object with deviceContent, moduleContent or modulesContent: JSON, @FILE or - for standard input")
	fs.StringArrayVar(&c.metrics, "metric", nil, "custom metric as NAME=QUERY, which counts the rows that the query returns; can be given up to five times")
	fs.StringArrayVar(&c.labels, "label", nil, "label as NAME=VALUE; can be repeated")
	fs.StringVarP(&c.file, "file", "f", "", "JSON file with the configuration, or - for standard input; other flags override values in the file")
	cmd.MarkFlagsMutuallyExclusive("desired", "module-desired", "content")
	return c
}

// change puts what the flags say into a document.
func (c *configurationFlags) change(a *cli.App, cmd *cobra.Command, doc map[string]any) error {
	if c.file != "" {
		from := c.file
		if from != "-" {
			from = "@" + from
		}
		what := cli.CommandName(cmd) + ": --file"
		raw, err := a.JSONArgument(what, from)
		if err != nil {
			return err
		}
		if json.Unmarshal(raw, &doc) != nil {
			return config.Usagef("%s: the file must contain a JSON object, in the format that \"gemello configuration show --json\" prints", what)
		}
		if err := cli.CheckConfiguration(what, raw); err != nil {
			return err
		}
	}
	for _, text := range append([]string{c.target}, slices.Concat(c.metrics, c.labels)...) {
		if err := cli.Typed(cli.CommandName(cmd), text); err != nil {
			return err
		}
	}
	set := cmd.Flags().Changed
	if set("target") {
		doc["targetCondition"] = c.target
	}
	if set("priority") {
		doc["priority"] = c.priority
	}
	for _, f := range [...]struct{ flag, value, kind string }{
		{"desired", c.desired, "deviceContent"}, {"module-desired", c.module, "moduleContent"}, {"content", c.content, ""},
	} {
		if !set(f.flag) {
			continue
		}
		raw, err := a.JSONArgument(cli.CommandName(cmd)+": --"+f.flag, f.value)
		if err != nil {
			return err
		}
		if f.kind == "" {
			if err := cli.WholeObject(raw).KnowsAll(cli.CommandName(cmd)+": --content", "", cli.ContentMembers); err != nil {
				return err
			}
		}
		if doc["content"] = any(raw); f.kind != "" {
			doc["content"] = map[string]any{f.kind: map[string]any{"properties.desired": raw}}
		}
	}
	if set("metric") {
		queries, err := pairs(cmd, "metric", c.metrics)
		if err != nil {
			return err
		}
		doc["metrics"] = map[string]any{"queries": queries}
	}
	if set("label") {
		labels, err := pairs(cmd, "label", c.labels)
		if err != nil {
			return err
		}
		doc["labels"] = labels
	}
	return nil
}

// pairs reads flags of the form NAME=VALUE.
func pairs(cmd *cobra.Command, flag string, list []string) (map[string]string, error) {
	out := map[string]string{}
	for _, one := range list {
		name, value, ok := strings.Cut(one, "=")
		if !ok || name == "" {
			return nil, config.Usagef("%s: --%s: invalid value %s; use NAME=VALUE", cli.CommandName(cmd), flag, config.QuoteValue(one))
		}
		out[name] = value
	}
	return out, nil
}

func newConfigurationPutCmd(a *cli.App, name, short string) *cobra.Command {
	cmd := &cobra.Command{
		Use: name + " ID", Short: short, Args: cobra.ExactArgs(1),
		Example: "gemello configuration create net-a --target \"tags.site = 'a'\" \\\n" +
			"  --priority 10 --desired '{\"net\":{\"rate\":5}}'",
	}
	if name == "update" {
		cmd.Example = "gemello configuration update net-a --priority 20"
		cmd.ValidArgsFunction = a.CompleteIDs("/configurations", "id")
	}
	f, c := cli.AddAdminFlags(a, cmd), addConfigurationFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		doc := map[string]any{}
		if err := c.change(a, cmd, doc); err != nil {
			return err
		}
		files, err := c.prepareDeployment(cmd, doc)
		if err != nil {
			return err
		}
		if target, ok := doc["targetCondition"].(string); ok {
			f.WarnAbout("", targetKind(doc), target)
		}
		return f.WithClient(cmd, func(ctx context.Context, client *cli.AdminClient) error {
			if err := uploadEdgeFiles(ctx, client, files); err != nil {
				return err
			}
			header := http.Header{}
			if name == "update" {
				var now map[string]any
				if err := client.Call(ctx, "GET", configurationPath(args[0]), nil, nil, nil, &now); err != nil {
					return err
				}
				// Only what was read is changed, not what somebody else makes of it meanwhile.
				header.Set("If-Match", fmt.Sprintf("%q", now["etag"]))
				maps.Copy(now, doc)
				doc = now
			}
			var made json.RawMessage
			if err := client.Call(ctx, "PUT", configurationPath(args[0]), nil, header, doc, &made); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintRaw(made)
			}
			_, err := fmt.Fprintf(a.Stdout, "%sd configuration %s; to see how many devices it applies to, run: %s\n", name, args[0], f.OnSameNode(shellword.Gemello("configuration", "show")).Operands(args[0]))
			return err
		})
	}
	return cmd
}

// targetKind tells an automatic deployment from other configurations, after prepareDeployment.
func targetKind(doc map[string]any) string {
	var content struct{ ModulesContent map[string]json.RawMessage }
	if text, ok := doc["content"].(json.RawMessage); ok && json.Unmarshal(text, &content) == nil && len(content.ModulesContent) > 0 {
		return conditions.Deployment
	}
	return conditions.Target
}

// configurationSummary is what is shown of a configuration without --json.
type configurationSummary struct {
	ID       string
	Target   string `json:"targetCondition"`
	Priority int
	Created  string `json:"createdTimeUtc"`
	Updated  string `json:"lastUpdatedTimeUtc"`
	Labels   map[string]string
	Content  json.RawMessage
	System   configurationFigures `json:"systemMetrics"`
	Metrics  configurationFigures
}

type configurationFigures struct {
	Results map[string]int64
	Queries map[string]string
}

func newConfigurationListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List configurations and how many devices each applies to", Args: cobra.NoArgs,
		Example:     "gemello configuration list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var all []configurationSummary
		call := cli.Call{Method: http.MethodGet, Path: "/configurations", Into: &all, Subject: "the list of configurations"}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "CONFIGURATION\tPRIORITY\tTARGETED\tAPPLIED\tTARGET")
			for i := range all {
				v := &all[i]
				w.Printf("%s\t%d\t%d\t%d\t%s\n", v.ID, v.Priority, v.System.Results["targetedCount"], v.System.Results["appliedCount"], config.OneLine(v.Target))
			}
			return w.Flush()
		})
	}
	return cmd
}

func newConfigurationShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show ID", Short: "Print a configuration and its metrics", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteIDs("/configurations", "id"),
		Example:           "gemello configuration show net-a",
		Annotations:       cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var v configurationSummary
		call := cli.Call{Method: http.MethodGet, Path: configurationPath(args[0]), Into: &v, Subject: "configuration " + args[0]}
		return f.CallAndPrint(call, func() error {
			return v.print(a.Stdout)
		})
	}
	return cmd
}

func (v *configurationSummary) print(out io.Writer) error {
	w := cli.NewTable(out)
	target := config.OneLine(v.Target)
	if target == "" {
		target = "none"
	}
	for _, row := range [][2]string{
		{"configuration", v.ID}, {"target", target}, {"priority", fmt.Sprint(v.Priority)}, {"created", v.Created}, {"updated", v.Updated},
	} {
		w.Printf("%s\t%s\n", row[0], row[1])
	}
	for _, name := range slices.Sorted(maps.Keys(v.Labels)) {
		w.Printf("label %s\t%s\n", name, config.OneLine(v.Labels[name]))
	}
	w.Printf("targeted\t%d\napplied\t%d\n", v.System.Results["targetedCount"], v.System.Results["appliedCount"])
	for _, name := range slices.Sorted(maps.Keys(v.Metrics.Queries)) {
		w.Printf("metric %s\t%d\t%s\n", name, v.Metrics.Results[name], config.OneLine(v.Metrics.Queries[name]))
	}
	w.Printf("content\t%s\n", string(printable.JSON(v.Content)))
	return w.Flush()
}

func newConfigurationDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete ID", Short: "Delete a configuration and the desired properties it set", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteIDs("/configurations", "id"),
		Example:           "gemello configuration delete net-a",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return f.DeleteNamed(configurationPath(args[0]), args[0])
	}
	return cmd
}

func newConfigurationTestCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "test", Short: "Validate a target condition and metric queries", Args: cobra.NoArgs,
		Long: "Validate a target condition and custom metric queries without creating a configuration. The exit code is 1 if any of them is invalid.",
		Example: "gemello configuration test --target \"tags.site = 'a'\" \\\n" +
			"  --metric 'all=SELECT deviceId FROM devices'",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	target := cmd.Flags().String("target", "", "target condition to validate")
	metrics := cmd.Flags().StringArray("metric", nil, "custom metric to validate, as NAME=QUERY; can be repeated")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		queries, err := pairs(cmd, "metric", *metrics)
		if err != nil {
			return err
		}
		f.WarnAbout("", conditions.Target, *target)
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			body := map[string]any{"targetCondition": *target, "customMetricQueries": queries}
			if err := c.Call(ctx, "POST", "/configurations/testQueries", nil, nil, body, &raw); err != nil {
				return err
			}
			var found struct {
				Target  string            `json:"targetConditionError"`
				Queries map[string]string `json:"customMetricQueryErrors"`
			}
			if err := json.Unmarshal(raw, &found); err != nil {
				return fmt.Errorf("cannot decode the result of validating the device configuration: %w", err)
			}
			if f.JSON {
				if err := f.PrintRaw(raw); err != nil {
					return err
				}
			}
			wrong := []string{}
			if found.Target != "" {
				wrong = append(wrong, "target: "+found.Target)
			}
			for _, name := range slices.Sorted(maps.Keys(found.Queries)) {
				wrong = append(wrong, "metric "+name+": "+found.Queries[name])
			}
			if len(wrong) > 0 {
				return fmt.Errorf("%s", config.OneLine(strings.Join(wrong, "; ")))
			}
			if f.JSON {
				return nil
			}
			_, err := fmt.Fprintln(a.Stdout, "the target condition and metric queries are valid")
			return err
		})
	}
	return cmd
}
