package cases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/udf"
	"github.com/gemello/gemello/windows"
)

// Outcome is what came of a case.
type Outcome struct {
	Case *Case
	Err  error // why it can't run
	Line int   // in the case's file: of the first expectation that fails, or else of the case
	// Differences are those of each output that has some, in the order of the case.
	Differences []Difference
	Result      *trial.Result // nil with Err
	Updated     []string      // files that were written

	origins map[string]origin // by source
}

// Passed reports whether all rows, and the number of refused records, are as expected.
func (o *Outcome) Passed() bool {
	return o.Err == nil && len(o.Differences) == 0 && (o.Case.Refused == nil || *o.Case.Refused == o.Refused())
}

// Options say what else is done with a case.
type Options struct {
	// Update writes the rows of an output that differs to the file of those expected.
	Update bool
	// AllowRefused lets a case run whose input has unreadable records, and only counts them.
	AllowRefused bool
}

// Run runs a case.
func (c *Case) Run(opt Options) *Outcome { return c.RunContext(context.Background(), opt) }

// RunContext is Run, but the case ends with the error of ctx as soon as ctx ends.
func (c *Case) RunContext(ctx context.Context, opt Options) *Outcome {
	o := &Outcome{Case: c, Line: max(c.line, 1), origins: map[string]origin{}}
	lenient := opt.AllowRefused || c.Refused != nil
	run := o.runQuery
	if c.Rule != nil {
		run = o.runRule
	} else if c.testsFolder() {
		run = o.runFolder
	}
	expect, err := run(ctx, lenient)
	if err == nil && !lenient {
		err = o.checkRead(opt.Update)
	}
	if err == nil && !o.Passed() {
		opt.Update = false // the rows of a run that refuses other records than expected are not the right ones
	}
	for i := range expect {
		if err != nil {
			break
		}
		err = o.compare(&expect[i], opt)
	}
	if err == nil && c.ExpectState != nil {
		err = o.compareState(opt)
	}
	if o.Err = err; err != nil {
		o.Result, o.Differences = nil, nil
	}
	return o
}

// runQuery runs a case that has a query, and returns what the outputs are compared with.
func (o *Outcome) runQuery(ctx context.Context, lenient bool) ([]Expectation, error) {
	c := o.Case
	if err := c.prepare(); err != nil {
		return nil, err
	}
	sources, outputs, err := trial.Ends(&c.Definition, c.Partitions)
	if err != nil {
		return nil, err
	}
	expect, err := c.expectations(outputs)
	if err == nil {
		o.Result, err = o.trial(ctx, sources, lenient)
	}
	return expect, err
}

// trial runs the query over the records of the case.
func (o *Outcome) trial(ctx context.Context, sources []trial.Source, keepBroken bool) (*trial.Result, error) {
	c := o.Case
	engine := udf.NewEngine()
	defer engine.Close()
	var chains []trial.Chain
	inputs := map[string][]trial.Record{}
	for i := range c.Inputs {
		in := c.Inputs[i]
		if in.Name == "" {
			if len(sources) != 1 || len(c.Inputs) != 1 {
				return nil, fmt.Errorf("inputs: list the records under the name of each source that the query reads: %s", names(sources))
			}
			in.Name = sources[0].Name
		}
		in.Name = cmp.Or(in.From, in.Name)
		at := slices.IndexFunc(sources, func(s trial.Source) bool { return strings.EqualFold(s.Name, in.Name) })
		if at < 0 {
			return nil, fmt.Errorf("inputs: the query does not read %s%s (its sources are %s)", in.Name, spelling.DidYouMean(in.Name, sourceNames(sources)), names(sources))
		}
		if _, twice := inputs[sources[at].Name]; twice {
			return nil, fmt.Errorf("inputs: %s is listed twice; remove one of the entries", in.Name)
		}
		records, lines, err := in.records(&sources[at], c, engine, keepBroken)
		if err != nil {
			return nil, fmt.Errorf("cannot load the test input '%s': %w", in.Name, err)
		}
		inputs[sources[at].Name], o.origins[sources[at].Name] = records, origin{&in.Content, lines}
		if in.Chained {
			chains = append(chains, trial.Chain{Source: sources[at].Name, Until: windows.MaxTick})
		}
	}
	twins, err := c.loadTwins()
	if err != nil {
		return nil, err
	}
	state, err := c.loadState()
	if err != nil {
		return nil, err
	}
	return trial.RunContext(ctx, trial.Options{
		Definition: c.Definition, Inputs: inputs, Partitions: c.Partitions, InOrder: c.InOrder, Chains: chains, Twin: twins.of, Functions: engine, State: state,
		Schemas: c.findSchema,
	})
}

