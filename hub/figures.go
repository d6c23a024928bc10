package hub

import (
	"context"

	"github.com/gemello/gemello/hub/figures"
)

// newFigures returns the recorder of the node's figures.
func (n *nodeServers) newFigures() *figures.Recorder {
	return figures.New(figures.Options{
		Registry: n.registry, Memory: n.memory.InUse, CPU: figures.ProcessCPU, Now: n.Env.Clock.Now,
		Connected: func(ctx context.Context) (int64, error) {
			s, err := n.node.Statistics(ctx)
			return s.Connected, err
		},
	})
}
