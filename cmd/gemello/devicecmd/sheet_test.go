package devicecmd_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestDevicesGetTagsFromFlagsAndSpreadsheets(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	wantTags := func(t *testing.T, id, want string) {
		t.Helper()
		var twin struct{ Tags map[string]any }
		if err := json.Unmarshal([]byte(n.Must(t, "twin", "get", id)), &twin); err != nil {
			t.Fatal(err)
		}
		if got, _ := json.Marshal(twin.Tags); string(got) != want {
			t.Errorf("%s has the tags %s, want %s", id, got, want)
		}
	}
	imports := func(t *testing.T, text string, wantCode int, want string, flags ...string) {
		t.Helper()
		code, stdout, stderr := n.Run(t, text, append([]string{"device", "import"}, flags...)...)
		if code != wantCode || !strings.Contains(stdout+stderr, want) {
			t.Errorf("%q: code %d, %s%s; want %s", text, code, stdout, stderr, want)
		}
	}

	t.Run("bad tags create no device", func(t *testing.T) {
		n.Prints(t, cli.ExitFailed, "a b", "device", "create", "one", "--tags", `{"a b":1}`)
		n.Must(t, "device", "create", "one", "--tags", `{"site":"milan"}`)
		n.Prints(t, cli.ExitFailed, "exists", "device", "create", "one", "--tags", `{"site":"rome"}`)
		wantTags(t, "one", `{"site":"milan"}`)
	})

	t.Run("formats", func(t *testing.T) {
		for _, c := range []struct{ text, id, tags string }{
			{"\ufeffDevice ID,SITE,Serial No.,,\r\n\r\n007,\"Rome, \"\"EUR\"\"\",0012,,\r\n,,,,\r\n", "007", `{"serialNo":"0012","site":"Rome, \"EUR\""}`},
			{"sep=;\nOur meters;;\nid;room;limit\n12;B\xfcro;2,5\n", "12", `{"limit":2.5,"room":"Büro"}`},
			{"\xff\xfei\x00d\x00\t\x00n\x00\n\x00u\x00\t\x003\x00", "u", `{"n":3}`},
			{"IOTC_DEVICEID,IOTC_SASKEY_PRIMARY\ncentral," + cmdtest.MovedKey, "central", `{}`},
			{"Device:,Meter\ndeviceId,Key account\nm,a\n", "m", `{"keyAccount":"a"}`},
			{"device_id\nbare\n", "bare", `{}`},
			{"id,firmware,sim,tags.At.door\nf,1.10,8939104520000012345,TRUE\n", "f", `{"At":{"door":true},"firmware":"1.10","sim":"8939104520000012345"}`},
		} {
			imports(t, c.text, cli.ExitDone, "imported 1 devices")
			imports(t, c.text, cli.ExitDone, "1 unchanged")
			wantTags(t, c.id, c.tags)
		}
	})

	t.Run("mistakes", func(t *testing.T) {
		for text, want := range map[string]string{
			"site\nrome\n":           "the column deviceId",
			"a,b\nc,device\nd,x\n":   "the column deviceId",
			"id,AppKey (hex)\nx,a\n": "cannot be imported",
			"id,PSK\nx,a\n":          "cannot be imported",
			"id,is_disabled\nx,1\n":  "cannot be imported",
			"id,imei\nx,8.67E+14\n":  "has rounded tags.imei",
			"id\n9E+14\n":            "has rounded deviceId",
			"PK\x03\x04":             "save the table as CSV",
			"id,Site,site\nx,a,b\n":  `both set "tags.site"`,
			"id,Password\nx,a\n":     `line 1: the column "Password" cannot be imported`,
			"id,site\nx,a\ny,b,c\n":  "line 3: the row has 3 values",
			"id,site\n,a\n":          `line 2: "": the row has no device ID`,
			"id\n8.67E+14\n":         "format the column as text",
			"id\ntwice\n\ntwice\n":   `line 4: "twice": line 2 has the same device`,
			"id,key\nx,short\nok,\n": "imported 1 devices, 0 unchanged, 1 failed",
			"id\nx/y z\nfine\n":      "imported 1 devices, 0 unchanged, 1 failed",
		} {
			imports(t, text, cli.ExitFailed, want)
		}
		n.Prints(t, cli.ExitFailed, "DeviceNotFound", "device", "show", "x")
	})

	t.Run("an update changes only what the row says", func(t *testing.T) {
		n.Must(t, "device", "create", "old", "--disabled", "--edge", "--tags", `{"site":"milan","floor":2,"owner":"lab"}`)
		key := func(id string) string { return n.Must(t, "connection-string", "--device", id, "--key-only") }
		before, file := key("old"), filepath.Join(t.TempDir(), "keys.csv")
		const text = "id,site,floor,desired.rate\nold,rome,,5\nnew,rome,1,\n"
		imports(t, text, cli.ExitFailed, `line 2: "old": the device exists with other values`)
		imports(t, text, cli.ExitDone, "imported 1 devices, 1 unchanged", "--update", "--keys", file)
		wantTags(t, "old", `{"floor":2,"owner":"lab","site":"rome"}`)
		if got, err := os.ReadFile(file); string(got) != "deviceId,primaryKey\nold,"+before+"new,"+key("new") {
			t.Errorf("the keys are %q (%v)", got, err)
		}
		file = filepath.Join(t.TempDir(), "resumed.csv")
		imports(t, "id\nold\nabsent\nx/y z\nlast\n", cli.ExitDone, "imported 1 devices, 0 unchanged", "--from-line", "5", "--keys", file)
		if got, err := os.ReadFile(file); string(got) != "deviceId,primaryKey\nold,"+before+"last,"+key("last") {
			t.Errorf("the keys of a resumed import are %q (%v)", got, err)
		}
		imports(t, "id,Primary Key\nold,"+cmdtest.MovedKey, cli.ExitDone, "imported 1 devices", "--update")
		n.Prints(t, cli.ExitDone, cmdtest.MovedKey, "connection-string", "--device", "old")
		for _, want := range []string{`"status": "disabled"`, `"iotEdge": true`, `"rate": 5`} {
			n.Prints(t, cli.ExitDone, want, "twin", "get", "old")
		}
	})
}
