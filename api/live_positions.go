package api

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
)

// A position of a stream has that of each name that can be resumed:
//
//	a.1x9k2f=0:17,1:4;b.0c33ab=0:3
//
// The text after the name stands for what was followed. A page that follows another query or
// topic under an old name gets it from its beginning, not from the middle.
const (
	// maxLiveID bounds the text: it comes back in a header, which has 64 KiB with all others.
	maxLiveID = 32 << 10
	// maxInlineID is up to which length of its positions it goes with each event.
	maxInlineID = 512
)

// tag stands for what is followed, without where to begin.
func (l *liveFollow) tag() string {
	h := fnv.New32a()
	fmt.Fprintf(h, "%q %q %q", l.Query, l.Topic, l.Where)
	if l.Key != nil {
		fmt.Fprintf(h, " key %q", *l.Key)
	}
	if l.Partition != nil {
		fmt.Fprintf(h, " partition %d", *l.Partition)
	}
	return strconv.FormatUint(uint64(h.Sum32()), 36)
}

// livePositions returns the position behind what was written. What does not fit begins anew.
func livePositions(feeds []*liveFeed) string {
	var b strings.Builder
	for _, f := range feeds {
		if f.written == "" || b.Len()+len(f.written)+len(f.name)+len(f.tag)+3 > maxLiveID {
			continue
		}
		if b.Len() > 0 {
			b.WriteByte(';')
		}
		for _, part := range []string{f.name, ".", f.tag, "=", f.written} {
			b.WriteString(part)
		}
	}
	return b.String()
}

type taggedPosition struct{ tag, position string }

// parseLivePositions reads what livePositions has written, by name.
func parseLivePositions(text string) (map[string]taggedPosition, error) {
	by := map[string]taggedPosition{}
	if text == "" {
		return by, nil
	}
	for part := range strings.SplitSeq(text, ";") {
		left, position, ok := strings.Cut(part, "=")
		name, tag, tagged := strings.Cut(left, ".")
		if _, err := device.ParsePositions(position); !ok || !tagged || err != nil || !followName.MatchString(name) {
			return nil, fmt.Errorf("%w: %s %.40q is not an event ID from this stream; omit the header to start a new stream", device.ErrArgument, headerLastID, text)
		}
		by[name] = taggedPosition{tag, position}
	}
	return by, nil
}

// partitionOffsets is what is read next of each partition of a topic. It is not known before
// the first join.
type partitionOffsets struct {
	order []int32
	next  map[int32]int64
	buf   []byte
}

func (p *partitionOffsets) known() bool { return p.next != nil }

func (p *partitionOffsets) move(partition int32, next int64) {
	if p.known() {
		p.next[partition] = next
	}
}

func (p *partitionOffsets) join(next map[int32]int64) {
	if !p.known() {
		p.next = maps.Clone(next)
		p.order = slices.Sorted(maps.Keys(next))
		return
	}
	maps.Copy(p.next, next)
}

// text is what device.ParsePositions reads.
func (p *partitionOffsets) text() string {
	b := p.buf[:0]
	for i, partition := range p.order {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(partition), 10)
		b = strconv.AppendInt(append(b, ':'), p.next[partition], 10)
	}
	p.buf = b
	return string(b)
}

// short is the text where there are few partitions, else "": it is too much for each record.
func (p *partitionOffsets) short() string {
	if len(p.order) > maxPlaced {
		return ""
	}
	return p.text()
}

const maxPlaced = 32
