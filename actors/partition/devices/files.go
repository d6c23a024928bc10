package devices

import (
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// fileItem waits for a service, to tell it that a device has uploaded a file.
type fileItem struct {
	delivery
	device.FileNotice
}

func (f *fileItem) owner() string { return f.DeviceID }

type fileQueue = notices[fileItem, *fileItem]

// FileHeaders say who has uploaded a file, and how long a service may take to read that.
func FileHeaders(a device.Audit, ttl time.Duration) []partition.Header {
	return appendRule(AuditHeaders(a), device.HeaderTTL, ttl.Milliseconds(), device.FileNoticeTTL.Milliseconds())
}

// file queues the notice that a record holds.
func (d *Core) file(r *partition.Record) error {
	now := r.Arrival.Time()
	ttl := device.FileNoticeTTL
	if v := r.Header(device.HeaderTTL); len(v) > 0 {
		ms, err := strconv.ParseUint(string(v), 10, 32)
		if err != nil || ms == 0 {
			d.reply(r, partition.Reply{Err: fmt.Errorf("%w: the header %s has the invalid value %q", device.ErrArgument, device.HeaderTTL, clip(v))})
			return nil
		}
		ttl = time.Duration(ms) * time.Millisecond
	}
	item := fileItem{delivery: delivery{seq: r.Offset << 7, expires: now.Add(ttl)}}
	if err := item.UnmarshalBinary(r.Value); err != nil {
		d.reply(r, partition.Reply{Err: err})
		return nil
	}
	item.DeviceID, item.Enqueued = string(r.Key), now
	filesOf(d).add(now, item)
	d.reply(r, partition.Reply{})
	return nil
}

// filesRecord handles a record by which a service reads or settles a notice.
func (d *Core) filesRecord(r *partition.Record) error {
	return d.noticeRecord(r, func(now time.Time, lock string) (reply partition.Reply) {
		filesOf(d).receive(now, lock, 1, func(f *fileItem) { reply.File = &device.FileDelivery{Lock: lock, FileNotice: f.FileNotice} })
		return reply
	}, filesOf(d).settle)
}

// FileOf is FeedbackOf for notices of files.
func (d *Core) FileOf(now windows.Tick, lock string) (deviceID string, ok bool) {
	return filesOf(d).of(now.Time(), lock)
}

// fileFormat is the version of a stored item.
const fileFormat = 1

// append writes an item (docs/internals/formats/device-state.md).
func (f *fileItem) append(dst []byte) []byte {
	notice, err := f.AppendBinary(nil)
	if err != nil {
		panic(err) // it was read from JSON
	}
	return f.appendEnd(appendTexts(append(dst, fileFormat), string(notice), f.lock))
}

func decodeFile(seq int64, b []byte) (f fileItem, err error) {
	if len(b) == 0 || b[0] != fileFormat {
		return f, fmt.Errorf("%w: file upload notification %d has an unknown format version", partition.ErrCorrupt, seq)
	}
	bad := fmt.Errorf("%w: cannot decode file upload notification %d", partition.ErrCorrupt, seq)
	f.seq = seq
	var notice string
	if b, ok := cutTexts(b[1:], &notice, &f.lock); !ok || !f.readEnd(b) {
		return f, bad
	}
	if err := f.UnmarshalBinary([]byte(notice)); err != nil {
		return f, fmt.Errorf("%w: %w", bad, err)
	}
	return f, nil
}