func sourceNames(sources []trial.Source) []string {
	all := make([]string, len(sources))
	for i, s := range sources {
		all[i] = s.Name
	}
	return all
}

func names(sources []trial.Source) string { return strings.Join(sourceNames(sources), ", ") }

// records reads the records of an input with what the log would know of them, and the
// line of each.
func (in *Input) records(s *trial.Source, c *Case, engine execution.FunctionEngine, keepBroken bool) ([]trial.Record, []int, error) {
	read, err := in.messages(c.Definition.Payload(), keepBroken)
	if err != nil {
		return nil, nil, err
	}
	f, err := newFields(in, s, c)
	if err != nil {
		return nil, nil, err
	}
	f.decoder.Functions = trial.Calls(engine)
	records := make([]trial.Record, len(read.texts))
	for i, payload := range read.texts {
		r := &records[i]
		r.Payload, r.Headers = payload, in.headers(c, i, s.Devices)
		var own item
		if i < len(in.items) {
			own = in.items[i]
		}
		if err := f.fill(r, own); err != nil {
			return nil, nil, fmt.Errorf("%s: record %d: %w", in.place(read.lines[i]), i+1, err)
		}
		if c.Partitions > 1 {
			r.Partition = int32(i) % c.Partitions
			if len(r.Key) > 0 {
				r.Partition = eventlog.Partition(r.Key, c.Partitions)
			}
		}
	}
	return records, read.lines, nil
}

// expectations gives each its output's name as the query has it.
func (c *Case) expectations(outputs []string) ([]Expectation, error) {
	all := slices.Clone(c.Expect)
	seen := map[string]bool{}
	for i := range all {
		e := &all[i]
		if e.Output == "" {
			if len(outputs) != 1 {
				return nil, fmt.Errorf("expect: the query has several outputs, so list the rows under the name of their output: %s", strings.Join(outputs, ", "))
			}
			e.Output = outputs[0]
		}
		at := slices.Index(outputs, e.Output)
		if at < 0 {
			at = slices.IndexFunc(outputs, func(name string) bool { return strings.EqualFold(name, e.Output) })
		}
		if at < 0 {
			return nil, fmt.Errorf("expect: the query has no output %s%s (its outputs are %s)", e.Output, spelling.DidYouMean(e.Output, outputs), strings.Join(outputs, ", "))
		}
		if e.Output = outputs[at]; seen[e.Output] {
			return nil, fmt.Errorf("expect: %s is listed twice; remove one of the entries", e.Output)
		}
		seen[e.Output] = true
	}
	return all, nil
}

// compare looks at one output, and makes its rows those expected if that is asked for.
func (o *Outcome) compare(e *Expectation, opt Options) error {
	got := make([][]byte, 0, len(o.Result.Outputs[e.Output]))
	for _, r := range o.Result.Outputs[e.Output] {
		if r.Value != nil {
			got = append(got, r.Value)
		}
	}
	return o.compareRows(e, got, opt)
}

func (o *Outcome) compareRows(e *Expectation, got [][]byte, opt Options) error {
	want, err := e.rows()
	var d *Difference
	if err == nil {
		d, err = compare(want, got, e)
	}
	if opt.Update && (err != nil || d != nil) {
		if err := e.update(got); err != nil {
			return fmt.Errorf("cannot update the expected rows of output '%s': %w", e.Output, err)
		}
		o.Updated = append(o.Updated, e.File)
		return nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot read the expected rows of %s: %w; run the test with --update to create the file", e.Output, err)
	}
	if err != nil {
		return fmt.Errorf("cannot read the expected rows of %s: %w", e.Output, err)
	}
	if d != nil {
		if len(o.Differences) == 0 {
			o.Line = cmp.Or(e.line, o.Line)
		}
		o.Differences = append(o.Differences, *d)
	}
	return nil
}

// rows reads the expected rows, each of which must be an object.
func (e *Expectation) rows() ([][]byte, error) {
	read, err := e.read(false)
	for i, text := range read.texts {
		if text[0] != '{' {
			return nil, fmt.Errorf("%s: row %d: %.80q is not a JSON object", e.place(read.lines[i]), i+1, text)
		}
	}
	return read.texts, err
}

// errInline is a text that can't be rewritten.
var errInline = errors.New("cannot update inline expected rows, which are written in the test case itself; move them to a file")
