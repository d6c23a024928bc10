package references

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/sql/pipeline"
)

type metrics struct {
	version, rows, bytes, kept, problem *prometheus.GaugeVec
	stored                              prometheus.Gauge

	// Only the goroutine of Run uses the following.
	shown map[string]bool // references that have series
	of    uint64          // version of the settings that the gauges are of
}

func newMetrics(r prometheus.Registerer) *metrics {
	gauge := func(name, help string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_reference_" + name, Help: help}, []string{"pipeline", "reference"})
	}
	m := &metrics{
		version: gauge("version", "Number of the newest version of a pipeline's reference data, or 0 if there is none yet."),
		rows:    gauge("rows", "Rows in the newest version of a pipeline's reference data."),
		bytes:   gauge("bytes", "Size of the newest version of a pipeline's reference data as JSON."),
		kept:    gauge("kept_versions", "Versions of a pipeline's reference data that the hub stores, including the old ones that a recovery may need."),
		problem: gauge("problem", "1 if the topic of a pipeline's reference data is missing, is too large or has records that are ignored."),
		stored:  prometheus.NewGauge(prometheus.GaugeOpts{Name: "pipe_reference_stored_bytes", Help: "Compressed size of all versions of all reference data."}),
	}
	if r != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", r).MustRegister(m.version, m.rows, m.bytes, m.kept, m.problem, m.stored)
	}
	return m
}

// observe updates the metrics if the settings have changed.
func (s *Store) observe(declared map[string]pipeline.Reference) {
	m := s.metrics
	if version := s.o.Settings.Version(); version == m.of && len(declared) == len(m.shown) {
		return
	}
	chunks, version := s.o.Settings.WithPrefix(chunkPrefix)
	m.stored.Set(float64(storedBytes(chunks)))
	for key := range m.shown {
		if _, stays := declared[key]; !stays {
			for _, g := range []*prometheus.GaugeVec{m.version, m.rows, m.bytes, m.kept, m.problem} {
				g.DeleteLabelValues(pipeline.SplitReferenceKey(key))
			}
		}
	}
	m.shown, m.of = map[string]bool{}, version
	for key := range declared {
		versions, newest := s.Versions(key), &Version{}
		if len(versions) > 0 {
			newest = versions[len(versions)-1]
		}
		for g, value := range map[*prometheus.GaugeVec]int{
			m.version: newest.Number, m.rows: newest.Rows, m.bytes: newest.Bytes, m.kept: len(versions), m.problem: min(1, len(s.Problem(key))),
		} {
			g.WithLabelValues(pipeline.SplitReferenceKey(key)).Set(float64(value))
		}
		m.shown[key] = true
	}
}
