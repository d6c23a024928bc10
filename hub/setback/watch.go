package setback

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	fileName    = "log-marks.json"
	fileVersion = 1

	lookEvery  = time.Second
	lookWithin = 10 * time.Second
	saveRounds = 5 // between two writes of the file
	// maxChecks is how many growing partitions of a topic a round checks on Kafka. Each takes two fetches.
	maxChecks = 8
)

// ErrRestart means that the node must start again, because the log was set back.
var ErrRestart = errors.New("the log was set back, so the node starts again and rebuilds its state from the log")

// Options configure a Watch. All fields but Memory are required.
type Options struct {
	Hub    string
	Data   string           // the node's data directory
	Now    func() time.Time // by the clock that stamps records
	Logger *slog.Logger
	Memory *Memory // the same for each start of the node in one process
}

// Memory passes what a Watch could not save, as on a full disk, to the node's next start. The file's older
// marks may not show the setback. The zero value is ready for use.
type Memory struct{ unsaved []byte }

// Watch compares the log with what a node has seen of the log.
type Watch struct {
	o Options

	// Owned by Start, and then by Run.
	log     *eventlog.Log
	state   state
	unsaved bool

	mu       sync.Mutex
	pending  incident         // not in the settings yet
	reported map[string]int64 // by topic and partition, the position that was last reported
}

// state is the content of the file.
type state struct {
	Version int `json:"version"`
	// Since is when the node began to build its stores, in Unix milliseconds.
	Since int64 `json:"since"`
	// Outdated means that the stores must be removed.
	Outdated bool              `json:"outdated,omitempty"`
	Pending  incident          `json:"pending,omitzero"`
	Topics   map[string]*topic `json:"topics"`
}

type topic struct {
	ID     [16]byte                 `json:"id"`
	First  int64                    `json:"first,omitempty"` // see eventlog.Log.Continue
	Trails map[int32]eventlog.Trail `json:"trails"`

	ends map[int32]int64 // of the partitions when they were last checked
}

// New returns a Watch, whose Report can be used at once.
func New(o Options) *Watch {
	o.Memory = cmp.Or(o.Memory, new(Memory))
	return &Watch{o: o, reported: map[string]int64{}}
}

// Start removes the node's state stores if the log was set back since they were written. The node must
// not have opened the stores yet.
func (w *Watch) Start(ctx context.Context, log *eventlog.Log) error {
	w.log = log
	text, err := os.ReadFile(filepath.Join(w.o.Data, fileName))
	if w.o.Memory.unsaved != nil {
		text, err, w.unsaved = w.o.Memory.unsaved, nil, true
	}
	if err != nil || json.Unmarshal(text, &w.state) != nil || w.state.Version != fileVersion || w.state.Topics == nil {
		w.state = state{Version: fileVersion, Since: w.o.Now().UnixMilli(), Topics: map[string]*topic{}}
	}
	w.note(w.state.Pending)
	maps.DeleteFunc(w.state.Topics, func(_ string, t *topic) bool { return t == nil || t.Trails == nil })
	for name, t := range w.state.Topics {
		if !slices.Contains(w.ownTopics(), name) {
			continue // an unreadable input must not keep the node from starting, so Run checks the inputs
		}
		info, err := log.Topic(ctx, name)
		if errors.Is(err, eventlog.ErrNoTopic) || err == nil && info.ID != t.ID {
			delete(w.state.Topics, name)
			continue
		}
		if err == nil && t.First > 0 {
			log.Continue(name, t.First)
		}
		for p := range t.Trails {
			if err == nil {
				err = w.check(ctx, name, p)
			}
		}
		if err != nil {
			return fmt.Errorf("cannot check whether the log has lost records: %w", err)
		}
	}
	if !w.state.Outdated {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(w.o.Data, "cores")); err != nil {
		return fmt.Errorf("cannot delete the local state that is newer than the log: %w", err)
	}
	w.state.Outdated, w.state.Since = false, max(w.state.Since, w.o.Now().UnixMilli())
	w.save()
	return nil
}

// check compares the trail of a partition with the log.
func (w *Watch) check(ctx context.Context, name string, p int32) error {
	t := w.state.Topics[name]
	old := t.Trails[p]
	trail, setBack, err := w.log.Retrace(ctx, eventlog.TopicInfo{Name: name, ID: t.ID}, p, old)
	if !setBack {
		return err
	}
	t.Trails[p] = trail
	// For an input, the call of Report by Retrace is enough, and a producer may have chosen the timestamps.
	if slices.Contains(w.ownTopics(), name) {
		found := incident{Found: w.o.Now().UnixMilli(), Lost: old.Marks[len(old.Marks)-1].Time}
		if n := len(trail.Marks); n > 0 {
			found.Kept = trail.Marks[n-1].Time
		}
		w.note(found)
		w.outdate(found)
	}
	return nil
}

