package verify

import (
	"fmt"
	"time"
)

// query is a pipeline of the run with what the model needs to know of it.
type query struct {
	name      string
	size, hop time.Duration // of its windows (end-size, end]
	topic     bool          // reads the run's own topic, else the devices
	arrival   bool          // windows of arrival time
	by        grouping
	timeout   time.Duration // makes its windows sessions, whose maximum duration is size
	within    time.Duration // makes it a join without windows, of records at most so far apart
}

// grouping is what a query groups by beside the window.
type grouping int

const (
	byDevice grouping = iota // the key of the records: a partition has all of a group
	bySite                   // a group has records in every partition, and so has that
	byWindow                 // of the window alone
	byTwin                   // the newest patches of the sender's twin, which the rows call its site
)

// columns are those of the group, as they begin a list.
func (g grouping) columns() string {
	return [...]string{"deviceId, ", "site, ", "", twinSiteColumn + ", "}[g]
}

// selected is columns for the select list.
func (g grouping) selected() string {
	if g == byTwin {
		return twinSiteColumn + " AS site, "
	}
	return g.columns()
}

// twinSiteColumn changes with every patch, so a message that sees the wrong version of its twin is
// in the wrong group. twinSite is its value after the patches with these numbers; 0: there was none.
const twinSiteColumn = "CONCAT(COALESCE($twin.properties.reported.n, 0), '/', COALESCE($twin.properties.desired.n, 0))"

func twinSite(reported, desired int64) string { return fmt.Sprintf("%d/%d", reported, desired) }

// member returns the group of a record with this device and site.
func (g grouping) member(device, site string) string {
	return [...]string{device, site, "everybody", site}[g]
}

var queries = []query{
	{name: "tumbling", size: time.Minute, hop: time.Minute},
	{name: "hopping", size: 5 * time.Minute, hop: time.Minute},
	{name: "arrival", size: time.Second, hop: time.Second, arrival: true},
	{name: "topic_tumbling", size: time.Minute, hop: time.Minute, topic: true},
	{name: "topic_hopping", size: 3 * time.Minute, hop: time.Minute, topic: true},
	{name: "sites", size: 5 * time.Minute, hop: time.Minute, by: bySite},
	{name: "everybody", size: time.Minute, hop: time.Minute, by: byWindow},
	{name: "sites_arrival", size: time.Second, hop: time.Second, arrival: true, by: bySite},
	{name: "topic_sites", size: time.Minute, hop: time.Minute, topic: true, by: bySite},
	{name: "twins", size: 2 * time.Minute, hop: 2 * time.Minute, by: byTwin},
	{name: "sessions", size: time.Minute, timeout: 15 * time.Second},
	{name: "site_sessions", size: 20 * time.Second, timeout: 5 * time.Second, by: bySite},
	{name: "join", within: 5 * time.Second},
}

// sites is how many there are. The messages of a device come from all of them in turn.
const sites = 3

func siteOf(seq int64) string { return fmt.Sprintf("site-%d", seq%sites) }

// text is the query in SQL for a hub.
func (q *query) text(hub string) string {
	if q.within > 0 {
		return q.joinText(hub)
	}
	from, by, window := "devices", " TIMESTAMP BY t", fmt.Sprintf("TumblingWindow(second, %d)", int(q.size.Seconds()))
	if q.topic {
		from = inputTopic(hub)
	}
	if q.arrival {
		by = ""
	}
	if q.timeout > 0 {
		window = fmt.Sprintf("SessionWindow(second, %d, %d)", int(q.timeout.Seconds()), int(q.size.Seconds()))
	} else if q.hop < q.size {
		window = fmt.Sprintf("HoppingWindow(second, %d, %d)", int(q.size.Seconds()), int(q.hop.Seconds()))
	}
	greatest := "MAX(seq)"
	if q.by != byDevice { // by the values themselves, which have to be where the group is merged
		greatest = "PERCENTILE_DISC(1) OVER (ORDER BY seq)"
	}
	return fmt.Sprintf(`SELECT %sCOUNT(*) AS n, SUM(v) AS s, MIN(seq) AS lo, %s AS hi, System.Timestamp() AS e
		INTO %s FROM %s%s GROUP BY %s%s`, q.by.selected(), greatest, q.into(hub), from, by, q.by.columns(), window)
}

// spec is the pipeline for the admin API.
func (q *query) spec(hub string) map[string]string {
	return map[string]string{"name": q.name, "query": q.text(hub), "late": late.String(), "outOfOrder": outOfOrder.String()}
}

// into returns the query's result topic. Apache Kafka treats "." and "_" in topic names as the same
// character, so HUB_twins would collide with the hub's own topic HUB.twins.
func (q *query) into(hub string) string { return hub + "_rows_" + q.name }

func inputTopic(hub string) string { return hub + "_input" }

// fact is one record of the log as the model sees it.
type fact struct {
	device string
	seq, v int64
	t      time.Time
	site   string
}

// group is a result row's place, and row its content.
type (
	group struct {
		end    time.Time
		member string
	}
	row struct{ n, s, lo, hi int64 }
)

// expect computes the rows of a query from the facts: every window that a fact
// lies in, up to the last one that must have closed.
func (q *query) expect(facts []fact, until time.Time) map[group]row {
	if q.timeout > 0 {
		return q.sessions(facts, until)
	}
	rows := map[group]row{}
	for _, f := range facts {
		// The first end at or after the fact: windows hold their end.
		for end := roundUp(f.t, q.hop); end.Add(-q.size).Before(f.t); end = end.Add(q.hop) {
			if end.After(until) {
				break
			}
			g := group{end, q.by.member(f.device, f.site)}
			r, ok := rows[g]
			if !ok {
				r = row{lo: f.seq, hi: f.seq}
			}
			r.n++
			r.s += f.v
			r.lo, r.hi = min(r.lo, f.seq), max(r.hi, f.seq)
			rows[g] = r
		}
	}
	return rows
}

// total adds up the facts of each member, which is what the rows of all windows
// of arrival time must add up to.
func (q *query) total(facts []fact) map[string]row {
	sums := map[string]row{}
	for _, f := range facts {
		member := q.by.member(f.device, f.site)
		r, ok := sums[member]
		if !ok {
			r = row{lo: f.seq, hi: f.seq}
		}
		sums[member] = row{r.n + 1, r.s + f.v, min(r.lo, f.seq), max(r.hi, f.seq)}
	}
	return sums
}
