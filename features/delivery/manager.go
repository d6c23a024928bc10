package delivery

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/claims"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// Options configure a Manager. All fields are required.
type Options struct {
	// AllPaused keeps every sink from delivering, whatever the settings say.
	AllPaused bool

	Hub      string
	NodeName string
	Node     *actors.Node
	Topics   claims.Topics
	Log      *eventlog.Log
	Appender *eventlog.Appender // writes dead letters
	Sealer   *credential.Sealer
	Schemas  *schemastore.Registries

	// Build creates a sink from a definition with its defaults and secrets. Build does no I/O.
	Build func(definition.Sink) (sinks.Sink, error)
	// FindTopic returns an error that helps the user if a topic does not exist.
	FindTopic func(ctx context.Context, topic string) error
	// GroupTags returns the tags that the groups of limited users depend on.
	GroupTags func() protect.Tags
	// LogBytes is the size at which the log deletes its oldest records; 0: there is no such limit.
	LogBytes int64
	// Gateway is true on an edge gateway, which has neither alarms nor an MQTT broker.
	Gateway bool

	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Manager changes the sinks of the hub, and runs their workers on this node. Its methods are safe
// for concurrent use.
type Manager struct {
	o       Options
	hubID   string
	process string // see sinks.WorkerOptions.Process
	metrics *sinks.Metrics
	alarms  *alarmMetrics
	workers sync.WaitGroup

	mu        sync.Mutex      // guards the following; no I/O is done while it is held
	ctx       context.Context // of Run; nil before Run is called
	runs      map[string]*run // by name
	stopping  map[string]*run // the last runs of deleted sinks, until they have ended
	silences  silences
	horizons  map[string]horizon
	watched   []sinkapi.Status     // as the watch last saw the sinks
	postponed map[string]postponed // by name
}

var _ sinkapi.Sinks = (*Manager)(nil)

// New returns a manager that runs no worker until Run is called.
func New(o Options) (*Manager, error) {
	hubID, err := o.Node.HubID()
	if err != nil {
		return nil, err
	}
	return &Manager{
		o: o, hubID: hubID, process: rand.Text()[:8], metrics: sinks.NewMetrics(o.Registerer), alarms: newAlarmMetrics(o.Registerer),
		runs: map[string]*run{}, stopping: map[string]*run{}, postponed: map[string]postponed{},
	}, nil
}

// sealScope binds a sealed definition to its name, so that the definition cannot be copied to
// another sink.
func sealScope(name string) string { return "sinks/" + name }

// seal puts a definition into the stored sink.
func (m *Manager) seal(s *definition.Stored, d *definition.Sink) error {
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	s.Definition, s.Kind, s.Destination = d.Redacted(), d.Kind(), d.Destination()
	s.Definition.Template = "" // some services expect their key in the body of a post
	s.Sealed, err = m.o.Sealer.Seal(text, sealScope(d.Name))
	return err
}

// open returns the whole definition of a stored sink, with its secrets.
func (m *Manager) open(s *definition.Stored) (d definition.Sink, err error) {
	text, err := m.o.Sealer.Open(s.Sealed, sealScope(s.Definition.Name))
	if err != nil {
		return d, err
	}
	if json.Unmarshal(text, &d) != nil { // the error could quote a secret
		return d, fmt.Errorf("cannot parse the encrypted definition of sink '%s'; apply the sink again", s.Definition.Name)
	}
	return d, nil
}
