package peers

import "testing"

func TestSubscribersSeeEachViewOnceInOrder(t *testing.T) {
	v := newViews()
	v.set(Member{Process: "b"})
	var seen []View
	cancel := v.subscribe(func(view View) { seen = append(seen, view) })
	v.tell() // nothing new
	v.set(Member{Process: "a"})
	v.set(Member{Process: "a"}) // no change
	v.tell()
	v.suspect("b")
	v.removeSuspect("b")
	v.removeSuspect("b")
	v.removeSuspect("a") // not a suspect
	v.set(Member{Process: "c"})
	v.tell() // two at once
	cancel()
	v.suspect("a")
	v.removeSuspect("a")
	v.tell()
	if len(seen) != 3 {
		t.Fatalf("saw %+v", seen)
	}
	for i, want := range []View{
		{1, []Member{{Process: "b"}}},
		{2, []Member{{Process: "a"}, {Process: "b"}}},
		{4, []Member{{Process: "a"}, {Process: "c"}}},
	} {
		if seen[i].Version != want.Version || len(seen[i].Members) != len(want.Members) {
			t.Errorf("view %d is %+v, want %+v", i, seen[i], want)
			continue
		}
		for _, m := range want.Members {
			if _, ok := seen[i].Member(m.Process); !ok {
				t.Errorf("view %d lacks %s", i, m.Process)
			}
		}
	}
}