func (w *Watch) outdate(i incident) {
	w.state.Outdated, w.state.Since = true, max(w.state.Since, i.Lost)
}

// Run follows the log until ctx ends, or returns ErrRestart. runs reports whether the node runs a partition.
// Each node watches only its own partitions, and learns about the others from the settings.
// inputs lists the topics that pipelines read, which Kafka can set back without their checkpoints.
func (w *Watch) Run(ctx context.Context, s *settings.Settings, runs func(partition int32) bool, inputs func() []string) error {
	for round := 0; ; round++ {
		// The embedded log cannot go back while the node runs, so its marks serve only the next start.
		due := round%saveRounds == 0 || ctx.Err() != nil
		if w.log.Remote() {
			w.look(ctx, s, runs, inputs())
		} else if due {
			w.look(context.WithoutCancel(ctx), s, runs, nil)
		}
		// Another reader or node may have found a loss that lies after this node's marks.
		if last := w.last(s); w.log.Remote() && last.Lost > w.state.Since {
			w.outdate(last)
		}
		if w.state.Outdated {
			w.log.HaltCommits()
			w.save()
			return ErrRestart
		}
		if w.publish(ctx, s) || due && w.unsaved {
			w.save()
		}
		if due && ctx.Err() != nil {
			return nil
		}
		pause.Tick(ctx, lookEvery)
	}
}

// ownTopics returns the topics that the node's stores and memory must fit.
func (w *Watch) ownTopics() []string {
	names := eventlog.NamesOf(w.o.Hub)
	return []string{names.Checkpoints, names.DeviceLog, names.Settings, names.MQTTLog}
}

// look calls lookAt for the node's own topics and the inputs, and forgets all other topics.
func (w *Watch) look(ctx context.Context, s *settings.Settings, runs func(int32) bool, inputs []string) {
	ctx, cancel := context.WithTimeout(ctx, lookWithin)
	defer cancel()
	names, brokerLog := w.ownTopics(), eventlog.NamesOf(w.o.Hub).MQTTLog
	for _, name := range inputs {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	maps.DeleteFunc(w.state.Topics, func(name string, _ *topic) bool { return !slices.Contains(names, name) })
	for _, name := range names {
		if ctx.Err() != nil || w.state.Outdated || name == brokerLog && !s.Claimed(w.o.Hub, name) {
			continue
		}
		// The status reports a log that does not answer, and the next round tries again.
		if err := w.lookAt(ctx, name, runs); errors.Is(err, eventlog.ErrNoTopic) {
			delete(w.state.Topics, name)
		}
	}
}

// lookAt checks the partitions whose ends have moved, and marks their new ends.
func (w *Watch) lookAt(ctx context.Context, name string, runs func(int32) bool) error {
	t := w.state.Topics[name]
	if t == nil {
		info, err := w.log.Topic(ctx, name)
		if err != nil {
			return err
		}
		t = &topic{ID: info.ID, First: w.log.ContinuedFrom(name), Trails: map[int32]eventlog.Trail{}}
		w.state.Topics[name] = t
	}
	if t.ends == nil {
		t.ends = map[int32]int64{}
	}
	ends, err := w.log.Stable(ctx, name)
	checked := 0
	for p, end := range ends { // in random order, so that every partition gets its turn
		canWait := len(ends) > 1 && !runs(p) || w.log.Remote() && checked >= maxChecks
		if end >= t.Trails[p].Next && (end == t.ends[p] || canWait) {
			continue
		}
		checked++
		// The check comes second, or a mark from after a setback could hide the lost marks.
		mark, found, markErr := w.log.MarkAt(ctx, eventlog.TopicInfo{Name: name, ID: t.ID}, p, end-1)
		if err := w.check(ctx, name, p); err != nil || w.state.Outdated {
			return err
		}
		if markErr == nil || errors.Is(markErr, eventlog.ErrOffsetOutOfRange) { // retention may have emptied the partition
			t.ends[p] = end
		}
		if found {
			t.Trails[p], w.unsaved = t.Trails[p].With(mark), true
		}
	}
	return err
}

// save writes the file. After a failure, the state waits in the [Memory], and Run tries again.
func (w *Watch) save() {
	w.state.Pending = w.unpublished()
	text, err := json.Marshal(&w.state)
	if err == nil {
		err = wholefile.Write(filepath.Join(w.o.Data, fileName), text, 0o600)
	}
	w.o.Memory.unsaved = nil
	if w.unsaved = err != nil; err != nil {
		w.o.Memory.unsaved = text
		w.o.Logger.Debug("the node will try again to save its marks of the log", "err", err)
	}
}
