package verify

import "testing"

func TestTwinsAreWhatTheLogSays(t *testing.T) {
	answer := func(n, version int64, from, to float64) sighting {
		return sighting{node: "n1", began: at(from), ended: at(to), version: version, patch: n}
	}
	read := func(version int64, doc properties, from, to float64) sighting {
		return sighting{node: "n2", began: at(from), ended: at(to), version: version, doc: doc}
	}
	one := properties{}.with(1)
	for _, c := range []struct {
		name   string
		logged []int64
		seen   []sighting
		want   string // part of the finding; "": none
	}{
		{"nothing", nil, []sighting{read(1, properties{}, 1, 2)}, ""},
		{"in order", []int64{1, 2, 3}, []sighting{answer(1, 2, 1, 2), answer(3, 4, 3, 4), read(4, one.with(2).with(3), 5, 6)}, ""},
		{"out of order", []int64{2, 1}, []sighting{answer(2, 2, 1, 2), answer(1, 3, 1, 3), read(3, properties{}.with(2).with(1), 4, 5)}, ""},
		{"at the same time", []int64{1, 2}, []sighting{answer(2, 3, 1, 2), read(2, one, 1, 3)}, ""},
		{"lost", []int64{2}, []sighting{answer(1, 2, 1, 2)}, "patch 1 was accepted by n1 at 00:00:02.000 but is not in the log"},
		{"doubled", []int64{1, 1}, nil, "created versions 2 and 3"},
		{"never sent", []int64{9}, nil, "never sent"},
		{"another version", []int64{1, 2}, []sighting{answer(2, 2, 1, 2)}, "it created version 3"},
		{"another version from then on", []int64{1, 2, 3}, []sighting{answer(2, 4, 1, 2), answer(3, 5, 3, 4), read(5, one, 5, 6)}, "it created version 3"},
		{"another content", []int64{1, 2}, []sighting{read(3, one, 1, 2)}, "version 3 was returned by n2"},
		{"ahead of the log", []int64{1}, []sighting{read(3, one, 1, 2)}, "the latest version in the log is 2"},
		{"an outdated read", []int64{1, 2}, []sighting{answer(2, 3, 1, 2), read(2, one, 3, 4)}, "n2 returned the stale version 2 at 00:00:04.000, after n1 had returned version 3"},
		{"an outdated read after a read", []int64{1}, []sighting{read(2, one, 1, 2), read(1, properties{}, 2.5, 3)}, "n2 had returned version 2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := &ClusterVerdict{}
			p := &patches{last: 3, seen: c.seen}
			now := v.judgePatches("twin", p, c.logged)
			wantFinding(t, &v.Verdict, c.want)
			if now.version != int64(len(c.logged))+1 {
				t.Errorf("the section has version %d after %d patches", now.version, len(c.logged))
			}
		})
	}
}
