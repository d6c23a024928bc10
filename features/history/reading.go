package history

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/rowfile"
)

// pastReader is the [history.Reader] of a node that keeps a history.
type pastReader struct {
	keeper             *keeper
	withFiles, logOnly history.Reader
}

func (r pastReader) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	if source != history.Devices {
		switch hasFiles, err := r.keeper.topics.HasFiles(ctx, source); {
		case err != nil:
			return nil, fmt.Errorf("cannot find out whether topic %s has a history: %w", source, err)
		case !hasFiles:
			return r.logOnly.Open(ctx, source, f)
		}
	}
	s, err := r.withFiles.Open(ctx, source, f)
	if err != nil {
		return nil, err
	}
	for i, part := range s.Parts {
		s.Parts[i] = watchedPart{part, r.keeper, source}
	}
	return s, nil
}

// watchedPart reports a damaged or missing file to the node's status.
type watchedPart struct {
	history.Part
	keeper *keeper
	source string
}

func (p watchedPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	err := p.Part.Scan(ctx, visit)
	if file, ok := errors.AsType[*history.FileError](err); ok && (errors.Is(err, rowfile.ErrDamaged) || errors.Is(err, fs.ErrNotExist)) {
		p.keeper.damage.note(p.source, file.Name, p.keeper.p.Clock.Now())
	}
	return err
}
