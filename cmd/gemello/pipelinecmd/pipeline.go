package pipelinecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows/remark"
)

func NewPipelineCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("pipeline", "Create, inspect and test SQL pipelines",
		newPipelineApplyCmd(a), newPipelineListCmd(a), newPipelineShowCmd(a), newPipelineTimeCmd(a), newPipelineDeleteCmd(a), newPipelineResumeCmd(a),
		newPipelineExplainCmd(a), newPipelineWhyCmd(a), newPipelineTryCmd(a), newPipelineTestCmd(a), newPipelineCheckCmd(a),
		newPipelineReferenceCmd(a), newPipelineStateCmd(a), newPipelineRepairCmd(a))
}

func newPipelineApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "apply (NAME [-f QUERY.sql | --query TEXT] | -f PIPELINES.yaml)",
		Short: "Create or change pipelines",
		Long: "Create or change one pipeline from SQL text. Without NAME, create or change all pipelines\n" +
			"in a YAML file, which has the same format as the pipelines section of the configuration file.\n" +
			"Without -f and --query, or with -f -, the command reads standard input.\n\n" +
			"A new pipeline starts with new messages, unless --from is given. A changed query recomputes\n" +
			"its open windows from the log, and warns if rows could be missing or repeated.\n\n" +
			"Warnings go to standard error, for example when the query reads a field that no recent\n" +
			"record has, or when time policies are set without TIMESTAMP BY.",
		Args: cobra.MaximumNArgs(1),
		Example: "gemello pipeline apply -f recent.yaml\n" +
			"gemello pipeline apply daily -f daily.sql --delay 10s --repair 14d\n" +
			"gemello pipeline apply hourly -f hourly.sql --from -1d\n" +
			"gemello pipeline apply hot --query \\\n" +
			"  'SELECT deviceId, temperature INTO hot FROM devices WHERE temperature > 90'",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	file := cmd.Flags().StringP("file", "f", "", "SQL file with the query, or YAML file with pipelines; - reads standard input")
	query := cmd.Flags().String("query", "", "text of the query, instead of a file")
	p := pipeline.Default()
	settings := cli.PipelineFlags(cmd, &p)
	startQuery := startFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		start, err := startQuery()
		if err != nil {
			return err
		}
		pipelines, err := readPipelines(f, cmd, args, *file, *query, &p, settings)
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			applied, effects, err := applyPipelines(ctx, f, c, pipelines, start)
			if err != nil {
				return err
			}
			if f.DryRun {
				return f.PrintEffects(effects)
			}
			for i, out := range applied {
				var p pipelineapi.Pipeline
				if err := json.Unmarshal(out, &p); err != nil {
					return fmt.Errorf("cannot decode the pipeline in the node's response: %w", err)
				}
				name := pipelines[i].Name
				var effect resource.Effect
				if i < len(effects) {
					effect = *effects[i]
				}
				if !f.JSON {
					if err := printApplied(f, name, &p, effect); err != nil {
						return err
					}
				}
				a.Warn(slices.Concat(effect.Warnings, effect.Breaks)...)
				for _, r := range p.Remarks {
					fmt.Fprintf(a.Stderr, "%s: %s\n", name, remark.Labeled(config.OneLine(r)))
				}
			}
			if f.JSON {
				return f.PrintJSON(applied)
			}
			return nil
		})
	}
	return cmd
}

// printApplied confirms a change, and says where the pipeline starts and where its results go.
func printApplied(f *cli.AdminFlags, name string, p *pipelineapi.Pipeline, effect resource.Effect) error {
	a := f.App
	if _, err := fmt.Fprintf(a.Stdout, "applied %s\n", name); err != nil {
		return err
	}
	if effect.Result == resource.Unchanged {
		fmt.Fprintf(a.Stderr, "%s: the definition is unchanged\n", name)
	}
	// p.Changes has the settings with the values of their defaults, but lacks the content of files.
	effect.Changes = slices.DeleteFunc(effect.Changes, func(c resource.Change) bool {
		return !slices.Contains([]string{"query", "grace"}, c.Key) && !strings.Contains(c.From+c.To, "\n") && !strings.HasSuffix(c.Key, ".file")
	})
	cli.PrintChanges(a.Stderr, &effect, false)
	for _, change := range p.Changes {
		fmt.Fprintf(a.Stderr, "%s: %s\n", name, config.OneLine(change))
	}
	for _, start := range p.Starts {
		fmt.Fprintf(a.Stderr, "%s: %s\n", name, config.OneLine(start.Text))
	}
	for _, into := range p.Into {
		fmt.Fprintf(a.Stderr, "%s: writes its results to the topic %s; to read them, run: %s\n", name, printable.Text(into), f.OnSameNode(shellword.Gemello("tail").Operands(into)))
	}
	return nil
}

