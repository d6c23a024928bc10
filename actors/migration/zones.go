package migration

import (
	"cmp"
	"context"
	"regexp"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/timezone"
)

const (
	// firstZones is the version of the time zone rules in the releases up to 0.7.
	firstZones = "2025c"
	// newestZones is the version that the last step of changeZones leads to. Newer rules need another step.
	newestZones = "2026f"
)

// changeZones returns the step from earlier time zone rules to the present ones. The cores move the edges of their open
// windows after the last step. The step makes the rows outdated that have a moved edge, or a local time that is another one now.
func changeZones(version string) func(context.Context, *Hub) (change, error) {
	return func(ctx context.Context, h *Hub) (change, error) {
		all, err := h.storedPipelines()
		if err != nil {
			return nil, err
		}

		var changes []change
		committed := h.checkpoints()
		for _, p := range all {
			if !slices.ContainsFunc(p.runs, func(r *storedRun) bool { return r.usesChangedZone(version) }) {
				continue
			}
			if err := committed.findEntries(ctx, p); err != nil {
				return nil, err
			}

			if changed := h.changeZonesOf(p, version); changed != nil {
				changes = append(changes, changed)
			}
		}
		return joined(append(changes, h.changeZonesOfTypes(version))), nil
	}
}

// changeZonesOf prepares the change of one pipeline, or returns nil if none of its input lies after a change of the rules.
func (h *Hub) changeZonesOf(p *storedPipeline, version string) change {
	since := windows.Never
	var outdated []*storedRun

	for _, r := range p.runs {
		reached := r.progress().newest
		if !r.hasEntries() { // the rows are from before a restore
			reached = windows.TickOf(h.Now())
		}

		if first := min(r.firstMovedEdge(version, reached), r.firstChangedTime(version)); first <= reached {
			since, outdated = min(since, first), append(outdated, r)
		}
	}
	if len(outdated) == 0 {
		return nil
	}

	h.Logger.Info("the rows of a pipeline are outdated, because the rules of its time zone have changed", "pipeline", p.name, "since", since)
	doubts := h.outdate(p, outdated, reasons.ZoneChanged, since-1, "an upgrade has brought new rules for the query's time zone")

	// A cluster that has rolled runs its cores meanwhile, so the course may have moved on.
	return func(values map[string][]byte) ([]settings.Entry, error) {
		course, err := settings.ParseCourse(p.name, values[settings.PipelineCourse+p.name])
		if err != nil || values[settings.Pipeline+p.name] == nil {
			return nil, err
		}
		return doubts.entries(values, course)
	}
}

// usesChangedZone reports whether the rows of a script can depend on zone rules that have changed since a version.
func (s *script) usesChangedZone(version string) bool {
	return len(s.changedWindows(version)) > 0 || s.firstChangedTime(version) != windows.Never
}

// changedWindow is a window whose zone has other rules from a time on.
type changedWindow struct {
	present, former windows.Window
	since           windows.Tick
}

func (s *script) changedWindows(version string) (list []changedWindow) {
	for _, root := range s.queries {
		for _, q := range root.Nodes() {
			if q.Window == nil {
				continue
			}

			zone, hasZone := q.Window.Zone.(timezone.Zone)
			if !hasZone {
				continue
			}
			if former, since, changed := changeOf(zone, version); changed {
				w := changedWindow{*q.Window, *q.Window, since}
				w.former.Zone = former
				list = append(list, w)
			}
		}
	}
	return list
}

// firstData is a time before all rows. IANA also corrects the distant past, which would make every later row outdated.
var firstData = windows.TickOfMillis(946_684_800_000) // the year 2000

// changeOf is timezone.Zone.Under for the times from firstData on.
func changeOf(zone timezone.Zone, version string) (former timezone.Zone, since windows.Tick, changed bool) {
	if former, _, changed = zone.Under(version); !changed {
		return former, 0, false
	}

	since, changed = zone.FirstDifference(former, firstData)
	return former, since, changed
}

const (
	// edgeProbe is the distance between the times at which edges are compared. Rules differ for at least a day.
	edgeProbe = 6 * windows.Hour
	// longestProbing bounds that search, because a wrong clock can have put a watermark thousands of years ahead.
	longestProbing = 30 * 366 * windows.Day
)

// firstMovedEdge returns the first time up to reached that other zone rules have put into another window, or Never. Hourly
// windows keep their edges if the clocks differ by whole hours.
func (s *script) firstMovedEdge(version string, reached windows.Tick) windows.Tick {
	first := windows.Never
	for _, w := range s.changedWindows(version) {
		for at := w.since; at <= min(reached, w.since+longestProbing); at += edgeProbe {
			_, present := w.present.Slice(at)
			_, former := w.former.Slice(at)
			if present != former {
				first = min(first, present, former)
				break
			}
		}
	}
	return first
}

// zoneInCode matches what may be the name of a zone in JavaScript.
var zoneInCode = regexp.MustCompile(`\w+(/[\w+-]+)+`)

// firstChangedTime returns the first time that an expression or a function may have converted by other rules, or Never.
func (s *script) firstChangedTime(version string) windows.Tick {
	var names []string
	for _, x := range s.exprs {
		if call, isCall := x.(*syntax.Call); isCall {
			for _, argument := range call.Args {
				name, _ := textOf(argument)
				names = append(names, name)
			}
		}
	}
	for _, code := range s.code() {
		if sql.UsesIntl(code) {
			names = append(names, zoneInCode.FindAllString(code, -1)...)
		}
	}

	first := windows.Never
	for _, name := range names {
		first = min(first, firstChangeOf(name, version))
	}

	// A zone that comes from the data can be any zone.
	isComputed := func(x syntax.Expr) bool {
		_, isText := textOf(x)
		return !isText
	}
	if slices.ContainsFunc(s.callsOf(syntax.AtTimeZone), func(c *syntax.Call) bool { return slices.ContainsFunc(c.Args[1:], isComputed) }) {
		if since, changed := timezone.FirstChange(version); changed {
			first = min(first, since)
		}
	}
	return first
}

// LastRelease describes the release from which a cluster can roll.
func LastRelease() *pipelines.EarlierRelease { return ReleaseWith(firstZones) }

// ReleaseWith describes the release whose checkpoints name a version of the zone rules, or returns nil for this release.
func ReleaseWith(zones string) *pipelines.EarlierRelease {
	if zones == timezone.Version() {
		return nil
	}

	version := cmp.Or(zones, firstZones)
	return &pipelines.EarlierRelease{Zones: version, MayDiffer: func(d *pipelines.Definition, queries []*sql.Query) bool {
		return d.Former.Migrated || parseScript(*d, queries).usesChangedZone(version)
	}}
}
