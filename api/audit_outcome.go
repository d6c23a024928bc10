package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/device"
)

// Verdicts knows what came of the requests in the device log.
type Verdicts interface {
	// Verdicts returns the verdicts by offset. The requests are in the order of their offsets.
	Verdicts(ctx context.Context, partition int32, requests []device.LoggedRequest) map[int64]device.Verdict
}

// requestOutcome is what came of a record of the device log.
type requestOutcome struct {
	Outcome string `json:"outcome"`
	Refused string `json:"refused,omitempty"` // the reason

	request device.LoggedRequest
}

// openOutcomes collects, by partition, the outcomes that have to be looked up.
type openOutcomes map[int32][]*requestOutcome

// add returns the outcome of a record, which is final after resolve. A record that asks for no reply,
// such as that of a connection or a setting, is written only after the hub has accepted the request.
func (open openOutcomes) add(r *TopicRecord) *requestOutcome {
	if recordHeader(r, device.HeaderFailed) != "" {
		return &requestOutcome{Outcome: "unknown"} // the log may have stored the change without confirming it
	}
	if string(r.Key) == "/"+access.AuditedFailures {
		return &requestOutcome{Outcome: "refused", Refused: "the sign-in has failed"}
	}
	if recordHeader(r, device.HeaderRequest) == "" {
		return &requestOutcome{Outcome: "accepted"}
	}
	o := &requestOutcome{Outcome: "unknown", request: device.LoggedRequest{Offset: r.Offset, RefusalList: recordHeader(r, device.HeaderRefusalList)}}
	open[r.Partition] = append(open[r.Partition], o)
	return o
}

// resolve looks the outcomes up. from may be nil.
func (open openOutcomes) resolve(ctx context.Context, from Verdicts) {
	if from == nil {
		return
	}
	for p, outcomes := range open {
		requests := make([]device.LoggedRequest, len(outcomes))
		for i, o := range outcomes {
			requests[i] = o.request
		}
		slices.SortFunc(requests, func(a, b device.LoggedRequest) int { return cmp.Compare(a.Offset, b.Offset) })
		verdicts := from.Verdicts(ctx, p, requests)
		for _, o := range outcomes {
			if v := verdicts[o.request.Offset]; v.Refused != "" {
				o.Outcome, o.Refused = "refused", v.Refused
			} else if v.Known {
				o.Outcome = "accepted"
			}
		}
	}
}

// recordHeader returns the value of a header, or "" if the record lacks the header.
func recordHeader(r *TopicRecord, key string) string {
	for _, h := range r.Headers {
		if h.Key == key {
			return string(h.Value)
		}
	}
	return ""
}