// applyPipelines applies a file of pipelines as one change, or not at all.
func applyPipelines(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, pipelines []pipeline.Definition, query url.Values) ([]json.RawMessage, []*resource.Effect, error) {
	if len(pipelines) == 1 {
		spec := pipelineapi.SpecOf(&pipelines[0])
		out := make([]json.RawMessage, 1)
		effects, err := f.Edit(ctx, c, "PUT", pipelinePath(spec.Name), query, &spec, &out[0])
		if err != nil {
			return nil, nil, fmt.Errorf("cannot apply the pipeline '%s': %w", spec.Name, err)
		}
		return out, effects, nil
	}
	var body struct {
		Pipelines []pipelineapi.PipelineSpec `json:"pipelines"`
	}
	for i := range pipelines {
		body.Pipelines = append(body.Pipelines, pipelineapi.SpecOf(&pipelines[i]))
	}
	var out struct{ Pipelines []json.RawMessage }
	effects, err := f.Edit(ctx, c, "PUT", "/pipelines", query, &body, &out)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot apply the %d pipelines, so none was changed: %w", len(pipelines), err)
	}
	return out.Pipelines, effects, nil
}

// formatOf describes the payload settings of a pipeline. It returns "" for JSON.
func formatOf(p *pipelineapi.Pipeline) string {
	if p.Payload().IsJSON() {
		return ""
	}
	return p.Payload().String()
}

// readPipelines reads one pipeline from flags, or several from YAML.
func readPipelines(f *cli.AdminFlags, cmd *cobra.Command, args []string, file, query string, p *pipeline.Definition, settings map[string]*cli.KeyFlag) ([]pipeline.Definition, error) {
	if err := cli.SetFromFlags(p, settings); err != nil {
		return nil, err
	}
	for _, name := range config.SortedPaths(settings) {
		if settings[name].Texts != nil && len(args) == 0 {
			return nil, config.Usagef("pipeline %s: --%s requires a pipeline NAME; with a YAML file, put the setting in the file", cmd.Name(), name)
		}
	}
	if query != "" && (file != "" || len(args) == 0) {
		return nil, config.Usagef("pipeline %s: --query needs NAME, the name of the pipeline, and cannot be combined with -f", cmd.Name())
	}
	if err := cli.Typed("pipeline "+cmd.Name()+": --query", query); err != nil {
		return nil, err
	}
	text := []byte(query)
	if query == "" {
		comments := textfile.SQLComments
		if len(args) == 0 {
			comments = textfile.HashComments // of YAML
		}
		var err error
		if file, text, err = f.App.ReadText(cmp.Or(file, "-"), comments); err != nil {
			return nil, config.Usagef("pipeline %s: cannot read the file given with -f: %v", cmd.Name(), err)
		}
	}
	if len(args) == 1 {
		p.Name, p.Query = args[0], strings.TrimSpace(string(text))
		if wrong := p.Validate(); wrong != nil {
			e := config.PipelineError(wrong)
			if s := settings[e.Key]; s != nil && s.Texts != nil {
				e.Origin = "--" + e.Key
			}
			return nil, e
		}
		warnOfReferences(f.App, *p)
		return []pipeline.Definition{*p}, nil
	}
	defs, err := parsePipelines(file, text)
	warnOfReferences(f.App, defs...)
	return defs, err
}

