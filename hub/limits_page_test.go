package hub

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/windows/sql"
)

func TestThePageOfLimitsSaysWhatHolds(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	size := func(n int) string { // as the page writes sizes
		text := config.Size(n).String()
		return strings.Replace(strings.Replace(text, "KiB", " KiB", 1), "MiB", " MiB", 1)
	}
	for row, want := range map[string]string{
		"id of a device or module": fmt.Sprintf("%d characters", device.MaxIDLength),
		"modules of a device":      fmt.Sprint(device.MaxModules),
		"body and properties":      size(devices.MaxMessage),
		"`tags`":                   size(device.MaxTagsSize),
		"`properties.desired`, `properties.reported`": size(device.MaxDesiredSize) + " each",
		"depth of objects and arrays in each of them": fmt.Sprint(device.MaxTwinDepth),
		"a key, a string":   size(device.MaxTwinKey) + ", " + size(device.MaxTwinString),
		"text of one patch": size(device.MaxPatchBytes),
		"waiting for one device, sent before one is acknowledged": fmt.Sprint(device.MaxCommands, ", 16"),
		"name, payload each way":                                  fmt.Sprintf("%d bytes, %s", device.MaxMethodName, size(device.MaxMethodPayload)),
		"jobs that have not ended":                                fmt.Sprint(device.MaxActiveJobs),
		"in all":                                                  fmt.Sprint(device.MaxConfigurations),
		"id, document":                                            fmt.Sprintf("%d characters, %s", device.MaxConfigurationID, size(device.MaxConfigurationBody)),
		"text":                                                    size(query.MaxText),
		"text of a query":                                         size(sql.MaxText),
		"a record, depth of objects and arrays in it":                               fmt.Sprintf("%s, %d", size(sql.MaxPayload), sql.MaxDepth),
		"policies, those of them with `ServiceConnect`":                             fmt.Sprintf("%d, %d", credential.MaxPolicies, credential.MaxServicePolicies),
		"rules of the address filter":                                               fmt.Sprint(ipfilter.MaxRules),
		"CAs in `tls.device_ca`":                                                    fmt.Sprint(pki.MaxDeviceCAs),
		"configuration, query, JSON, PEM, users, secrets, also from standard input": size(textfile.MaxBytes),
		"one line of `device import`; the whole has no limit":                       size(api.MaxImportLine),
	} {
		if line := "| " + row + " | " + want; !strings.Contains(string(page), line+" |") && !strings.Contains(string(page), line+":") {
			t.Errorf("docs/reference/limits.md lacks %q", line)
		}
	}
}
