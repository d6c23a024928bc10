//go:build lives

package lives

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// inspectTime is more than the hub needs to notice a lost file by itself.
const inspectTime = 80 * time.Second

// loseFile damages a file of the readings after a backup, and follows the hub's advice. That loses nothing.
type loseFile struct {
	File   int           // any number stands for some file
	Delete bool          // otherwise, the file loses its end
	Late   time.Duration // if not 0, m1 uploads readings of up to this age while the file is lost
}

func (loseFile) pick(d *dice) []action {
	if d.isFaultless() || d.hasSeparateLog() { // the late readings leave doubts, and only the embedded log has exact backups
		return nil
	}

	a := loseFile{File: d.IntN(8), Delete: d.chance(2)}
	if d.chance(2) {
		a.Late = d.age()
	}
	return append([]action{a}, d.sometimes(2, rest{})...)
}

func (a loseFile) do(l *life) {
	if l.hasSeparateLog() || l.model.HasUnlistedCorrections() {
		return
	}

	l.endTrouble()
	l.confirmReadings()
	flush{Merge: true}.do(l)
	exactBackup{}.do(l)
	l.endTrouble()

	files := l.historyFiles(readingsTable + "/date=*")
	if len(files) == 0 {
		return
	}
	file := files[a.File%len(files)]
	if a.Delete {
		l.note("rm %s", file)
		l.check(os.Remove(file))
	} else {
		l.note("truncate -s 0 %s", file)
		l.check(os.Truncate(file, 0))
	}

	if a.Late > 0 {
		upload{Device: "m1", Age: a.Late, Count: 5}.do(l)
	}
	elapse(inspectTime)

	l.followHistoryAdvice("historyDamagedFile", "history", "restore")
}

// followHistoryAdvice runs a command if the hub has the problem with a code. That problem must advise the command,
// and end with it.
func (l *life) followHistoryAdvice(code string, args ...string) {
	find := func() (listedProblem, bool) {
		list := l.listProblems()
		all := slices.Concat(list.Problems, list.Dismissed)
		i := slices.IndexFunc(all, func(p listedProblem) bool { return p.Code == code })
		if i < 0 {
			return listedProblem{}, false
		}
		return all[i], true
	}

	p, isListed := find()
	if !isListed {
		return
	}
	c := gemello(args...)
	if !strings.Contains(p.Action, "'"+c.String()+"'") {
		l.find(finding{Rule: curable, Table: readingsTable, Place: "problems", Text: fmt.Sprintf("the problem does not advise %s: %+v", c, p)})
	}

	l.run(c)
	if p, isListed := find(); isListed {
		l.find(finding{Rule: curable, Table: readingsTable, Place: "problems", Text: fmt.Sprintf("the problem outlasts %s: %+v", c, p)})
	}
}