// parsePipelines reads a configuration file's pipelines section, a bare list or
// a single pipeline.
func parsePipelines(file string, text []byte) ([]pipeline.Definition, error) {
	root, err := config.ParseYAML(file, text)
	if err != nil {
		return nil, err
	}
	if root == nil {
		return nil, config.Usagef("%s contains no pipelines; to apply a single SQL query, give the pipeline a NAME", file)
	}
	c := &config.Config{Origin: make(map[string]string)}
	var document struct {
		Pipelines []pipeline.Definition `yaml:"pipelines"`
	}
	single := root.Kind == yaml.MappingNode && isPipeline(root)
	switch {
	case single:
		root = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{root}, Line: root.Line}
		fallthrough
	case root.Kind == yaml.SequenceNode:
		err = config.DecodeLeafOrStruct(file, "pipelines", root, reflect.ValueOf(&document.Pipelines).Elem(), c.Origin)
	default:
		err = config.DecodeNode(file, "", root, reflect.ValueOf(&document).Elem(), c.Origin)
	}
	if err != nil {
		return nil, err
	}
	if c.Pipelines = document.Pipelines; len(c.Pipelines) == 0 {
		return nil, config.Usagef("%s contains no pipelines; to apply a single SQL query, give the pipeline a NAME", file)
	}
	if single && isYAML(file) { // as in a folder
		c.Pipelines[0].Name = cmp.Or(c.Pipelines[0].Name, strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)))
	}
	return c.Pipelines, c.ValidatePipelines()
}

// isPipeline tells a pipeline from a file with a list of them, also when its keys are
// mistyped.
func isPipeline(n *yaml.Node) bool {
	like := func(key string, names []string) bool {
		return slices.Contains(names, key) || spelling.Nearest(key, names) != ""
	}
	one := false
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i].Value
		if like(key, []string{"pipelines"}) {
			return false
		}
		one = one || like(key, config.FieldNames(reflect.TypeFor[pipeline.Definition]()))
	}
	return one
}

func newPipelineListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List pipelines with their state, lag and watermark", Args: cobra.NoArgs,
		Example:     "gemello pipeline list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var out struct{ Pipelines []json.RawMessage }
		call := cli.Call{Method: http.MethodGet, Path: "/pipelines", Into: &out, JSON: &out.Pipelines}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "PIPELINE\tSTATE\tFROM\tINTO\tLAG\tWATERMARK\tCAUSE")
			for _, raw := range out.Pipelines {
				var p pipelineapi.Pipeline
				if err := json.Unmarshal(raw, &p); err != nil {
					return fmt.Errorf("cannot decode the pipelines in the node's response: %w", err)
				}
				lag, watermark := pipelineProgress(&p)
				source := strings.Join(sourcesOf(&p), ",")
				if p.Format != pipeline.JSON {
					source += " (" + p.Format.String() + ")"
				}
				w.Printf("%s\t%s\t%s\t%s\t%d\t%s\t%s\n", p.Name, p.State, source, strings.Join(p.Into, ","), lag, watermark, config.OneLine(causeOf(&p)))
			}
			return w.Flush()
		})
	}
	return cmd
}

// sourcesOf returns the topics that a pipeline reads.
func sourcesOf(p *pipelineapi.Pipeline) []string {
	if len(p.Sources) > 0 {
		return p.Sources
	}
	return []string{p.Source}
}

// pipelineProgress is the sum of lags and the oldest watermark: what waits for the
// slowest partition.
func pipelineProgress(p *pipelineapi.Pipeline) (lag int64, watermark string) {
	var oldest time.Time
	for i, part := range p.Partitions {
		lag += part.Lag
		if i == 0 || part.Watermark.Before(oldest) {
			oldest = part.Watermark
		}
	}
	if oldest.IsZero() {
		return lag, "-"
	}
	return lag, oldest.UTC().Format("2006-01-02T15:04:05.000Z")
}

func newPipelineDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a pipeline with its open windows and actor state, but keep its result topics", Args: cobra.ExactArgs(1),
		Example: "gemello pipeline delete recent",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return f.DeleteResource(pipelinePath(args[0]), nil, args[0])
	}
	return cmd
}
