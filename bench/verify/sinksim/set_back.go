package sinksim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks/definition"
)

const (
	sender = "sensor"
	// maxSetBacks keeps the sender's twin, which gets a property for each message, below its size limit.
	maxSetBacks = 10
)

// setBackRun is the state of one call of RunSetBack.
type setBackRun struct {
	*run
	*receivers
	device  *simhub.Device
	random  *rand.Rand
	sent    int
	want    []string // the IDs of the acknowledged messages that the log has
	mails   []string // the rules that must have sent an e-mail
	verdict SetBackVerdict
}

// SetBackVerdict is the result of RunSetBack. Rows counts the acknowledged messages that the log has kept.
type SetBackVerdict struct{ Verdict }

func (v *SetBackVerdict) String() string {
	return fmt.Sprintf("%s: %d rounds that set the log back, %d messages to every kind of sink, the history, alarms and the broker: %d lost, %d doubled, %d wrong (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, v.Rows, v.Lost, v.Doubled, v.Wrong, v.Elapsed.Round(time.Second))
}

// RunSetBack is like [Run], but its incident is a log that is set back to an earlier copy.
func RunSetBack(ctx context.Context, o verify.Options, nodes int) (_ *SetBackVerdict, err error) {
	if o.Rounds < 1 || o.Rounds > maxSetBacks || nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("%w: with --set-back, use 1 to %d rounds and 1 to %d nodes", verify.ErrOptions, maxSetBacks, maxNodes)
	}
	start := time.Now()
	r := &setBackRun{run: &run{o: o, hub: simhub.New(o)}, random: rand.New(rand.NewPCG(o.Seed, 1))}
	if r.database, err = startDatabase(ctx, "--set-back"); err != nil {
		return nil, err
	}
	defer r.database.Close()
	if r.receivers, err = startReceivers(ctx); err != nil {
		return nil, err
	}
	defer r.stop()
	if r.kafka, err = startOtherKafka(ctx, &r.o); err != nil {
		return nil, err
	}
	defer r.kafka.close()
	defer r.hub.Close()
	if err := r.prepare(ctx, nodes); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	rounds := 0
	for err = r.send(ctx, "first", 5); err == nil && rounds < o.Rounds; {
		rounds++
		err = r.setBack(ctx, rounds)
	}
	if err != nil && r.verdict.Passed() {
		return nil, fmt.Errorf("round %d failed: %w", rounds, err)
	}
	r.verdict.Rounds, r.verdict.Rows, r.verdict.Elapsed = rounds, len(r.want), time.Since(start)
	return &r.verdict, ctx.Err()
}

func (r *setBackRun) prepare(ctx context.Context, nodes int) error {
	err := r.hub.Launch(ctx, nodes, "--archive.dir", r.archive(), "--history.location", filepath.Join(r.o.Dir, "history"),
		"--log.partitions", "3", "--commit.interval", "100ms", "--routing.private_webhooks",
		"--listeners.mqtt", net.JoinHostPort(r.hub.Host, "0"), "--mqtt.broker", "--mqtt.passwords_without_tls")
	call := func(method, path string, body, out any) {
		if err == nil {
			err = r.hub.Call(ctx, method, path, nil, body, out)
		}
	}
	call(http.MethodPost, "/users", map[string]string{"name": subscriber, "role": "operator"}, &r.user)
	for name, columns := range map[string]string{"rows": "id", "twins": "deviceId, desired"} {
		call(http.MethodPut, "/pipelines/"+name, map[string]string{"name": name, "query": fmt.Sprintf("SELECT %s INTO %s FROM devices", columns, r.topic(name))}, nil)
	}
	for _, d := range []definition.Sink{
		{Name: "table", Topic: r.topic("rows"), Postgres: r.database.URL(), Table: "all_rows"},
		{Name: "jsonl", Topic: r.topic("rows"), Files: "jsonl", Format: "jsonl", Every: "1s"},
		r.kafka.sink(r.topic("rows")),
		{Name: "webhook", Topic: r.topic("rows"), Webhook: r.url},
		{Name: "mqtt", Topic: r.topic("rows"), MQTT: "rows/{{id}}"},
		{Name: "twins", Topic: r.topic("twins"), Action: "twin", MaxAge: "1h", Rate: "1000/s"},
		{Name: "alarms", Alarms: true, Webhook: r.url, Separate: true},
		{Name: "mail", Alarms: true, Email: []string{"to@example.com"}, Sender: "hub@example.com", SMTP: r.smtp, SMTPPlain: true},
	} {
		call(http.MethodPut, "/sinks/"+d.Name, d, nil)
	}
	call(http.MethodPut, "/alarm-rules/each", alarm.Rule{Name: "each", When: "id > 0", Key: "id", Notify: []string{"alarms"}}, nil)
	for round := 1; round <= r.o.Rounds; round++ { // further e-mails about one rule would wait for minutes
		name := laterPhase(round)
		call(http.MethodPut, "/alarm-rules/"+name, alarm.Rule{Name: name, When: "phase = '" + name + "'", Notify: []string{"mail"}}, nil)
	}
	if err == nil {
		r.device, err = r.hub.CreateDevice(ctx, sender)
	}
	if err != nil {
		return err
	}
	return r.await(ctx, func(ctx context.Context) error { return r.drainSession(ctx, r.hub) })
}

