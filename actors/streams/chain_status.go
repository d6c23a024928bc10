package streams

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// ChainWarnings returns the warnings about the sources of a definition that other pipelines write.
func (rn *Runner) ChainWarnings(d *pipelines.Definition, queries []*sql.Query) []pipeline.Warning {
	s := Status{Definition: *d}
	rn.warnOfChains(&s, queries)
	return s.Warnings
}

// warnOfChains adds the [Runner.ChainWarnings] to a status.
func (rn *Runner) warnOfChains(s *Status, queries []*sql.Query) {
	d := &s.Definition
	c := rn.chains.Load()
	for _, l := range c.linksOf(d, queries) {
		s.warnOf(rn.linkWarning(d, l))
		if d.Repair > 0 {
			s.warnOf(skipsCorrections, c.lostCorrections(l.leaf, map[*output]bool{}))
		}
	}

	for _, leaf := range sql.Leaves(queries) {
		if leaf.TimeColumn == "" || leaf.FromDevices || len(c.writersOf(leaf)) > 0 {
			continue
		}
		if writer := cmp.Or(c.former[leaf.Source], rn.Settings.Course(d.Name).DeletedWriters[leaf.Source]); writer != "" {
			text := clockDecides(writer, leaf.Source, "that writer was deleted or has another output; apply the writer again, or delete this pipeline")
			s.warnOf(ownClock, text)
		}
	}
}

// linkWarning returns what the reader of a link must know about its writer, or "", and the kind of problem.
func (rn *Runner) linkWarning(reader *pipelines.Definition, l link) (warning.Problem, string) {
	w := &l.writer.def
	revises := w.OnLate == "accept" || w.OnOutOfOrder == "accept"
	switch {
	case l.obstacle != "":
		return ownClock, clockDecides(w.Name, l.leaf.Source, l.obstacle)
	case w.Repair > 0 && reader.Repair == 0:
		return skipsCorrections, fmt.Sprintf("the pipeline %q, which writes topic %s, repairs its rows, and a reader without the setting repair skips those corrections; %s",
			w.Name, l.leaf.Source, l.remedyForCorrections())
	case revises && reader.Repair == 0 && !reader.Messages: // a message has no label
		return skipsCorrections, fmt.Sprintf("the pipeline %q, which writes topic %s, uses GRACE or accept, so it can write the row of a window again, "+
			"and a reader without the setting repair counts only the first version; %s", w.Name, l.leaf.Source, l.remedyForCorrections())
	case revises && reader.Repair == 0:
		return countsRevisions, fmt.Sprintf("the pipeline %q, which writes topic %s, uses GRACE or accept, so it can write the row of a window again, "+
			"and a reader counts each revision as another row; remove GRACE and accept from the writer, and raise its setting delay instead", w.Name, l.leaf.Source)
	}
	return warning.Problem{}, ""
}

// lostCorrections returns a warning if a pipeline further up the chain keeps repaired rows from a leaf, or "".
func (c *chains) lostCorrections(leaf *sql.Query, seen map[*output]bool) string {
	repairs := func(o *output) bool {
		runs := c.outputs[o.def.Name]
		return runs[len(runs)-1].def.Repair > 0
	}
	for _, w := range c.writersOf(leaf) {
		if seen[w] || repairs(w) {
			continue
		}
		seen[w] = true
		for _, input := range w.query.Leaves() {
			if slices.ContainsFunc(c.writersOf(input), repairs) {
				return fmt.Sprintf("the repaired rows of topic %s never reach this pipeline, because the pipeline %q in between skips them; for the reader %q: %s",
					input.Source, w.def.Name, w.def.Name, link{reader: w.query}.remedyForCorrections())
			}
			if text := c.lostCorrections(input, seen); text != "" {
				return text
			}
		}
	}
	return ""
}

