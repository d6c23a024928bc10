package actors_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

var chainSeeds = flag.Uint64("chain-seeds", 2, "how many random chains of pipelines to run")

// chainBase is the time from which the readings of these tests count their minutes.
var chainBase = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// summing returns a pipeline with the default settings that adds up v into the topic of its name.
func summing(name, from, key, window string) pipeline.Definition {
	d := pipeline.Default()
	d.Name, d.Query = name, fmt.Sprintf("SELECT %[3]s, SUM(v) AS v, System.Timestamp() AS t INTO [%[1]s] FROM [%[2]s] TIMESTAMP BY t GROUP BY %[3]s, %[4]s", name, from, key, window)
	return d
}

func minutes(n int) string { return fmt.Sprintf("TumblingWindow(minute, %d)", n) }

// readingAt returns a record of the topic tele. It is stamped with its event time, one second into a minute.
func readingAt(id, minute, v int) eventlog.Record {
	at := chainBase.Add(time.Duration(minute)*time.Minute + time.Second)
	return eventlog.Record{Topic: "tele", Key: fmt.Append(nil, "d", id), Timestamp: at,
		Value: fmt.Appendf(nil, `{"deviceId":"d%d","site":"s%d","v":%d,"t":%q}`, id, id%2, v, at.Format(time.RFC3339))}
}

// createLastingTopic creates a topic whose old records retention leaves alone.
func (h *harness) createLastingTopic(name string, partitions int32) {
	h.t.Helper()
	if err := h.log.EnsureTopics(h.t.Context(), eventlog.TopicSpec{Name: name, Partitions: partitions, Retention: -1}); err != nil {
		h.t.Fatal(err)
	}
}

func (h *harness) sendReadings(records ...eventlog.Record) {
	h.t.Helper()
	a, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		h.t.Fatal(err)
	}
	defer a.Close()
	done := make(chan error, 1)
	a.AppendAll(h.t.Context(), records, func(err error) { done <- err })
	if err := <-done; err != nil {
		h.t.Fatal(err)
	}
}

// wantTotals waits for the rows of a topic, each given as the site, the minute of its time, and its sum.
func (h *harness) wantTotals(topic string, want ...string) {
	h.t.Helper()
	var got []string
	for _, row := range h.rows(topic, len(want)) {
		at, err := time.Parse(time.RFC3339, row["t"].(string))
		if err != nil {
			h.t.Fatal(err)
		}
		got = append(got, fmt.Sprint(row["site"], " ", int(at.Sub(chainBase).Minutes()), " ", row["v"]))
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		h.t.Fatalf("topic %s has %q, want %q", topic, got, want)
	}
}

func (h *harness) awaitChainRemark(name, text string) {
	h.t.Helper()
	h.status(name, "remarks "+text, func(s *streams.Status) bool { return strings.Contains(strings.Join(s.Remarks(), "\n"), text) })
}

func TestAChainOfThreePipelinesEqualsOneScript(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for seed := range *chainSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runChain(t, seed) })
	}
}

