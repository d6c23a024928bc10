package rules

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/users"
)

// MaxRules is the number of rules that a hub can have.
const MaxRules = 1000

// Settings is the part of [settings.Settings] that a Registry uses.
type Settings interface {
	settings.Source
	CatchUp(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Options configure a Registry. A registry that only lists rules needs only Settings.
type Options struct {
	Settings Settings
	Hub      string
	// Now returns the time of the clock that stamps messages.
	Now func() time.Time
	// Ends returns the end offset of each partition of a topic, or eventlog.ErrNoTopic.
	Ends func(ctx context.Context, topic string) (map[int32]int64, error)
	// Closed reports whether the running hub keeps a further topic to itself. It may be nil.
	Closed func(hub, topic string) bool
	// Sinks returns the sorted names of the alarm sinks.
	Sinks func() []string
	// EventsTopic returns the name of the topic of alarm events.
	EventsTopic func() string
	// Ready returns why the hub cannot run rules yet, or nil. It changes nothing.
	Ready func(context.Context) error
	// Prepare creates what a rule needs before the rule is stored. Apply calls done afterwards.
	Prepare func(context.Context, alarm.Rule) (done func(), err error)
	// Advise returns warnings about a valid rule, such as a field that no recent message has.
	Advise func(context.Context, alarm.Rule) []string
}

// Registry holds the alarm rules of a hub. Its methods are safe for concurrent use.
type Registry struct {
	o    Options
	view *settings.View[catalog]
}

// New returns a registry that follows this node's copy of the settings.
func New(o Options) *Registry {
	return &Registry{o: o, view: settings.NewView(o.Settings, settings.AlarmRule, decodeAll)}
}

// List returns the rules, ordered by name. The caller must not modify them.
func (r *Registry) List() []alarm.Stored { return r.view.Get().rules }

// Broken returns the errors of the rules that cannot be decoded, by name. List leaves these rules
// out. The caller must not modify the map.
func (r *Registry) Broken() map[string]error { return r.view.Get().broken }

// CatchUp returns when this node knows all changes that other nodes have made so far.
func (r *Registry) CatchUp(ctx context.Context) error { return r.o.Settings.CatchUp(ctx) }

// Sinks returns the names that a rule can have in Notify.
func (r *Registry) Sinks() []string { return r.o.Sinks() }

// Get returns a rule. The error wraps [device.ErrNoObject] if the rule does not exist.
func (r *Registry) Get(name string) (alarm.Stored, error) {
	c := r.view.Get()
	if i, ok := slices.BinarySearchFunc(c.rules, name, func(s alarm.Stored, name string) int { return strings.Compare(s.Name, name) }); ok {
		return c.rules[i], nil
	}
	if err := c.broken[name]; err != nil {
		return alarm.Stored{}, fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}
	return alarm.Stored{}, r.notFound(name)
}

func (r *Registry) notFound(name string) error {
	var names []string
	for _, s := range r.List() {
		names = append(names, s.Name)
	}
	advice := spelling.DidYouMean(name, names)
	if advice == "" {
		advice = "; run gemello alarm rules to see the rules"
	}
	return fmt.Errorf("alarm rule %.70q does not exist%s%.0w", name, advice, device.ErrNoObject)
}

// Delete deletes a rule. The alarm engine then clears the rule's alarms.
func (r *Registry) Delete(ctx context.Context, name string, by device.Audit) error {
	return r.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		_, entries, err := collection(r).Delete(ctx, values, name, by)
		return entries, err
	})
}

// Source lists the rules as resources.
func (r *Registry) Source() resource.Source {
	return collection(r).Source(r.o.Settings, users.ReadHub)
}
