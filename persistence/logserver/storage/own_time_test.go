package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/internal/nodetime"
)

// machine has a wall clock that can be set while its monotonic clock goes on.
type machine struct {
	begin       time.Time
	passed, set time.Duration
}

func newMachine() *machine { return &machine{begin: time.Now()} }

func (m *machine) now() time.Time { return nodetime.Set(m.begin.Add(m.passed), m.set) }

func (m *machine) options(fs vfs.FS) Options {
	return Options{Dir: "/log", FS: fs, Now: m.now, Housekeeping: -1, ReserveBytes: -1}
}

// TestNoStepOfTheClockDeletesOrKeeps sets the clock in many ways. Whatever it says,
// records stay for the retention of their topic while the log is open, and no longer.
func TestNoStepOfTheClockDeletesOrKeeps(t *testing.T) {
	const hour, week = time.Hour, 7 * day
	for _, tc := range []struct {
		name  string
		steps string // set:DURATION, down:DURATION, or a pause
	}{
		{"right all the time", "1m 1m"},
		{"a week ahead for seconds", "1m set:192h 10s set:0 10s"},
		{"a week ahead for a day", "1m set:192h 24h set:0 10s"},
		{"a week ahead, with a restart, for a day", "1m set:192h 1h down:1m 23h set:0 10s"},
		{"an hour back", "1m set:-1h 5m set:0 5m"},
		{"ahead twice, then right", "1m set:200h 1m set:400h 2m set:0 1m"},
		{"ahead, right, ahead", "set:200h 2m set:0 1m set:200h 2m"},
		{"set ahead while down", "1m down:1m,200h 2h set:0 10s"},
		{"set back while down", "set:200h 2m down:1m,0 2m"},
		{"the first start is ahead", "set:200h down:0 1m set:0 1m"},
		{"years", "1m set:-400000h 2m set:0 1m"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := newMachine()
			o := m.options(vfs.NewMem())
			l := open(t, o)
			defer func() { l.Close() }()
			stamped, dated, remote := at("stamped", 0), at("dated", 0), at("remote", 0)
			mustCreate(t, l, "stamped", 1, "message.timestamp.type", "LogAppendTime", "retention.ms", fmt.Sprint(week.Milliseconds()))
			mustCreate(t, l, "dated", 1, "retention.ms", fmt.Sprint(week.Milliseconds()))
			mustCreate(t, l, "remote", 1, "retention.ms", fmt.Sprint(week.Milliseconds()))
			send := func() {
				for _, tp := range []TopicPartition{stamped, dated, remote} {
					ms := m.now().UnixMilli()
					if tp == remote { // a producer whose clock is right
						ms = m.begin.Add(m.passed).UnixMilli()
					}
					if r := appendAll(l, Append{TopicPartition: tp, Batch: keyed{ms: ms}.bytes(t, kv{key: "k", value: "v"})})[0]; r.Err != nil {
						t.Fatal(r.Err)
					}
				}
			}
			send()
			for _, step := range strings.Fields(tc.steps) {
				duration := func(text string) time.Duration {
					d, err := time.ParseDuration(text)
					if err != nil {
						t.Fatal(err)
					}
					return d
				}
				if by, ok := strings.CutPrefix(step, "set:"); ok {
					m.set = duration(by)
				} else if down, ok := strings.CutPrefix(step, "down:"); ok {
					if err := l.Close(); err != nil {
						t.Fatal(err)
					}
					down, by, set := strings.Cut(down, ",")
					m.passed += duration(down)
					if set {
						m.set = duration(by)
					}
					l = open(t, o)
				} else {
					m.passed += duration(step)
				}
				for range 2 {
					mustKeepUp(t, l)
					if got := fmt.Sprint(starts(t, l, stamped, dated, remote)); got != "[0 0 0]" {
						t.Fatalf("after %s of %q logs begin at %s: records were deleted early", step, tc.steps, got)
					}
					send()
				}
			}
			// What came while the clock was ahead goes when its time has come.
			m.passed += week + 2*hour
			mustKeepUp(t, l)
			_, _, end, err := l.Offsets(stamped)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := fmt.Sprint(starts(t, l, stamped, dated, remote)), fmt.Sprint([]int64{end, end, end}); got != want {
				t.Errorf("a week later logs begin at %s, want %s", got, want)
			}
		})
	}
}

// TestTimeoutsGoOnWhenTheClockIsSet: a step ahead ends no transaction and forgets no
// group, a step back keeps none for ever.
func TestTimeoutsGoOnWhenTheClockIsSet(t *testing.T) {
	m := newMachine()
	l := open(t, m.options(vfs.NewMem()))
	defer l.Close()
	mustCreate(t, l, "a", 1)
	tp := at("a", 0)
	if err := l.CommitOffsets(ctx, "g", []Offset{{TopicPartition: tp, Offset: 1}}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := l.InitProducer(ctx, "x", time.Minute, -1, -1); err != nil {
		t.Fatal(err)
	}
	if err := l.AddPartitions(ctx, "x", 1, 0, []TopicPartition{tp}); err != nil {
		t.Fatal(err)
	}
	look := func() string {
		t.Helper()
		if err := l.expireTxns(ctx); err != nil {
			t.Fatal(err)
		}
		if err := l.housekeep(ctx); err != nil {
			t.Fatal(err)
		}
		x, _ := l.Transaction("x")
		return fmt.Sprint(x.State, len(l.CommittedOffsets("g")))
	}
	for _, set := range []time.Duration{30 * day, -30 * day} {
		m.set = set
		if got := look(); got != "Ongoing 1" && got != "Ongoing1" {
			t.Errorf("clock set by %v: %s", set, got)
		}
	}
	x, _ := l.Transaction("x")
	if off := x.Started.Sub(m.now()); off.Abs() > time.Second {
		t.Errorf("a transaction that has just begun is said to have begun %v off", off)
	}
	m.passed += 2 * time.Minute
	if got := look(); !strings.HasPrefix(got, "CompleteAbort") {
		t.Errorf("two minutes later: %s", got)
	}
}

// TestStampsGoOnOverRestarts: a log that was stamped ahead goes on after its newest
// record, also after a crash.
func TestStampsGoOnOverRestarts(t *testing.T) {
	m := newMachine()
	fs := vfs.NewCrashableMem()
	m.set = time.Hour
	l := open(t, m.options(fs))
	mustCreate(t, l, "a", 1, "message.timestamp.type", "LogAppendTime")
	tp := at("a", 0)
	stamp := func(l *Log) int64 {
		t.Helper()
		r := appendAll(l, Append{TopicPartition: tp, Batch: keyed{ms: 1}.bytes(t, kv{key: "k", value: "v"})})[0]
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		return r.AppendTime
	}
	var last int64
	for range 5 {
		m.passed += 7 * time.Second
		last = stamp(l)
	}
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	l.Close()
	m.set = 0
	l = open(t, m.options(crashed))
	defer l.Close()
	first := stamp(l)
	if first < last || first > last+timeEvery {
		t.Errorf("the first stamp after a crash is %d ms after the last one", first-last)
	}
	m.passed += 10 * time.Second
	if came := stamp(l) - first; came < 9000 || came > 10_000 {
		t.Errorf("in ten seconds stamps came on by %d ms", came)
	}
}