func runChain(t *testing.T, seed uint64) {
	r, rng := newRig(t), rand.New(rand.NewPCG(seed, 65))
	r.createLastingTopic("in", 1+int32(seed*7%8))
	keys, sizes := []string{"deviceId, site", "deviceId, site", "site"}, []int{1 + rng.IntN(3), 4 + rng.IntN(4), 10 + rng.IntN(10)}
	for i := rng.IntN(3); i < 2; i++ {
		keys[i] = "site"
	}
	var chain []pipeline.Definition
	var steps []string
	for i, name := range []string{"a", "b", "c"} {
		r.createTopic(name, 1+rng.Int32N(8))
		from, timed := []string{"in", "a", "b"}[i], []string{" TIMESTAMP BY t", "", ""}[i]
		chain = append(chain, summing(name, from, keys[i], minutes(sizes[i])))
		if i == 0 {
			chain[i].Late, chain[i].OutOfOrder = windows.Hour, 3*windows.Minute
		}
		steps = append(steps, fmt.Sprintf("%s AS (SELECT %[2]s, SUM(v) AS v, System.Timestamp() AS t FROM [%[3]s]%[4]s GROUP BY %[2]s, %[5]s)", name, keys[i], from, timed, minutes(sizes[i])))
	}
	script := chain[0]
	script.Name, script.Query = "script", "WITH "+strings.Join(steps, ", ")+" SELECT site, v, t INTO script FROM c"

	// Each round writes to every partition while the node is down, so that no partition counts as silent.
	totals := map[string]int{}
	send := func(first int, counted bool) {
		var records []eventlog.Record
		for id := range 64 {
			minute, v := first+id/5+rng.IntN(3), rng.IntN(100)
			if !counted {
				minute = first
			}
			record := readingAt(id, minute, v)
			record.Topic = "in"
			records = append(records, record)
			end := minute + 1
			for _, size := range sizes {
				for chainBase.Add(time.Duration(end)*time.Minute).Truncate(time.Duration(size)*time.Minute).Sub(chainBase) != time.Duration(end)*time.Minute {
					end++
				}
			}
			if counted {
				totals[fmt.Sprint("s", id%2, " ", end)] += v
			}
		}
		r.sendReadings(records...)
	}
	options := actors.Options{FlushRecords: 20, ReleaseTimeout: time.Millisecond}
	send(0, true)
	n := r.run(t.TempDir(), options)
	defer func() { n.end() }()
	all := append(slices.Clone(chain), script)
	rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	r.store(change.How{FromStart: true}, all...)
	for round := 1; round <= 3; round++ {
		if round > 1 {
			topic := []string{"a", "b"}[rng.IntN(2)]
			r.eventually("rows of the round", func() bool {
				since := chainBase.Add(time.Duration(round-2) * time.Hour).Format(time.RFC3339)
				return slices.ContainsFunc(r.committedRows(topic), func(row map[string]any) bool { return row["t"].(string) > since })
			})
		}
		n.crash()
		if rng.IntN(2) == 0 {
			n.dir = t.TempDir()
		}
		send(60*round, true)
		if round == 3 {
			send(1000, false)
		}
		n = r.run(n.dir, options)
	}
	var want []string
	for _, key := range slices.Sorted(maps.Keys(totals)) {
		want = append(want, fmt.Sprint(key, " ", totals[key]))
	}
	r.wantTotals("script", want...)
	r.wantTotals("c", want...)
}

// newChain starts a node whose pipeline "short" adds up the topic tele by the minute.
func newChain(t *testing.T) *harness {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	h.createLastingTopic("tele", 1)
	h.start()
	h.store(change.How{}, patient(summing("short", "tele", "site", minutes(1))))
	return h
}

// patient keeps the idle clock from closing the windows of a pipeline while a test runs.
func patient(d pipeline.Definition) pipeline.Definition {
	d.Late = windows.Hour
	return d
}

