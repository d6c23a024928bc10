package cases

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/replay"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/udf"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// Folder is what the cases in a hub's folder can use.
type Folder struct {
	Dir       string
	FS        fs.FS // of Dir; it must not follow links that lead outside
	Types     *catalog.Set
	Pipelines []*pipeline.Definition
	Rules     []replay.Options
	Routing   devices.Routing // only its enrichments count
}

// folderRun is one run of a case that has neither a query nor a rule. It runs only the pipelines and rules
// on which the expected rows depend.
type folderRun struct {
	*Outcome
	ctx     context.Context
	engine  *udf.Engine
	twins   twinVersions
	topics  map[string][]trial.Record // alarm-events/NAME has the events of one rule
	writers map[string][]*step        // by topic
	read    []string                  // the topics that can be inputs
}

// step is a pipeline or a rule.
type step struct {
	title      string
	run        func() error
	begun, ran bool
}

func (c *Case) testsFolder() bool {
	return c.folder != nil && c.Rule == nil && c.QueryFile+c.Definition.Query == ""
}

// runFolder runs a case through its folder, and returns what the topics are compared with.
func (o *Outcome) runFolder(ctx context.Context, lenient bool) ([]Expectation, error) {
	c := o.Case
	switch {
	case c.Definition != plainDefinition() || c.Partitions != 0 || cmp.Or(c.State, c.ExpectState) != nil:
		return nil, errors.New("a test case without a query uses the settings of the folder's pipelines; remove its settings, partitions and state, or add the key 'query'")
	case len(c.Expect) == 0 || c.Expect[0].Output == "" || len(c.Inputs) == 0:
		return nil, errors.New("the test case needs messages under inputs, and expected rows by topic, such as expect: {alarm-events: []}")
	}
	o.Result = &trial.Result{Outputs: map[string][]trial.Row{}}
	r := &folderRun{Outcome: o, ctx: ctx, engine: udf.NewEngine(), topics: map[string][]trial.Record{}}
	defer r.engine.Close()
	r.plan()
	if err := cmp.Or(c.loadReferences(), r.loadInputs(lenient)); err != nil {
		return nil, err
	}
	for i := range c.Expect {
		e := &c.Expect[i]
		rows, err := r.rowsFor(e)
		if err != nil {
			o.Line = e.line
			return nil, err
		}
		o.Result.Outputs[e.Output] = rows
	}
	return c.Expect, nil
}

func (r *folderRun) plan() {
	r.writers, r.read = map[string][]*step{}, []string{sql.DevicesSource}
	add := func(title string, run func() error, outputs ...string) {
		s := &step{title: title, run: run}
		for _, topic := range outputs {
			r.writers[topic] = append(r.writers[topic], s)
		}
	}
	for _, d := range r.Case.folder.Pipelines {
		sources, outputs, _ := trial.Ends(d, 1) // the folder has compiled the pipeline
		r.read = append(r.read, sourceNames(sources)...)
		add("pipeline "+d.Name, func() error { return r.runPipeline(*d, sources) }, outputs...)
	}
	for _, o := range r.Case.folder.Rules {
		outputs := []string{alarm.DefaultEventsTopic, alarm.DefaultEventsTopic + "/" + o.Rule.Name}
		r.read = append(r.read, conditions.Source(o.Rule))
		add("alarm rule "+o.Rule.Name, func() error { return r.runAlarm(o, outputs) }, outputs...)
	}
}

// recordsOf runs the writers of a topic, and returns the topic's records in the order of their arrival.
func (r *folderRun) recordsOf(topic string) ([]trial.Record, error) {
	if _, given := r.origins[topic]; !given && r.writers[topic] == nil {
		return nil, fmt.Errorf("no pipeline of the folder writes %s, and a test runs no routes or sinks; list the records of %[1]s under inputs, or [] for none", topic)
	}
	for _, s := range r.writers[topic] {
		if s.ran {
			continue
		} else if s.begun {
			return nil, fmt.Errorf("the %s depends on its own rows; test it alone, with the key 'query' or 'rule'", s.title)
		}
		s.begun = true
		if err := s.run(); err != nil {
			return nil, fmt.Errorf("%s: %s", s.title, err.Error()) // wrapped, it would read as an error of the case's query
		}
		s.ran = true
	}
	records := slices.DeleteFunc(slices.Clone(r.topics[topic]), func(x trial.Record) bool { return x.Arrival > cmp.Or(r.Case.Until, windows.MaxTick) })
	slices.SortStableFunc(records, func(a, b trial.Record) int { return cmp.Compare(a.Arrival, b.Arrival) })
	return records, nil
}

