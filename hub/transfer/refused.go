package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/gemello/gemello/api"
)

// maxRefusedLog bounds the blob, which is written anew with each part.
const maxRefusedLog = 64 << 20

// refusedLine is a line of importErrors.log. Azure has the first four members.
type refusedLine struct {
	DeviceID    string `json:"deviceId,omitempty"`
	ModuleID    string `json:"moduleId,omitempty"`
	ErrorCode   int    `json:"errorCode"`
	ErrorStatus string `json:"errorStatus"`
	Line        int    `json:"line,omitempty"`
	// Configuration is the id of one, whose line is of the blob of configurations.
	Configuration string `json:"configurationId,omitempty"`
}

// refusedLog holds refused lines that are not in their blob yet: those of a piece of the
// import at most.
type refusedLog struct {
	pending bytes.Buffer
}

func (w *run) refuse(l *api.RefusedLine) error {
	return w.log.add(&w.record.Place, &refusedLine{DeviceID: l.DeviceID, ModuleID: l.ModuleID, ErrorCode: l.Number, ErrorStatus: l.Code + ": " + l.Message, Line: l.Line})
}

func (l *refusedLog) add(p *place, line *refusedLine) error {
	p.Refused++
	if p.Log+int64(l.pending.Len()) > maxRefusedLog {
		return nil
	}
	text, err := json.Marshal(line)
	if err != nil {
		return err
	}
	l.pending.Write(text)
	l.pending.WriteString("\r\n")
	if p.Log+int64(l.pending.Len()) > maxRefusedLog {
		text, err = json.Marshal(&refusedLine{ErrorStatus: fmt.Sprintf("only the first %d rejected lines are listed", p.Refused)})
		l.pending.Write(append(text, "\r\n"...))
	}
	return err
}

// writeLog appends what is pending to the blob. A blob can only be written whole, so its
// beginning is read from itself: as much of it as the record says, since a run that was
// killed after a write may have left more.
func (w *run) writeLog(ctx context.Context) error {
	p, added := &w.record.Place, int64(w.log.pending.Len())
	if added == 0 {
		return nil
	}
	content := io.Reader(bytes.NewReader(w.log.pending.Bytes()))
	if p.Log > 0 {
		before, err := w.Containers.Read(ctx, w.record.Output, w.record.OutputBlob)
		if err != nil {
			return &blobError{notThere(w.record.Output, w.record.OutputBlob), err}
		}
		defer before.Close()
		content = io.MultiReader(io.LimitReader(before, p.Log), content)
	}
	if err := w.write(ctx, w.record.OutputBlob, content); err != nil {
		return err
	}
	p.Log += added
	w.log.pending.Reset()
	return nil
}

func (w *run) write(ctx context.Context, blob string, content io.Reader) error {
	if err := w.Containers.Write(ctx, w.record.Output, blob, content); err != nil {
		return &blobError{fmt.Sprintf("cannot write blob %q to %s", blob, api.WithoutSAS(w.record.Output)), err}
	}
	return nil
}
