package recorder

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

func TestALostFileIsFoundAndIsMergedOnceItIsBack(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.node()
	r.sendPadded(70, rand.Text)
	n.mustWork()
	file := r.glob("devices/_recent/*")[0]
	must(t, os.Rename(file, file+".away"))
	if got, err := n.Missing(t.Context(), history.Devices); !slices.Equal(got, []string{file}) {
		t.Errorf("the missing files are %v (%v)", got, err)
	}
	must(t, n.Compact(t.Context()))
	must(t, os.Rename(file+".away", file))
	damage(t, file, 0.1)
	wantError(t, n.Recheck(t.Context(), history.Devices, file), "damaged")
	damage(t, file, 0.1) // changes the byte back
	must(t, n.Recheck(t.Context(), history.Devices, file))
	must(t, n.Compact(t.Context()))
	must(t, sameRows(r.finishedRows(), r.model()))
}

func TestAQueryNamesALocationThatWasEmptied(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.node()
	r.send(5)
	n.mustWork()
	r.trim(deviceLog)
	r.pass(time.Hour)
	must(t, os.RemoveAll(r.dir))
	n.reader = reader.New(reader.Options{Log: r.log, Hub: "hub", Store: n.o.Store, Vanished: n.Vanished})
	for range 2 { // before and after the history begins again
		s := n.open(history.Devices, everything)
		if s.Close(); !strings.Contains(fmt.Sprint(s.Warnings), "have disappeared") {
			t.Errorf("the warnings are %v", s.Warnings)
		}
		r.node().mustWork()
	}
}

func TestTheLogReplacesDeletedFilesThatOverlapOthers(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.addTopic("t", 1)
	r.pass(time.Hour)
	n := r.node()
	var all []string
	for _, minutes := range [][]time.Duration{{2, 5}, {0, 5, 9}} {
		for _, m := range minutes {
			all = append(all, r.produce("t", 0, fmt.Sprint(len(all)), start.Add(m*time.Minute)))
		}
		must(t, n.Flush(t.Context()))
	}
	n.o.MaxBytes = r.diskBytes() - 1
	n.mustWork()
	if st := n.status("t"); st.Rows != 3 {
		t.Fatalf("the status is %+v", st)
	}
	all = append(all, r.produce("t", 0, "not copied", start))
	n.want("t", all)
	must(t, r.log.DeleteRecords(t.Context(), "t", 0, 1))
	n.want("t", all[1:], history.BeginsLater)
}

func TestTheStatusNamesTheDeviceThatSentTheMost(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.node()
	for range 2 {
		r.send(10)
		r.append(eventlog.Record{Topic: deviceLog, Key: []byte("noisy"), Value: make([]byte, 899)})
		n.mustWork()
	}
	must(t, n.Compact(t.Context()))
	if got := n.status(history.Devices).Top; got != (manifest.Sender{Device: "noisy", Percent: 90}) {
		t.Error(got)
	}
}

// hangsOnce is a location whose first listing gets no answer.
type hangsOnce struct {
	destination.Store
	hung atomic.Bool
}

func (h *hangsOnce) List(ctx context.Context, prefix string) ([]destination.Info, error) {
	if !h.hung.Swap(true) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return h.Store.List(ctx, prefix)
}

func TestOnlyAQueryThatNeedsTheFilesWaitsForThem(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.node()
	r.send(5)
	n.mustWork()
	r.pass(time.Hour)
	for _, warnings := range [][]string{{history.Gap}, nil} {
		n.reader = reader.New(reader.Options{Log: r.log, Hub: "hub", Store: manifest.NewStore(&hangsOnce{Store: r.files}, "id"), QuickTimeout: time.Millisecond})
		n.wantAll(warnings...)
		r.trim(deviceLog)
	}
}

func TestTheGapOfASetbackOutlastsAnEviction(t *testing.T) {
	t.Parallel()
	for _, keep := range []time.Duration{0, 24 * time.Hour} {
		r := newRig(t, 1)
		n := r.node()
		r.pass(time.Hour)
		r.send(5)
		n.mustWork()
		s, at := n.sessionOf(history.Devices), start.UnixMilli()
		setback := manifest.Gap{From: at, To: at + 1000, Cause: manifest.LogSetBack}
		must(t, s.commit(t.Context(), func(m *manifest.Manifest) {
			m.Gaps = []manifest.Gap{setback, {From: at + 5000, To: at + 6000, Cause: manifest.LogRetention}}
		}))
		n.o.MaxBytes = 1
		must(t, s.expire(t.Context(), keep))
		if st := n.status(history.Devices); st.Files != 0 || !slices.Equal(st.Gaps, []manifest.Gap{setback}) {
			t.Errorf("with keep %v, the status is %+v", keep, st)
		}
		n.wantAll(history.BeginsLater, history.Gap)
	}
}
