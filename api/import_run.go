package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

const (
	// importLanes is how many lines are under way at a time. Each waits for the
	// log twice, so hundreds are needed to fill its batches.
	importLanes = 256
	// importBytes bounds the text of the lines under way.
	importBytes = 32 << 20
	// MaxImportLine bounds one line: a device's twin may have 72 KiB, and JSON may
	// spell a byte with six.
	MaxImportLine = 1 << 20
	// maxRefused bounds the lines that an answer names; the rest is counted.
	maxRefused = 10_000
)

// ImportOptions say how lines are carried out.
type ImportOptions struct {
	Line      int    // number of the first line; zero: 1
	Mode      string // of lines that name none; empty: create
	Overwrite bool   // lines that create overwrite what exists
	// Repeated is the number of the first line that is certainly carried out for the first
	// time. Those before it may have been, before a crash, and are no errors for that.
	Repeated int
	Audit    device.Audit
}

// ImportReport says what became of the lines of an import.
type ImportReport struct {
	Imported  int           `json:"imported"`
	Unchanged int           `json:"unchanged"` // were there already, exactly so
	Failed    int           `json:"failed"`
	Refused   []RefusedLine `json:"refused"`
	Next      int           `json:"next"` // number of the line after the last one read
}

// RefusedLine is a line that was not carried out, with the error that the service
// API would have answered it with.
type RefusedLine struct {
	Line     int    `json:"line"`
	DeviceID string `json:"deviceId,omitempty"`
	ModuleID string `json:"moduleId,omitempty"`
	Status   int    `json:"status"`
	Number   int    `json:"number"`
	Code     string `json:"code"`
	Message  string `json:"message"`
}

// Import carries out import records, one a line. Lines of one device are carried out in
// their order, others side by side. Unless the hub breaks down, each line succeeds or is
// refused for itself. With an error, the report's Next is the first line that is not
// decided; lines after it may be, which does no harm when they come again.
func (m *Mover) Import(ctx context.Context, in io.Reader, o ImportOptions) (ImportReport, error) {
	o.Line = max(o.Line, 1)
	r := &importRun{
		mover: m, records: &importer{m.o.Hub, m.o.Sealer, m.o.Random}, o: o,
		room: semaphore.NewWeighted(importBytes), report: ImportReport{Refused: []RefusedLine{}, Next: o.Line}, under: map[int]bool{},
	}
	err := r.read(ctx, in)
	if err != nil && len(r.under) > 0 {
		r.report.Next = slices.Min(slices.Collect(maps.Keys(r.under)))
	}
	slices.SortFunc(r.report.Refused, func(x, y RefusedLine) int { return x.Line - y.Line })
	return r.report, err
}

// importRun is one import under way.
type importRun struct {
	mover   *Mover
	records *importer
	o       ImportOptions
	room    *semaphore.Weighted

	mu      sync.Mutex // guards what follows
	report  ImportReport
	orphans orphans
	pending pendingAssignments
	under   map[int]bool // lines that were read and are not decided
}

type importLine struct {
	number int
	bytes  int64
	record importRecord
}

// orphans are lines whose parent was not there yet: it may come in a later line.
type orphans struct {
	lines []importLine
	errs  []error
	bytes int64
}

// keep takes a line to be carried out once more, while there is room.
func (o *orphans) keep(l *importLine, err error) bool {
	if len(o.lines) >= maxRefused || o.bytes+l.bytes > importBytes {
		return false
	}
	o.lines, o.errs, o.bytes = append(o.lines, *l), append(o.errs, err), o.bytes+l.bytes
	return true
}

// adopt carries out the orphans again until none of them finds its parent.
func (r *importRun) adopt(ctx context.Context) error {
	for before := -1; ; {
		all := r.orphans
		if len(all.lines) == before {
			for i := range all.lines {
				r.refuse(&all.lines[i], all.errs[i])
			}
			return nil
		}
		before, r.orphans = len(all.lines), orphans{}
		for i := range all.lines {
			if err := r.decide(ctx, &all.lines[i]); err != nil {
				return err
			}
		}
	}
}

