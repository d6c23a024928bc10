package backups

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/commitgate"
	"github.com/gemello/gemello/persistence/backupstore"
)

// scratchDir is the directory in the data directory in which a file waits for its upload.
const scratchDir = "backup-scratch"

// Needs is what the feature uses of other features. Commits and History are required.
type Needs struct {
	// Commits stops the commits of the history and of file sinks.
	Commits *commitgate.Gate
	History History
	// Pace is called between the pieces of a backup, so that a fault test can slow it down. It may be nil.
	Pace func()
	// Demo says that the hub's data is not worth a backup.
	Demo bool
}

// History gives a backup the files of the history; see package history.
type History interface {
	AwaitLocation(ctx context.Context) error
	BackupFiles(ctx context.Context) (files []backupstore.Source, release func(), err error)
	HasRowsBefore(ctx context.Context, t time.Time) (bool, error)
}

// service makes the backups of a node, one at a time.
type service struct {
	Needs
	p       *hub.Parts
	started time.Time
	turn    chan struct{}       // holds a token during a backup
	catalog backupstore.Catalog // belongs to the holder of the token

	hasOldData atomic.Bool

	mu      sync.Mutex // guards the following
	record  record
	failure error     // of the last attempt at backup.location
	failing time.Time // since when those attempts fail
}

// Feature returns the feature that makes exact backups.
func Feature(exports *Exports, needs Needs) hub.Feature {
	return hub.Feature{Name: "backups", Open: func(p *hub.Parts) (*hub.Hooks, error) {
		if err := os.RemoveAll(p.Data.Join(scratchDir)); err != nil {
			return nil, fmt.Errorf("cannot remove the temporary files of backups: %w", err)
		}

		s := &service{Needs: needs, p: p, started: p.Clock.Now(), turn: make(chan struct{}, 1), record: loadRecord(p.Data)}
		exports.service = s

		hooks := &hub.Hooks{AdminRoutes: s.routes, Health: s.components}
		if s.isScheduled() {
			hooks.Run = s.run
		}
		return hooks, p.Registerer.Register(newCollector(s))
	}}
}

// whyOff returns why the node can make no exact backup, or "" if it can.
func (s *service) whyOff() string {
	switch {
	case s.p.IsGateway():
		return "an edge gateway gets its state from its hub"
	case s.p.Log.Remote():
		return "exact backups need the embedded log, and this hub has its data in Kafka"
	case s.p.Rehearsal:
		return "this node rehearses a restore"
	}
	return ""
}

func (s *service) isScheduled() bool { return s.whyOff() == "" && s.p.Config.Backup.Location != "" }
