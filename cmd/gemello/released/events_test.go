package released_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/Azure/go-amqp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// eventReader reads the partition of one device over AMQP, as an Event Hubs client does.
type eventReader struct {
	t         *testing.T
	ctx       context.Context
	session   *amqp.Session
	partition int32
}

type readEvent struct {
	number, offset int64
	source, body   string
}

func newEventReader(t *testing.T, n *cmdtest.Node, device string) *eventReader {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), cmdtest.Within)
	t.Cleanup(cancel)
	r := &eventReader{t: t, ctx: ctx, partition: eventlog.Partition([]byte(device), 2)}
	ca, err := os.ReadFile(n.Info.CA)
	r.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	_, key, _ := strings.Cut(strings.TrimSpace(n.Must(t, "connection-string", "--policy", "service")), "SharedAccessKey=")
	conn, err := amqp.Dial(ctx, "amqps://"+n.Info.Listen["amqps"][0], &amqp.ConnOptions{
		SASLType: amqp.SASLTypePlain("service", key), HostName: "localhost", TLSConfig: &tls.Config{RootCAs: roots, ServerName: "localhost"},
	})
	r.must(err)
	t.Cleanup(func() { _ = conn.Close() }) // the node may have stopped
	r.session, err = conn.NewSession(ctx, nil)
	r.must(err)
	return r
}

func (r *eventReader) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// read returns the events from a position up to the first one that has the given body.
func (r *eventReader) read(filter, last string) (all []readEvent) {
	r.t.Helper()
	in, err := r.session.NewReceiver(r.ctx, fmt.Sprint("gemello/ConsumerGroups/$Default/Partitions/", r.partition), &amqp.ReceiverOptions{
		Credit: 1000, Filters: []amqp.LinkFilter{amqp.NewSelectorFilter("amqp.annotation." + filter)},
	})
	r.must(err)
	for len(all) == 0 || all[len(all)-1].body != last {
		m, err := in.Receive(r.ctx, nil)
		r.must(err)
		if _, ok := m.ApplicationProperties[eventlog.HeaderSequenceNumber]; ok {
			r.t.Errorf("the header is an application property: %v", m.ApplicationProperties)
		}
		e := readEvent{number: m.Annotations["x-opt-sequence-number"].(int64), source: m.Annotations["iothub-message-source"].(string), body: string(m.GetData())}
		e.offset, err = strconv.ParseInt(m.Annotations["x-opt-offset"].(string), 10, 64)
		r.must(err)
		all = append(all, e)
	}
	r.must(in.Close(r.ctx))
	return all
}

// checkProperties compares what $management says of the partition with its first and last event.
func (r *eventReader) checkProperties(first, last readEvent, empty bool) {
	r.t.Helper()
	out, err := r.session.NewSender(r.ctx, "$management", nil)
	r.must(err)
	in, err := r.session.NewReceiver(r.ctx, "$management", nil)
	r.must(err)
	r.must(out.Send(r.ctx, &amqp.Message{ApplicationProperties: map[string]any{
		"operation": "READ", "type": "com.microsoft:partition", "name": "gemello", "partition": fmt.Sprint(r.partition),
	}}, nil))
	answer, err := in.Receive(r.ctx, nil)
	r.must(err)
	got := answer.Value.(map[string]any)
	if got["begin_sequence_number"] != first.number || got["last_enqueued_sequence_number"] != last.number ||
		got["is_partition_empty"] != empty || !empty && got["last_enqueued_offset"] != fmt.Sprint(last.offset) {
		r.t.Errorf("the partition is described as %v, want the events %v to %v", got, first, last)
	}
	r.must(out.Close(r.ctx))
	r.must(in.Close(r.ctx))
}

// writeAroundTheSetting changes a twin while system events are on, and again when they are off. It
// sends a message after each change, and returns all events of the device's partition.
func writeAroundTheSetting(t *testing.T, n *cmdtest.Node, r *eventReader) []readEvent {
	t.Helper()
	for _, step := range []string{"on", "off"} {
		n.Must(t, "twin", "patch", "own", fmt.Sprintf(`{"tags":{"events":%q}}`, step))
		n.Request(t, []string{"--device", "own"}, "POST", "/devices/own/messages/events", step)
		n.Must(t, "route", "system-events", "off")
	}
	all := r.read("x-opt-offset > '-1'", "off")
	// The node may end the sessions of the released build at any moment.
	end := slices.DeleteFunc(slices.Clone(all), func(e readEvent) bool { return e.source == "deviceConnectionStateEvents" })
	if len(end) < 3 {
		t.Fatalf("read only %v", all)
	}
	if end = end[len(end)-3:]; end[0].source != "twinChangeEvents" || !strings.Contains(end[0].body, `"on"`) || end[1].body != "on" {
		t.Errorf("the last events are %v, want the first twin change and the two messages", end)
	}
	return all
}

