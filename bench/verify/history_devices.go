package verify

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// maxToldDevices bounds the devices whose records come into the history.
const maxToldDevices = 8

var deviceNames = regexp.MustCompile(`\bdevice-\w+`)

// tellDevices adds to the history what the log has of the devices that findings name, but
// for their telemetry.
func (r *clusterRun) tellDevices(ctx context.Context, findings []string) error {
	var named []string
	for _, f := range findings {
		for _, id := range deviceNames.FindAllString(f, -1) {
			if len(named) < maxToldDevices && !slices.Contains(named, id) {
				named = append(named, id)
			}
		}
	}
	if len(named) == 0 {
		return nil
	}
	return readTopic(ctx, r.log, eventlog.HubTopic(r.hub, eventlog.TopicDeviceLog), func(rec *eventlog.Record) error {
		if id := string(rec.Key); slices.Contains(named, id) && headerOf(rec, device.HeaderKind) != device.KindTelemetry {
			r.history.addEvent(event{at: rec.Timestamp, node: id, what: recordInWords(rec), detail: true})
		}
		return nil
	})
}

// recordInWords is a record of the device log without what says who asked.
func recordInWords(rec *eventlog.Record) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s at %d/%d", headerOf(rec, device.HeaderKind), rec.Partition, rec.Offset)
	for _, h := range rec.Headers {
		switch h.Key {
		case device.HeaderSession, device.HeaderMessageID, device.HeaderLock, device.HeaderOutcome, device.HeaderRequest:
			fmt.Fprintf(b, " %s=%s", h.Key, h.Value)
		}
	}
	return b.String()
}
