package monitor

import (
	"context"
	"log/slog"
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Identity says which node exports the metrics.
type Identity struct{ Version, Hub, Node string }

// Options say where the values of the metrics come from. All fields are required.
type Options struct {
	Identity
	Logger  *slog.Logger
	Elapsed func() time.Duration // the time since any fixed moment

	// The following answer without the log and without other nodes.
	Health       api.Health
	Disk         func() (free, size int64, ok bool) // of the data directory
	Certificates func() []pki.InUse
	Workers      func() []Worker
	Webhooks     func() []string // their names
	Topics       func() []string // that pipelines and routes write to

	// The following may have to wait for the log or for other nodes.
	Log         *eventlog.Log
	Devices     func(context.Context) (*api.DeviceCounts, error)
	WithoutCopy func(context.Context) (partitions int, err error)
}

// Worker is a core that runs on this node.
type Worker struct {
	Kind      string
	Partition int32
	Lag       int64 // input records that the core has not processed yet
}

// Register adds the metrics of a running node to r. The caller must call stop before it closes
// anything that the options refer to.
func Register(r prometheus.Registerer, o Options) (stop func()) {
	readers := newReaders(o.Elapsed, o.Logger)
	r.MustRegister(
		identityGauges(o.Identity),
		healthGauges(o.Health, "log", "intake", "network", "partitions"),
		diskGauges(o.Disk), certificateGauges(o.Certificates), workerGauges(o.Workers),
		deviceGauges(readers, o.Devices), copyGauges(readers, o.WithoutCopy),
		groupGauges(readers, &o), webhookGauges(readers, &o),
	)
	return readers.stop
}

// local returns a gauges.fill for values that need no waiting.
func local(set func()) func() func() { return func() func() { return set } }

func identityGauges(id Identity) *gauges {
	g := &gauges{}
	build := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_build_info", Help: "Always 1. The labels show the version of gemello and the version of Go that built it.",
	}, []string{"version", "goversion"}))
	node := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_node_info", Help: "Always 1. The labels show the names of this node and its hub.",
	}, []string{"hub", "node"}))
	g.fill = local(func() {
		build.WithLabelValues(label(id.Version), runtime.Version()).Set(1)
		node.WithLabelValues(label(id.Hub), label(id.Node)).Set(1)
	})
	return g
}

func diskGauges(usage func() (free, size int64, ok bool)) *gauges {
	g := &gauges{}
	freeBytes := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_disk_free_bytes", Help: "Space that this node can still use on the file system of its data directory.",
	}, []string{}))
	sizeBytes := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_disk_size_bytes", Help: "Total size of the file system that holds this node's data directory.",
	}, []string{}))
	g.fill = local(func() {
		if free, size, ok := usage(); ok {
			freeBytes.WithLabelValues().Set(float64(free))
			sizeBytes.WithLabelValues().Set(float64(size))
		}
	})
	return g
}

func certificateGauges(certificates func() []pki.InUse) *gauges {
	g := &gauges{}
	labels := []string{"role", "subject", "serial"}
	expiry := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_certificate_expiry_timestamp_seconds", Help: "Unix time at which a certificate expires, by role: server, ca, previous_ca or device_ca.",
	}, labels))
	start := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_certificate_start_timestamp_seconds", Help: "Unix time from which a certificate is valid.",
	}, labels))
	g.fill = local(func() {
		for _, c := range certificates() {
			values := []string{c.Role, label(c.Subject.CommonName), c.SerialNumber.Text(16)}
			expiry.WithLabelValues(values...).Set(float64(c.NotAfter.Unix()))
			start.WithLabelValues(values...).Set(float64(c.NotBefore.Unix()))
		}
	})
	return g
}

func deviceGauges(r *readers, count func(context.Context) (*api.DeviceCounts, error)) *gauges {
	g := &gauges{}
	registered := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_devices_registered", Help: "Devices that are registered in the whole hub, not counting modules.",
	}, []string{}))
	disabled := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_devices_disabled", Help: "Registered devices of the whole hub that are disabled.",
	}, []string{}))
	connected := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_devices_connected", Help: "Registered devices of the whole hub that are connected to any node.",
	}, []string{}))
	g.fill = fillFrom(r, "registered devices", count, func(s *api.DeviceCounts) {
		registered.WithLabelValues().Set(float64(s.Total))
		disabled.WithLabelValues().Set(float64(s.Disabled))
		connected.WithLabelValues().Set(float64(s.Connected))
	})
	return g
}

func copyGauges(r *readers, count func(context.Context) (int, error)) *gauges {
	g := &gauges{}
	without := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_cluster_partitions_without_copy", Help: "Partitions of the whole hub of which no node keeps a standby copy. The value is 0 if the hub expects only one node, or if cluster.standbys is 0.",
	}, []string{}))
	g.fill = fillFrom(r, "partitions without a standby copy", count, func(n int) { without.WithLabelValues().Set(float64(n)) })
	return g
}
