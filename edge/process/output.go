package process

import (
	"bufio"
	"encoding/binary"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/edge/agent/driver"
)

const (
	maxLineBytes = 4 << 10  // a longer line is cut
	halfBytes    = 64 << 10 // a module keeps between one and two times this much output
	headerBytes  = 8 + 2    // before each line: its time in nanoseconds and its length
)

// output holds the latest lines that a module has printed. They stay in memory, so that a talkative
// module does not wear out an SD card. When the newer half is full, it replaces the older half, and
// so a flood of output causes no garbage.
type output struct {
	fingerprint string // of the module
	now         func() time.Time

	mu           sync.Mutex
	older, newer []byte
}

// collect stores the lines of r until r ends.
func (o *output) collect(r io.Reader) {
	lines := bufio.NewReaderSize(r, maxLineBytes)
	for cut := false; ; {
		line, more, err := lines.ReadLine()
		if err != nil {
			return
		}
		if !cut {
			o.add(line)
		}
		cut = more
	}
}

func (o *output) add(line []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.newer)+headerBytes+len(line) > halfBytes {
		o.older, o.newer = o.newer, o.older[:0]
	}
	o.newer = binary.BigEndian.AppendUint64(o.newer, uint64(o.now().UnixNano()))
	o.newer = binary.BigEndian.AppendUint16(o.newer, uint16(len(line)))
	o.newer = append(o.newer, line...)
}

// each passes the lines to yield, oldest first, until yield returns false.
func (o *output) each(yield func(driver.Line) bool) {
	o.mu.Lock()
	rest := slices.Concat(o.older, o.newer)
	o.mu.Unlock()
	for len(rest) > 0 {
		end := headerBytes + int(binary.BigEndian.Uint16(rest[8:]))
		if !yield(driver.Line{Time: time.Unix(0, int64(binary.BigEndian.Uint64(rest))).UTC(), Text: string(rest[headerBytes:end])}) {
			return
		}
		rest = rest[end:]
	}
}
