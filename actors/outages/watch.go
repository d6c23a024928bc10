package outages

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/windows"
)

const (
	// LeastGap is the time without a sign of life that counts as an outage, as it does for alarm rules.
	LeastGap = 5 * time.Second
	// storeEvery is how often a watch tries to store the outages that the settings lack.
	storeEvery = 5 * time.Second
	// mostSkew is how far the end of a stored outage may lie in the future. A later end is from a wrong
	// clock, and would hide every silence until that time.
	mostSkew = time.Minute
)

// Settings is the part of [settings.Settings] that a watch needs.
type Settings interface {
	settings.Source
	Note(ctx context.Context, key string, change func(old []byte) ([]byte, error)) error
}

// Options configure a [Watch]. All fields are required.
type Options struct {
	Settings Settings
	// Wanted reports whether outages should be stored now.
	Wanted func() bool
	// Gap is the time without a sign of life that counts as an outage.
	Gap time.Duration
	// Now is the clock that stamps records.
	Now    func() time.Time
	Logger *slog.Logger
}

// Watch is what one node knows about the hub's outages. It is safe for concurrent use.
type Watch struct {
	o      Options
	stored *settings.View[[]windows.Span]
	lost   *settings.View[[]windows.Span] // by the last setback of the log
	ended  chan struct{}                  // holds a token after the end of an outage

	mu    sync.Mutex
	alive int64          // the newest sign of life, in Unix milliseconds
	deaf  bool           // the time since alive is an outage, however short it is
	told  int64          // the latest end that an actor has got for an outage that was still open
	noted []windows.Span // the outages that this process has seen; the slice is replaced, never changed
}

// NewWatch returns a watch whose last sign of life has a given time.
func NewWatch(o Options, alive time.Time) *Watch {
	stored := settings.NewView(o.Settings, settings.Outages, func(values map[string][]byte, _ []windows.Span) []windows.Span {
		return decode(values[settings.Outages])
	})
	lost := settings.NewView(o.Settings, settings.Setback, func(values map[string][]byte, _ []windows.Span) []windows.Span {
		return lostBy(values[settings.Setback])
	})
	return &Watch{o: o, stored: stored, lost: lost, ended: make(chan struct{}, 1), alive: min(alive.UnixMilli(), o.Now().UnixMilli())}
}

// lostBy returns the period whose messages a setback of the log has lost (docs/internals/formats/setbacks.md).
// The signs of life do not show that period, because the hub did take the messages.
func lostBy(setback []byte) []windows.Span {
	var s struct{ Kept, Found int64 }
	if json.Unmarshal(setback, &s) != nil || s.Found == 0 {
		return nil
	}
	return []windows.Span{outage(cmp.Or(s.Kept, s.Found-1), s.Found)}
}

// Deaf notes that the hub cannot take messages. The outage lasts until the next sign of life.
func (w *Watch) Deaf() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.deaf = true
}

// Alive notes that the hub could take messages at a time. Signs may come out of order.
func (w *Watch) Alive(sign time.Time) {
	now := w.o.Now().UnixMilli()
	at := min(sign.UnixMilli(), now)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.alive = min(w.alive, now) // the clock may have been set back
	if at <= w.alive {
		return
	}
	if w.interrupted(at) {
		// A sign is seen a little late. With an end before told, a backfill would fire a timer earlier.
		at = max(at, min(w.told, now))
		w.noted = merge(w.noted, outage(w.alive, at))
		pause.Wake(w.ended)
	}
	w.alive, w.deaf = at, false
}

// interrupted reports whether the time from the last sign of life until a later time is an outage. The
// caller must hold the lock.
func (w *Watch) interrupted(until int64) bool {
	return w.deaf || until-w.alive > w.o.Gap.Milliseconds()
}

// ListeningSince returns the end of the last outage that began before a time, or 0 if there is none. An
// outage that has not ended yet counts until now, so a timer that fires before the watch has seen the
// hub's return is not misled.
func (w *Watch) ListeningSince(t windows.Tick) windows.Tick {
	stored, lost := w.stored.Get(), w.lost.Get()
	at, now := t.Millis(), w.o.Now().UnixMilli()

	w.mu.Lock()
	defer w.mu.Unlock()
	if at > w.alive && w.interrupted(now) {
		w.told = max(w.told, now)
		return windows.TickOfMillis(now)
	}

	var since int64
	for _, list := range [...][]windows.Span{stored, lost, w.noted} {
		for _, p := range list {
			if p.FromMillis() < at && p.LastMillis() <= now+mostSkew.Milliseconds() {
				since = max(since, p.LastMillis())
			}
		}
	}
	return windows.TickOfMillis(since)
}

// Store writes the outages that this process has seen to the settings, until ctx ends.
func (w *Watch) Store(ctx context.Context) error {
	var written []windows.Span
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w.ended:
		case <-pause.NextTick(storeEvery):
		}
		w.mu.Lock()
		noted := w.noted
		w.mu.Unlock()
		if slices.Equal(noted, written) || !w.o.Wanted() {
			continue
		}
		err := w.o.Settings.Note(ctx, settings.Outages, func(old []byte) ([]byte, error) { return encode(merge(decode(old), noted...)), nil })
		if err == nil {
			written = noted
		} else if ctx.Err() == nil {
			w.o.Logger.Warn("cannot store the time of the hub's last outage, which actors read as self.listeningSince; the node tries again", "err", err)
		}
	}
}
