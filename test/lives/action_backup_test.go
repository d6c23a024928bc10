//go:build lives

package lives

import (
	"os"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// backUp makes a backup of the running hub, and copies the history, as the manual asks.
type backUp struct{}

// savedBackup is the owner's newest backup.
type savedBackup struct {
	file, history string
	model         *model.Hub
	made          time.Time
	settledUntil  time.Time // later readings may be in neither the backup nor the history
}

func (backUp) pick(*dice) []action { return []action{backUp{}} }

func (backUp) do(l *life) {
	l.backup = l.writeBackup("nightly")
	l.copyHistory(l.backup)
}

func (l *life) writeBackup(name string) *savedBackup {
	l.endTrouble()
	l.confirmReadings()
	elapse(2 * time.Second) // a backup has the alarms only of the messages that the rules have judged

	b := &savedBackup{file: l.path(name + ".backup"), history: l.path(name + "-history"), settledUntil: l.settledUntil}
	l.check(os.RemoveAll(b.file))
	l.run(gemello("backup", b.file, "--with-key"))
	b.model = l.model.Clone()
	b.made = time.Now()
	return b
}

func (l *life) copyHistory(b *savedBackup) {
	l.note("cp -a %s %s", l.historyDir(), b.history)
	synctest.Wait()
	l.copyDir(l.historyDir(), b.history)
}
