package topicread

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/sql/syntax"
)

func TestConditionsSeePayloadAndColumns(t *testing.T) {
	topics := Reader{Hub: "h"}
	message := &api.TopicRecord{Partition: 3, Key: []byte("d1"), Value: []byte(`{"temperature":31,"room":{"name":"b"},"__proto__":{"x":1}}`),
		Headers: []api.RecordHeader{{Key: "iothub-connection-device-id", Value: []byte("d1")}, {Key: "site", Value: []byte("north")}}}
	logged := &api.TopicRecord{Key: []byte("d1"), Value: message.Value, Headers: []api.RecordHeader{{Key: "kind", Value: []byte("telemetry")}, {Key: "props", Value: []byte("site=north&%24.mid=m7")}}}
	for _, c := range []struct {
		topic, condition string
		record           *api.TopicRecord
		want             bool
	}{
		{"h.events", "temperature > 30", message, true},
		{"h.events", "temperature > 31", message, false},
		{"h.events", "missing > 31 OR room.name = 'b'", message, true},
		{"h.events", "deviceId = 'd1' AND PartitionId = 3", message, true},
		{"h.events", "GetMetadataPropertyValue(input, '[User].[site]') = 'north'", message, true},
		{"h.events", "GetMetadataPropertyValue(input, '[User]').site = 'north'", message, true},
		{"h.device-log", `CAST(GetMetadataPropertyValue(devices, '[User]') AS nvarchar(max)) = '{"site":"north"}'`, logged, true},
		{"h.events", "[__proto__].x = 1", message, true},
		{"h.events", "-- a remark\ntemperature > 30", message, true},
		{"other", "n = 2", &api.TopicRecord{Value: []byte(`[{"n":1},{"n":2}]`)}, true},
		{"other", "n = 3", &api.TopicRecord{Value: []byte(`[{"n":1},{"n":2}]`)}, false},
		{"other", "n IS NULL", &api.TopicRecord{Value: []byte("no JSON")}, false},
		{"other", "n IS NULL", &api.TopicRecord{}, false},
		{"other", "deviceId IS NULL", &api.TopicRecord{Key: []byte("k"), Value: []byte("{}")}, true},
		{"h.device-log", "deviceId = 'd1' AND IoTHub.MessageId = 'm7'", logged, true},
		{"h.device-log", "1 = 1", &api.TopicRecord{Key: []byte("d1"), Value: []byte("{}"), Headers: []api.RecordHeader{{Key: "kind", Value: []byte("twin")}}}, false},
	} {
		accept, err := topics.Condition(c.topic, c.condition)
		if err != nil {
			t.Errorf("%s: %v", c.condition, err)
			continue
		}
		for range 2 { // the scanner is used again
			if got := accept(c.record); got != c.want {
				t.Errorf("%s: %s of %s is %v", c.topic, c.condition, c.record.Value, got)
			}
		}
	}
}

func TestWrongConditionsNameTheirPlace(t *testing.T) {
	for _, c := range []struct {
		condition    string
		line, column int
	}{
		{"temperature >", 1, 14},
		{"a = 1 AND\n  b ?? 2", 2, 5},
		{"a = 1 GROUP BY a", 1, 16},
		{"a = 1; SELECT * FROM b", 1, 6},
		{"a = 1 UNION SELECT 1 AS n FROM x", 1, 7},
		{"a = 1) OR (b = 2", 1, 6},
		{"nothing(a)", 1, 1},
		{" ", 1, 2},
		{"a = 1 -- remark", 0, 0},
	} {
		_, err := Reader{Hub: "h"}.Condition("t", c.condition)
		if c.line == 0 {
			if err != nil {
				t.Errorf("%q: %v", c.condition, err)
			}
			continue
		}
		bad, ok := errors.AsType[*syntax.Error](err)
		if !errors.Is(err, api.ErrSQL) || !ok || bad.Line != c.line || bad.Column != c.column {
			t.Errorf("%q: %v, want an error in line %d, column %d", c.condition, err, c.line, c.column)
		}
	}
	if _, err := (Reader{Hub: "h"}).Condition("t", strings.Repeat("(", 10_000)); !errors.Is(err, api.ErrSQL) {
		t.Errorf("deep brackets: %v", err)
	}
}

func TestAConditionWithCostlyPatternsIsRefused(t *testing.T) {
	for classes, want := range map[int]error{1: nil, 1001: api.ErrSQL} {
		_, err := Reader{Hub: "h"}.Condition("t", "REGEXMATCH(s, '"+strings.Repeat(`\pZ`, classes)+"') > 0")
		if !errors.Is(err, want) {
			t.Errorf("%d classes: got %v, want %v", classes, err, want)
		}
	}
}
