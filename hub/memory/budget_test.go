package memory

import (
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/logserver"
)

// The budget is one for all of the node: it is of no use to who is not told of it.
func TestEveryPartGetsItsShareOfMemory(t *testing.T) {
	g := &Guard{Shares: shareMemory(1<<30, config.Default())}
	var b logserver.Options
	g.Shares.BoundLog(&b)
	o := g.Cores(actors.Options{})
	s := &g.Shares
	log, cores := 2*b.CacheBytes+b.MaxInflightBytes+b.MaxFetchBytes, o.StateBudget+int64(o.CommitBytes)+int64(o.Memory.InputBytes)+int64(o.Appender.MaxBytes)
	if b.CacheBytes <= 0 || b.MaxInflightBytes <= 0 || b.MaxFetchBytes <= 0 || log > s.Log {
		t.Errorf("of %d the log has %+v", s.Log, b)
	}
	if o.StateBudget != s.Windows || o.CommitBytes <= 0 || o.CacheBytes <= 0 || o.Memory.InputBytes <= 0 || o.Appender.MaxBytes <= 0 || o.Memory.Turns != 1 ||
		cores > s.Windows+s.Rows+s.Input+s.Appends {
		t.Errorf("cores have %+v", o)
	}
	g.Since.Store(1)
	if !o.Memory.Short() {
		t.Error("pipelines read on while memory is short")
	}
}
