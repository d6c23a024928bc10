package settings

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Entry is a setting to write.
type Entry struct {
	Key   string
	Value []byte // nil deletes
	// Audit, when set, is durable in the audit trail before the change is made.
	Audit *device.SettingChange
}

const (
	transactionTimeout = 2 * time.Second  // after which the log aborts it
	transactTimeout    = 30 * time.Second // of all attempts
	transactAttempts   = 12
	// The longest pauses between attempts; the first doubles.
	firstRetryPause = 20 * time.Millisecond
	lastRetryPause  = time.Second

	// transactionHeader names the transaction that a record is of.
	transactionHeader = "transaction"
)

var errContended = errors.New("other nodes changed the settings at the same time")

// Transact makes a change that depends on what the settings are. It is the one way in: no
// change of any node is lost, and none is made on settings that are outdated.
//
// All writers have one transactional id, the name of the topic. Each
//
//  1. begins a term, which fences whoever else is between its steps 1 and 4, and aborts
//     what that one or a dead one has left open;
//  2. reads the topic to its end;
//  3. calls change with what is there, and makes its audit records durable;
//  4. commits what change returned, which fails if another has begun a term since 1;
//  5. returns when this node has applied it.
//
// So when node A stands still between 2 and 4, and B writes meanwhile, A is refused and
// starts again at 1 with what B wrote, after a random pause, since B may still be busy.
// Compare-and-set by a version in the record would not do: Kafka appends whatever comes.
//
// A commit whose answer is lost may have been made. Its records carry an id, by which step 2
// of the next attempt finds them, whatever was written over them since.
//
// change may be called several times and must not keep values or alter what is in them.
// They lack the assignments of sensors, which change can read with [Settings.SensorsSince].
// Its error ends the transaction. No entries are no change. In the dry run of a
// [resource.Request], Transact calls change and writes nothing.
func (s *Settings) Transact(ctx context.Context, change func(values map[string][]byte) ([]Entry, error)) (failure error) {
	if resource.RequestOf(ctx).DryRun {
		if failure = s.CatchUpShared(ctx); failure == nil {
			_, failure = change(s.all())
		}
		return failure
	}
	caller := ctx
	ctx, cancel := context.WithTimeout(ctx, transactTimeout)
	defer cancel()
	select {
	case s.changing <- struct{}{}:
		defer func() { <-s.changing }()
	case <-ctx.Done():
		return fmt.Errorf("cannot change the hub settings while an earlier change is still in progress: %w", ctx.Err())
	}
	t := transaction{Settings: s, id: rand.Text(), change: change}
	s.expect(t.id)
	defer s.expect("")
	defer func() {
		if failure != nil && len(t.audited) > 0 {
			AuditFailure(ctx, s.Audit, t.audited...)
		}
	}()
	for attempt := 1; ; attempt++ {
		err := t.attempt(ctx)
		if err == nil || t.final {
			return err
		}
		if attempt == transactAttempts || !s.takeTurn(ctx, attempt) {
			if caller.Err() != nil {
				return fmt.Errorf("cannot change the hub settings: %w (the last attempt failed with: %w)", caller.Err(), err)
			}
			advice := "check the log's health"
			if errors.Is(err, errContended) {
				advice = "check the audit log for a client that keeps changing settings"
			}
			return fmt.Errorf("%w: %d attempts to change the hub settings failed or were not confirmed by the log; check the current settings and try again; "+
				"if this continues, %s: %w", device.ErrUnavailable, attempt, advice, err)
		}
	}
}

// AuditFailure records that storing changes has failed after their audit records were written. It
// does so even if ctx has ended, which is one cause of such failures.
func AuditFailure(ctx context.Context, audit func(context.Context, ...device.SettingChange) error, changes ...device.SettingChange) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), transactionTimeout)
	defer cancel()
	failed := slices.Clone(changes)
	for i := range failed {
		failed[i].Failed = true
	}
	_ = audit(ctx, failed...) // the caller reports the first failure, which has the cause
}

// pauseBetween waits after an attempt for a random time, so that writers get out of each other's
// way, and reports whether ctx is still alive.
func pauseBetween(ctx context.Context, attempt int) bool {
	return pause.For(ctx, pause.Backoff{First: firstRetryPause, Max: lastRetryPause}.Delay(attempt))
}

// transaction is a call of Transact.
type transaction struct {
	*Settings
	id      string
	change  func(values map[string][]byte) ([]Entry, error)
	audited []device.SettingChange // in an earlier attempt
	final   bool                   // no further attempt would help
}

func (t *transaction) attempt(ctx context.Context) error {
	term, err := t.log.NewTerm(ctx, t.topic, eventlog.TermOptions{Timeout: transactionTimeout})
	if err != nil {
		return t.failed(err)
	}
	defer term.Close()
	stable, err := t.log.Stable(ctx, t.topic)
	if err != nil {
		return t.failed(err)
	}
	if err := t.await(ctx, stable[0]); err != nil {
		return err
	}
	if t.came() {
		return nil
	}
	entries, err := t.change(t.all())
	if err == nil {
		err = t.audit(ctx, entries)
	}
	if err != nil || len(entries) == 0 {
		t.final = true
		return err
	}
	records := t.records(entries)
	if err := term.Commit(ctx, records); err != nil {
		return t.failed(err)
	}
	t.final = true
	return t.await(ctx, records[len(records)-1].Offset+1)
}

func (t *transaction) records(entries []Entry) []eventlog.Record {
	records := make([]eventlog.Record, len(entries))
	for i, e := range entries {
		records[i] = eventlog.Record{
			Topic: t.topic, Partition: 0, Key: []byte(e.Key), Value: e.Value,
			Headers: []eventlog.Header{{Key: transactionHeader, Value: []byte(t.id)}},
		}
	}
	return records
}

// audit makes the audit records of entries durable, except those that an earlier attempt has
// written.
func (t *transaction) audit(ctx context.Context, entries []Entry) error {
	var changes []device.SettingChange
	for _, e := range entries {
		if e.Audit != nil && !slices.Contains(t.audited, *e.Audit) {
			changes = append(changes, *e.Audit)
		}
	}
	if len(changes) == 0 {
		return nil
	}
	if err := t.Audit(ctx, changes...); err != nil {
		return err
	}
	t.audited = append(t.audited, changes...)
	return nil
}

func (t *transaction) failed(err error) error {
	switch eventlog.Classify(err) {
	case eventlog.Fatal:
		t.final = true
	case eventlog.Fenced:
		return fmt.Errorf("%w: %w", errContended, err)
	}
	return fmt.Errorf("cannot write the hub settings: %w", err)
}

// expect names the transaction whose records came looks for.
func (s *Settings) expect(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.own, s.ownCame = id, false
}

func (s *Settings) came() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ownCame
}

func transactionOf(r *eventlog.Record) string {
	for _, h := range r.Headers {
		if h.Key == transactionHeader {
			return string(h.Value)
		}
	}
	return ""
}

// Put writes settings and returns when this node has applied them.
func (s *Settings) Put(ctx context.Context, entries ...Entry) error {
	return s.Transact(ctx, func(map[string][]byte) ([]Entry, error) { return entries, nil })
}
