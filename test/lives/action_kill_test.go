//go:build lives

package lives

import (
	"os"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/test/lives/model"
	"github.com/gemello/gemello/test/lives/story"
)

// kill ends a node as kill -9 does, and starts it again. In a cluster, the node stays down during the next actions.
type kill struct {
	Node    int
	Sending string        `oneof:"m1 m2 m3"`                // this device publishes a reading to the node, and does not repeat it
	Closing string        `oneof:"hourly daily sites used"` // the kill waits until this pipeline writes the row of that reading
	After   time.Duration // between the reading or its row and the kill
	Wipe    bool          // the node also loses its state stores, or in a cluster its whole disk
	Down    time.Duration // for how long a single node stays down
}

func (kill) pick(d *dice) []action {
	a := kill{Node: d.node(), Wipe: d.chance(3)}
	switch d.IntN(4) {
	case 0, 1: // at some moment between a message and its commit
		a.Sending = "m1"
		a.After = d.between(0, oneOf(d, 8*time.Millisecond, 100*time.Millisecond, 700*time.Millisecond))
	case 2: // while results are leaving
		a.Sending = "m1"
		a.Closing = d.pipeline()
		a.After = d.between(0, 60*time.Millisecond)
	}
	if d.Nodes == 1 && d.chance(4) {
		a.Down = d.between(time.Minute, oneOf(d, day, 9*day))
	}
	return []action{a}
}

// node returns the number of a node, or 0 if there is no choice.
func (d *dice) node() int {
	if d.Nodes == 1 {
		return 0
	}
	return 1 + d.IntN(d.Nodes+1)
}

func (a kill) do(l *life) {
	l.endTrouble()
	a.interrupt(l)
}

// interrupt kills the node in whatever trouble it is.
func (a kill) interrupt(l *life) {
	n := l.node(a.Node)
	published := l.publishInBackground(n, a.Sending)
	if p, exists := l.model.Pipelines[a.Closing]; exists {
		<-published
		l.awaitRowsOf(p)
	}
	elapse(a.After)

	l.note("kill -9 %s", n.name())
	l.kill(&n.process)
	<-published

	if lost := n.dir; a.Wipe {
		if l.Nodes == 1 {
			lost = filepath.Join(n.dir, "cores")
		}
		l.note("rm -r %s", lost)
		l.check(os.RemoveAll(lost))
	}

	if l.Nodes > 1 {
		l.inTrouble(func() { l.startNode(n) })
		return
	}
	if a.Down > 0 {
		l.stayDown(n, a.Down)
		return
	}
	l.startNode(n)
	l.inTrouble(func() {}) // the node is still recovering
}

// awaitRowsOf returns at the moment when a pipeline has committed the first rows of the present window.
func (l *life) awaitRowsOf(p model.Pipeline) {
	closes := model.WindowOf(time.Now(), p.Window).To.Add(model.Delay)
	l.pass(time.Until(closes) - 2*closeTime)
	l.leap(time.Until(closes) - time.Second)
	l.awaitCommit(p.Name)
}

// stayDown starts a single node after an outage. A separate log goes on deleting records meanwhile.
func (l *life) stayDown(n *node, d time.Duration) {
	mayLose := l.hasSeparateLog() && d > l.Retention-day
	if mayLose && l.isFaultless() {
		d, mayLose = l.Retention-day, false
	}

	l.note("%s pass", story.Duration(d))
	l.leap(d)
	elapse(housekeeping)
	l.startNode(n)
	l.awaitReady()
	if !mayLose {
		return
	}

	l.model.LoseInput(model.Span{From: l.settledUntil, To: time.Now()}, time.Now())
	l.noteLostReadings(l.settledUntil)

	// A pipeline whose unread input is gone waits for this, whatever the owner's temper.
	for _, name := range l.pipelineNames() {
		l.applyPipeline(l.model.Pipelines[name])
	}
	if !l.model.Actor.IsZero() {
		applyActor{}.do(l)
	}
}

// publishInBackground returns a channel that is closed when the device has its answer, or has lost its connection.
func (l *life) publishInBackground(n *node, device string) <-chan struct{} {
	done := make(chan struct{})
	if _, exists := l.model.Devices[device]; !exists {
		close(done)
		return done
	}

	conn, err := l.connect(n, device)
	go func() {
		defer close(done)
		if err == nil {
			_ = l.publish(conn, l.measure(device, time.Now())) // the model knows the outcome
			conn.Close()
		}
	}()
	return done
}
