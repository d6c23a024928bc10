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
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/syntax"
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
		"Device ID or module ID":                           fmt.Sprintf("%d characters", device.MaxIDLength),
		"Modules per device":                               fmt.Sprint(device.MaxModules),
		"Message, including its properties":                size(devices.MaxMessage),
		"Twin tags":                                        size(device.MaxTagsSize),
		"Desired properties and reported properties":       size(device.MaxDesiredSize) + " each",
		"Nesting depth of tags and properties":             fmt.Sprint(device.MaxTwinDepth),
		"Name of a tag or property":                        size(device.MaxTwinKey),
		"String value in a twin":                           size(device.MaxTwinString),
		"Twin patch":                                       size(device.MaxPatchBytes),
		"Queued messages per device":                       fmt.Sprint(device.MaxCommands),
		"Delivered but unacknowledged messages per device": "16",
		"Method name":                                      fmt.Sprintf("%d bytes", device.MaxMethodName),
		"Method request or response payload":               size(device.MaxMethodPayload),
		"Unfinished jobs":                                  fmt.Sprint(device.MaxActiveJobs),
		"Configurations per hub":                           fmt.Sprint(device.MaxConfigurations),
		"Configuration ID":                                 fmt.Sprintf("%d characters", device.MaxConfigurationID),
		"Configuration definition":                         size(device.MaxConfigurationBody),
		"Text of a device query":                           size(query.MaxText),
		"Text of a pipeline query":                         size(syntax.MaxText),
		"Input record":                                     size(jsontext.MaxPayload),
		"Input record after [decompression](payloads.md#compression)": size(payload.MaxDecompressed),
		"Nesting depth of an input record":                            fmt.Sprint(jsontext.MaxDepth),
		"Shared access policies":                                      fmt.Sprint(credential.MaxPolicies),
		"Policies with `ServiceConnect`":                              fmt.Sprint(credential.MaxServicePolicies),
		"IP filter rules":                                             fmt.Sprint(ipfilter.MaxRules),
		"CAs in `tls.device_ca`":                                      fmt.Sprint(pki.MaxDeviceCAs),
		"Configuration, query, JSON, PEM, users or secret file, also from standard input": size(textfile.MaxBytes),
		"One line of a `device import` file":                                              size(api.MaxImportLine) + "; the whole file has no limit",
	} {
		if line := "| " + row + " | " + want; !strings.Contains(string(page), line+" |") && !strings.Contains(string(page), line+":") {
			t.Errorf("docs/reference/limits.md lacks %q", line)
		}
	}
}
