package host

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/persistence/store"
)

// coreMetrics are those of the cores of a node, by kind.
type coreMetrics struct {
	recordsIn     *prometheus.CounterVec
	bytesIn       *prometheus.CounterVec
	rowsOut       *prometheus.CounterVec
	commitSeconds *prometheus.HistogramVec
	replayed      *prometheus.CounterVec
	terms         *prometheus.CounterVec
	fences        *prometheus.CounterVec
	stateBytes    *prometheus.GaugeVec
	retention     *prometheus.GaugeVec
	stores        *store.Metrics // nil counts nothing

	snapshotsWritten, snapshotBytes, snapshotsLoaded, snapshotsDamaged, losses, skipped prometheus.Counter
}

func newCoreMetrics(r prometheus.Registerer) *coreMetrics {
	kind := []string{"core"}
	m := &coreMetrics{
		recordsIn:     prometheus.NewCounterVec(prometheus.CounterOpts{Name: "core_records_in_total", Help: "Input records processed by the partitions that this node owns."}, kind),
		bytesIn:       prometheus.NewCounterVec(prometheus.CounterOpts{Name: "core_in_bytes_total", Help: "Bytes of keys and values in the input records processed by the partitions that this node owns."}, kind),
		rowsOut:       prometheus.NewCounterVec(prometheus.CounterOpts{Name: "core_records_out_total", Help: "Output records committed by the partitions that this node owns."}, kind),
		commitSeconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "core_commit_seconds", Help: "Time that a partition takes to commit its output and checkpoint in one transaction.", Buckets: prometheus.ExponentialBuckets(0.002, 2, 14)}, kind),
		replayed:      prometheus.NewCounterVec(prometheus.CounterOpts{Name: "core_replayed_records_total", Help: "Committed records that partitions replayed at startup to rebuild their state. A replay produces no output."}, kind),
		terms:         prometheus.NewCounterVec(prometheus.CounterOpts{Name: "core_terms_total", Help: "Times that this node took ownership of a partition or restarted a partition that it owns. Afterwards, the previous owner can no longer commit results."}, kind),
		fences:        prometheus.NewCounterVec(prometheus.CounterOpts{Name: "core_fences_total", Help: "Times that this node could no longer commit the results of a partition because a new owner took over the partition."}, kind),
		stateBytes:    prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "core_store_bytes", Help: "Size of the local state store of a partition after its last flush."}, []string{"core", "partition"}),
		retention:     prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "core_input_retention_broken", Help: "1 if the log has deleted records that are needed to rebuild the state of a partition after a disk loss, otherwise 0. Only the node that owns the partition reports it."}, []string{"core", "partition"}),

		snapshotsWritten: prometheus.NewCounter(prometheus.CounterOpts{Name: "snapshots_written_total", Help: "Snapshots of a pipeline's state in one partition that this node wrote to the log."}),
		snapshotBytes:    prometheus.NewCounter(prometheus.CounterOpts{Name: "snapshots_written_bytes_total", Help: "Compressed size of the snapshots that this node wrote."}),
		snapshotsLoaded:  prometheus.NewCounter(prometheus.CounterOpts{Name: "snapshots_loaded_total", Help: "Snapshots from which this node rebuilt the state of a pipeline."}),
		snapshotsDamaged: prometheus.NewCounter(prometheus.CounterOpts{Name: "snapshots_damaged_total", Help: "Times that this node could not use a snapshot because parts of it were missing or corrupt."}),
		losses:           prometheus.NewCounter(prometheus.CounterOpts{Name: "core_state_losses_total", Help: "Times that a pipeline continued in a partition without state or input that its rows need. Those rows have the header gemello-incomplete."}),
		skipped:          prometheus.NewCounter(prometheus.CounterOpts{Name: "core_skipped_device_records_total", Help: "Messages and changes of devices that retention deleted before the hub had processed them. Their partition continued without them."}),
	}
	if r != nil {
		m.stores = store.NewMetrics(r)
		prometheus.WrapRegistererWithPrefix("gemello_", r).MustRegister(m.recordsIn, m.bytesIn, m.rowsOut, m.commitSeconds, m.replayed, m.terms, m.fences, m.stateBytes, m.retention,
			m.snapshotsWritten, m.snapshotBytes, m.snapshotsLoaded, m.snapshotsDamaged, m.losses, m.skipped)
	}
	return m
}
