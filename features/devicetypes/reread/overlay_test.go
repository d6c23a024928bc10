package reread

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// overlaid returns the field t of the log's rows, as a query sees it.
func (r *rig) overlaid(log []history.Row) (all []any) {
	read, err := r.s.Overlay(r.t.Context(), windows.SpanOfMillis(0, r.now.UnixMilli()))
	r.must(err)
	for _, row := range log {
		row.Readings, err = read(&row, row.Time)
		r.must(err)
		all = append(all, valuesOf(new(reader).stored(&row))[0]["t"])
	}
	return all
}

func TestOverlayDoesNotDependOnThePresentDevice(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*rig){
		"deleted":       func(r *rig) { r.docs = r.docs[1:] },
		"created again": func(r *rig) { r.docs[0].Identity.GenerationID = fmt.Sprint(r.now.UnixMilli(), "-0-0") },
		"without type":  func(r *rig) { r.tag(0, `{"model":null}`) },
		"other value":   func(r *rig) { r.tag(0, `{"gain":7}`) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.send("a", `{"t":1}`).Time = created - 1
			r.send("a", `{"t":2}`)
			r.tag(0, `{"gain":10}`)
			r.send("a", `{"t":3}`)
			log := slices.Clone(r.rows)
			r.apply(number, "{select: {t: t * $twin.tags.gain}}")
			r.reread(`{}`)
			change(r)
			r.want(r.overlaid(log), "[1 2 30]")
			r.want(string(rest.Marshal(r.s.records.Get()["th"].Covers[0].Senders)), `{"a":{"since":1800000000000,"twin":[10],"twinChanged":[0,1800000006000]}}`)
		})
	}
}

func TestQueriesOfTheLogWarnOfADroppedCover(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"raw":100}`)
	last := r.send("a", `{"raw":200}`).Time
	r.apply(number, tenths)
	r.reread(`{}`)
	for range maxCovers {
		r.want(r.warns(0), "false")
		r.reread(fmt.Sprintf(`{"from":"%d"}`, last))
	}
	r.want(fmt.Sprint(r.warns(0), r.warns(0, "b")), "true false")
	r.inFiles = true
	r.want(r.warns(0), "false")
	r.inFiles = false
	r.reread(`{}`)
	r.want(r.warns(0), "false")
}

func TestAFullCoverWarnsOfItsOtherSendersAndSparesLaterMembers(t *testing.T) {
	r := newRig(t)
	r.send("b", `{"raw":100}`)
	for i := range 36 {
		doc := r.docs[0]
		doc.Twin = device.NewTwin()
		doc.Identity.DeviceID = fmt.Sprintf("c%02d", i)
		r.docs = append(r.docs, doc)
		r.tag(2+i, `{"model":"th","note":"`+strings.Repeat("x", 4000)+`"}`)
		r.send(doc.Identity.DeviceID, `{"raw":200}`)
	}
	log := slices.Clone(r.rows[:2])
	r.apply(number, `{when: "$twin.tags.note IS NOT NULL", select: {t: raw}}, `+tenths)
	r.reread(`{}`)
	r.tag(1, `{"model":"th"}`)
	r.want(fmt.Sprint(r.overlaid(log), r.warns(0, "c00"), r.warns(0, "c35")), "[<nil> 200] true false")
}

func TestTheSettingOfADeletedTypeEndsWithItsRowsInTheLog(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"raw":100}`)
	log := slices.Clone(r.rows)
	r.apply(number, tenths)
	r.reread(`{}`)
	r.must(r.s.Catalog.Delete(t.Context(), "th", device.Audit{}))
	r.now = r.now.Add(100 * time.Hour)
	r.lead()
	r.want(r.overlaid(log), "[10]")
	r.rows = nil
	r.lead()
	r.want(string(r.values[prefix+"th"]), "")
}

func TestACoverStaysWhileFilesHideItsRowsInTheLog(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"raw":100}`)
	log := slices.Clone(r.rows)
	r.apply(number, tenths)
	r.reread(`{}`)
	r.inFiles, r.now = true, r.now.Add(100*time.Hour)
	r.lead()
	r.want(r.overlaid(log), "[10]")
}
