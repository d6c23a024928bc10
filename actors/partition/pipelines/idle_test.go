package pipelines

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// backfill runs the cores of topics with producers' timestamps and a merging core as their hosts
// do, one second of the wall clock at a time.
type backfill struct {
	t        *testing.T
	wall     windows.Tick
	cores    map[string][]*idleRig // by topic
	progress map[string]*Progress
	shuffle  *shuffleTopic
	merging  *rig
	crashes  *rand.Rand // nil: no core crashes
}

// idleRig is a core with the idle clock of its host.
type idleRig struct {
	*rig
	stood, since windows.Tick // the arrival clock and the wall clock when it last rose
}

// backfillNow is the wall clock at the start of a backfill; its records are from partitiontest.Base on.
const backfillNow = partitiontest.Base + 400*windows.Day

func newBackfill(t *testing.T, partitions int32, topics []string, defs ...Definition) *backfill {
	b := &backfill{t: t, wall: backfillNow, cores: map[string][]*idleRig{}, progress: map[string]*Progress{}, shuffle: newShuffle(t, defs[0], 1)}
	b.shuffle.steps[0] = nil
	start := func(o Options) *rig {
		o.Shuffles, o.ShufflePartitions = []string{"shuffle"}, 1
		g := newRig(t, o, 0)
		g.sent = b.shuffle.take
		g.look(windows.Guard{Wall: b.wall, Idle: b.wall})
		g.plans(defs, nil)
		return g
	}
	for _, topic := range topics {
		b.progress[topic] = &Progress{}
		for p := range partitions {
			g := start(Options{Source: topic, Partition: p, Partitions: partitions, SinglePartition: partitions == 1, ProducerTime: true})
			b.cores[topic] = append(b.cores[topic], &idleRig{rig: g, stood: windows.Unset})
		}
	}
	b.merging = start(Options{Source: "shuffle", Merges: true, Partitions: 1})
	return b
}

func (g *idleRig) idle(wall windows.Tick) windows.Tick {
	if g.stood == windows.Unset {
		return wall
	}
	return min(g.stood+wall-g.since, wall)
}

// write produces records whose timestamps and event times lie some seconds after partitiontest.Base.
func (b *backfill) write(topic string, p int, seconds ...int) {
	g := b.cores[topic][p%len(b.cores[topic])]
	for _, s := range seconds {
		at := partitiontest.Base + windows.Tick(s)*windows.Second
		g.look(windows.Guard{Wall: b.wall, Idle: g.idle(b.wall)})
		before := g.core.Arrival()
		g.apply(partition.Record{Offset: g.core.Position(), Arrival: at, Key: []byte("d"), Value: fmt.Appendf(nil, `{"t":%q,"deviceId":"d","site":"x","v":%d}`, at, s)})
		if now := g.core.Arrival(); now != before {
			g.stood, g.since = now, b.wall
		}
	}
	b.commit(topic, g)
}

func (b *backfill) commit(topic string, g *idleRig) {
	g.commit()
	idle := windows.Unset
	if g.stood != windows.Unset {
		idle = g.idle(b.wall)
	}
	b.progress[topic].Note(g.options.Partition, idle, b.wall, g.last.clocks)
	for len(b.shuffle.steps[0]) > 0 {
		s := b.shuffle.steps[0][0]
		b.shuffle.steps[0] = b.shuffle.steps[0][1:]
		b.merging.step(s)
		b.merging.commit()
	}
}

func (b *backfill) wait(seconds int) {
	for range seconds {
		b.wall += windows.Second
		for _, topic := range []string{"s", "u"} {
			for _, g := range b.cores[topic] {
				g.check(g.core.TickApart(g.idle(b.wall), b.wall, func(l *Lead, id string, _ bool) {
					for _, p := range b.progress {
						p.AddTo(l, id, b.wall)
					}
				}))
				b.commit(topic, g)
				if b.crashes != nil && b.crashes.IntN(40) == 0 {
					g.crash(ending(b.crashes.IntN(3)))
				}
			}
		}
	}
}

func (b *backfill) rows() []string { return slices.Sorted(slices.Values(b.shuffle.rows)) }

func backfilled(name, query string) Definition {
	return Definition{Name: name, Query: query, Late: 5 * windows.Second, Early: DefaultEarly}
}

const bySite = "SELECT site, COUNT(*) AS n, SUM(v) AS s, System.Timestamp() AS e INTO o "

