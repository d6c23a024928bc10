package devices

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
)

const aFile = `{"blobUri":"https://hub.example.org/uploads/d1/x","blobName":"d1/x","blobSizeInBytes":7}`

func TestNoticesOfFilesAreReadOneByOneUnderALock(t *testing.T) {
	f := newFleet(t)
	wantErr(t, f.apply(device.KindFile, "d1", aFile), nil)
	wantErr(t, f.apply(device.KindFile, "d1", aFile, device.HeaderTTL, "60000"), nil)
	for _, bad := range []string{"", "{}", `{"blobName":"x","blobSizeInBytes":-1}`} {
		wantErr(t, f.apply(device.KindFile, "d1", bad), device.ErrArgument)
	}
	wantErr(t, f.apply(device.KindFile, "d1", aFile, device.HeaderTTL, "soon"), device.ErrArgument)
	read := func() *device.FileDelivery { return f.apply(device.KindFiles, "d1", "").File }
	settle := func(lock string, o device.Outcome) error {
		return f.apply(device.KindFiles, "d1", "", device.HeaderLock, lock, device.HeaderOutcome, o.String()).Err
	}
	first, second := read(), read()
	if first == nil || second == nil || first.Lock == second.Lock || read() != nil {
		t.Fatalf("read %+v, then %+v", first, second)
	}
	if first.BlobName != "d1/x" || first.Size != 7 || first.DeviceID != "d1" || first.Enqueued.IsZero() {
		t.Errorf("the notice is %+v", first)
	}
	if id, ok := f.core.FileOf(f.core.Arrival(), first.Lock); !ok || id != "d1" {
		t.Errorf("the lock is of %q", id)
	}
	if err := settle(first.Lock, device.OutcomeAbandon); err != nil {
		t.Error(err)
	}
	if again := read(); again == nil || again.Enqueued != first.Enqueued {
		t.Errorf("after it was given back: %+v", again)
	} else if err := settle(again.Lock, device.OutcomeComplete); err != nil {
		t.Error(err)
	}
	if len(filesOf(f.core).items) != 1 || settle(first.Lock, device.OutcomeComplete) == nil {
		t.Errorf("%d wait", len(filesOf(f.core).items))
	}
	if filesOf(f.core).advance(f.core.Arrival().Time().Add(2 * time.Minute)); len(filesOf(f.core).items) != 0 {
		t.Error("it waits for longer than it was to")
	}
}

func TestNoticesOfFilesSurviveARestartAndALostStore(t *testing.T) {
	f := newFleet(t)
	f.apply(device.KindFile, "d1", aFile)
	f.apply(device.KindFiles, "d1", "")
	f.flush()
	want := f.all()
	f.open(2)
	if got := f.all(); got != want || len(filesOf(f.core).items) != 1 {
		t.Errorf("after a restart:\n%s, want\n%s", got, want)
	}
	f.store = partitiontest.Memory{}
	f.open(2)
	f.restore(f.state)
	if got := f.all(); got != want {
		t.Errorf("from the state topic:\n%s, want\n%s", got, want)
	}
}

func FuzzFileBytes(f *testing.F) {
	item := fileItem{delivery{seq: 7, lock: "l", until: partitiontest.Base.Time(), expires: partitiontest.Base.Time()}, device.FileNotice{DeviceID: "d1", BlobName: "d1/x"}}
	f.Add(item.append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := decodeFile(7, b)
		if err != nil {
			return
		}
		again, err := decodeFile(7, got.append(nil))
		if err != nil || fmt.Sprintf("%+v", again) != fmt.Sprintf("%+v", got) {
			t.Fatalf("%x became %+v, then %+v: %v", b, got, again, err)
		}
	})
}
