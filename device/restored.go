package device

import "time"

// A restored hub gives out no etag, generation or lock token that it, or the hub that was backed
// up, has given out before for something else.
//
//   - They are made of offsets of the device log. That of a restored hub begins at
//     [RestoredFrom], which grows by 2^20 a second: no partition takes as many records, so
//     offsets stay below those of any later restore, also of the same backup.
//   - The etag of a twin is made of the number of its changes. In a restored hub this begins at
//     [changesAt] the offset where the log began or, later, where the twin was made.
//
// For example, a device has the twin etag 7 when it is backed up, and gets 8 afterwards. The
// restored hub counts on from 1.9e18, so whoever has read 8 can't overwrite what it gets there.

const (
	// restoredOffset is the least offset at which a restored device log begins. No other log
	// has so many records.
	restoredOffset = 1 << 50
	offsetsASecond = 1 << 20
	// restoreGap lies between the end of a backup and what it becomes, should the clock have
	// been set back in between.
	restoreGap = 1 << 32
	// changesARecord bounds how often one record changes a twin: a service may do so and
	// configurations after it.
	changesARecord = 1 << 10
)

// RestoredFrom returns the first offset of the device log and of the events of a hub that is
// restored now. end is the end of the device log at the time when the backup was taken. The result
// grows with the clock faster than any partition grows, so it also lies above what the old hub wrote
// after the backup, and above what an earlier restore of the same backup has written.
func RestoredFrom(now, taken time.Time, end int64) int64 {
	first := max(restoredOffset, offsetAt(now))
	// The gap is only for a wrong clock. Adding it always would put a hub that is restored twice in an
	// hour ahead of the clock, and a restore of an older backup would then begin below that hub.
	if now.After(taken) && end < offsetAt(taken) {
		return first
	}
	return max(first, end+restoreGap+max(0, offsetAt(now)-offsetAt(taken)))
}

// offsetAt returns the offset that stands for a time, or 0 before 1970.
func offsetAt(t time.Time) int64 {
	return max(0, t.Unix()*offsetsASecond+int64(t.Nanosecond())*offsetsASecond/int64(time.Second))
}

// changesAt is what the changes of a twin are counted from when it begins at an offset.
func changesAt(offset int64) int64 {
	if offset < restoredOffset {
		return 1
	}
	return offset * changesARecord
}

// NewTwinAt returns the twin of a device that was just made at a position of the log.
func NewTwinAt(p Position) Twin {
	t := NewTwin()
	t.Changes = changesAt(p.Offset)
	return t
}

// Restore makes the twin that of a restored hub, whose device log begins at an offset.
func (t *Twin) Restore(first int64) { t.Changes = changesAt(first) }
