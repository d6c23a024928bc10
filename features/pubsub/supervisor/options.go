package supervisor

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Options configure a Supervisor. All fields but Alone and Tick are required.
type Options struct {
	Hub      string
	LogTopic eventlog.TopicSpec
	// Claim reserves the names of the broker's topics. The Supervisor repeats the call until it succeeds.
	Claim func(context.Context) error
	// Router has the options of each router. The Supervisor sets Topic, State, Process, Alive, Leader,
	// Lost, Grown, SaveWanted and Metrics, and itself uses Log, Logger, Registerer and Now.
	Router router.Options
	// Limits are put into the log while this node leads.
	Limits state.Limits

	// Process names this process among all that have ever used the log.
	Process string
	// Runs reports whether another process is known to run. It must not block.
	Runs func(process string) bool
	// Alone says that the hub has no other nodes, so a process that is not known to run is dead.
	Alone bool
	// Leads reports whether this node is the leader. It must not block, and may be true on two nodes.
	Leads func() bool

	// Tick is the period of the leader's work. The default is one second.
	Tick time.Duration
}

func (o *Options) ensureDefaults() {
	o.Tick = cmp.Or(o.Tick, time.Second)
	o.Router.LogBytes = cmp.Or(o.Router.LogBytes, o.LogTopic.RetentionBytes)
	if o.Router.Logger == nil {
		o.Router.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Router.Now == nil {
		o.Router.Now = time.Now
	}
	o.Router.Leader, o.Router.Metrics = o.Leads, router.NewMetrics(o.Router.Registerer)
}

// requestTime bounds a request to the log, and a sweep.
const requestTime = 15 * time.Second