func laterPhase(round int) string { return fmt.Sprintf("later-%02d", round) }

// setBack runs one round: the log loses messages that all destinations have received, and then more
// messages take their offsets.
func (r *setBackRun) setBack(ctx context.Context, round int) error {
	kept, lost := len(r.want), 10+r.random.IntN(10)
	setBack, err := r.hub.CopyLog(ctx)
	if err == nil {
		err = r.send(ctx, "lost", lost)
	}
	began := time.Now()
	if err == nil {
		err = setBack()
	}
	if err != nil {
		return err
	}
	r.want, r.mails = r.want[:kept], append(r.mails, laterPhase(round))
	if err := r.send(ctx, laterPhase(round), 2*lost); err != nil {
		return err
	}
	fmt.Fprintf(r.o.Out, "round %d: the log loses %d messages (%s)\n", round, lost, time.Since(began).Round(100*time.Millisecond))
	return r.await(ctx, func(ctx context.Context) error { return r.checkStatus(ctx, began) })
}

// send sends messages until n are acknowledged, and waits until all destinations have the messages.
func (r *setBackRun) send(ctx context.Context, phase string, n int) error {
	sending, cancel := context.WithTimeout(ctx, simhub.Timeout)
	defer cancel()
	var mu sync.Mutex
	goal := len(r.want) + n
	r.device.Send(sending, simhub.Script{Random: r.random, Pause: func() time.Duration { return 10 * time.Millisecond }, Next: func() (simhub.Message, bool) {
		r.sent++
		id := fmt.Sprint(r.sent)
		return simhub.Message{Body: fmt.Sprintf(`{"id":%s,"phase":%q,"desired":{"%[1]s":true}}`, id, phase), Acknowledged: func() {
			mu.Lock()
			defer mu.Unlock()
			if r.want = append(r.want, id); len(r.want) == goal {
				cancel()
			}
		}}, true
	}})
	if len(r.want) < goal {
		return errors.New("the hub does not acknowledge messages")
	}
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		v, err := r.compareAll(ctx)
		if err != nil {
			return true, err
		}
		if r.verdict.Verdict = v; !v.Passed() {
			return v.Doubled+v.Wrong == 0, errors.New(v.Findings[0])
		}
		return false, nil
	})
}

// compareAll compares every destination with the acknowledged messages.
func (r *setBackRun) compareAll(ctx context.Context) (v Verdict, err error) {
	compare := func(destination string, got []string) {
		v.compare(destination, r.want, slices.DeleteFunc(got, func(id string) bool { return !slices.Contains(r.want, id) }))
	}
	ids := func(rows []row) (all []string) {
		for _, row := range rows {
			all = append(all, fmt.Sprint(row.ID))
		}
		return all
	}
	table, tableErr := r.database.Query(ctx, "SELECT id FROM all_rows")
	compare("table", slices.Concat(table...))

	files, filesErr := readFiles(&v, r.archive(), "jsonl", readJSONLines)
	compare("files", ids(files))

	copied, _, kafkaErr := r.kafka.rows(ctx)
	compare("Kafka topic", ids(copied))

	var past struct{ Rows []row }
	admin := r.hub.Nodes[0].Admin
	err = errors.Join(admin.Call(ctx, http.MethodPost, "/history/flush", nil, nil, nil, nil),
		admin.Call(ctx, http.MethodPost, "/sql", nil, nil, map[string]string{"query": "SELECT id FROM devices", "from": "start"}, &past))
	compare("history", ids(past.Rows))

	names, patches, twinErr := r.desired(ctx, sender)
	v.compare("twin", slices.Repeat([]string{"a patch"}, len(names)), slices.Repeat([]string{"a patch"}, patches))
	compare("twin", names)

	err = errors.Join(err, tableErr, filesErr, kafkaErr, twinErr, r.drainSession(ctx, r.hub))
	for _, sink := range []string{"webhook", "alarms", "mqtt"} {
		compare("sink "+sink, r.received(sink))
	}
	r.checkPosts(&v, r.mails)
	return v, err
}

// checkStatus fails unless every node shows a setback that was found after a time.
func (r *setBackRun) checkStatus(ctx context.Context, after time.Time) error {
	type component struct {
		Name  string
		Since time.Time
	}
	for _, n := range r.hub.Nodes {
		var health struct{ Components []component }
		if err := n.Admin.Call(ctx, http.MethodGet, "/health", nil, nil, nil, &health); err != nil {
			return err
		}
		if !slices.ContainsFunc(health.Components, func(c component) bool { return c.Name == "log continuity" && c.Since.After(after.Add(-time.Second)) }) {
			return fmt.Errorf("the status of node %s does not say that the log was set back", n.Name)
		}
	}
	return nil
}
