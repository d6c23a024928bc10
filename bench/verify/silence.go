package verify

import (
	"sync"
	"time"
)

// silences measures for how long partitions commit no rows and answer no patches.
type silences struct {
	mu         sync.Mutex // guards the following
	partitions []partitionSilence
}

// partitionSilence is about one partition, since the last call of begin.
type partitionSilence struct {
	began         time.Time
	rows, answers beat
}

// beat is something that should happen all the time.
type beat struct {
	last    time.Time // when it did; the zero time: not yet
	longest time.Duration
}

func (b *beat) at(now time.Time) {
	b.longest, b.last = max(b.longest, now.Sub(b.last)), now
}

func newSilences(partitions int) *silences {
	return &silences{partitions: make([]partitionSilence, partitions)}
}

// begin measures anew from now on, for all partitions.
func (s *silences) begin(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.partitions {
		s.partitions[i] = partitionSilence{began: now, rows: beat{last: now}, answers: beat{last: now}}
	}
}

// row notes that a row was committed at now, of a record that arrived at another time.
// What arrived before says nothing of whoever owns the partition since.
func (s *silences) row(partition int, arrived, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := &s.partitions[partition]; arrived.After(p.began) {
		p.rows.at(now)
	}
}

// answered notes that a patch was answered at now that was sent at another time.
func (s *silences) answered(partition int, sent, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := &s.partitions[partition]; sent.After(p.began) {
		p.answers.at(now)
	}
}

// since reports whether every partition has committed a row and answered a patch after a
// time, and names one that has not.
func (s *silences) since(t time.Time) (partition int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.partitions {
		if p := &s.partitions[i]; !p.rows.last.After(t) || !p.answers.last.After(t) {
			return i, false
		}
	}
	return 0, true
}

// longest returns the longest silences of each partition.
func (s *silences) longest() (rows, either []time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.partitions {
		p := &s.partitions[i]
		rows = append(rows, p.rows.longest)
		either = append(either, max(p.rows.longest, p.answers.longest))
	}
	return rows, either
}
