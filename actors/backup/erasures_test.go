package backup

import (
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
)

func TestAnErasureCoversTheTwinsThatWereWrittenBeforeIt(t *testing.T) {
	erased, err := erasuresOf(map[string][]byte{"history-deleted/home": []byte(`{"version":1,"through":900,"stamp":1001}`)})
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		owner   device.Ref
		written int64
		want    bool
	}{
		"before the erasure": {owner: device.Ref{Device: "home"}, written: 900, want: true},
		"a module":           {owner: device.Ref{Device: "home", Module: "m"}, written: 800, want: true},
		"after the erasure":  {owner: device.Ref{Device: "home"}, written: 901},
		"another device":     {owner: device.Ref{Device: "shop"}, written: 800},
	} {
		twin := device.NewTwin()
		_, patchErr := twin.ApplyReported([]byte(`{"owner":"Ana"}`), time.UnixMilli(c.written))
		encoded, encodeErr := twin.AppendBinary(nil)
		record := twinhistory.Record{Kind: twinhistory.KindFormer, Until: 2000, Twin: encoded}

		got, err := erased.coversFormerTwin([]byte(c.owner.Key()), record.Append(nil))
		if err := errors.Join(patchErr, encodeErr, err); err != nil || got != c.want {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}