func TestAReaderWaitsForItsWriterThroughSuspensionsAndEdits(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	long := summing("long", "short", "site", minutes(10))
	h.store(change.How{}, long)
	h.sendReadings(readingAt(0, 0, 1), readingAt(0, 9, 2))
	h.rows("short", 1)
	h.limitRows("short", "10")
	h.sendReadings(readingAt(0, 10, 4), readingAt(0, 12, 8))
	h.eventually("why names the writer", func() bool {
		w, err := h.node.Why(t.Context(), "long", "s0", chainBase.Add(10*time.Minute))
		return err == nil && strings.Contains(w.Text, `the pipeline "short", which writes topic short and is suspended`)
	})
	h.resume("short")
	h.rows("short", 3)
	h.caughtUp("short")
	h.wantTotals("long", "s0 10 3")

	long.Query += " HAVING SUM(v) > 0"
	h.store(change.How{}, long, patient(summing("short", "tele", "site", minutes(2))))
	h.awaitRunning("short", "long")
	h.sendReadings(readingAt(0, 19, 16), readingAt(0, 22, 32), readingAt(0, 25, 64))
	h.wantTotals("long", "s0 10 3", "s0 20 28")
	h.eventually("the old runs retire", func() bool {
		return len(h.node.Runner.Settings.Course("short").Previous)+len(h.node.Runner.Settings.Course("long").Previous) == 0
	})
	h.wantTotals("short", "s0 1 1", "s0 10 2", "s0 11 4", "s0 14 8", "s0 20 16", "s0 24 32")
	if tried, err := h.node.Try(t.Context(), long, chainBase); err != nil || len(tried.Outputs["long"]) != 2 {
		t.Errorf("the dry run gives %+v, %v; want the two closed windows", tried, err)
	}

	if err := h.node.DeletePipeline(t.Context(), "short", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	h.wantTotals("long", "s0 10 3", "s0 20 28", "s0 30 32")
	h.stop()
	h.loseStores()
	h.start()
	h.awaitRunning("long")
	h.awaitChainRemark("long", `"short": that writer was deleted`)
}

func TestEveryKindOfQueryWorksInAChain(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	query := func(name, text string) pipeline.Definition {
		d := pipeline.Default()
		d.Name, d.Query = name, strings.Replace(text, " FROM ", " INTO ["+name+"] FROM ", 1)
		return d
	}
	read := summing("read", "short", "site", minutes(10))
	read.Arrival = "read"
	h.sendReadings(readingAt(0, 0, 1), readingAt(0, 1, 2), readingAt(0, 9, 4), readingAt(0, 11, 8))
	h.store(change.How{FromStart: true}, read,
		query("keyed", "SELECT site, SUM(v) AS v, System.Timestamp() AS t FROM short TIMESTAMP BY CAST(T AS datetime) OVER site GROUP BY site, "+minutes(10)),
		query("lone", "SELECT a.site, a.v, a.t FROM short a TIMESTAMP BY t LEFT JOIN short b TIMESTAMP BY t ON a.site = b.site AND DATEDIFF(minute, a, b) BETWEEN 1 AND 2 WHERE b.v IS NULL"),
		query("steps", "SELECT site, v - LAG(v) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS v, t FROM short TIMESTAMP BY t"),
		summing("rise", "steps", "site", minutes(10)),
		query("large", "SELECT * FROM short TIMESTAMP BY t WHERE v > 1"), summing("filtered", "large", "site", minutes(10)),
		summing("sessions", "short", "site", "SessionWindow(minute, 3, 600)"), summing("ended", "sessions", "site", minutes(10)),
	)
	for _, name := range []string{"keyed", "read", "rise", "filtered", "ended", "lone"} {
		h.rows(name, 1)
	}
	h.stop()
	h.loseStores()
	h.start()
	h.sendReadings(readingAt(0, 30, 0))
	h.wantTotals("keyed", "s0 10 7", "s0 20 8")
	h.wantTotals("read", "s0 10 7", "s0 20 8")
	h.wantTotals("lone", "s0 2 2", "s0 12 8")
	h.wantTotals("rise", "s0 10 3", "s0 20 4")
	h.wantTotals("filtered", "s0 10 6", "s0 20 8")
	h.wantTotals("ended", "s0 10 3", "s0 20 12")
}

func TestTheClockDecidesWhereNoWriterCanBeFollowed(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	h.store(change.How{}, summing("pong", "ping", "site", minutes(1)), summing("ping", "pong", "site", minutes(1)), summing("long", "short", "site", minutes(10)))
	h.awaitChainRemark("ping", "in a circle")
	h.awaitRunning("ping", "pong") // neither topic existed
	for _, minute := range []int{0, 1} {
		record := readingAt(0, minute, 1)
		record.Topic = "ping"
		h.sendReadings(record)
	}
	h.rows("pong", 1)

	h.sendReadings(readingAt(0, 0, 1), readingAt(0, 2, 2))
	h.rows("short", 1)
	h.produce("short", map[string]any{"deviceId": "d", "site": "s0", "v": 4, "t": chainBase.Add(5 * time.Minute)})
	h.awaitChainRemark("long", "such as a Kafka client")
	h.wantTotals("long", "s0 10 5")

	revising := summing("revising", "tele", "site", minutes(1))
	revising.OnLate = "accept"
	second, other := summing("short", "tele", "site", minutes(2)), summing("other", "revising", "site", minutes(10))
	second.Name, other.Query = "second", strings.Replace(other.Query, "BY t", "BY site", 1)
	h.store(change.How{}, second, revising, other, summing("revised", "revising", "site", minutes(10)))
	h.awaitChainRemark("long", "also has other writers, such as the pipeline")
	h.awaitChainRemark("revised", "GRACE or accept")
	h.awaitChainRemark("other", "the column site is not the writer's System.Timestamp()")
	applied, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{}, second)
	if err != nil || !strings.Contains(strings.Join(applied[0].Remarks(), "\n"), `for the reader "long": rows of topic short`) {
		t.Errorf("applying a second writer gives %+v, %v; want a warning about its reader", applied, err)
	}
}

func TestAReaderBehindAFilterIsWarnedOfLostCorrections(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	writer, filter, reader := summing("first", "tele", "site", minutes(1)), summing("passed", "", "", ""), summing("third", "passed", "site", minutes(10))
	writer.Repair, reader.Repair = windows.Hour, windows.Hour
	filter.Query = "SELECT site, v, t INTO passed FROM [first] WHERE v > 0"
	h.store(change.How{}, writer, filter, reader)
	h.awaitChainRemark("third", `the pipeline "passed" in between skips them`)
}

