package streams

import (
	"bytes"
	"compress/zlib"
	"crypto/rand"
	"io"
	"reflect"
	"sync"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows/remark"
)

func oneLateRecord(sender string) pipelines.FreshRemarks {
	f := pipelines.FreshRemarks{Revision: 7}
	f.Add(&remark.Event{Kind: remark.Late, Sender: sender, Text: "adjusted", Span: 30})
	return f
}

func TestTheStoredFormOfRemarks(t *testing.T) {
	var w, loaded remarkWeeks
	w.advance(map[string]pipelines.FreshRemarks{"p": oneLateRecord("m"), "healthy": {Revision: 1}}, 100)
	stored := w.encode(100, false, new(sync.Pool))
	z, err := zlib.NewReader(bytes.NewReader(stored))
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"p":{"Revision":7,"Days":[{"Kind":"late","N":1,"Span":30,"Example":"example from \"m\": adjusted","Senders":[{"Name":"m","N":1}],"Last":100}]}}` + "\n"
	if got, err := io.ReadAll(z); err != nil || string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
	if err := loaded.load(stored); err != nil || !reflect.DeepEqual(loaded.sums(), w.sums()) {
		t.Errorf("loaded %+v, %v", loaded.sums(), err)
	}
	loaded.advance(map[string]pipelines.FreshRemarks{"p": {Revision: 8}}, 101)
	if loaded.encode(101, false, new(sync.Pool)) != nil {
		t.Errorf("a changed pipeline has kept %+v", loaded.sums())
	}
	if err := loaded.load(stored[:20]); err == nil {
		t.Error("cut counts were loaded")
	}
}

func TestStoredRemarksAreBounded(t *testing.T) {
	fresh := map[string]pipelines.FreshRemarks{}
	for range 2000 {
		fresh[rand.Text()] = oneLateRecord(rand.Text())
	}
	var w remarkWeeks
	w.advance(fresh, 100)
	if size := len(w.encode(100, false, new(sync.Pool))); size == 0 || size > maxStoredRemarks || len(w.sums()) != len(fresh) {
		t.Errorf("%d bytes are stored, and %d pipelines are shown", size, len(w.sums()))
	}
}
