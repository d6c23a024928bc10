package history

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/history"
)

// request asks another node for its report. A node of a release without the history rejects the
// request, and so counts as a node that does not respond.
type request struct {
	History bool          `json:"history"`
	Flush   *flushRequest `json:"flush,omitempty"`
}

type flushRequest struct {
	ID    string `json:"id"`
	Merge bool   `json:"merge"`
	// Staged, if it is set, asks for the rows of an import to be added, instead of those of the log.
	Staged *manifest.File `json:"staged,omitempty"`
	Import history.Import `json:"import,omitzero"`
	// Undo, if it is set, is the ID of an import whose rows are to be removed.
	Undo string `json:"undo,omitempty"`
}

// report has what only one node knows about the history.
type report struct {
	Node       string              `json:"node"`
	Recording  bool                `json:"recording"`
	Problems   []statusapi.Problem `json:"problems"`
	Flushed    bool                `json:"flushed,omitempty"`
	FlushError string              `json:"flushError,omitempty"`
	Added      int64               `json:"added,omitempty"`  // the added or removed rows of an import
	NoRoom     bool                `json:"noRoom,omitempty"` // FlushError is that of recorder.ErrNoRoom
}

// reporter returns the hook that answers other nodes. k is nil on a node without a history.
func reporter(node string, k *keeper) func(next actors.Reporter) actors.Reporter {
	return func(next actors.Reporter) actors.Reporter {
		return func(body []byte) ([]byte, error) {
			var r request
			switch {
			case string(body) == markerRequest && (k == nil || k.sharing == nil):
				return sharing.ReportWithoutDirectory(node)
			case string(body) == markerRequest:
				return k.sharing.Report()
			case json.Unmarshal(body, &r) != nil || !r.History:
				return next(body)
			case k == nil:
				return json.Marshal(report{Node: node})
			}
			return json.Marshal(k.answer(r.Flush))
		}
	}
}

func (k *keeper) answer(flush *flushRequest) report {
	r := k.report()
	if flush != nil && r.Recording {
		var err error
		r.Flushed, r.Added, err = k.flushes.await(flush.ID, func(ctx context.Context) (int64, error) { return k.flushHere(ctx, flush) })
		if err != nil {
			r.FlushError, r.NoRoom = err.Error(), errors.Is(err, recorder.ErrNoRoom)
		}
	}
	return r
}

// collect returns the reports of the other nodes that answer in time.
func (k *keeper) collect(ctx context.Context, flush *flushRequest) (reports []report) {
	body, _ := json.Marshal(request{History: true, Flush: flush}) // strings, numbers and booleans always encode
	answers, _ := k.p.Actors.CollectReports(ctx, body)
	for _, answer := range answers {
		var r report
		if json.Unmarshal(answer, &r) == nil {
			reports = append(reports, r)
		}
	}
	return reports
}
