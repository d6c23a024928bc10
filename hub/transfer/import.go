package transfer

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/textfile"
)

// place is how far an import is.
//
// A device may name a parent that comes in a later line, and is refused for it. Such lines
// wait, and are carried out in another pass over the blob, until one finds no parent for any
// of them: that one's errors are told.
//
// Next is the first line that has to be carried out, Reach the first that certainly was not:
// it is saved before each piece of some thousand lines. For the lines between them, a run that
// begins there forgives what comes of doing something twice, such as to delete a device that
// isn't there.
type place struct {
	Lines   int      `json:"lines"` // of the blob
	Next    int      `json:"next"`
	Reach   int      `json:"reach"`
	Again   *lineSet `json:"again,omitempty"`   // the lines of this pass; nil: all
	Waiting *lineSet `json:"waiting,omitempty"` // lines without their parent in this pass
	Last    bool     `json:"last,omitempty"`    // nothing waits any more
	Log     int64    `json:"log"`               // bytes of the blob with refused lines
	Refused int      `json:"refused"`
	// Configured says that the configurations are imported, too.
	Configured bool `json:"configured,omitempty"`
}

const (
	// maxWaiting bounds the runs of lines that wait, which are in the job's record.
	maxWaiting = 100_000
	// noParent is the error that a line waits for.
	noParent = "InvalidDeviceScope"
	// importMode is that of lines which name none, as in Azure's jobs.
	importMode = "createOrUpdate"
)

func (w *run) importAll(ctx context.Context) error {
	p := &w.record.Place
	if p.Next == 0 {
		lines, err := w.countLines(ctx)
		if err != nil {
			return err
		}
		p.Lines, p.Next, p.Reach = lines, 1, 1
	}
	for {
		if err := w.pass(ctx); err != nil {
			return err
		}
		if p.Waiting == nil {
			break
		}
		p.Last = p.Again != nil && p.Again.lines == p.Waiting.lines
		p.Again, p.Waiting, p.Next, p.Reach = p.Waiting, nil, 1, 1
		if err := w.save(ctx); err != nil {
			return err
		}
	}
	if w.record.Configurations && !p.Configured {
		if err := w.importConfigurations(ctx); err != nil {
			return err
		}
		p.Configured = true
	}
	if p.Refused == 0 { // an empty blob says so
		return w.write(ctx, w.record.OutputBlob, bytes.NewReader(nil))
	}
	return w.save(ctx)
}

// countLines reads the blob once, for the progress. Its last line may have no end.
func (w *run) countLines(ctx context.Context) (int, error) {
	in, err := w.read(ctx, w.record.InputBlob)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	buf := make([]byte, 64<<10)
	for lines := 1; ; {
		n, err := in.Read(buf)
		lines += bytes.Count(buf[:n], []byte{'\n'})
		if err == io.EOF {
			return lines, nil
		}
		if err != nil {
			return 0, &blobError{notThere(w.record.Input, w.record.InputBlob), err}
		}
	}
}

func (w *run) read(ctx context.Context, blob string) (io.ReadCloser, error) {
	in, err := w.Containers.Read(ctx, w.record.Input, blob)
	if err != nil {
		return nil, &blobError{notThere(w.record.Input, blob), err}
	}
	return in, nil
}

// pass carries out the lines from Next on that are its.
func (w *run) pass(ctx context.Context) error {
	p := &w.record.Place
	in, err := w.read(ctx, w.record.InputBlob)
	if err != nil {
		return err
	}
	defer in.Close()
	repeated := p.Reach
	chunks := api.NewImportChunks(in, p.Next)
	if p.Again != nil {
		chunks.Want = p.Again.has
	}
	for chunks.Next() {
		c := chunks.Chunk()
		p.Reach = c.Next
		if err := w.save(ctx); err != nil {
			return err
		}
		report, err := w.Registry.Import(ctx, bytes.NewReader(c.Text), api.ImportOptions{Line: c.First, Mode: importMode, Repeated: repeated, Audit: w.record.Audit})
		if err != nil {
			return err
		}
		if err := w.refuseAll(c.Faults, report.Refused); err != nil {
			return err
		}
		p.Next = c.Next
		w.record.Progress = min(99, 99*p.Next/max(p.Lines, 1))
	}
	if err := chunks.Err(); err != nil {
		return &blobError{notThere(w.record.Input, w.record.InputBlob), err}
	}
	return nil
}

// refuseAll notes the lines of a piece that were not carried out, in their order.
func (w *run) refuseAll(faults []api.LineFault, refused []api.RefusedLine) error {
	p := &w.record.Place
	for _, f := range faults {
		refused = append(refused, f.Refused())
	}
	slices.SortFunc(refused, func(x, y api.RefusedLine) int { return x.Line - y.Line })
	for i := range refused {
		l := &refused[i]
		if l.Code == noParent && !p.Last {
			if p.Waiting == nil {
				p.Waiting = &lineSet{}
			}
			if len(p.Waiting.runs) < maxWaiting {
				p.Waiting.add(l.Line)
				continue
			}
		}
		if err := w.refuse(l); err != nil {
			return err
		}
	}
	return nil
}

// importConfigurations comes after the devices, and all of it again after a crash: there
// are few.
func (w *run) importConfigurations(ctx context.Context) error {
	in, err := w.read(ctx, w.record.ConfigurationsBlob)
	if err != nil {
		return err
	}
	defer in.Close()
	lines := textfile.NewLines(in, device.MaxConfigurationBody)
	for lines.Next() {
		text, err := lines.Line()
		if err == nil && len(bytes.TrimSpace(text)) == 0 {
			continue
		}
		id := ""
		if err == nil {
			id, err = w.Registry.ImportConfiguration(ctx, text, w.record.Audit)
		} else {
			err = fmt.Errorf("%w: %w", device.ErrFormat, err)
		}
		if err == nil {
			continue
		}
		if passes(err) {
			return err
		}
		refused := api.RefusedBy(lines.Number(), err)
		line := &refusedLine{Configuration: id, ErrorCode: refused.Number, ErrorStatus: refused.Code + ": " + refused.Message, Line: refused.Line}
		if err := w.log.add(&w.record.Place, line); err != nil {
			return err
		}
	}
	if err := lines.Err(); err != nil {
		return &blobError{notThere(w.record.Input, w.record.ConfigurationsBlob), err}
	}
	return nil
}