// remedyForCorrections says how the reader of a link can get its writer's corrections.
func (l link) remedyForCorrections() string {
	_, obstacle := sql.RepairPlanOf(l.reader.Parts())
	joins := len(sql.JoinedReferences(l.reader.Parts())) > 0

	switch {
	case obstacle == nil:
		return "add that setting to the reader"

	case joins && !l.reader.KeepsState():
		return "a repair needs a window and reference data from a file, so group this reader's rows by the writer's window, and add that setting"

	case joins:
		// gemello sql has no reference data, so it cannot take the reader's place.
		return "this reader cannot be repaired, because " + obstacle.Error()

	case !l.reader.KeepsState():
		return "move this reader's conditions and columns into the writer, or into the next pipeline of the chain"
	}
	return "this reader's query cannot be repaired, so read the corrected rows with gemello sql or a dashboard"
}

// emptyWriterWarnings names the writers that hold up a reader because their sources have had no record.
// Such a writer has no clock, since the first record of a producer may have any timestamp.
func (rn *Runner) emptyWriterWarnings(ctx context.Context, s *Status, queries []*sql.Query) (list []pipeline.Warning) {
	started := func(p Partition) bool { return p.Position > p.Start && !p.Merges }
	if !slices.ContainsFunc(s.Partitions, started) {
		return nil
	}
	for _, l := range rn.chains.Load().followedBy(&s.Definition, queries) {
		stands := func(p Partition) bool { return p.Source == l.leaf.Source && p.Figures.Watermark == windows.Unset }
		if !l.reader.KeepsState() || !slices.ContainsFunc(s.Partitions, stands) || !slices.ContainsFunc(l.writer.query.Leaves(), rn.hasProducerTime) {
			continue
		}
		if newest, err := rn.newestInput(ctx, l.writer); err == nil && newest == windows.Unset {
			list = WithWarning(list, fmt.Sprintf("no window can close, because the pipeline %q, which writes topic %s, has not had a record yet; "+
				"send a record to its source, or remove that topic from the query", l.writer.def.Name, l.leaf.Source))
		}
	}
	return list
}

// hasProducerTime reports whether producers set the timestamps in the source of a leaf.
func (rn *Runner) hasProducerTime(leaf *sql.Query) bool {
	s := rn.inputOf(leaf)
	return s != nil && !leaf.FromDevices && !s.logTime
}

// ReaderWarnings returns the warnings that other pipelines have about the output topics of a writer.
// Whoever applies the writer would not see them otherwise.
func (rn *Runner) ReaderWarnings(writer *pipelines.Definition, others []pipelines.Definition) (list []pipeline.Warning) {
	written, _ := rn.catalog.Compile(writer) // a definition that does not compile has no topics
	for i := range others {
		d := &others[i]
		t, _ := rn.catalog.Compile(d)
		if !slices.ContainsFunc(t.Topics, func(q catalog.QueryTopics) bool { return written.Writes(q.Source) }) {
			continue
		}
		for _, l := range rn.chains.Load().linksOf(d, t.Plan) {
			if _, text := rn.linkWarning(d, l); text != "" && written.Writes(l.leaf.Source) {
				list = WithWarning(list, pipeline.ForReader(d.Name)+text)
			}
		}
	}
	return list
}

// foreignWarning returns the warning about another producer on a topic that a pipeline would follow, or "".
func (rn *Runner) foreignWarning(d *pipelines.Definition, queries []*sql.Query, topic string) string {
	for _, l := range rn.chains.Load().followedBy(d, queries) {
		if l.leaf.Source == topic {
			return clockDecides(l.writer.def.Name, topic, "the topic also has other writers, such as a Kafka client; give the client its own topic")
		}
	}
	return ""
}

func clockDecides(writer, topic, cause string) string {
	return fmt.Sprintf("rows of topic %s may be late or counted in the wrong window, because the clock decides instead of the progress of the pipeline %q: %s", topic, writer, cause)
}

// WithWarning returns the warnings with a text, unless the text is empty or among them.
func WithWarning(list []pipeline.Warning, text string) []pipeline.Warning {
	if w := (pipeline.Warning{Kind: pipeline.SourceWarning, Message: text}); text != "" && !slices.Contains(list, w) {
		return append(list, w)
	}
	return list
}

