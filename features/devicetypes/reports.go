package devicetypes

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/intake"
)

// reports gathers what each node has seen of a type.
type reports struct {
	node  *actors.Node
	types *catalog.Catalog
	in    *intake.Intake
}

// request asks another node about one version of a type, or about the clock of a sender.
type request struct {
	Type  string     `json:"deviceType"`
	ETag  string     `json:"etag"`
	Clock device.Ref `json:"deviceClock,omitzero"`
}

func (r reports) answer(body []byte) (answer []byte, ok bool, err error) {
	var q request
	if json.Unmarshal(body, &q) != nil || q.Type == "" {
		return nil, false, nil
	}
	if q.Clock.Device != "" {
		answer, err = json.Marshal(r.in.Clock(q.Clock))
		return answer, true, err
	}
	var report intake.Report
	if e := r.types.Current().Named(q.Type); e != nil && e.ETag == q.ETag {
		report = r.in.Report(e)
	}
	answer, err = json.Marshal(report)
	return answer, true, err
}

func (r reports) collect(ctx context.Context, e *catalog.Entry) (all []intake.Report, missing []string) {
	body, _ := json.Marshal(request{Type: e.Name, ETag: e.ETag}) // strings always encode
	answers, missing := r.node.CollectReports(ctx, body)
	for _, answer := range answers {
		var report intake.Report
		if json.Unmarshal(answer, &report) == nil {
			all = append(all, report)
		}
	}
	all = append(all, r.in.Report(e))
	if r.node.CheckLevel(actors.LevelSnapshots, what) == nil { // older nodes do not know the request
		addTooOld(all, r.node.Registry.TooOld(ctx), e.Updated)
	}
	return all, missing
}

// addTooOld adds the problem that only the partitions see, for the senders that have had it since a time.
func addTooOld(all []intake.Report, counts map[string]latest.TooOld, since time.Time) {
	for i := range all {
		for _, s := range all[i].Senders {
			if old := counts[s.Sender]; old.Last.After(since) {
				p := device.DriverProblem{Kind: driver.TooOld, Count: old.Count, Example: "the latest values are newer; unless the upload was late, check the clock"}
				all[i].Problems = append(all[i].Problems, intake.ProblemRow{DriverProblem: p, Sender: s.Sender, First: old.Last, Last: old.Last})
				delete(counts, s.Sender) // several nodes may name the sender
			}
		}
	}
}

// clock returns the newest of what the nodes know about a sender's clock.
func (r reports) clock(ctx context.Context, ref device.Ref) intake.Clock {
	body, _ := json.Marshal(request{Type: "-", Clock: ref}) // an older node answers with the empty report of that type
	answers, _ := r.node.CollectReports(ctx, body)
	newest := r.in.Clock(ref)
	for _, answer := range answers {
		var c intake.Clock
		if json.Unmarshal(answer, &c) == nil && c.Arrival.After(newest.Arrival) {
			newest = c
		}
	}
	return newest
}
