package everyday

import (
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/bench"
)

// result is one measurement of one server.
type result struct {
	load          *phase
	elapsed       time.Duration
	before, after bench.Usage
	merging       time.Duration    // the CPU time that the history needed afterwards
	alarms        *bench.Latencies // nil if alarms were not measured
	alarmLoad     *phase           // the load during the alarms, or nil
}

func (r *result) perSecond(amount float64) float64 { return amount / r.elapsed.Seconds() }

// cpuPercent returns the CPU time as a share of one core.
func (r *result) cpuPercent() float64 {
	return 100 * r.perSecond((r.after.CPU - r.before.CPU + r.merging).Seconds())
}

func (r *result) written() float64 { return float64(r.after.Written - r.before.Written) }

func (r *result) gigabytesPerDay() float64 { return r.perSecond(r.written()) * 24 * 60 * 60 / 1e9 }

func (r *result) wakeUpsPerSecond() float64 {
	return r.perSecond(float64(r.after.WakeUps - r.before.WakeUps))
}

func (r *result) pubackP50() float64 { return ms(r.load.puback.Quantile(0.5)) }

func (r *result) pubackP99() float64 { return ms(r.load.puback.Quantile(0.99)) }

func (r *result) uneven() bool { return r.load.uneven() || r.alarmLoad != nil && r.alarmLoad.uneven() }

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }

// print prints the benchmark line and its warnings. stores says whether the server writes to disk.
func (r *result) print(out io.Writer, name string, stores bool) {
	metrics := []any{r.cpuPercent(), "cpu-%", r.wakeUpsPerSecond(), "wakeups/s", float64(r.after.Resident) / (1 << 20), "rss-MiB"}
	if stores {
		metrics = append(metrics, r.gigabytesPerDay(), "written-GB/day")
	}
	if r.load.messages > 0 {
		if stores {
			metrics = append(metrics, r.written()/float64(r.load.messages), "written-B/msg")
		}
		metrics = append(metrics, r.pubackP50(), "puback-p50-ms", r.pubackP99(), "puback-p99-ms", ms(r.load.late.Quantile(0.99)), "sender-late-p99-ms")
	}
	if r.alarms != nil {
		metrics = append(metrics, ms(r.alarms.Quantile(0.5)), "alarm-p50-ms", ms(r.alarms.Quantile(0.99)), "alarm-p99-ms")
	}
	bench.Report(out, name, int64(max(1, r.load.messages)), metrics...) // benchstat rejects 0 iterations
	for _, p := range []*phase{r.load, r.alarmLoad} {
		if p != nil && p.uneven() {
			during := "the measurement"
			if p == r.alarmLoad {
				during = "the alarms"
			}
			fmt.Fprintf(out, "# warning: the sender could not keep an even pace during %s (%.1f ms late at p99, %.1f ms at p99.99); repeat the run on a quieter machine\n",
				during, ms(p.late.Quantile(0.99)), ms(p.late.Quantile(0.9999)))
		}
	}
	if stores && r.load.messages > 0 && r.written() == 0 {
		fmt.Fprintln(out, "# warning: the system counted no written bytes; set --dir to a directory on a disk")
	}
}

// printSummary prints the ratios of gemello to the other servers. Each is the median of the ratios
// within the rounds. A ratio is left out if the other server's figure was too small to measure.
func printSummary(out io.Writer, rate int, results map[string][]*result) {
	even := true
	for _, rounds := range results {
		even = even && !slices.ContainsFunc(rounds, (*result).uneven)
	}
	fmt.Fprintf(out, "REPORT\trate=%d\trounds=%d\teven_pace=%t", rate, len(results[gemello]), even)
	for _, c := range []struct {
		name, server string
		figure       func(*result) float64
	}{
		{"cpu", mosquitto, (*result).cpuPercent},
		{"cpu", baseline, (*result).cpuPercent},
		{"written", baseline, (*result).gigabytesPerDay},
		{"wakeups", baseline, (*result).wakeUpsPerSecond},
		{"puback_p50", baseline, (*result).pubackP50},
		{"puback_p99", baseline, (*result).pubackP99},
	} {
		var ratios []float64
		for round, other := range results[c.server] {
			if ratio := c.figure(results[gemello][round]) / c.figure(other); !math.IsNaN(ratio) && !math.IsInf(ratio, 0) {
				ratios = append(ratios, ratio)
			}
		}
		if len(ratios) > 0 {
			fmt.Fprintf(out, "\t%s_vs_%s=%.2f", c.name, c.server, bench.Median(ratios))
		}
	}
	fmt.Fprintln(out)
}
