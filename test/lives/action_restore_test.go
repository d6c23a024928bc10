//go:build lives

package lives

import (
	"cmp"
	"os"
	"strconv"
	"time"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/test/lives/model"
)

// restore replaces all machines with a restored hub.
type restore struct {
	Old        bool // from the last backup, after a disaster; otherwise a planned move with a fresh backup
	Partitions int  `oneof:"1 2 3 4 5 6 7 8"`
}

func (restore) pick(d *dice) (actions []action) {
	if d.isFaultless() { // a restore is a loss
		return nil
	}

	a := restore{Old: d.chance(2), Partitions: oneOf(d, 0, 0, 1, 2, 3)}
	if a.Old && d.chance(2) {
		actions = append([]action{backUp{}}, oneOf[action](d, send{}, routine{}, wait{}).pick(d)...)
	}
	actions = append(actions, a)

	// The manual asks for a repair of each pipeline.
	if !d.chance(4) {
		actions = append(actions, d.sometimes(3, wait{})...)
		for _, name := range d.pipelines {
			actions = append(actions, repair{Name: name})
		}

		// Those repairs must outlive the pipelines that made them.
		actions = append(actions, d.sometimes(3, deletePipeline{})...)
		actions = append(actions, d.sometimes(3, oneOf[action](d, upload{}, importReadings{}))...)
	}

	// By the end of the life, the rows from before the restore have often expired.
	return append(actions, d.sometimes(2, rest{})...)
}

func (a restore) do(l *life) {
	b := l.backup
	switch {
	case !a.Old:
		b = l.prepareMove()
	case b == nil:
		return
	default:
		l.endTrouble()
		l.confirmReadings()
		l.stopAllNodes()
	}

	l.Partitions = cmp.Or(a.Partitions, l.Partitions)
	l.restoreFrom(b)

	l.model = l.model.Restored(b.model, b.made, model.Span{From: a.gapBegins(l, b), To: time.Now()})
	l.noteLostReadings(b.settledUntil)
}

// gapBegins returns the earliest time from which the restored history may report a gap.
func (a restore) gapBegins(l *life, b *savedBackup) time.Time {
	if !a.Old && !l.hasSeparateLog() { // a node that has stopped cleanly has sealed its history
		return time.Now()
	}

	// An idle history notes once an hour that it is complete. In a cluster, each leap ends the lease of the
	// history's leader and restarts that hour, so only a new reading is certain to be noted.
	noted := b.made.Add(-time.Hour)
	if l.Nodes > 1 {
		noted = l.born
		for _, r := range b.model.Readings {
			if r.Import == "" && r.Exists() {
				noted = r.Delivered
			}
		}
	}

	if b.settledUntil.Before(noted) {
		return b.settledUntil
	}
	return noted
}

// prepareMove stops the hub after a backup that lacks no reading.
func (l *life) prepareMove() *savedBackup {
	l.endTrouble()
	if l.hasSeparateLog() {
		flush{}.do(l)
	}

	b := l.writeBackup("move")
	b.settledUntil = b.made
	l.stopAllNodes()
	l.copyHistory(b)
	return b
}

func (l *life) stopAllNodes() {
	l.note("all nodes stop")
	for _, n := range l.nodes {
		n.shutDown()
	}
}

func (l *life) restoreFrom(b *savedBackup) {
	for _, n := range l.nodes {
		l.check(os.RemoveAll(n.dir))
	}

	c := gemello("restore", b.file, "--data", l.nodes[0].dir, "--partitions", strconv.Itoa(l.Partitions))
	if l.hasSeparateLog() {
		l.note("an empty log replaces the old one")
		l.log.shutDown()
		l.check(os.RemoveAll(l.log.dir))
		l.startLog()
		c = c.with("--kafka", logAddress, "--log.retention", l.Retention.String()).with(logserver.NodeFlags(l.log.dir)...)
	}
	l.run(c)

	l.note("cp -a %s %s", b.history, l.historyDir())
	l.copyDir(b.history, l.historyDir())
	for _, n := range l.nodes {
		l.startNode(n)
	}
	l.awaitReady()
}
