//go:build lives

package lives

import (
	"encoding/json"
	"os"
	"strconv"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// pieceTime is how long each piece of an exact backup takes. A whole backup then takes about a second.
const pieceTime = 20 * time.Millisecond

// exactBackup starts an exact backup, whatever the hub is doing. The backup goes on during the next actions.
type exactBackup struct {
	Sending string        `oneof:"m1 m2 m3"`                // this device has just published a reading
	Closing string        `oneof:"hourly daily sites used"` // the backup waits until this pipeline writes the row of that reading
	After   time.Duration // between the reading or its row and the backup
	Kill    time.Duration // if not 0, the node is killed so long after the checkpoint
}

// madeBackup is a backup that the hub has reported as complete.
type madeBackup struct {
	number     int
	model      *model.Hub
	posted     map[position]string // what the webhook had got
	made       time.Time
	partitions int
}

// exactBackups is what the owner knows of the location.
type exactBackups struct {
	complete []madeBackup
	running  <-chan struct{} // closed when the newest command has ended; nil before the first
	copying  chan struct{}   // gets a token while the node copies

	hasUnreported bool // a kill may have hit the node after it had completed a backup that is newer than all others
}

func (exactBackup) pick(d *dice) []action {
	if d.hasSeparateLog() {
		return nil
	}

	moment := kill{}.pick(d)[0].(kill)
	a := exactBackup{Sending: moment.Sending, Closing: moment.Closing, After: moment.After}
	if d.chance(4) {
		a.Kill = d.between(time.Millisecond, 50*pieceTime)
	}
	return []action{a}
}

func (a exactBackup) do(l *life) {
	if l.hasSeparateLog() {
		return
	}
	l.awaitBackup()

	n := l.nodes[0]
	if a.Sending != "" {
		l.endTrouble() // without a reading, the backup can meet a node that is still recovering
	}
	published := l.publishInBackground(n, a.Sending)
	if p, exists := l.model.Pipelines[a.Closing]; exists {
		<-published
		l.awaitRowsOf(p)
	}
	elapse(a.After)

	l.startBackup(published)
	if a.Kill > 0 {
		kill{After: a.Kill}.interrupt(l)
	}
	l.inTrouble(l.awaitBackup)
}

// startBackup returns when the node has its checkpoint, or the command has failed.
func (l *life) startBackup(published <-chan struct{}) {
	b := &l.exact
	l.check(os.MkdirAll(l.path("backups"), 0o700))
	select {
	case <-b.copying:
	default:
	}

	c := gemello("backup", "--to", l.path("backups"), "--with-key", "--json")
	l.note("%s &", c)
	began := time.Now()

	ended, taken := make(chan struct{}), make(chan madeBackup, 1)
	b.running = ended
	go func() {
		defer close(ended)

		var result struct{ Number int }
		if out, failure := l.runOnce(c); failure == nil {
			l.check(json.Unmarshal(out, &result))
			made := <-taken
			made.number = result.Number
			b.complete, b.hasUnreported = append(b.complete, made), false
		} else if l.wasKilledSince(began) {
			b.hasUnreported = true
		} else {
			l.check(failure)
		}
	}()

	select {
	case <-b.copying:
	case <-ended:
	}
	made := time.Now()

	// A message that was not acknowledged before the backup began may or may not be in the backup.
	<-published
	backedUp := l.model.Clone()
	for i, r := range backedUp.Readings {
		backedUp.Readings[i].Unsure = r.Unsure || (r.Import == "" && !r.Delivered.Before(began))
	}
	taken <- madeBackup{model: backedUp, posted: l.webhook.snapshot(), made: made, partitions: l.Partitions}
}

// paceBackup runs in the node, between the pieces of a backup.
func (l *life) paceBackup() {
	select {
	case l.exact.copying <- struct{}{}:
	default:
	}
	elapse(pieceTime)
}

func (l *life) awaitBackup() {
	if l.exact.running != nil {
		<-l.exact.running
	}
}

func (l *life) wasKilledSince(t time.Time) bool { return !l.lastKill.Before(t) }

// exactRestore replaces the node with one of its exact backups.
type exactRestore struct {
	Back int           // how many later backups there are
	Down time.Duration // between the loss of the node and the restore
	// Newest leaves out --at, so that the hub continues a history that is apart. It has no effect unless the model can follow.
	Newest bool
}

func (exactRestore) pick(d *dice) (actions []action) {
	if d.isFaultless() || d.hasSeparateLog() { // a restore is a loss
		return nil
	}

	a := exactRestore{Back: oneOf(d, 0, 0, 1, 2)}
	if !d.chance(3) {
		actions = append(exactBackup{}.pick(d), oneOf[action](d, send{}, routine{}, wait{}, upload{}).pick(d)...)
	}
	if d.Apart { // a change of the past reaches the files that outlast the node
		change := oneOf[action](d, voidReadings{}, correctReading{}, erase{}, importReadings{}, undoImport{}, reread{})
		actions = append(append(actions, change.pick(d)...), flush{Merge: true})
		a.Newest = a.Back == 0 && !d.chance(3)
	}
	if d.chance(3) {
		a.Down = d.between(time.Minute, 2*day)
	}

	actions = append(actions, a)
	actions = append(actions, d.sometimes(2, oneOf[action](d, send{}, upload{}, repeat{}))...)
	return append(actions, d.sometimes(2, rest{})...)
}

func (a exactRestore) do(l *life) {
	l.endTrouble()
	all := l.exact.complete
	if len(all) == 0 || l.hasSeparateLog() {
		return
	}
	b, n := all[max(len(all)-1-a.Back, 0)], l.nodes[0]

	l.confirmReadings()

	isNewest := a.Newest && a.Back == 0 && !l.exact.hasUnreported
	continues := isNewest && l.Apart && l.model.CanContinue(b.model, time.Since(b.made)+a.Down)
	if continues {
		flush{Merge: true}.do(l) // otherwise the files may lack the newest corrections and erasures
	}

	l.stopAllNodes()
	l.check(os.RemoveAll(n.dir))
	if a.Down > 0 {
		l.leap(a.Down)
	}

	c, restored := gemello("restore", l.path("backups"), "--data", n.dir), l.model.Continued
	if !continues {
		c, restored = c.with("--at", strconv.Itoa(b.number)), l.model.Resumed
	}
	l.run(c)

	l.Partitions = b.partitions
	l.model = restored(b.model, model.Span{From: b.made, To: time.Now()})
	l.webhook.setBack(b.posted)
	l.startNode(n)
	l.awaitReady()
	l.confirmReadings()

	if l.Apart && l.Owner == obedient {
		elapse(inspectTime)
		l.followHistoryAdvice("historySetAside", "history", "delete-set-aside")
	}
}
