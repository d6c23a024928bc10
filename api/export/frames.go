package export

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/gemello/gemello/internal/warning"
)

// FramesType is the media type of an export with progress reports. Each frame is one byte for its
// kind, the length of its content in 4 bytes (big-endian), and the content.
const FramesType = "application/vnd.gemello.export"

const (
	frameData   = 'd' // the next bytes of the file
	frameStatus = 's' // a Status as JSON
	frameHeader = 5
	maxStatus   = 2 << 20 // leaves room for the column names of the longest query
	copyChunk   = 64 << 10
)

// Status reports how far an export is. The last frame is a Status with Complete or Error.
type Status struct {
	Done     float64 `json:"done"` // from 0 to 1
	Complete bool    `json:"complete,omitempty"`
	// Rows, Warnings and Summary describe the complete file. The route defines the form of Summary.
	Rows     int64           `json:"rows,omitempty"`
	Warnings []warning.Coded `json:"warnings,omitempty"`
	Summary  json.RawMessage `json:"summary,omitempty"`
	// Error and ErrorCode are the message and the code that an error response would have had.
	Error     string `json:"error,omitempty"`
	ErrorCode string `json:"errorCode,omitempty"`
}

func writeFrame(w io.Writer, kind byte, content []byte) error {
	if _, err := w.Write(binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(content)))); err != nil {
		return err
	}
	_, err := w.Write(content)
	return err
}

// ReadFrames copies the file in a response to w, and calls progress with each Status.Done. It
// returns the last Status, or an error unless the node has confirmed that the file is complete.
func ReadFrames(response io.Reader, w io.Writer, progress func(done float64)) (Status, error) {
	buffer := make([]byte, copyChunk)
	read := func(n int) ([]byte, error) {
		if n > len(buffer) {
			buffer = make([]byte, n)
		}
		if _, err := io.ReadFull(response, buffer[:n]); err != nil {
			return nil, fmt.Errorf("the result is incomplete, because the connection to the node ended: %w", err)
		}
		return buffer[:n], nil
	}
	for {
		header, err := read(frameHeader)
		if err != nil {
			return Status{}, err
		}
		kind, length := header[0], int64(binary.BigEndian.Uint32(header[1:]))
		if kind == frameData {
			for ; length > 0; length -= copyChunk {
				data, err := read(int(min(length, copyChunk)))
				if err == nil {
					_, err = w.Write(data)
				}
				if err != nil {
					return Status{}, err
				}
			}
			continue
		}
		if kind != frameStatus || length > maxStatus {
			return Status{}, errors.New("the response is not in the export format that a gemello node sends")
		}
		content, err := read(int(length))
		if err != nil {
			return Status{}, err
		}
		var s Status
		switch err := json.Unmarshal(content, &s); {
		case err != nil:
			return Status{}, fmt.Errorf("cannot decode the status message that ends the export stream: %w", err)
		case s.Error != "":
			return Status{}, fmt.Errorf("the result is incomplete: %s", s.Error)
		case s.Complete:
			return s, nil
		}
		progress(s.Done)
	}
}
