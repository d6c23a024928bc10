package udf

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func restoredBytes(m *machine) (size int) {
	if !m.guard.active {
		return m.guard.snapshot.size
	}
	for _, p := range m.guard.writable {
		size += len(p.data)
	}
	return size
}

// warm repeats a call until its machine has learned all layouts and pages, and returns that machine.
// Every repeat must have the effects of the first call.
func warm(t *testing.T, e *Engine, c *sql.UserCall) *machine {
	t.Helper()
	want := effects(e, c)
	for guarded, n := 0, 0; n < 50_000; n++ {
		if got := effects(e, c); got != want {
			t.Fatalf("call %d\n got %s\nwant %s", n, got, want)
		}
		m := e.idle.idle[0].machine
		guarded++
		if !m.guard.active {
			guarded = 0
		}
		if guarded > sampleEvery {
			return m
		}
	}
	t.Fatal("the guard never stayed active")
	return nil
}

func TestARareWriteToASkippedPageIsUndone(t *testing.T) {
	e := newEngine(t)
	c := actorCall("const table = new Uint8Array(200_000); let calls = 0;" + handling(`
		self.emit({ n: 1 });
		if (self.key !== 'd1') { table[self.key]++; Map.prototype.seen = (Map.prototype.seen ?? 0) + 1; s.seen = new Map().seen; }
		s.calls = ++calls;
		s.sum = table[50_000] + table[100_000] + table[150_000];`))
	for _, place := range []int64{50_000, 100_000, 150_000, 50_000} {
		c.Actor.Key = windows.StringOf("d1")
		m := warm(t, e, c)
		if got := restoredBytes(m); got > m.cached-100_000 && pageSize() <= 16<<10 {
			t.Errorf("a call restores %d of %d bytes", got, m.cached)
		}
		c.Actor.Key = windows.BigintOf(place)
		for range 2 {
			if got := effects(e, c); got != `{"seen":1,"calls":1,"sum":1} {n:1}` {
				t.Fatalf("a write at %d: %s", place, got)
			}
		}
	}
	if got := effects(e, actorCall(handling("s.other = typeof table"))); got != `{"other":"undefined"}` {
		t.Errorf("another actor: %s", got)
	}
}

func TestAGuardedCallKeepsItsLimits(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	for body, want := range map[string]string{"for (;;);": "time limit", "for (const a = []; ; ) a.push(new Uint8Array(1e6));": "memory limit"} {
		e, c := newEngine(t), actorCall(handling("if (self.key === 1) "+body))
		warm(t, e, c)
		c.Actor.Key = windows.BigintOf(1)
		if _, _, err := e.Run(c, time.Second); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", body, err)
		}
	}
}
