package verify

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// ClusterVerdict is what a run with several nodes found.
type ClusterVerdict struct {
	Verdict
	Outdated int // answers and commits of owners after others had taken over

	Nodes            int
	Incidents        map[Incident]int
	Methods, Run     int // called, and answered
	Commands, Again  int // sent, and deliveries after the first
	Notifications    int // of desired properties
	Missed           int // changes that a session was not told of between two that it was
	TakeOvers        []time.Duration
	Silence          []time.Duration // the longest time without a committed row, by partition
	Acknowledged99   time.Duration   // of 100 messages 99 were acknowledged within this
	Reconnects       int             // the most of a device in a round with one drained node
	Served, Repeated int             // devices that connected and were called during cuts, and second attempts at that
	History          []string        // the last lines, when something was found
}

// Passed reports whether nothing was found.
func (v *ClusterVerdict) Passed() bool { return v.Verdict.Passed() && v.Outdated == 0 }

func (v *ClusterVerdict) String() string {
	var met []string
	for _, i := range clusterIncidents {
		if n := v.Incidents[i]; n > 0 {
			met = append(met, fmt.Sprintf("%d %s", n, i))
		}
	}
	cuts := ""
	if v.Served+v.Repeated > 0 {
		cuts = fmt.Sprintf("%d device connections with a direct method during network partitions, %d retries; ", v.Served, v.Repeated)
	}
	return fmt.Sprintf("%s: %d rounds with %d nodes in %s (%s); %d messages acknowledged, %d sent again, acknowledged within %s "+
		"(p99), %d patches applied, %d of %d methods answered, %d cloud-to-device messages, %d rows; take-over p50 %s, "+
		"p99 %s, max %s; longest gap in results %s; at most %d reconnects per device during a drain; %s%d lost, %d "+
		"doubled, %d wrong, %d outdated",
		ResultWord(v.Passed()), v.Rounds, v.Nodes, v.Elapsed.Round(time.Second), strings.Join(met, ", "), v.Acknowledged, v.Resent, shown(v.Acknowledged99), v.Patches, v.Run, v.Methods, v.Commands, v.Rows,
		shown(quantile(v.TakeOvers, 0.5)), shown(quantile(v.TakeOvers, 0.99)), shown(quantile(v.TakeOvers, 1)), shown(quantile(v.Silence, 1)), v.Reconnects, cuts,
		v.Lost, v.Doubled, v.Wrong, v.Outdated)
}

func shown(d time.Duration) string {
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return fmt.Sprintf("%.1fs", d.Seconds())
}

// quantile returns the value that a part q of the others does not exceed; 0 of none.
func quantile(all []time.Duration, q float64) time.Duration {
	if len(all) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(all))
	return sorted[min(len(sorted)-1, int(q*float64(len(sorted))))]
}
