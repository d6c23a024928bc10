package verify

import (
	"testing"
	"time"
)

func TestSilencesCountFromTheIncident(t *testing.T) {
	s := newSilences(2)
	s.begin(at(10))
	s.row(0, at(9.9), at(10.2)) // the old owner's last one
	s.row(0, at(12), at(13))
	s.row(0, at(12.5), at(13.5))
	s.answered(0, at(9.9), at(10.1))
	s.answered(0, at(12), at(12.5))
	s.answered(0, at(12.6), at(16.5))
	if p, ok := s.since(at(11)); ok || p != 1 {
		t.Errorf("partition %d is the silent one, %v", p, ok)
	}
	rows, either := s.longest()
	if rows[0] != 3*time.Second || either[0] != 4*time.Second || rows[1] != 0 {
		t.Errorf("rows %v, with answers %v", rows, either)
	}
	s.row(1, at(12), at(12))
	s.answered(1, at(12), at(12))
	if _, ok := s.since(at(11)); !ok {
		t.Error("a partition is silent")
	}
}