// NoteDeletedWriter returns the settings by which the readers of a pipeline remember its deletion.
// values are the settings of a transaction.
func (rn *Runner) NoteDeletedWriter(writer string, values map[string][]byte) (entries []settings.Entry, err error) {
	byReader := map[string]map[string]string{}
	for _, o := range rn.chains.Load().readers {
		for _, f := range o.feeds {
			if name := o.def.Name; f.writers[0].Name == writer && name != writer && values[settings.Pipeline+name] != nil {
				if byReader[name] == nil {
					byReader[name] = map[string]string{}
				}
				byReader[name][f.topic] = writer
			}
		}
	}
	for name, topics := range byReader {
		course, err := settings.ParseCourse(name, values[settings.PipelineCourse+name])
		if err != nil {
			return nil, err
		}
		if course.DeletedWriters == nil {
			course.DeletedWriters = map[string]string{}
		}
		maps.Copy(course.DeletedWriters, topics)
		e, err := course.Entry(name)
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// ExplainChains adds to the explanation of an open window which writers a query waits for.
func (rn *Runner) ExplainChains(ctx context.Context, w *pipelines.Why, s *Status, root *sql.Query) {
	if w.Closed {
		return
	}

	explained := map[string]bool{} // by topic
	for _, l := range rn.chains.Load().followedBy(&s.Definition, root.Parts()) {
		clockDecides := slices.Contains(s.foreign, l.leaf.Source)
		if clockDecides || explained[l.leaf.Source] {
			continue
		}
		explained[l.leaf.Source] = true

		name, writer := l.writer.def.Name, rn.PipelineStatus(ctx, l.writer.def, Reports{})
		if writer.Cause != "" {
			writer.State += " (" + writer.Cause + ")"
		}
		w.Text += fmt.Sprintf("The pipeline waits for the pipeline %q, which writes topic %s and is %s. Run \"%s\" to see what that writer waits for.\n",
			name, l.leaf.Source, writer.State, shellword.Gemello("pipeline", "why").Operands(name))
	}
}

// ChainsOfTrial returns the inputs of a dry run that follow a writer. It must be called before their
// records are read. No reader may be running, so the writer's idle clocks count instead of its checkpoints.
func (rn *Runner) ChainsOfTrial(ctx context.Context, d *pipelines.Definition, queries []*sql.Query) (list []trial.Chain) {
	seen := Reports{}
	for _, l := range rn.chains.Load().followedBy(d, queries) {
		writer, until := rn.PipelineStatus(ctx, l.writer.def, seen), windows.MaxTick
		for i := range writer.Partitions {
			p := &writer.Partitions[i]
			idle := writer.State == "running" && p.Lag == 0 && p.Figures.OpenWindows == 0
			hasReadSource := !p.Merges && p.Figures.In > 0
			if !idle || hasReadSource {
				until = min(until, p.Figures.Watermark)
			}
		}
		list = append(list, trial.Chain{Source: l.leaf.Source, Column: l.leaf.TimeColumn, Until: until})
	}
	return list
}

// FollowsWriter reports whether any of the queries can follow the pipeline that writes its source.
func (rn *Runner) FollowsWriter(d *pipelines.Definition, queries []*sql.Query) bool {
	return len(rn.chains.Load().followedBy(d, queries)) > 0
}

// WriterOf reports whether a pipeline writes the source of a leaf, and whether such a pipeline writes
// windows again that an earlier run has written.
func (rn *Runner) WriterOf(leaf *sql.Query) (exists, rewrites bool) {
	writers := rn.chains.Load().writersOf(leaf)
	return len(writers) > 0, slices.ContainsFunc(writers, rn.rewrites)
}

// rewrites reports whether an output writes windows that an earlier run of its pipeline has written.
func (rn *Runner) rewrites(o *output) bool {
	stamps := settings.ParseStamps(rn.Settings.Get(settings.PipelineStamps + o.def.Name))
	run := stamps.Of(o.run.Number)
	return o.index < len(run) && !run[o.index].Rewrites.IsEmpty()
}
