package host

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestAReplayGoesOnAfterItHasLentItsTurn(t *testing.T) {
	log := newTestLog(t, nil, eventlog.TopicSpec{Name: "slow", Partitions: 1})
	for range 4 {
		log.append(&eventlog.Record{Topic: "slow", Key: []byte("k"), Value: []byte("v")})
	}
	term := newScheduled("slow", 0, 0).term
	term.group.Log, term.group.turns = log.Log, newTurns(1)
	const saved = -1
	var order []int64 // guarded by the turn
	err := term.recoverInTurn(t.Context(), func() error {
		return term.replayInput(t.Context(), 0, 4, func(r *eventlog.Record) error {
			if order = append(order, r.Offset); r.Offset == 1 {
				var save turn
				save.try(term.recoveryTurn.queue, "")
				go func() {
					<-save.granted()
					order = append(order, saved)
					save.give()
				}()
				term.recoveryTurn.over.Store(true)
			}
			return nil
		})
	})
	if want := []int64{0, 1, saved, 2, 3}; err != nil || !slices.Equal(order, want) {
		t.Errorf("got %v and %v, want %v", order, err, want)
	}
}
