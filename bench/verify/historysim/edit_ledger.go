package historysim

import (
	"fmt"
	"sync"
)

// The devices whose history the test changes. The ledger of the other devices leaves them out.
const (
	deletedDevice  = "edited-deleted" // sends, gets imports, and loses its history again and again
	importedDevice = "edited-imports" // only gets imports, which must outlast the deletions in the same files
)

// isEdited reports whether the ledger of edits has a device.
func isEdited(device string) bool {
	return device == deletedDevice || device == importedDevice || device == typedDevice
}

// entry is a message or an imported reading of an edited device. Its times are of the ledger's clock.
type entry struct {
	device string
	number int
	time   int64 // of an imported reading, in Unix milliseconds
	sent   int64
	stored int64 // 0 until the hub has acknowledged or shown the entry
}

func (e *entry) body() string {
	if e.device == typedDevice {
		return typedBody(e.number)
	}
	return fmt.Sprintf(`{"n%d":%d}`, e.number%40, e.number)
}

// editLedger knows which entries of the edited devices must be there, and which must be gone. An entry that
// was on its way during a deletion may be either. It is safe for concurrent use, but no read may overlap
// with a deletion.
type editLedger struct {
	mu           sync.Mutex
	clock        int64
	entries      []*entry // the index is the number
	byBody       map[string]*entry
	began, ended int64 // the last deletion
}

func (l *editLedger) tick() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clock++
	return l.clock
}

func (l *editLedger) add(device string, time int64) *entry {
	e := &entry{device: device, time: time, sent: l.tick()}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byBody == nil {
		l.byBody = map[string]*entry{}
	}
	e.number = len(l.entries)
	l.entries, l.byBody[e.body()] = append(l.entries, e), e
	return e
}

func (l *editLedger) acknowledge(e *entry) {
	now := l.tick()
	l.mu.Lock()
	defer l.mu.Unlock()
	if e.stored == 0 {
		e.stored = now
	}
}

// deleted notes a deletion that has just ended.
func (l *editLedger) deleted(began int64) {
	ended := l.tick()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.began, l.ended = began, ended
}

func (l *editLedger) isGone(e *entry) bool {
	return e.device == deletedDevice && e.stored != 0 && e.stored < l.began
}

// checkRows judges all rows of the edited devices, from a read that began at a time.
func (l *editLedger) checkRows(v *Verdict, place string, began int64, rows []row) {
	now := l.tick()
	l.mu.Lock()
	defer l.mu.Unlock()
	v.Reads++
	seen := map[*entry]bool{}
	for _, r := range rows {
		switch e := l.byBody[r.body]; {
		case e == nil || e.device != r.device || e.time != 0 && e.time != r.arrival:
			v.Findings.Note(&v.Wrong, "%s: the device %q never had the body %.100q at %d", place, r.device, r.body, r.arrival)
		case seen[e]:
			v.Findings.Note(&v.Doubled, "%s: entry %d of %s is there twice", place, e.number, e.device)
		case l.isGone(e):
			v.Findings.Note(&v.Wrong, "%s: entry %d of %s is there although it was deleted", place, e.number, e.device)
		default:
			if seen[e] = true; e.stored == 0 {
				e.stored = now
			}
		}
	}
	for _, e := range l.entries {
		if e.stored != 0 && e.stored < began && (e.device != deletedDevice || e.sent > l.ended) && !seen[e] {
			v.Findings.Note(&v.Lost, "%s: entry %d of %s is missing", place, e.number, e.device)
		}
	}
}

// checkLatest notes the latest values that come from a deleted message or from an import.
func (l *editLedger) checkLatest(v *Verdict, place string, got map[string]field) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v.Reads++
	for path, f := range got {
		if e := l.byBody[fmt.Sprintf(`{%q:%s}`, path, f.value)]; e == nil || e.time != 0 || l.isGone(e) {
			v.Findings.Note(&v.WrongLatest, "%s: %s has the value %s, which was deleted, imported or never sent", place, deletedDevice, f.value)
		}
	}
}
