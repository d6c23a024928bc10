package marks

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// A Mark says that the rows of a pipeline lack some input.
type Mark struct {
	Pipeline string
	// Device is "" if the mark concerns all devices.
	Device string
	// Events has the event times of the input.
	Events windows.Span
	// Count is the number of late readings, and Sender is their device or record key, if that is known.
	// A mark for a corrected or incomplete row has neither.
	Count  int64
	Sender string
	// Cause is empty if the mark asks for a repair. Otherwise the mark only puts the rows in doubt.
	Cause reasons.Code
	// Window is the end of the first affected window, or 0. It is not stored, and keeps marks apart in a [Set].
	Window windows.Tick
}

// Dated has marks with the time of their cause.
type Dated struct {
	At    windows.Tick
	Marks []Mark
}

// KeyPrefix begins the key of each record with marks.
const KeyPrefix = "m/"

const formatVersion = 1

type record struct {
	Version int          `json:"version"`
	Marks   []storedMark `json:"marks"`
}

// storedMark is a [Mark] in a record. From and To are the first and the last event time.
type storedMark struct {
	Pipeline string       `json:"pipeline"`
	Device   string       `json:"device,omitempty"`
	From     windows.Tick `json:"from"`
	To       windows.Tick `json:"to"`
	Count    int64        `json:"count,omitempty"`
	Sender   string       `json:"sender,omitempty"`
	Cause    reasons.Code `json:"cause,omitempty"`
}

// Encode returns the record for some marks. origin must tell the writer's commits apart, because the
// reader deletes each key that it has handled.
func Encode(origin string, list []Mark) (key string, value []byte) {
	r := record{Version: formatVersion}
	for _, m := range list {
		r.Marks = append(r.Marks, storedMark{
			Pipeline: m.Pipeline, Device: m.Device, From: m.Events.First(), To: m.Events.Last(), Count: m.Count, Sender: m.Sender, Cause: m.Cause,
		})
	}

	value, err := json.Marshal(r)
	if err != nil {
		panic(err) // a struct of strings and integers
	}
	sum := sha256.Sum256(append([]byte(origin), value...))
	return KeyPrefix + hex.EncodeToString(sum[:16]), value
}

// Decode returns the marks in the value of a record.
func Decode(value []byte) ([]Mark, error) {
	var r record
	if err := json.Unmarshal(value, &r); err != nil {
		return nil, fmt.Errorf("cannot decode a record about late readings: %w", err)
	}
	if r.Version != formatVersion {
		return nil, fmt.Errorf("a record about late readings has the unknown version %d; upgrade this node", r.Version)
	}

	var list []Mark
	for _, m := range r.Marks {
		events := windows.Between(m.From, m.To)
		if events.IsEmpty() || !windows.AllTime().Covers(events) {
			return nil, fmt.Errorf("a record about late readings of the pipeline %.80q has an invalid range of time", m.Pipeline)
		}
		list = append(list, Mark{Pipeline: m.Pipeline, Device: m.Device, Events: events, Count: m.Count, Sender: m.Sender, Cause: m.Cause})
	}
	return list, nil
}
