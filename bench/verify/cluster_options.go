package verify

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// ClusterOptions say what a run with several nodes does. Of Options count Binary, Dir,
// Out, Rounds, Seed, Devices, Kafka and Fault.
type ClusterOptions struct {
	Options
	Nodes int // 1 is a node that knows of no others
	Rate  int // messages a second, of all devices; 0: 200
	// Partitions is the hub's number of partitions; 0: 4.
	Partitions int
	// Only are the incidents that happen; nil: all, or with a Fault those that bring it to light.
	Only []Incident
	// With is the binary of the last release, with which the hub begins: rounds of Mix
	// have nodes change between the two. Empty: there are none.
	With string
	// CutLasts is how long the network stays cut; 0: DefaultCut.
	CutLasts time.Duration
}

const (
	maxNodes      = 12
	maxPartitions = 1024
	hubPartitions = 4
	defaultRate   = 200

	// LoadRate is from which on a run is about nodes under load. One query with windows is left then:
	// whether the rows of the others are right shows at any rate, and together they take more of the
	// machine than all else.
	LoadRate = 1000
)

// queries are those that the load leaves room for.
func (o *ClusterOptions) queries() []query {
	if o.Rate >= LoadRate {
		return queries[:1]
	}
	return queries
}

// spread returns how many times less often each partition is probed and flushed. The total load then
// does not grow with the number of partitions, which would overload the one machine that runs all nodes.
func (o *ClusterOptions) spread() int64 { return int64(max(1, min(o.Partitions, 128)/hubPartitions)) }

// ClusterIncidents are the names that Only takes.
func ClusterIncidents() []string {
	names := make([]string, len(clusterIncidents))
	for i, kind := range clusterIncidents {
		names[i] = string(kind)
	}
	return names
}

func (o ClusterOptions) ensureDefaults() (ClusterOptions, error) {
	var err error
	if o.Options, err = o.Options.ensureDefaults(); err != nil {
		return o, err
	}
	if o.Rate == 0 {
		o.Rate = defaultRate
	}
	if o.Partitions == 0 {
		o.Partitions = hubPartitions
	}
	if o.CutLasts == 0 {
		o.CutLasts = DefaultCut
	}
	if o.Fault == string(Cut) && len(o.Only) == 0 {
		o.Only = []Incident{Cut}
	}
	if o.Fault != "" && len(o.Only) == 0 {
		o.Only = []Incident{Kill, Freeze} // what a node breaks shows when partitions change hands in a hurry
	}
	switch {
	case o.Nodes < 1 || o.Nodes > maxNodes:
		return o, fmt.Errorf("%w: cannot run %d nodes; use 1 to %d", ErrOptions, o.Nodes, maxNodes)
	case o.Rate < 0:
		return o, fmt.Errorf("%w: cannot send %d messages per second; use a positive rate", ErrOptions, o.Rate)
	case o.CutLasts < 0:
		return o, fmt.Errorf("%w: a network partition cannot last %s; use a positive duration", ErrOptions, o.CutLasts)
	case o.Partitions < hubPartitions || o.Partitions > maxPartitions:
		return o, fmt.Errorf("%w: cannot test %d partitions; use %d to %d", ErrOptions, o.Partitions, hubPartitions, maxPartitions)
	case o.Devices < o.Partitions:
		return o, fmt.Errorf("%w: %d devices are too few; use at least %d, one per partition", ErrOptions, o.Devices, o.Partitions)
	}
	for _, kind := range o.Only {
		switch {
		case !slices.Contains(clusterIncidents, kind):
			return o, fmt.Errorf("%w: unknown incident %q; use one of: %s", ErrOptions, kind, strings.Join(ClusterIncidents(), ", "))
		case kind == Join && o.Nodes == 1:
			return o, fmt.Errorf("%w: the join incident requires at least 2 nodes", ErrOptions)
		case kind == Mix && o.With == "":
			return o, fmt.Errorf("%w: mixing versions requires a second binary; specify it with --with", ErrOptions)
		}
	}
	if o.With != "" {
		if _, err := os.Stat(o.With); err != nil {
			return o, fmt.Errorf("%w: cannot use the binary given with --with: %w", ErrOptions, err)
		}
	}
	return o, nil
}
