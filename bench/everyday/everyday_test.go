package everyday

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/bench"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestTheAuditPassesOnlyWindowsThatCountEveryMessageOnce(t *testing.T) {
	row := func(device string, end, n int64, mean float64) windowRow {
		return windowRow{device, mean, n, time.Unix(60*end, 0)}
	}
	// The device sent one message of 20 degrees in each of four hops.
	first := []windowRow{row("a", 1, 1, 20), row("a", 2, 2, 20), row("a", 3, 3, 20)}
	for name, c := range map[string]struct {
		last        []windowRow
		done, fails bool
	}{
		"all messages":      {[]windowRow{row("a", 4, 3, 20)}, true, false},
		"a lost message":    {[]windowRow{row("a", 4, 2, 20), row("a", 5, 1, 20)}, false, false},
		"a doubled message": {[]windowRow{row("a", 4, 4, 20)}, false, true},
		"a doubled row":     {[]windowRow{row("a", 3, 3, 20)}, false, true},
		"a wrong mean":      {[]windowRow{row("a", 4, 3, 20.01)}, false, true},
		"another device":    {[]windowRow{row("b", 4, 3, 20)}, false, true},
	} {
		a := newAudit(time.Minute, map[string]tally{"a": {4, 80}})
		for _, r := range first {
			if done, err := a.add(r, time.Time{}); done || err != nil {
				t.Fatalf("the audit ended at %v: %v", r, err)
			}
		}
		var done bool
		var err error
		for _, r := range c.last {
			done, err = a.add(r, time.Time{})
		}
		if done != c.done || (err != nil) != c.fails {
			t.Errorf("%s: the audit returned %v, %v", name, done, err)
		}
	}
}

func TestTheFleetCountsOnlyThePubackOfItsMessage(t *testing.T) {
	for answer, want := range map[string]string{"\x40\x02\x00\x01": "", "\x40\x02\x00\x02": "does not acknowledge", "\x40": "EOF"} {
		client, server := net.Pipe()
		f, err := newFleet(1000, []bench.Login{{DeviceID: "a"}}, []net.Conn{client})
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			// The client's close ends each of these calls.
			_, _ = server.Read(make([]byte, 1000))
			_, _ = io.WriteString(server, answer)
			if len(answer) < 4 {
				server.Close()
			}
		}()
		_, err = f.send(t.Context(), time.Millisecond, nil)
		f.close()
		if acked := f.acknowledged()["a"].count; want == "" && (err != nil || acked != 1) ||
			want != "" && (err == nil || !strings.Contains(err.Error(), want) || acked != 0) {
			t.Errorf("after the answer %q, %d messages count as acknowledged: %v", answer, acked, err)
		}
	}
}

func TestEveryAlarmIsWithinItsLoad(t *testing.T) {
	for _, rate := range []int{1, 3, 7, 2000, maxRate} {
		positions, duration := scheduleAlarms(100, rate)
		for n := range positions {
			if len(positions) != 100 || n >= messagesIn(duration, rate) {
				t.Fatalf("at the rate %d, message %d of %d is one of %d alarms", rate, n, messagesIn(duration, rate), len(positions))
			}
		}
	}
}

func TestTheOutputHasTheFiguresAndWarnsOfAnUnevenPace(t *testing.T) {
	measured := func(cpu, late time.Duration) *result {
		r := &result{load: &phase{messages: 2000}, elapsed: 10 * time.Second, before: bench.Usage{CPU: time.Second, Written: 1e6, WakeUps: 100}}
		r.after = bench.Usage{CPU: time.Second + cpu, Written: 3e6, WakeUps: 400, Resident: 64 << 20}
		r.load.late.Add(late)
		return r
	}
	var out strings.Builder
	steady, stalled := measured(2*time.Second, 0), measured(500*time.Millisecond, time.Second)
	steady.print(&out, "Steady", true)
	stalled.print(&out, "Stalled", false)
	printSummary(&out, 200, map[string][]*result{gemello: {steady}, mosquitto: {stalled}})
	lines := strings.Split(out.String(), "\n")
	for i, want := range []string{
		"BenchmarkSteady \t2000\t20 cpu-%\t30 wakeups/s\t64 rss-MiB\t17.28 written-GB/day\t1000 written-B/msg\t",
		"BenchmarkStalled \t2000\t5 cpu-%\t",
		"# warning: the sender could not keep an even pace",
		"REPORT\trate=200\trounds=1\teven_pace=false\tcpu_vs_mosquitto=4.00",
	} {
		if i >= len(lines) || !strings.HasPrefix(lines[i], want) {
			t.Fatalf("line %d does not begin with %q:\n%s", i+1, want, &out)
		}
	}
}
