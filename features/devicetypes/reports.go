package devicetypes

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/intake"
	"github.com/gemello/gemello/internal/nodecall"
)

// reports gathers what each node has seen of a type.
type reports struct {
	node  *actors.Node
	types *catalog.Catalog
	in    *intake.Intake
}

// noType is the type in a request for a clock. No type can have this name, so a node that lacks clockCall
// answers with an empty report.
const noType = "-"

var (
	reportCall = nodecall.Call[request, intake.Report]{Prefix: `{"deviceType":`}
	clockCall  = nodecall.Call[request, intake.Clock]{Prefix: `{"deviceType":"` + noType + `"`}
)

// request asks another node about one version of a type, or about the clock of a sender.
type request struct {
	Type  string     `json:"deviceType"`
	ETag  string     `json:"etag"`
	Clock device.Ref `json:"deviceClock,omitzero"`
}

// calls returns the handlers that answer other nodes.
func (r reports) calls() nodecall.Router {
	return nodecall.Router{
		reportCall.Handle(func(q request) (intake.Report, error) {
			if e := r.types.Current().Named(q.Type); e != nil && e.ETag == q.ETag {
				return r.in.Report(e), nil
			}
			return intake.Report{}, nil
		}),
		clockCall.Handle(func(q request) (intake.Clock, error) { return r.in.Clock(q.Clock), nil }),
	}
}

func (r reports) collect(ctx context.Context, e *catalog.Entry) (all []intake.Report, missing []string) {
	all, missing, _ = reportCall.AskAll(ctx, r.node, request{Type: e.Name, ETag: e.ETag}) // an unreadable answer adds nothing
	all = append(all, r.in.Report(e))
	addTooOld(all, r.node.Registry.TooOld(ctx), e.Updated)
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
	others, _, _ := clockCall.AskAll(ctx, r.node, request{Type: noType, Clock: ref}) // an unreadable answer adds nothing

	newest := r.in.Clock(ref)
	for _, c := range others {
		if c.Arrival.After(newest.Arrival) {
			newest = c
		}
	}
	return newest
}
