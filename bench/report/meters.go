package main

import "fmt"

// meterFigures are the results of the benchmark meters.
type meterFigures struct {
	queries     []comparison
	repair      comparison
	mean, worst rounds
}

func (r *results) meters() meterFigures {
	query := func(label, name string) comparison {
		return r.versus(label+", in ms", "Meters/.*/queries/%s", "duckdb", name+"-cpu-s", 1000)
	}

	return meterFigures{
		queries: []comparison{
			query("Readings: mean by a tag of the twin", "by-site"),
			query("Readings: daily mean of each meter", "daily-mean"),
			query("Readings: daily `INCREASE` with `HOLD`", "increase"),
			query("Readings: daily sum with `DEDUPLICATE BY`", "deduplicate"),
			query("Hourly rows: sum of each meter", "rows-by-meter"),
			query("Hourly rows: sum of each day", "rows-by-day"),
			query("Hourly rows: the last three days", "recent-rows"),
			query("Hourly rows: one meter", "one-meter"),
		},
		repair: r.versus("The repair, in ms", "Meters/.*/repair/%s", "duckdb", "cpu-s", 1000),
		mean:   r.rounds("Meters/.*/queries/ratio", "mean"),
		worst:  r.rounds("Meters/.*/queries/ratio", "worst"),
	}
}

func (m meterFigures) table() string {
	ratios := table(row("CPU time", "gemello ÷ DuckDB"),
		row("Geometric mean of the queries", m.mean), row("The worst query", m.worst), row("The repair", m.repair.ratios()))

	// These rows have no ratios, which would contradict those with 10 ms added.
	times := [][]any{row("CPU time", "gemello", "DuckDB")}
	for _, c := range m.queries {
		times = append(times, row(c.label, c.ours, c.theirs))
	}
	times = append(times, row(m.repair.label, m.repair.ours, m.repair.theirs))

	return ratios + "\n" + table(times...)
}

func (m meterFigures) headline() string {
	return fmt.Sprintf("%s times as much on average, %s times for the worst query, and %s times for the repair that computes the results",
		m.mean.span(), m.worst.span(), spanOf(m.repair))
}

func (r *results) years() string {
	query := func(label, suite, name string) comparison {
		return r.versus(label+": CPU, in ms", "Years/.*/"+suite+"/%s", "duckdb", name+"-cpu-s", 1000)
	}

	times := comparisonTable("DuckDB",
		query("Monthly totals by `$start`", "months", "by-start"),
		query("Monthly totals by `hour`", "months", "by-hour"),
		query("Monthly totals of each device", "months", "by-device"),
		query("The last 7 days by `$start`", "week", "by-start"),
		query("The last 7 days by `hour`", "week", "by-hour"))

	return fmt.Sprintf("%s\nThe node's resident memory peaks at %s MiB.\n", times, r.rounds("Years/.*/memory", "peak-MiB"))
}

// origin returns a note for the table of a benchmark that is from another build or machine than the rest.
func (r *results) origin(name string) string {
	if r.origins[name] == "" {
		return ""
	}
	return "\nThese figures are from " + r.origins[name] + ".\n"
}
