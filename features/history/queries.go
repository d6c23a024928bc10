package history

import (
	"time"

	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/features/history/historyapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/history"
)

// openQueries returns the service that reads the past. It may create the directory scratch, which
// the node removes at each start.
func openQueries(p *hub.Parts, reader history.Reader, location, scratch string) (*historyapi.Service, error) {
	limits, err := budget.New(budget.Options{
		Memory: p.Memory.Shares.Total, MemoryShort: p.Memory.IsShort,
		Scratch: scratch, KeepFree: int64(p.Config.Files.KeepFree), DiskFree: p.DiskFree,
		Pools: p.Pools, Registerer: p.Registerer,
	})
	if err != nil {
		return nil, err
	}
	return historyapi.New(historyapi.Options{
		Reader: reader, Devices: p.Actors.Registry, Groups: p.Groups,
		FindTopic: p.FindTopic, Closed: p.Log.Closed, Hub: p.Config.Hub, Location: location, Budget: limits,
		// Arrival times come from the log's clock. If that clock is ahead, "now" must still include the
		// newest messages.
		Now:    func() time.Time { return p.Clock.Now().Add(max(p.Log.ClockOffset(), 0)) },
		Logger: p.Logger, Registerer: p.Registerer,
	})
}
