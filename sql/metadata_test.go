package sql

import "testing"

func TestMetadataAndTheRecordOfASource(t *testing.T) {
	e := Envelope{DeviceID: "d1", MessageID: "m1", Partition: 2, Offset: 40, Property: func(name string) (string, bool) { return "<" + name + ">", name == "site" }}
	for _, c := range []struct{ items, want string }{
		{"GetMetadataPropertyValue(devices, 'IoTHub.ConnectionDeviceId') AS x", `d1 {"x":"d1"}`},
		{"GetMetadataPropertyValue(devices, 'EventId') AS x", `d1 {"x":"2-40"}`},
		{"GetMetadataPropertyValue(devices, '[User].[site]') AS x, GetMetadataPropertyValue(devices, 'User.none') AS y", `d1 {"x":"<site>","y":null}`},
		{"GetMetadataPropertyValue(devices, '[EventHub].[IoTMessageId]') AS x, GetMetadataPropertyValue(devices, 'BlobName') AS y", `d1 {"x":"m1","y":null}`},
		{"GetMetadataPropertyValue(devices, 'PartitionId') AS x", `d1 {"x":2}`},
		{"GetRecordPropertyValue(devices, 'a b') AS x", `d1 {"x":5}`},
		{"GetRecordPropertyValue(devices, CONCAT('a', ' b')) AS x", `d1 {"x":5}`},
	} {
		got := rowsOf(t, compileOne(t, "SELECT "+c.items+" INTO o FROM devices"), `{"a b":5}`, e)
		if len(got) != 1 || got[0] != c.want {
			t.Errorf("%s:\n got %q\nwant %s", c.items, got, c.want)
		}
	}
	_, err := Compile("SELECT GetMetadataPropertyValue(devices, 'Color') INTO o FROM devices", Options{})
	if err == nil || err.Error() != "line 1, column 42: unknown metadata property Color; expected 'EventId', 'IoTHub.…', 'EventHub.…', a built-in column, or '[User].[…]' for an application property" {
		t.Error(err)
	}
}

func TestTheSequenceNumberIsThatOfTheHeaderOrElseTheOffset(t *testing.T) {
	q := compileOne(t, "SELECT GetMetadataPropertyValue(events, 'EventHub.SequenceNumber') AS n INTO o FROM events")
	for header, want := range map[string]string{"7": `k {"n":7}`, "": `k {"n":40}`} {
		headers := map[string]string{"gemello-sequence-number": header}
		e := Envelope{Key: []byte("k"), Offset: 40, System: func(name string) string { return headers[name] }}
		if got := rowsOf(t, q, `{}`, e); len(got) != 1 || got[0] != want {
			t.Errorf("with the header %q: got %q, want %s", header, got, want)
		}
	}
}
