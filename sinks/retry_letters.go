package sinks

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// maxLetters is how many letters a partition keeps in memory during a retry.
const maxLetters = 1 << 16

// Letter is a dead letter that names this sink, its topic and the writer's partition.
type Letter struct {
	Offset int64 // of the rejected record
	// Own is false if the letter belongs to an earlier sink or topic of the same name.
	Own bool
	// Tracked is true if the current destination was told of the rejection, provided that the
	// batch was committed. It is false after a change of destination and for earlier releases.
	Tracked bool

	process  string // that has counted the letter for this sink, or ""
	checksum uint32 // of the quoted payload
	payload  string // only if the record is not in the topic; see Poller
}

// quotes reports whether the letter is about r, and not about a record of an earlier topic.
func (l Letter) quotes(r *Record) bool {
	return l.checksum == crc32.ChecksumIEEE(r.Value[:min(len(r.Value), maxPayload)])
}

func hasLetter(sorted []Letter, offset int64) bool {
	_, found := slices.BinarySearchFunc(sorted, offset, func(l Letter, offset int64) int { return cmp.Compare(l.Offset, offset) })
	return found
}

// writerHeader tells who wrote a dead letter (docs/internals/formats/sink-positions.md).
const writerHeader = "sink-writer"

// stamp is the value of writerHeader.
type stamp struct{ stream, destination, process string }

func (p *partition) stamp() stamp {
	o := &p.w.o
	return stamp{fmt.Sprintf("%s.%x", o.ID, p.topic.ID), fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(o.Destination))), o.Process}
}

func (s stamp) encode() []byte {
	return fmt.Appendf(nil, "1 %s %s %s", s.stream, s.destination, s.process)
}

func stampOf(r *Record) (s stamp, found bool) {
	for _, h := range r.Headers {
		if parts := strings.Split(string(h.Value), " "); h.Key == writerHeader && len(parts) == 4 && parts[0] == "1" {
			return stamp{parts[1], parts[2], parts[3]}, true
		}
	}
	return s, false
}

// findLetters returns one letter for each rejected record in [from, listed), in order. listed is
// less than to if there are too many letters.
func (p *partition) findLetters(ctx context.Context, from, to int64) (letters []Letter, listed int64, err error) {
	o, own := &p.w.o, p.stamp()
	ranges, err := o.Log.Offsets(ctx, o.DeadLetterTopic)
	if err != nil {
		return nil, 0, err
	}
	trim := func() {
		if letters = mergeLetters(letters); len(letters) > maxLetters {
			letters, to = letters[:maxLetters], letters[maxLetters].Offset
		}
	}
	// Most rows belong to others, and are not worth decoding.
	mention := fmt.Appendf(nil, `"sink":%q,"source":%q,"partition":%d,`, o.Name, o.Topic, p.number)
	visit := func(r *Record) error {
		var row deadLetterRow
		if ours := bytes.Contains(r.Value, mention) && json.Unmarshal(r.Value, &row) == nil && row.Sink == o.Name; !ours || row.Offset < from || row.Offset >= to {
			return nil
		}
		l := Letter{Offset: row.Offset, Own: !r.Timestamp.Before(o.Created), checksum: crc32.ChecksumIEEE(append(row.PayloadBase64, row.Payload...))}
		if row.Offset < 0 {
			l.payload = row.Payload
		}
		if s, found := stampOf(r); found {
			l.Own, l.Tracked = s.stream == own.stream, s.destination == own.destination
			if l.Own {
				l.process = strings.Clone(s.process)
			}
		}
		if letters = append(letters, l); len(letters) == 2*maxLetters {
			trim()
		}
		return nil
	}
	for n, r := range ranges {
		// The newest letters may lie behind an open transaction of a pipeline.
		if err := o.Log.ScanRange(ctx, o.DeadLetterTopic, n, r.Start, r.High, visit); err != nil {
			return nil, 0, err
		}
	}
	trim()
	return letters, to, nil
}

// mergeLetters sorts letters and keeps one for each offset. A crash can repeat a letter.
func mergeLetters(letters []Letter) []Letter {
	slices.SortFunc(letters, func(a, b Letter) int { return cmp.Compare(a.Offset, b.Offset) })
	merged := letters[:0]
	for _, l := range letters {
		switch last := len(merged) - 1; {
		case last < 0 || merged[last].Offset != l.Offset:
			merged = append(merged, l)
		case !merged[last].Own:
			merged[last] = l
		case l.Own:
			merged[last].Tracked = merged[last].Tracked && l.Tracked
			merged[last].process = cmp.Or(l.process, merged[last].process)
		}
	}
	return merged
}
