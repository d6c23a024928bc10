package devices

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// TestFormatPageShowsDevicesAsTheyAreStored reads the page's example and writes
// it again.
func TestFormatPageShowsDevicesAsTheyAreStored(t *testing.T) {
	example := documentedDevice(t, "device")
	want := Device{Session: "s1", Modules: []string{"m1"}}
	want.Persistent = &device.PersistentSession{Expiry: device.NeverExpires, Subscriptions: "\x01\x06\x00\x09\x00"}
	want.Identity = device.Identity{DeviceID: "d1", GenerationID: "1", ETag: "NDE=", Auth: device.Auth{Type: device.AuthNone}}
	want.Twin = device.NewTwin()
	want.Presence = device.Presence{Connected: true, Updated: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	if err := want.setConfigured(&Configured{Status: map[string]string{"cfg1": statusApplied}, Patch: `{"rate":5}`}); err != nil {
		t.Fatal(err)
	}
	b, err := appendDevice(nil, &want)
	if err != nil || !bytes.Equal(b, example) {
		t.Errorf("stored %x, %v\npage   %x", b, err, example)
	}
	got, err := decodeDevice(example)
	if err != nil {
		t.Fatal(err)
	}
	if got.Configurations != `{"cfg1":{"status":"Applied"}}` || got.Session != "s1" || len(got.Modules) != 1 || *got.Persistent != *want.Persistent {
		t.Errorf("read as %+v", got)
	}
	for version := range byte(8) {
		b := append([]byte{version}, example[1:]...)
		if _, err := decodeDevice(b); (version == deviceFormat) != (err == nil) || err != nil && !errors.Is(err, partition.ErrCorrupt) {
			t.Errorf("version %d: %v", version, err)
		}
	}
	// The same as it was written before sessions outlived the node.
	old, err := decodeDevice(documentedDevice(t, "device3"))
	if err != nil {
		t.Fatal(err)
	}
	got.Persistent = nil
	if !reflect.DeepEqual(old, got) {
		t.Errorf("version 3 is read as\n%+v\nwant\n%+v", old, got)
	}
}

// documentedDevice returns the bytes of an example in the format page.
func documentedDevice(t *testing.T, name string) []byte {
	t.Helper()
	page, err := os.ReadFile("../../../docs/internals/formats/device-state.md")
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile("(?s)```hex " + name + "\n(.*?)```").FindSubmatch(page)
	if m == nil {
		t.Fatalf("no example %s", name)
	}
	b, err := hex.DecodeString(strings.Join(strings.Fields(regexp.MustCompile(`#.*`).ReplaceAllString(string(m[1]), "")), ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}
