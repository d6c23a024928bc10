package partition

import (
	"bytes"
	"encoding/binary"

	"github.com/gemello/gemello/windows/rowid"
)

// sharedLabel is a rowid.Header that several outputs have. A label is a third as long as a typical row, and
// most rows of a window have the same label, so the effects store and pack it only once.
type sharedLabel struct {
	value  []byte
	packed []byte // the headers of a Kafka record that has only the label
}

// maxSharedLabels bounds the shared labels of one commit, because each row of a sliding window has its own label.
const maxSharedLabels = 64

// WithSharedLabel gives the newest output a rowid.Header that the next outputs probably have too.
func (e *Effects) WithSharedLabel(value []byte) {
	if n := len(e.labels); n == 0 || !bytes.Equal(e.labels[n-1].value, value) {
		if n == maxSharedLabels {
			e.WithCoded(HeaderRow, value)
			return
		}
		from := len(e.labelBytes)
		e.labelBytes = packHeader(binary.AppendVarint(e.labelBytes, 1), rowid.Header, value)
		end := len(e.labelBytes)
		e.labels = append(e.labels, sharedLabel{e.labelBytes[end-len(value) : end : end], e.labelBytes[from:end:end]})
	}
	e.outputs[len(e.outputs)-1].label = uint8(len(e.labels))
}

// SharedHeaders returns what AppendHeaders would append for the i-th output, if its only header is a
// shared label. Otherwise it returns nil. The result is valid until Reset.
func (e *Effects) SharedHeaders(i int) []byte {
	if o := &e.outputs[i]; o.label > 0 && o.end == o.tail {
		return e.labels[o.label-1].packed
	}
	return nil
}
