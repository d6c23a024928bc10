package listen

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/persistence/files/rest"
)

const (
	maxHeaderBytes = 64 << 10
	// maxHeaders limits the headers of a request. Message properties and blob metadata do not count,
	// because their limits are in bytes.
	maxHeaders = 100
	// headerOverhead is about the memory that net/http needs for one header besides its text.
	headerOverhead = 128
	propertyPrefix = "iothub-app-"
)

var errHeaderCount = fmt.Errorf("the request exceeds the limit of %d headers; send fewer headers", maxHeaders)

// headerCount measures the head of one request while it arrives. Package net/http limits only the
// bytes of a head, but 64 KiB of empty headers take more than 1 MiB of memory.
type headerCount struct {
	meter      connlimit.Meter
	properties bool // see HTTPPort

	lines  int                       // the complete lines that count toward maxHeaders, and the request line
	unpaid int                       // the memory that the meter does not have yet
	start  [len(propertyPrefix)]byte // the start of the current line
	used   int                       // the bytes in start
}

// observe counts the bytes of a read, which may include the start of the body.
func (h *headerCount) observe(b []byte) {
	h.unpaid += len(b)
	for line := range bytes.Lines(b) {
		h.used += copy(h.start[h.used:], line)
		if line[len(line)-1] == '\n' {
			if !h.exempt(string(h.start[:h.used])) {
				h.lines++
			}
			h.used, h.unpaid = 0, h.unpaid+headerOverhead
		}
	}
}

// exempt reports whether a header does not count toward maxHeaders.
func (h *headerCount) exempt(name string) bool {
	has := func(prefix string) bool { return strings.EqualFold(name[:min(len(name), len(prefix))], prefix) }
	return h.properties && (has(propertyPrefix) || has(rest.MetadataPrefix))
}

// checkObserved applies the limits to the observed bytes. Call it only when net/http asks for more
// of the head, which proves that none of those bytes belong to the body. Looking for the empty
// line instead would fail for a pipelined request, whose start net/http has already buffered.
func (h *headerCount) checkObserved() error {
	if h.lines > 1+maxHeaders {
		return errHeaderCount
	}
	unpaid := h.unpaid
	h.unpaid = 0
	return h.meter.Add(unpaid)
}

// checkParsed applies maxHeaders to the complete head.
func (h *headerCount) checkParsed(header http.Header) error {
	n := 1 // net/http has removed Host
	for name, values := range header {
		if !h.exempt(name) {
			n += len(values)
		}
	}
	if n > maxHeaders {
		return errHeaderCount
	}
	return nil
}
