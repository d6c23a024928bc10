package transfer

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
)

func TestBadLinesAreRefusedAndTheOthersAreNot(t *testing.T) {
	r := newRig(t, newMemory())
	long := `{"id":"long","tags":{"x":"` + strings.Repeat("x", api.MaxImportLine) + `"}}`
	text := "\ufeff" + strings.Join([]string{
		`{"id":"a"}`, // behind a byte order mark
		``,
		`not JSON`,
		long,
		`{"id":"b","importMode":"replace"}`,
		`{"id":"c","importMode":"CREATEORUPDATE"}` + "\r",
		"{\"id\":\"\xff\"}",
		`{"id":"a","importMode":"create","status":"disabled"}`,
		`{"id":"no/slash"}`,
		`{"id":"lost","deviceScope":"ms-azure-iot-edge://nobody-1"}`,
		`{"id":"d","importMode":"deleteIfMatchETag","eTag":"x"}`,
		`{"deviceId":"e"}`, // no line end
	}, "\n")
	refused := r.importText(text)
	var got []string
	for line := range strings.Lines(refused) {
		var l refusedLine
		if err := json.Unmarshal([]byte(line), &l); err != nil || !strings.HasSuffix(line, "\r\n") {
			t.Fatalf("%q: %v", line, err)
		}
		code, _, _ := strings.Cut(l.ErrorStatus, ":")
		got = append(got, fmt.Sprint(l.Line, " ", l.DeviceID, " ", l.ErrorCode, " ", code))
	}
	want := []string{
		"3  400006 IotHubFormatError",
		"4  400006 IotHubFormatError",
		"5 b 400004 ArgumentInvalid",
		"7  400006 IotHubFormatError",
		"8 a 409001 DeviceAlreadyExists",
		"9 no/slash 400004 ArgumentInvalid",
		"11 d 404001 DeviceNotFound",
		"10 lost 400000 InvalidDeviceScope",
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	all := r.registry()
	if len(all) != 3 || all["a"] == "" || all["c"] == "" || all["e"] == "" {
		t.Errorf("%v", all)
	}
}

func TestParentsMayComeAnyLinesLater(t *testing.T) {
	r := newRig(t, newMemory())
	const between = 4100 // more than one piece
	text := `{"id":"leaf","deviceScope":"ms-azure-iot-edge://below-1"}` + "\n" +
		`{"id":"below","capabilities":{"iotEdge":true},"deviceScope":"ms-azure-iot-edge://below-1","parentScopes":["ms-azure-iot-edge://top-1"]}` + "\n" +
		strings.Repeat("\n", between) + lines(between, func(i int) string { return fmt.Sprintf(`{"id":"x%d"}`, i) }) +
		`{"id":"top","capabilities":{"iotEdge":true},"deviceScope":"ms-azure-iot-edge://top-1"}`
	if refused := r.importText(text); refused != "" {
		t.Error(refused)
	}
	all := r.registry()
	if !strings.Contains(all["below"], `"parentScopes":["ms-azure-iot-edge://top-1"]`) || !strings.Contains(all["leaf"], "below-1") {
		t.Errorf("%v", all)
	}
}
