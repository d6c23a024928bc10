package recorder

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

// planColumns chooses the columns of a file that writeFile has begun. The copier and the tidier write at the
// same time, so a choice binds the session at once, and the next commit stores it.
func (s *session) planColumns(f *manifest.File, sample *shred.Sample) shred.Plan {
	sample.OfResults = f.ByPeriod
	plan := shred.Plan{Topic: s.source != history.Devices}
	var declared []history.Field
	if s.o.Declared != nil {
		declared = s.o.Declared(s.source)
	}
	_, uptime := s.clock()
	s.mu.Lock()
	defer s.mu.Unlock()
	plan.Columns, s.fields = s.fields.Choose(sample, declared, shred.Use{Seen: uptime, Number: s.current.Number})
	return plan
}

// writeRows is writeFile for the rows of a buffer.
func (s *session) writeRows(ctx context.Context, f *manifest.File, rows *rowfile.Buffer) error {
	sample := rows.Sample
	if f.ByPeriod { // a result needs its column even if only one row has a value
		sample = rows.Census
	}

	return s.writeFile(ctx, f, func(w io.Writer) (rowfile.Summary, error) { return rows.WriteWith(w, s.planColumns(f, sample())) })
}

// writeMerged is writeFile for the rows of some files.
func (s *session) writeMerged(ctx context.Context, f *manifest.File, inputs []*rowfile.File) error {
	sample, err := rowfile.SampleOf(ctx, inputs...)
	if err != nil {
		return err
	}
	return s.writeFile(ctx, f, func(w io.Writer) (rowfile.Summary, error) {
		return rowfile.Merge(ctx, w, inputs, s.planColumns(f, sample))
	})
}

// sampleOf returns a sample of a file's rows.
func (s *session) sampleOf(ctx context.Context, f manifest.File) (*shred.Sample, error) {
	file, stored, err := s.openFile(ctx, f)
	if err != nil {
		return nil, err
	}
	defer stored.Close()
	return rowfile.SampleOf(ctx, file)
}

func numberOf(fileName string) int64 {
	parsed, _ := manifest.ParseFileName(fileName) // the manifest has only valid names
	return parsed.Number
}

// fieldsFor returns the registry for the next manifest, and forgets the fields that no file has any more.
func (s *session) fieldsFor(next *manifest.Manifest) shred.Registry {
	oldest := next.Number
	for i := range next.Files {
		oldest = min(oldest, numberOf(next.Files[i].Name))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range s.writing {
		oldest = min(oldest, numberOf(name))
	}
	s.fields = s.fields.Since(oldest)
	return s.fields
}

// recoverFields reads the registry from the footers of a manifest's files. An earlier release drops the
// registry when it records during a rolling upgrade, although some files have columns by then.
func (s *session) recoverFields(ctx context.Context, m *manifest.Manifest) (shred.Registry, error) {
	fields := shred.Registry{}
	newestFirst := func(a, b manifest.File) int { return cmp.Compare(numberOf(b.Name), numberOf(a.Name)) }
	for _, f := range slices.SortedFunc(slices.Values(m.Files), newestFirst) {
		file, stored, err := s.openFile(ctx, f)
		if err == nil { // an unreadable file must not stop the recording
			fields = fields.With(file.Fields(), shred.Use{Seen: m.Uptime, Number: numberOf(f.Name)})
			_ = stored.Close() // the file was only read
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return fields, nil
}
