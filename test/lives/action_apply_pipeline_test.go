//go:build lives

package lives

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// applyPipeline creates or changes a pipeline. What the step leaves out stays as it last was.
type applyPipeline struct {
	Name   string        `required:"true" oneof:"hourly daily sites used"`
	Window time.Duration `oneof:"30m 1h 3h 1d 3d"`
	Field  string        `oneof:"energy kwh"`
	Factor int
	Repair string `oneof:"off 2d long"` // long is as much as the history allows

	// These count only when the table is created.
	Dated  bool // sites reads $tags instead of $twin
	Priced bool // hourly joins a tariff
}

func (applyPipeline) pick(d *dice) []action {
	a := applyPipeline{Name: d.pipeline()}
	switch n := d.IntN(10); {
	case n < 5:
		a.Factor = 2 + d.IntN(8)
	case n < 8 || d.isFaultless():
		a.Window = d.window(a.Name)
	case n < 9:
		a.Repair = d.repairSetting()
	default:
		a.Field = d.field()
	}

	if !d.isFaultless() && d.chance(2) {
		return []action{a, repair{Name: a.Name, Back: d.repairRange()}}
	}
	return []action{a}
}

func (d *dice) window(pipeline string) time.Duration {
	switch pipeline {
	case model.Hourly:
		return oneOf(d, 30*time.Minute, time.Hour, time.Hour, 3*time.Hour)
	case model.Used:
		return day
	default:
		return oneOf(d, day, day, 3*day)
	}
}

func (d *dice) repairSetting() string {
	if d.isFaultless() {
		return "long"
	}
	return oneOf(d, "off", "2d", "long", "long")
}

func (a applyPipeline) do(l *life) {
	table, hadTable := l.model.Tables[a.Name]
	p := table.Last
	if !hadTable {
		p = l.firstDefinition(a)
	}

	p.Window = cmp.Or(a.Window, p.Window)
	p.Factor = cmp.Or(a.Factor, p.Factor)
	if p.ReadsField() {
		p.Field = cmp.Or(a.Field, p.Field)
	}
	if a.Repair != "" {
		p.Repair = map[string]time.Duration{"2d": 2 * day, "long": l.longestRepair()}[a.Repair]
	}

	_, hasWriter := l.model.Pipelines[p.Writer()]
	lacksSource := p.Writer() != "" && !hasWriter
	splitsRows := (a.Name == model.Hourly) != (p.Window < day) // a row of hourly must fit into one row of daily
	if lacksSource || splitsRows || (hadTable && !l.mayEdit()) {
		return
	}

	// The hub refuses a repair that is longer than the retention of the pipeline's topics.
	for _, name := range []string{p.Name, p.Writer()} {
		if topic, exists := l.model.Tables[name]; exists {
			p.Repair = min(p.Repair, max(topic.Keeps-longestWindow-day, 0))
		}
	}
	if l.isFaultless() && p.ReadsField() {
		p.Field = l.model.Type.Field
	}
	l.applyPipeline(p)
	if l.isFaultless() && hadTable {
		remedy{Name: a.Name, Force: true}.do(l)
	}
}

// longestRepair leaves room in the history for the longest window, or for a day with its HOLD.
func (l *life) longestRepair() time.Duration { return l.Keep - 2*longestWindow }

func (l *life) firstDefinition(a applyPipeline) model.Pipeline {
	p := model.Pipeline{Name: a.Name, Window: day, Factor: 1, Repair: l.longestRepair(), Dated: a.Dated && a.Name == model.Sites}
	if a.Name == model.Hourly {
		p.Window = time.Hour
	}
	if a.Name == model.Hourly && a.Priced {
		p.Tariff = model.Tariff{Change: l.born.Add(4 * day).Truncate(time.Hour).UTC(), Before: 2, After: 3}
	}
	if p.ReadsField() {
		p.Field = cmp.Or(l.model.Type, &model.Type{Field: "energy"}).Field
	}
	return p
}

// applyPipeline also gives a pipeline the setting so_far, if its chain allows that.
func (l *life) applyPipeline(p model.Pipeline) {
	writer, hasWriter := l.model.Pipelines[p.Writer()]
	c := l.applyCommand(p)
	if p.Repair > 0 && (!hasWriter || writer.Repair > 0) {
		c = c.with("--so_far")
	}

	// The hub refuses a writer that would break the setting of its reader.
	if reader, exists := l.model.Pipelines[model.Daily]; exists && p.Name == model.Hourly && p.Repair == 0 {
		l.run(l.applyCommand(reader))
	}

	if _, exists := l.model.Pipelines[p.Name]; exists {
		l.run(c)
	} else {
		l.createPipeline(p.Name, c)
	}
	l.model.Apply(p, time.Now())
}