func (r *folderRun) write(topic string, record trial.Record) {
	record.Offset = int64(len(r.topics[topic]))
	r.topics[topic] = append(r.topics[topic], record)
}

func (r *folderRun) remark(about string, remarks ...string) {
	for _, text := range remarks {
		r.Result.Remarks = append(r.Result.Remarks, about+": "+text)
	}
}

func (r *folderRun) runPipeline(d pipeline.Definition, sources []trial.Source) (err error) {
	c, references := r.Case, d.References.List()
	for i := range references {
		if own, ok := c.Definition.References.Find(references[i].Name); ok {
			references[i] = own
		}
	}
	d.References = pipeline.ReferencesOf(references...)
	inputs := map[string][]trial.Record{}
	for _, s := range sources {
		inputs[s.Name], err = r.recordsOf(s.Name)
		if err != nil {
			return err
		}
	}
	result, err := trial.RunContext(r.ctx, trial.Options{
		Definition: d, Inputs: inputs, Live: true, Until: c.Until, Chains: streams.ChainsAmong(c.folder.Pipelines, &d),
		Twin: r.twins.of, Functions: r.engine, Schemas: c.findSchema, Enrichments: c.folder.Routing.BuiltinEnrichments(config.Default().Hub),
	})
	if err != nil {
		return err
	}
	for _, list := range [][]trial.Refusal{result.Refused, result.Late} {
		for i, f := range list {
			if f.Record < len(inputs[f.Source]) {
				list[i].Record = int(inputs[f.Source][f.Record].Offset) // its place before the records were sorted
			}
		}
	}
	r.Result.Refused, r.Result.Late = append(r.Result.Refused, result.Refused...), append(r.Result.Late, result.Late...)
	r.remark("pipeline "+d.Name, result.Remarks...)
	for topic, rows := range result.Outputs {
		for _, row := range rows {
			r.write(topic, trial.Record{Arrival: row.Written, Key: row.Key, Payload: row.Value, Headers: []partition.Header{{Key: rowid.Header, Value: row.Label}}})
		}
	}
	return nil
}

func (r *folderRun) runAlarm(o replay.Options, outputs []string) error {
	rule, err := r.newRuleRun(o)
	if err != nil {
		return err
	}
	records, err := r.recordsOf(rule.source)
	if err != nil {
		return err
	}
	rule.setTwins(r.twins)
	events, err := rule.run(r.ctx, records)
	r.remark("alarm rule "+o.Rule.Name, rule.replay.Remarks()...)
	for _, topic := range outputs {
		for _, e := range events {
			r.write(topic, e)
		}
	}
	return err
}

// rowsFor returns the rows of a topic. Readings and alarm events have only the columns that the expected rows name.
func (r *folderRun) rowsFor(e *Expectation) (rows []trial.Row, err error) {
	topic := e.Output
	if topic == sql.DevicesSource {
		d := readingsPipeline(e)
		topic, r.writers[d.Name] = d.Name, []*step{}
		err = r.runPipeline(d, []trial.Source{{Name: sql.DevicesSource}})
	} else if known := slices.Sorted(maps.Keys(r.writers)); r.writers[topic] == nil {
		err = fmt.Errorf("expect: no pipeline or alarm rule of the folder writes %s%s", topic, spelling.DidYouMean(topic, known))
	}
	if err != nil {
		return nil, err
	}
	records, err := r.recordsOf(topic)
	if kind, _, _ := strings.Cut(topic, "/"); kind == alarm.DefaultEventsTopic && len(r.Case.folder.Rules) > 0 {
		var rule string
		if json.Unmarshal(e.columns()["rule"], &rule) == nil && r.writers[kind+"/"+rule] == nil {
			err = fmt.Errorf("expect: the folder has no alarm rule %s", rule)
		}
		return eventRows(records, e), err
	}
	for _, record := range records {
		rows = append(rows, trial.Row{Value: record.Payload})
	}
	return rows, err
}
