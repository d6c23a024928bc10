package historyapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

// readerFor returns the form of a reader that a user gets.
func (s *Service) readerFor(user users.User, reader history.Reader) history.Reader {
	if s.Location == "" || user.May(users.Administer) {
		return reader
	}
	return concealingReader{reader, s.Location}
}

// concealingReader keeps the history's location out of errors, and thereby out of the warnings about
// skipped files. As in the history's status, only admins see paths and the answers of other servers.
type concealingReader struct {
	reader   history.Reader
	location string
}

// Open implements history.Reader.
func (r concealingReader) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	s, err := r.reader.Open(ctx, source, f)
	if err != nil {
		return nil, r.conceal(err)
	}
	for i, p := range s.Parts {
		s.Parts[i] = concealingPart{p, r}
	}
	return s, nil
}

// conceal returns an error of the same kind, in which files are named relative to the location.
func (r concealingReader) conceal(err error) error {
	failed, ok := errors.AsType[*history.FileError](err)
	if !ok {
		if err != nil && strings.Contains(err.Error(), r.location) {
			return fmt.Errorf("%s%.0w", strings.ReplaceAll(err.Error(), r.location, "history.location"), err)
		}
		return err
	}
	reason := "the read failed for a reason that only admins can see"
	switch {
	case errors.Is(failed, rowfile.ErrDamaged):
		reason = rowfile.ErrDamaged.Error()
	case errors.Is(failed, fs.ErrNotExist):
		reason = "the file is missing"
	}
	return &history.FileError{
		Name: strings.TrimLeft(strings.TrimPrefix(failed.Name, r.location), `/\`),
		Err:  fmt.Errorf("%s%.0w", reason, failed.Err),

		Advice: failed.Advice,
	}
}

type concealingPart struct {
	history.Part
	reader concealingReader
}

// Scan implements history.Part.
func (p concealingPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	return p.reader.conceal(p.Part.Scan(ctx, visit))
}
