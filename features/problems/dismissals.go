package problems

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/problems/problemapi"
)

const (
	// dismissalPrefix begins the key of a dismissal's setting. The problem's ID follows.
	dismissalPrefix = "dismissed/"
	// dismissalVersion is that of docs/internals/formats/settings.md.
	dismissalVersion = 1
	maxDismissals    = 1000
	// settingsWithin keeps a log that is slow or gone from holding up the list.
	settingsWithin = time.Second
)

type storedDismissal struct {
	Version int `json:"version"`
	problemapi.Dismissal
}

func encodeDismissal(d *problemapi.Dismissal) []byte {
	if d == nil {
		return nil
	}
	value, _ := json.Marshal(storedDismissal{Version: dismissalVersion, Dismissal: *d}) // it has only text, numbers and a time
	return value
}

// decodeDismissal returns nil for a value that it cannot read. The problem then shows, and can be dismissed again.
func decodeDismissal(value []byte) *problemapi.Dismissal {
	var stored storedDismissal
	if json.Unmarshal(value, &stored) != nil || stored.Version != dismissalVersion {
		return nil
	}
	return &stored.Dismissal
}

// dismissals returns this node's copy of the dismissals, by the IDs of their problems.
func (s *service) dismissals() map[string]*problemapi.Dismissal {
	values, _ := s.p.Actors.SharedSettings().WithPrefix(dismissalPrefix)
	all := make(map[string]*problemapi.Dismissal, len(values))
	for key, value := range values {
		if d := decodeDismissal(value); d != nil {
			all[strings.TrimPrefix(key, dismissalPrefix)] = d
		}
	}
	return all
}

// currentDismissals includes what another node has just stored.
func (s *service) currentDismissals(ctx context.Context) map[string]*problemapi.Dismissal {
	if s.p.Actors.HasOthers() {
		ctx, cancel := context.WithTimeout(ctx, settingsWithin)
		defer cancel()
		_ = s.p.Actors.SharedSettings().CatchUpShared(ctx) // the node's own copy is good enough to show
	}
	return s.dismissals()
}

// follow deletes the dismissals whose problems have ended or become worse, and narrows those whose
// problems have improved.
func (s *service) follow(ctx context.Context, dismissals map[string]*problemapi.Dismissal, all []problemapi.Entry) {
	changes := map[string]*problemapi.Dismissal{}
	for id, d := range dismissals {
		if next, changed := d.Follow(find(all, id)); changed {
			changes[id] = next
		}
	}
	if len(changes) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, gatherWithin)
	defer cancel()
	err := s.p.Actors.SharedSettings().Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		for id, next := range changes {
			// An operator may have dismissed the problem again meanwhile.
			if stored := decodeDismissal(values[dismissalPrefix+id]); stored != nil && stored.At.Equal(dismissals[id].At) {
				entries = append(entries, settings.Entry{Key: dismissalPrefix + id, Value: encodeDismissal(next)})
			}
		}
		return entries, nil
	})
	if err != nil {
		s.p.Logger.Debug("cannot update the dismissed problems; the node will try again", "err", err)
	}
}

func find(all []problemapi.Entry, id string) *problemapi.Entry {
	if i := slices.IndexFunc(all, func(e problemapi.Entry) bool { return e.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}

// store dismisses a problem, or takes its dismissal back if d is nil.
func (s *service) store(ctx context.Context, c *rest.Call, e *problemapi.Entry, d *problemapi.Dismissal) error {
	if d != nil && e.Dismissal == nil && len(s.dismissals()) >= maxDismissals {
		return fmt.Errorf("%w: %d problems are dismissed already; solve or restore some of them", rest.ErrConflict, maxDismissals)
	}

	change := device.SettingChange{Setting: dismissalPrefix + e.ID, Action: "dismiss", Object: "problems/" + e.Code + "/" + e.Subject, Audit: c.Audit}
	if d == nil {
		change.Action = "restore"
	}
	return s.p.Actors.SharedSettings().Put(ctx, settings.Entry{Key: change.Setting, Value: encodeDismissal(d), Audit: &change})
}
