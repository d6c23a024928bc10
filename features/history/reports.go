package history

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/history"
)

// reportCall asks another node for its report, and can make the node flush first.
var reportCall = nodecall.Call[request, report]{Prefix: `{"history":true`}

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
	// Patience and Continues are those of [recorder.Origin].
	Patience  time.Duration `json:"patience,omitempty"`
	Continues bool          `json:"continues,omitempty"`
	// Undo, if it is set, is the ID of an import whose rows are to be removed, or with Overdue, only if it is overdue.
	Undo    string `json:"undo,omitempty"`
	Overdue bool   `json:"overdue,omitempty"`
	// Abandon drops the change with the ID, unless its rows have been committed.
	Abandon bool `json:"abandon,omitempty"`
	// GiveUp, if it is set, is to be taken out of the history.
	GiveUp *lostFile `json:"giveUp,omitempty"`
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

// calls returns the handlers that answer other nodes. k is nil on a node without a history.
func calls(node string, k *keeper) nodecall.Router {
	return nodecall.Router{
		markerCall.Handle(func(markerRequest) (sharing.Report, error) {
			if k == nil || k.sharing == nil {
				return sharing.Report{Node: node}, nil
			}
			return k.sharing.Report()
		}),
		reportCall.Handle(func(r request) (report, error) {
			if k == nil {
				return report{Node: node}, nil
			}
			return k.answer(r.Flush), nil
		}),
	}
}

func (k *keeper) answer(flush *flushRequest) report {
	r := k.report()
	if flush != nil && r.Recording {
		job := flush.ID
		if flush.Abandon { // the job that has failed has the same ID
			job += "/abandon"
		}

		var err error
		r.Flushed, r.Added, err = k.flushes.await(job, func(ctx context.Context) (int64, error) { return k.flushHere(ctx, flush) })
		if err != nil {
			r.FlushError, r.NoRoom = err.Error(), errors.Is(err, recorder.ErrNoRoom)
		}
	}
	return r
}

// collect returns the reports of the other nodes that answer in time.
func (k *keeper) collect(ctx context.Context, flush *flushRequest) []report {
	reports, _, _ := reportCall.AskAll(ctx, k.p.Actors, request{History: true, Flush: flush}) // an unreadable answer adds nothing
	return reports
}
