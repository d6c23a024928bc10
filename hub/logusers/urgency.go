package logusers

import (
	"bytes"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// maxAuditBytes bounds a batch of audit records after decompression.
const maxAuditBytes = 256 << 10

// settingKind is the encoded header that marks a change of a setting, without the count of headers.
var settingKind = batch.AppendFields(nil, []batch.Field{{Key: device.HeaderKind, Value: []byte(device.KindSetting)}})[1:]

// urgency selects what a hub may still write on a nearly full disk. It goes by the content, because
// the Kafka protocol gives the nodes of a cluster no way to mark a batch.
func (l *Log) urgency(e logserver.Append) logserver.Urgency {
	for _, hub := range *l.stored.Load() {
		switch {
		case e.Topic == eventlog.HubTopic(hub, eventlog.TopicSettings),
			e.Topic == eventlog.HubTopic(hub, eventlog.TopicDeviceLog) && onlyAuditRecords(e.Batch):
			return logserver.Remedy
		case strings.HasPrefix(e.TxnID, hub+"."):
			return logserver.Progress
		}
	}
	return logserver.Ordinary
}

// onlyAuditRecords reports whether a batch has only records of the audit trail. Their keys begin with a slash,
// as no device ID does. The kind excludes registrations, jobs and gateways, whose retries would use up the reserve.
func onlyAuditRecords(raw []byte) bool {
	for r, err := range batch.Records(raw, maxAuditBytes) {
		if err != nil || !bytes.HasPrefix(r.Key, []byte("/")) || !bytes.Contains(r.Headers, settingKind) {
			return false
		}
	}
	return true
}
