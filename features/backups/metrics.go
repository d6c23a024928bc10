package backups

import "github.com/prometheus/client_golang/prometheus"

// collector reads the status for each scrape.
type collector struct {
	service      *service
	age, problem *prometheus.Desc
}

func newCollector(s *service) collector {
	return collector{
		service: s,
		age:     prometheus.NewDesc("gemello_backup_age_seconds", "Age of the last good exact backup. A node that has made none has no series.", []string{}, nil),
		problem: prometheus.NewDesc("gemello_backup_problem",
			"1 if the scheduled backups have the problem, which is failing, overdue or damaged, and otherwise 0. A node without backup.location has no series.", []string{"problem"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (c collector) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- c.age
	descriptions <- c.problem
}

// Collect implements [prometheus.Collector].
func (c collector) Collect(metrics chan<- prometheus.Metric) {
	st := c.service.status()
	if st.AgeSeconds != nil {
		metrics <- prometheus.MustNewConstMetric(c.age, prometheus.GaugeValue, *st.AgeSeconds)
	}

	if st.Location != "" {
		number := map[bool]float64{true: 1}
		metrics <- prometheus.MustNewConstMetric(c.problem, prometheus.GaugeValue, number[st.Failure != ""], "failing")
		metrics <- prometheus.MustNewConstMetric(c.problem, prometheus.GaugeValue, number[st.Overdue], "overdue")
		metrics <- prometheus.MustNewConstMetric(c.problem, prometheus.GaugeValue, number[len(c.service.damageComponents()) > 0], "damaged")
	}
}
