package share

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// Usage is the state of one pool at one moment.
type Usage struct {
	Name     string
	What     string
	Bytes    bool
	Size     int64
	Reserved int64
	Used     int64
	Waiting  int    // the requests that are waiting for places
	Refused  uint64 // the requests that were refused since the node started
	Holders  int    // the holders that have places
	Top      []Holding
}

// Holding is the number of places that one holder has.
type Holding struct {
	Holder Holder
	Places int64
}

// Reporter is a pool as a [Registry] sees it. Besides [Pool], a type that has to grant its places
// by another rule can implement Reporter, so that it appears in the same reports.
type Reporter interface {
	// Usage returns the current state, with the top holders that have the most places.
	Usage(top int) Usage
}

// Usage implements [Reporter].
func (p *Pool) Usage(top int) Usage {
	p.mu.Lock()
	defer p.mu.Unlock()
	o, used, held := p.options, p.used, p.held
	if len(p.overdrawn) > 0 {
		held = maps.Clone(held)
		for _, l := range p.overdrawn {
			used += l.over
			held[l.holder] += l.over
		}
	}
	return Usage{
		Name: o.Name, What: o.What, Bytes: o.Bytes, Size: o.Size, Reserved: o.Reserved,
		Used: used, Waiting: len(p.waiters), Refused: p.refused, Holders: len(held), Top: Top(held, top),
	}
}

// Top returns the n holders that have the most places, largest first.
func Top(held map[Holder]int64, n int) []Holding {
	if n <= 0 {
		return nil
	}
	before := func(a, b Holding) int {
		return cmp.Or(cmp.Compare(b.Places, a.Places), cmp.Compare(a.Holder.Kind, b.Holder.Kind), cmp.Compare(a.Holder.Name, b.Holder.Name))
	}
	var top []Holding
	for h, places := range held {
		holding := Holding{h, places}
		if i, _ := slices.BinarySearchFunc(top, holding, before); i < n {
			top = slices.Insert(top, i, holding)
			top = top[:min(len(top), n)]
		}
	}
	return top
}

// Registry lists the pools of a node, and exports their metrics as a [prometheus.Collector].
// The zero value is ready to use. A nil Registry lists nothing, so tests need not pass one.
type Registry struct {
	mu    sync.Mutex
	pools map[string]Reporter
}

// New returns a pool that is listed in the registry.
func (r *Registry) New(o Options) *Pool {
	p := New(o)
	r.Add(p)
	return p
}

// Add lists a pool. It replaces an earlier pool of the same name.
func (r *Registry) Add(p Reporter) {
	if r == nil {
		return
	}
	name := p.Usage(0).Name
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pools == nil {
		r.pools = map[string]Reporter{}
	}
	r.pools[name] = p
}

// Usage returns the state of every pool, sorted by name, each with its top holders.
func (r *Registry) Usage(top int) []Usage {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	pools := maps.Clone(r.pools)
	r.mu.Unlock()
	var all []Usage
	for _, name := range slices.Sorted(maps.Keys(pools)) {
		all = append(all, pools[name].Usage(top))
	}
	return all
}

// metrics returns a snapshot of the pools. The metrics do not name holders, because /metrics
// needs no credentials.
func (r *Registry) metrics() []prometheus.Collector {
	size := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_pool_size",
		Help: "Places in a shared pool, including those reserved for admins. A place is an item or a byte, depending on the pool."}, []string{"pool"})
	used := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_pool_used",
		Help: "Places of a shared pool that are in use."}, []string{"pool"})
	refused := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_pool_refused_total",
		Help: "Requests that were refused because a shared pool was full, or because the caller had used its share."}, []string{"pool"})
	for _, u := range r.Usage(0) {
		size.WithLabelValues(u.Name).Set(float64(u.Size + u.Reserved))
		used.WithLabelValues(u.Name).Set(float64(u.Used))
		refused.WithLabelValues(u.Name).Add(float64(u.Refused))
	}
	return []prometheus.Collector{size, used, refused}
}

// Describe implements [prometheus.Collector].
func (r *Registry) Describe(out chan<- *prometheus.Desc) {
	for _, m := range r.metrics() {
		m.Describe(out)
	}
}

// Collect implements [prometheus.Collector].
func (r *Registry) Collect(out chan<- prometheus.Metric) {
	for _, m := range r.metrics() {
		m.Collect(out)
	}
}