func TestBackfillGivesTheSameRowsInTwoStagesAsInOne(t *testing.T) {
	queries := map[string]string{
		"tumbling":        bySite + "FROM s TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 10)",
		"hopping":         bySite + "FROM s TIMESTAMP BY t GROUP BY site, HoppingWindow(second, 30, 10)",
		"paired":          bySite + "FROM s TIMESTAMP BY t GROUP BY site, HoppingWindow(second, 10, 7)",
		"start inclusive": bySite + "FROM s TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 10) WINDOW BOUNDS START",
		"by arrival":      bySite + "FROM s GROUP BY site, TumblingWindow(second, 10)",
		"windows over merged windows": "WITH a AS (SELECT site, SUM(v) AS v FROM s TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 10)) " +
			bySite + "FROM a GROUP BY site, TumblingWindow(second, 60)",
		"three stages": "WITH a AS (SELECT site, SUM(v) AS v FROM s TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 7)) " +
			"SELECT SUM(v) AS s, System.Timestamp() AS e INTO o FROM a GROUP BY TumblingWindow(second, 60)",
	}
	// Each scenario is in the order of time, so one partition gives the right rows.
	scenarios := map[string]func(b *backfill){
		"one partition, long after apply": func(b *backfill) {
			b.wait(100)
			b.write("s", 0, 1, 11, 21, 100)
		},
		"partitions begin one after the other": func(b *backfill) {
			for p := range 4 {
				b.write("s", p, 200*p+1, 200*p+11, 200*p+100)
				b.wait(10)
			}
		},
		"a long pause between two batches": func(b *backfill) {
			b.write("s", 0, 1, 11)
			b.write("s", 1, 12)
			b.wait(250)
			b.write("s", 1, 201, 211)
			b.write("s", 2, 222)
		},
	}
	for name, query := range queries {
		for scenario, run := range scenarios {
			t.Run(name+"/"+scenario, func(t *testing.T) {
				rows := func(partitions int32, crashes *rand.Rand) []string {
					b := newBackfill(t, partitions, []string{"s"}, backfilled("p", query))
					b.crashes = crashes
					run(b)
					b.wait(100)
					return b.rows()
				}
				want := rows(1, nil)
				if len(want) < 2 {
					t.Fatalf("one partition gives %q", want)
				}
				compare(t, want, rows(4, nil))
				compare(t, want, rows(4, rand.New(rand.NewPCG(1, 2))))
			})
		}
	}
}

// sums prints the rows of bySite as sums with the seconds at which their windows end.
func (b *backfill) sums(topic string) (got []string) {
	for _, row := range b.shuffle.rows {
		if strings.HasPrefix(row, topic+" ") {
			_, sum, _ := strings.Cut(row, `"s":`)
			sum, end, _ := strings.Cut(sum, `,"e":"`)
			got = append(got, fmt.Sprintf("%s by %d", sum, (instantOf(b.t, strings.TrimSuffix(end, `"}`))-partitiontest.Base)/windows.Second))
		}
	}
	return got
}

func (b *backfill) expect(topic string, want ...string) {
	b.t.Helper()
	if got := b.sums(topic); !slices.Equal(got, want) {
		b.t.Errorf("after %d s: rows %q, want %q", (b.wall-backfillNow)/windows.Second, got, want)
	}
}

const tumblingSites = bySite + "FROM s TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 10)"

func TestAnEmptyPartitionIsLeftOutAfterAFewSeconds(t *testing.T) {
	d := backfilled("p", tumblingSites)
	d.Late = windows.Hour
	b := newBackfill(t, 3, []string{"s"}, d)
	b.wait(60)
	b.write("s", 0, 1, 11, 21)
	b.wait(2)
	b.expect("o")
	b.write("s", 1, 2, 22) // in time, although partition 0 is far ahead
	b.wait(4)
	b.expect("o", "3 by 10", "11 by 20")
	if shown, _ := b.cores["s"][2].core.pipes[0].shown(); shown != partitiontest.Base+22*windows.Second {
		t.Errorf("the empty partition shows the watermark %s", shown)
	}
	b.write("s", 2, 3, 41) // too late: the policy moves it into the open window
	b.write("s", 0, 42)
	b.write("s", 1, 43)
	b.expect("o", "3 by 10", "11 by 20", "46 by 30")
}

