package backups

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/wholefile"
)

// recordFile has the node's [record]. It is in no backup, so a restored hub makes its own backup at once.
const recordFile = "last-backup.json"

// leastGrace is the least time by which a backup must be late to count as overdue.
const leastGrace = 5 * time.Minute

// record has the last good backups.
type record struct {
	Last *backupapi.Result `json:"last,omitempty"`
	// AtLocation is the last one at what backup.location was then.
	AtLocation *backupapi.Result `json:"atLocation,omitempty"`
}

// loadRecord returns an empty record if the file cannot be read. The next backup then is due at once.
func loadRecord(data *datadir.Dir) (r record) {
	text, err := os.ReadFile(data.Join(recordFile))
	if err != nil || json.Unmarshal(text, &r) != nil {
		return record{}
	}
	return r
}

// canonical returns one spelling for each location. It does no I/O, because the status must not wait for a disk.
func canonical(location string) string {
	if config.IsBucket(location) {
		return strings.TrimRight(location, "/")
	}
	absolute, _ := filepath.Abs(location) // the node has started in its working directory
	return absolute
}

// configured returns backup.location, or "" if the node makes no scheduled backups.
func (s *service) configured() string {
	if !s.isScheduled() {
		return ""
	}
	return canonical(s.p.Config.Backup.Location)
}

func (s *service) isConfigured(location string) bool { return canonical(location) == s.configured() }

// noteAttempt records how a backup has ended.
func (s *service) noteAttempt(location string, result *backupapi.Result, err error) {
	isConfigured := s.isConfigured(location)
	s.mu.Lock()
	defer s.mu.Unlock()

	if isConfigured {
		if s.failure == nil {
			s.failing = s.p.Clock.Now()
		}
		s.failure = err
	}
	if err != nil {
		return
	}

	s.record.Last = result
	if isConfigured {
		s.record.AtLocation = result
	}

	text, _ := json.Marshal(s.record) // it has only plain values
	if err := wholefile.Write(s.p.Data.Join(recordFile), text, 0o600); err != nil {
		s.p.Logger.Warn("cannot note the time of the backup, so the status shows an earlier one after a restart", "err", err)
	}
}

// lastAtLocation returns the time of the last good backup at backup.location, or the zero time.
func (s *service) lastAtLocation() time.Time {
	s.mu.Lock()
	last := s.record.AtLocation
	s.mu.Unlock()

	if last == nil || !s.isConfigured(last.Location) {
		return time.Time{}
	}
	return last.Created
}

// lastLocation returns the location of the last good backup, or "".
func (s *service) lastLocation() string {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.record.Last == nil {
		return ""
	}
	return s.record.Last.Location
}

func (s *service) status() backupapi.Status {
	st := backupapi.Status{Off: s.whyOff(), Rehearsal: s.p.Rehearsal, Running: len(s.turn) > 0}
	now := s.p.Clock.Now()

	s.mu.Lock()
	st.Last = s.record.Last
	if s.failure != nil {
		st.Failure, st.FailingSince = s.failure.Error(), s.failing.UTC()
	}
	s.mu.Unlock()

	if st.Last != nil {
		st.AgeSeconds = new(max(now.Sub(st.Last.Created), 0).Seconds())
	}
	if !s.isScheduled() {
		return st
	}

	b := &s.p.Config.Backup
	st.Location, st.Every, st.Keep = s.configured(), b.Every.String(), b.Keep.String()

	// No backup can be due before the node's start.
	due := s.lastAtLocation().Add(time.Duration(b.Every))
	if due.Before(s.started) {
		due = s.started
	}
	st.Overdue = now.Sub(due) > max(time.Duration(b.Every), leastGrace)
	return st
}

// components implements [hub.Hooks.Health].
func (s *service) components() []api.Component {
	st := s.status()
	if st.Rehearsal {
		return []api.Component{{
			Name: "rehearsal", State: api.Available, Cause: "this hub is a copy from gemello restore --rehearse",
			Impact: "sinks, webhooks, bridges and backups are off", Next: "stop the node and delete its data directory when you have seen enough",
		}}
	}

	list := s.damageComponents()
	if st.Location != "" {
		list = append(list, s.scheduleComponent(&st))
	}
	return list
}

// damageComponents returns what the last backups have found. Only the next backup shows that it has ended.
func (s *service) damageComponents() (list []api.Component) {
	s.mu.Lock()
	last, atLocation := s.record.Last, s.record.AtLocation
	s.mu.Unlock()
	if last == nil {
		return nil
	}

	// A backup to another location tells the present state of the hub, but nothing about backup.location.
	logDir := s.p.Data.Join(datadir.LogDir)
	found := last.Damage(logDir)
	if atLocation != nil && s.isConfigured(atLocation.Location) && len(last.DamagedBackups) == 0 {
		found = append(found, slices.DeleteFunc(atLocation.Damage(logDir), func(d backupapi.Damage) bool { return d.OfHub })...)
	}

	for _, d := range found {
		name := map[bool]string{true: "last backup", false: "earlier backups"}[d.OfHub]
		list = append(list, api.Component{Name: name, State: api.Degraded, Cause: d.Cause, Detail: d.Detail, Impact: d.Impact, Next: d.Remedy})
	}
	return list
}

func (s *service) scheduleComponent(st *backupapi.Status) api.Component {
	c := api.Component{Name: "backup", State: api.Degraded, Impact: "there is no backup yet, so a lost disk would lose all data"}
	if st.AgeSeconds != nil {
		c.Impact = fmt.Sprintf("a lost disk would lose all data since the last good backup, %s ago", duration.Rough(time.Duration(*st.AgeSeconds*float64(time.Second))))
	}

	// Only admins may see the errors, which name the location.
	switch {
	case st.Failure != "":
		c.Since, c.Cause = st.FailingSince, "backups fail"
		c.Next = "fix the error that gemello status shows to admins; the node keeps trying"
	case st.Overdue:
		c.Cause = "a scheduled backup is overdue, because the running backup has not finished"
		c.Next = "check the speed of backup.location, or raise backup.every"
	case st.Last != nil && st.Last.Warning != "" && s.isConfigured(st.Last.Location):
		c.Cause, c.Impact = "the last backup has left a warning", "the location may keep growing, or the backup may lack files"
		c.Next = "fix the cause that gemello status shows to admins; the next backup tries again"
	default:
		c.State, c.Impact = api.Available, ""
	}
	return c
}
