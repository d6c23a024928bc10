package postgres

import (
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestNewRowsThatOvertakeThePositionArriveOnce(t *testing.T) {
	for name, running := range map[string]bool{"running": true, "stopped": false} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, "CREATE TABLE t (n int)")
			log := logtest.StartLossy(t, nil)
			env := sinktest.Env{Log: log.Log}.ForHub(t, "hub")
			const all = "SELECT n FROM t ORDER BY n"
			at := time.Now().UnixMilli() // the same for all records
			w := sinktest.Start(t, env.Options(r.sink()))
			logtest.Commit(t, env.Log, env.Topic, at, `{"n":1}`)
			r.await(all, "1")
			setBack := log.Copy()
			logtest.Commit(t, env.Log, env.Topic, at, `{"n":2}`)
			r.await(all, "1; 2")
			if !running {
				w.Stop()
			}
			setBack(func(log *eventlog.Log) { logtest.Commit(t, log, env.Topic, at, `{"n":3}`, `{"n":4}`, `{"n":5}`) })
			if !running {
				sinktest.Start(t, env.Options(r.sink()))
			}
			r.await(all, "1; 2; 3; 4; 5")
		})
	}
}