func TestWindowsWaitForAPartitionThatIsBeingBackfilled(t *testing.T) {
	b := newBackfill(t, 3, []string{"s"}, backfilled("p", tumblingSites))
	b.write("s", 0, 1, 1001)
	var want []string
	for i := range 20 {
		b.write("s", 1, 10*i+12)
		b.wait(2)
		want = append(want, fmt.Sprintf("%d by %d", 10*i+12, 10*i+20))
	}
	b.wait(30)
	b.expect("o", append(append([]string{"1 by 10"}, want...), "1001 by 1010")...)
}

func TestAClockThatIsMonthsBehindHoldsUpNoWindow(t *testing.T) {
	b := newBackfill(t, 2, []string{"s"}, backfilled("p", tumblingSites))
	const now = int((backfillNow - partitiontest.Base) / windows.Second)
	for i := range 30 {
		b.write("s", 0, now+i)
		b.write("s", 1, i)
		b.wait(1)
	}
	if got := b.sums("o"); !strings.HasSuffix(got[len(got)-1], fmt.Sprint(" by ", now+20)) {
		t.Errorf("the live windows are still open: %q", got)
	}
}

func TestOnePipelineNeverMovesTheClocksOfAnother(t *testing.T) {
	const long = "SELECT deviceId, SUM(v) AS s, System.Timestamp() AS e INTO long FROM s TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 60)"
	for name, other := range map[string]string{
		"two stages":    tumblingSites,
		"short windows": "SELECT deviceId, COUNT(*) AS n INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, HoppingWindow(second, 30, 1)",
	} {
		t.Run(name, func(t *testing.T) {
			d := backfilled("long", long)
			d.OnOutOfOrder = "drop"
			b := newBackfill(t, 2, []string{"s"}, d, backfilled("other", other))
			b.write("s", 0, 1)
			b.wait(40)
			b.write("s", 0, 2, 1001)
			b.wait(40)
			b.write("s", 1, 4)
			b.wait(20)
			b.write("s", 1, 8)
			b.wait(60)
			b.expect("long", "3 by 40", "1001 by 1060", "12 by 40")
		})
	}
}

func TestAnEmptyTopicHoldsUpNoUnion(t *testing.T) {
	for name, with := range map[string]string{
		"records": "WITH a AS (SELECT site, v FROM s TIMESTAMP BY t UNION SELECT site, v FROM u TIMESTAMP BY t) ",
		"merged windows": "WITH a AS (SELECT site, SUM(v) AS v FROM s TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 5) UNION " +
			"SELECT site, SUM(v) AS v FROM u TIMESTAMP BY t GROUP BY site, TumblingWindow(second, 60)) ",
	} {
		t.Run(name, func(t *testing.T) {
			b := newBackfill(t, 2, []string{"s", "u"}, backfilled("p", with+"SELECT SUM(v) AS s, System.Timestamp() AS e INTO o FROM a GROUP BY TumblingWindow(second, 10)"))
			b.wait(60)
			b.write("s", 0, 1, 11)
			b.wait(100)
			b.expect("o", "1 by 10", "11 by 20")
			b.write("u", 1, 275)
			b.wait(100)
			b.expect("o", "1 by 10", "11 by 20", "275 by 280")
		})
	}
}

func TestClocksIdleTogetherWhereTheLogStamps(t *testing.T) {
	for name, c := range map[string]*Core{"devices": New(Options{FromDevices: true}, 0), "log time": New(Options{ProducerTime: true, LogTime: true}, 0)} {
		if c.IdlesApart() {
			t.Errorf("%s: pipelines idle apart", name)
		}
	}
}

// A partition that is added to a topic can send partials of windows that have closed without it.
func TestPartialsOfClosedWindowsGoToTheLateTopic(t *testing.T) {
	d := backfilled("p", tumblingSites)
	b := newBackfill(t, 2, []string{"s"}, d)
	b.write("s", 0, 1, 101)
	b.wait(5)
	added := newRig(t, Options{Source: "s", Partition: 2, Partitions: 3, ProducerTime: true, Shuffles: []string{"shuffle"}, ShufflePartitions: 1}, 0)
	added.sent = b.shuffle.take
	added.plans([]Definition{d}, nil)
	b.cores["s"] = append(b.cores["s"], &idleRig{rig: added, stood: windows.Unset})
	b.write("s", 2, 2, 102)
	if last := b.shuffle.rows[len(b.shuffle.rows)-1]; !strings.HasPrefix(last, "late ") || !strings.Contains(last, "partition 2") {
		t.Errorf("rows: %q", b.shuffle.rows)
	}
}