func TestEventsOfReleasesKeepTheirSequenceNumbers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for _, release := range []string{firstRelease, "f558cfa9"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			data := filepath.Join(t.TempDir(), "data")
			if err := unpackDir(filepath.Join("..", "testdata", "released", release+".tar.gz"), data); err != nil {
				t.Fatal(err)
			}
			// The records of the archive must not expire, however old it is.
			n := cmdtest.StartNode(t, data, "--listeners.amqps", "127.0.0.1:0", "--log.retention", "876000h")
			r := newEventReader(t, n, "own")
			all := writeAroundTheSetting(t, n, r)
			if all[0].number != all[0].offset || all[0].source != "deviceLifecycleEvents" {
				t.Errorf("the oldest event is %v, want a device creation whose number is its offset", all[0])
			}
			numbered := false // the numbers have left the offsets behind
			for i, e := range all {
				if numbered = numbered || e.number != e.offset; numbered && e.number != all[i-1].number+1 {
					t.Errorf("event %v follows event %v", e, all[i-1])
				}
			}
			if !numbered {
				t.Errorf("all sequence numbers are offsets: %v", all)
			}
			for i, e := range all[:len(all)-1] {
				for filter, want := range map[string][]readEvent{
					fmt.Sprintf("x-opt-sequence-number >= '%d'", e.number): all[i:],
					fmt.Sprintf("x-opt-sequence-number > '%d'", e.number):  all[i+1:],
					fmt.Sprintf("x-opt-offset > '%d'", e.offset):           all[i+1:],
				} {
					if got := r.read(filter, "off"); !slices.Equal(got, want) {
						t.Fatalf("%s: read %v, want %v", filter, got, want)
					}
				}
			}
			n.Must(t, "twin", "patch", "own", `{"tags":{"events":"hidden"}}`)
			r.checkProperties(all[0], all[len(all)-1], false)
		})
	}
}

func TestARestoredReleaseKeepsSystemEventsOnAndNumbersThem(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	kafka, _ := cmdtest.StartSharedLog(t)
	data := filepath.Join(t.TempDir(), "data")
	if code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", filepath.Join("..", "testdata", "released", "f558cfa9.backup"), "--data", data, "--kafka", kafka); code != cli.ExitDone {
		t.Fatal(stderr)
	}
	n := cmdtest.StartNode(t, data, "--kafka", kafka, "--listeners.amqps", "127.0.0.1:0")
	n.Must(t, "twin", "get", "own") // waits for the partition
	if got := n.Must(t, "route", "list"); !strings.Contains(got, "Twin activity is on") {
		t.Errorf("the restore has changed the pace of the twins topic:\n%s", got)
	}
	r := newEventReader(t, n, "own")
	all := writeAroundTheSetting(t, n, r)
	start, last := all[0].offset, all[len(all)-1]
	for i, e := range all {
		if start < 1<<32 || e.number != start+int64(i) {
			t.Fatalf("the numbers do not rise by one from above those of the old hub: %v", all)
		}
	}

	// Retention removes the head of the partition, and then all of it.
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka))
	r.must(err)
	defer client.Close()
	deleteBefore := func(offset int64) {
		var before kadm.Offsets
		before.AddOffset("gemello.events", r.partition, offset-start, -1) // Kafka counts from 0
		deleted, err := kadm.NewClient(client).DeleteRecords(r.ctx, before)
		r.must(err)
		r.must(deleted.Error())
	}
	deleteBefore(all[len(all)-2].offset + 1)
	r.checkProperties(last, last, false)
	if got := r.read(fmt.Sprintf("x-opt-sequence-number >= '%d'", start), "off"); len(got) != 1 {
		t.Errorf("read %v from a number that has expired", got)
	}
	deleteBefore(last.offset + 1)
	r.checkProperties(readEvent{number: last.number + 1}, last, true)
	n.Request(t, []string{"--device", "own"}, "POST", "/devices/own/messages/events", "next")
	if got := r.read(fmt.Sprintf("x-opt-sequence-number > '%d'", last.number), "next"); got[0].number != last.number+1 {
		t.Errorf("read %v after number %d", got, last.number)
	}
}
