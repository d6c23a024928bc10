package api

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/group"
)

// pagedFiles returns three names at a time, as a store may.
type pagedFiles struct {
	Files
	names []string
}

func (p pagedFiles) ListFiles(_ context.Context, _, from string, _ int) (list []File, next string, err error) {
	first, _ := strconv.Atoi(from)
	for _, name := range p.names[first:min(first+3, len(p.names))] {
		list = append(list, File{Name: name})
	}
	if first+3 < len(p.names) {
		next = strconv.Itoa(first + 3)
	}
	return list, next, nil
}

// ownDevices is a group of the devices whose IDs end with "own".
type ownDevices struct{ group.Members }

func (ownDevices) Has(id string) bool { return strings.HasSuffix(id, "own") }
func (ownDevices) Err() error         { return nil }
func (ownDevices) Close()             {}

func (o ownDevices) Created(id string) (time.Time, bool) { return time.Time{}, o.Has(id) }

func wholePast(string) (time.Time, error) { return time.Time{}, nil }

type ownFinder struct{ group.Finder }

func (ownFinder) Watch(context.Context, *group.Group) (group.Members, error) {
	return ownDevices{}, nil
}

func TestFilesAndRefusalsAreThoseOfTheGroup(t *testing.T) {
	g, err := group.Parse("ENDS_WITH(deviceId, 'own')")
	if err != nil {
		t.Fatal(err)
	}
	a := newAdminBench(t).admin
	a.o.Groups, a.o.Files = ownFinder{}, pagedFiles{names: []string{"a/1", "b-own/1", "b-own/2", "c/1", "c/2", "c/own", "d-own", "d-own/1", "e/1", "f/1"}}
	for most, pages := range map[int]int{1: 3, 2: 2, 3: 1} {
		var names []string
		for from, more := "", true; more; pages-- {
			list, next, err := a.filesOf(t.Context(), g, "", from, most)
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range list {
				names = append(names, f.Name)
			}
			from, more = next, next != ""
		}
		if !slices.Equal(names, []string{"b-own/1", "b-own/2", "d-own/1"}) || pages != 0 {
			t.Errorf("in pages of %d: %v, with %d pages too few", most, names, pages)
		}
	}

	view := ingroup.NewView(g, func(id string) (bool, error) { return ownDevices{}.Has(id), nil })
	list, err := refusalsOf(view, wholePast, []RefusedSignIn{{Device: "a"}, {}, {Device: "own/m", Reason: "own is not a child of gateway a", NamesOther: true}, {Device: "own"}}, 1)
	if err != nil || len(list) != 1 || list[0].Reason != gatewayReason {
		t.Errorf("the refusals are %+v, %v", list, err)
	}
}

func TestReasonsFromOtherNodesAreHiddenIfTheyNameAnotherDevice(t *testing.T) {
	sent := []RefusedSignIn{{Reason: "gateway-1 is disabled"}, {Reason: "parent is disabled", NamesOther: true}}
	var report []reportedRefusal
	if err := json.Unmarshal(rest.Marshal(reportRefusals(sent)), &report); err != nil {
		t.Fatal(err)
	}

	view := ingroup.NewView(new(group.Group), func(string) (bool, error) { return true, nil })
	got, err := refusalsOf(view, wholePast, appendReported(nil, report), 2)
	if err != nil || len(got) != 2 || got[0].Reason != sent[0].Reason || got[1].Reason != gatewayReason {
		t.Errorf("the refusals are %+v, %v", got, err)
	}
}