func TestAChainFollowsRowsWithoutAWindowAndTheTimesOfLabels(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	h.createLastingTopic("unused", 1)
	h.sendReadings(readingAt(0, 0, 1), readingAt(0, 2, 2), readingAt(0, 12, 4))
	rows, labels, both := patient(summing("cleaned", "", "", "")), summing("labels", "short", "site", minutes(10)), summing("both", "", "", "")
	rows.Query = "SELECT site, v, System.Timestamp() AS t INTO cleaned FROM tele TIMESTAMP BY t"
	labels.Query = strings.Replace(labels.Query, "BY t", "BY $time", 1)
	both.Query = "WITH u AS (SELECT v FROM short TIMESTAMP BY t UNION SELECT v FROM silent TIMESTAMP BY t) SELECT SUM(v) AS v INTO [both] FROM u GROUP BY " + minutes(10)
	h.store(change.How{FromStart: true}, rows, labels, both, summing("long", "cleaned", "site", minutes(10)), summing("silent", "unused", "site", minutes(1)))
	h.wantTotals("long", "s0 10 3")
	h.wantTotals("labels", "s0 10 3")
	h.awaitChainRemark("both", `"silent", which writes topic silent, has not had a record yet`)
}

func TestAReaderMergesADeviceThatItsWriterSpreadsOverPartitions(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	h.createLastingTopic("spread", 3)
	for minute := range 12 {
		h.sendReadings(readingAt(0, minute, 1))
	}
	writer := patient(summing("spread", "tele", "deviceId, site", "DATEPART(minute, t), "+minutes(1)))
	h.store(change.How{FromStart: true}, summing("merged", "spread", "deviceId, site", minutes(10)), writer)
	h.wantTotals("merged", "s0 10 10")
}

// commitRow writes a reading to a topic as a pipeline would: in a transaction, and with the current timestamp.
func (h *harness) commitRow(topic string, row eventlog.Record) {
	h.t.Helper()
	term, err := h.log.NewTerm(h.t.Context(), "rows", eventlog.TermOptions{})
	if err != nil {
		h.t.Fatal(err)
	}
	defer term.Close()
	row.Topic, row.Timestamp = topic, time.Now()
	if err := term.Commit(h.t.Context(), []eventlog.Record{row}); err != nil {
		h.t.Fatal(err)
	}
}

func TestRowsWaitUntilTheNodeKnowsTheirWriter(t *testing.T) {
	h := newChain(t)
	defer h.stop()
	for _, topic := range []string{"new", "foreign"} {
		h.createLastingTopic(topic, 1)
		h.store(change.How{}, summing("of-"+topic, topic, "site", minutes(10)))
	}
	h.commitRow("foreign", readingAt(0, 0, 1))
	h.caughtUp("of-foreign") // although no writer ever appears
	h.awaitRunning("of-new")
	func() {
		defer h.node.HoldReconcile()()
		h.store(change.How{FromStart: true}, patient(summing("new", "tele", "site", minutes(1))))
		h.commitRow("new", readingAt(0, 0, 1)) // as if the writer ran on another node
		h.status("of-new", "has noticed the row", func(s *streams.Status) bool {
			return slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool { return p.Position+p.Lag > 0 })
		})
	}()
	h.sendReadings(readingAt(0, 1, 2), readingAt(0, 11, 4))
	h.wantTotals("of-new", "s0 10 3")

	h.commitRow("new", readingAt(0, 0, 1))
	h.awaitChainRemark("of-new", "behind the progress of the pipeline that writes the source")
}

// The writer has no shuffle, so only its reader gives its empty partitions a reason to advance.
func TestAChainPassesEmptyPartitionsOnOtherNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t, "a", "b")
	h := harnessAt(s.T, s.Nodes["a"])
	var err error
	if h.log, err = eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.Addr}}); err != nil {
		t.Fatal(err)
	}
	defer h.log.Close()
	h.createLastingTopic("tele", 4)
	var records []eventlog.Record
	for day := range 401 {
		records = append(records, readingAt(0, day*24*60, 1))
	}
	h.sendReadings(records...)
	h.store(change.How{}, summing("daily", "tele", "deviceId, site", "TumblingWindow(day, 1)"))
	h.rows("daily", 400)
	h.store(change.How{FromStart: true}, summing("weekly", "daily", "site", "TumblingWindow(day, 7)"))
	var want []string
	for week := 1; week <= 400/7; week++ {
		want = append(want, fmt.Sprintf("s0 %d 7", week*7*24*60))
	}
	h.wantTotals("weekly", want...)
}