// read hands the lines of the body to lanes, by device, and returns when all are
// decided.
func (r *importRun) read(whole context.Context, in io.Reader) error {
	g, ctx := errgroup.WithContext(whole)
	lanes := make([]chan importLine, importLanes)
	for i := range lanes {
		lane := make(chan importLine, 1)
		lanes[i] = lane
		g.Go(func() error {
			for l := range lane {
				err := r.decide(ctx, &l)
				r.room.Release(l.bytes)
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	g.Go(func() error {
		defer func() {
			for _, lane := range lanes {
				close(lane)
			}
		}()
		return r.split(ctx, in, lanes)
	})
	if err := g.Wait(); err != nil {
		return err
	}
	if err := r.adopt(whole); err != nil {
		return err
	}
	return r.assign(whole)
}

func (r *importRun) split(ctx context.Context, in io.Reader, lanes []chan importLine) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 0, 64<<10), MaxImportLine)
	for lines.Scan() {
		text := bytes.TrimSpace(lines.Bytes())
		number := r.report.Next
		r.report.Next++
		if len(text) == 0 {
			continue
		}
		r.begin(number)
		l := importLine{number: number, bytes: int64(len(text))}
		if err := rest.DecodeText(text, number, &l.record); err != nil {
			r.refuse(&importLine{number: number}, err)
			continue
		}
		if l.record.ID == "" {
			l.record.ID = l.record.DeviceID // as the registry's own answers call it
		}
		l.record.DeviceID = ""
		if l.record.ImportMode == "" {
			l.record.ImportMode = importMode(r.o.Mode)
		}
		if err := r.room.Acquire(ctx, l.bytes); err != nil {
			return err
		}
		hash := fnv.New32a()
		hash.Write([]byte(l.record.ID))
		select {
		case lanes[hash.Sum32()%importLanes] <- l:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		return fmt.Errorf("%w: line %d is longer than %d bytes", device.ErrArgument, r.report.Next, MaxImportLine)
	}
	if err != nil {
		return fmt.Errorf("%w: the request body ended unexpectedly in line %d", device.ErrFormat, r.report.Next)
	}
	return nil
}

// begin notes a line that was read.
func (r *importRun) begin(line int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.under[line] = true
}

// decide carries out a line. Its error ends the import.
func (r *importRun) decide(ctx context.Context, l *importLine) error {
	unchanged := false
	err := r.mover.patiently(ctx, func(ctx context.Context) (err error) {
		unchanged, err = r.one(ctx, l)
		return err
	})
	switch {
	case err == nil:
		if !r.postpone(l, unchanged) {
			r.accept(l.number, unchanged)
		}
		return nil
	case rest.Classify(err).Status >= http.StatusInternalServerError && !errors.Is(err, rest.ErrNotYet):
		return fmt.Errorf("line %d: %w", l.number, err)
	case errors.Is(err, device.ErrScope):
		r.mu.Lock()
		kept := r.orphans.keep(l, err)
		r.mu.Unlock()
		if kept {
			return nil
		}
	}
	r.refuse(l, err)
	return nil
}

func (r *importRun) accept(line int, unchanged bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.under, line)
	if unchanged {
		r.report.Unchanged++
	} else {
		r.report.Imported++
	}
}

func (r *importRun) refuse(l *importLine, err error) {
	f := rest.Classify(err)
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.under, l.number)
	r.report.Failed++
	if len(r.report.Refused) < maxRefused {
		r.report.Refused = append(r.report.Refused, RefusedLine{l.number, l.record.ID, l.record.ModuleID, f.Status, f.Number, f.Name, f.Message(err)})
	}
}

// one carries out a record. A create whose device is there exactly so is no
// error, or an import that was cut short could not be run again.
func (r *importRun) one(ctx context.Context, l *importLine) (unchanged bool, err error) {
	record := new(l.record) // the line stays as it is, because it may be tried again
	mode := record.mode()
	creates := mode == "" || mode == "create"
	if creates && r.o.Overwrite {
		record.ImportMode, creates = "createOrUpdate", false
	}
	restores := record.restores()
	record.dropEmpty()
	if restores {
		record.ImportMode = "create" // restore takes over if the device exists
	} else if l.number < r.o.Repeated {
		if done, err := r.done(ctx, record); done || err != nil {
			return done, err
		}
	}
	err, twin := r.records.importOne(ctx, record, r.o.Audit)
	if restores && alreadyExists(err) {
		return false, r.restore(ctx, record)
	}
	if creates && alreadyExists(err) {
		return r.again(ctx, record, err)
	}
	if l.number < r.o.Repeated && errors.Is(err, device.ErrPrecondition) {
		err, twin = r.complete(ctx, record, err)
	}
	if err != nil {
		return false, err
	}
	if twin != nil {
		return false, fmt.Errorf("the device identity was imported, but its twin was not: %w", twin)
	}
	if strings.HasPrefix(mode, "delete") {
		return false, nil
	}
	return false, r.reported(ctx, record)
}

func (r *importRun) reported(ctx context.Context, record *importRecord) error {
	if record.Properties == nil || len(record.Properties.Reported) == 0 {
		return nil
	}
	err := r.mover.o.Moves.ImportReported(ctx, record.ref(), record.Properties.Reported, r.o.Audit)
	if err != nil {
		return fmt.Errorf("cannot import the reported properties: %w", err)
	}
	return nil
}

// dropEmpty leaves out sections that say nothing: each costs a record of the log.
func (r *importRecord) dropEmpty() {
	if saysNothing(r.Tags) {
		r.Tags = nil
	}
	if r.Properties == nil {
		return
	}
	p := *r.Properties
	if saysNothing(p.Desired) {
		p.Desired = nil
	}
	if saysNothing(p.Reported) {
		p.Reported = nil
	}
	r.Properties = &p
	if p.Desired == nil && p.Reported == nil {
		r.Properties = nil
	}
}

// saysNothing reports whether a section is absent, null, or has no member but
// those that begin with $, which are ignored.
func saysNothing(section json.RawMessage) bool {
	if len(section) == 0 || string(section) == "null" {
		return true
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(section, &members) != nil {
		return false // to be refused where it is read
	}
	for name := range members {
		if !strings.HasPrefix(name, "$") {
			return false
		}
	}
	return true
}