func (l *life) applyCommand(p model.Pipeline) command {
	c := gemello("pipeline", "apply", p.Name, "--query", queryOf(p))
	if p.Writer() == "" {
		c = c.with("--delay", model.Delay.String())
	}
	if p.Name == model.Sites {
		c = c.with("--shuffle_partitions", "2")
	}
	if p.Tariff != (model.Tariff{}) {
		c = c.with("--references", "tariffs="+l.writeTariff(p.Tariff))
	}
	if p.Repair > 0 {
		c = c.with("--repair", fmt.Sprint(int(p.Repair/day), "d"))
	}
	return c
}

// createPipeline waits for the state running, as the manual asks.
func (l *life) createPipeline(name string, apply command) {
	l.endTrouble()
	l.confirmReadings()
	l.run(apply)

	l.insist(func() error {
		if slices.ContainsFunc(l.listPipelines(), func(s pipelineStatus) bool { return s.Name == name && s.State == "starting" }) {
			return fmt.Errorf("the pipeline %s does not start", name)
		}
		return nil
	})
}

type pipelineStatus struct {
	Name, State string
	SoFar       bool
	Remarks     []string
	Problems    []struct{ Code, Message string }
	Doubts      []doubtfulWindows
}

type doubtfulWindows struct{ Table, RowState, Pipeline, Remedy string }

func (l *life) listPipelines() (list []pipelineStatus) {
	l.ask(gemello("pipeline", "list"), &list)
	return list
}

// pipelineNames returns the pipelines that exist, with each writer before its reader.
func (l *life) pipelineNames() []string {
	return slices.DeleteFunc([]string{model.Hourly, model.Daily, model.Sites, model.Used}, func(name string) bool {
		_, exists := l.model.Pipelines[name]
		return !exists
	})
}

// groupColumn returns the column that has a row's group.
func groupColumn(table string) string {
	if table == model.Sites {
		return "site"
	}
	return "deviceId"
}

func queryOf(p model.Pipeline) string {
	const bounds = "System.WindowStart() AS began, System.Timestamp() AS ended"
	query := map[string]string{
		model.Hourly: `SELECT deviceId, {bounds}, COUNT(*) AS n, SUM({field}{factor}) AS v INTO hourly
			FROM devices TIMESTAMP BY $time GROUP BY deviceId, {window}`,
		model.Daily: `SELECT deviceId, {bounds}, SUM(n) AS n, SUM(v{factor}) AS v INTO daily
			FROM hourly TIMESTAMP BY ended GROUP BY deviceId, {window}`,
		model.Sites: `SELECT $twin.tags.site AS site, {bounds}, COUNT(*) AS n, SUM({field}{factor}) AS v INTO sites
			FROM devices TIMESTAMP BY $time GROUP BY $twin.tags.site, {window}`,
		model.Used: `SELECT deviceId, {bounds}, COUNT(*) AS n, INCREASE(total){factor} AS v INTO used
			FROM devices TIMESTAMP BY $time DEDUPLICATE BY deviceId, id WITHIN {within}
			GROUP BY deviceId, {window} HOLD {hold} HAVING COUNT(*) > 0`,
	}[p.Name]

	if p.Dated {
		query = strings.ReplaceAll(query, "$twin.tags", "$tags")
	}
	if p.Tariff != (model.Tariff{}) {
		query = `SELECT d.deviceId, {bounds}, COUNT(*) AS n, SUM(d.{field} * t.price{factor}) AS v INTO hourly
			FROM devices d TIMESTAMP BY $time JOIN tariffs t ON d.deviceId = t.meter
			AND d.$time > CAST(t.validFrom AS datetime) AND d.$time <= CAST(t.validTo AS datetime) GROUP BY d.deviceId, {window}`
	}

	factor := ""
	if p.Factor != 1 {
		factor = fmt.Sprint(" * ", p.Factor)
	}
	return strings.NewReplacer(
		"{bounds}", bounds, "{field}", p.Field, "{factor}", factor, "{window}", "TumblingWindow"+lengthOf(p.Window),
		"{within}", "Duration"+lengthOf(model.RepeatWithin), "{hold}", "Duration"+lengthOf(model.Hold), "\n\t\t\t", " ",
	).Replace(query)
}

func lengthOf(d time.Duration) string {
	if d%day == 0 {
		return fmt.Sprintf("(day, %d)", d/day)
	}
	return fmt.Sprintf("(minute, %d)", d/time.Minute)
}
