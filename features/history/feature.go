package history

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/history"
)

// scratchDir is the directory in the data directory for files that are useless after a restart.
const scratchDir = "history-scratch"

// Feature returns the feature that keeps and reads the history.
func Feature() hub.Feature {
	return hub.Feature{Name: "history", Open: open}
}

func open(p *hub.Parts) (*hub.Hooks, error) {
	scratch := p.Data.Join(scratchDir)
	if err := os.RemoveAll(scratch); err != nil {
		return nil, fmt.Errorf("cannot remove the temporary files of the history: %w", err)
	}
	routes, err := openQueries(p, noReader{}, filepath.Join(scratch, "queries"))
	if err != nil {
		return nil, err
	}
	return &hub.Hooks{AdminRoutes: routes}, nil
}

type noReader struct{}

func (noReader) Open(context.Context, string, history.Filter) (*history.Snapshot, error) {
	return nil, errors.ErrUnsupported
}
