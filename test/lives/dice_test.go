//go:build lives

package lives

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
	"github.com/gemello/gemello/test/lives/story"
)

// dice make the choices of a random story. A story is complete before its hub starts, so a seed always
// gives the same story, whatever the hub does.
type dice struct {
	*rand.Rand
	setting
	pipelines []string // that the owner of this life uses
	meters    []string // likewise
}

// randomStory returns the story of a seed.
func randomStory(seed uint64, nodes int) story.Story {
	d := &dice{Rand: rand.New(rand.NewPCG(seed, uint64(nodes)))}
	d.setting = pickSetting(d, nodes)

	// With few devices, different actions often meet the same row.
	d.meters = oneOf(d, []string{"m1", "m2"}, []string{"m1", "m2", "m3"}, []string{"m1", "s1"}, []string{"m1", "m2", "s1", "s2"})

	actions := d.opening()
	kinds := d.mix()
	for length := len(actions) + 15 + d.IntN(20); len(actions) < length; {
		actions = append(actions, oneOf(d, kinds...).pick(d)...)
	}

	s := story.Story{story.StepOf(settingVerb, d.setting)}
	for _, a := range actions {
		s = append(s, stepOf(a))
	}
	return s
}

// opening creates the first resources, and lets a few days pass, so that the hub has a past.
func (d *dice) opening() (actions []action) {
	d.pipelines = oneOf(d,
		[]string{model.Hourly, model.Daily}, []string{model.Hourly, model.Daily}, []string{model.Sites}, []string{model.Sites, model.Used},
		[]string{model.Hourly, model.Sites}, []string{model.Hourly, model.Daily, model.Sites, model.Used})

	// Some faults show only in a hub in which no pipeline has repair.
	repairForAll := d.repairSetting()
	for _, name := range d.pipelines {
		p := applyPipeline{Name: name, Window: d.window(name), Repair: repairForAll}
		p.Dated, p.Priced = name == model.Sites && d.chance(2), name == model.Hourly && d.chance(3)
		if d.chance(6) {
			p.Repair = d.repairSetting()
		}
		actions = append(actions, p)
	}

	for _, a := range []action{applyActor{}, applyRule{}, applySink{}} {
		if d.chance(2) {
			actions = append(actions, a.pick(d)...)
		}
	}

	actions = append(actions, wait{For: d.between(day, 4*day)})
	actions = append(actions, routine{Rounds: 2, Every: d.between(2*time.Hour, 30*time.Hour)})

	// A restore affects a hub for good, so some lives have one early.
	return append(actions, d.sometimes(3, oneOf[action](d, restore{}, exactRestore{}))...)
}

// mix returns the kinds of actions of one life, each as often as its weight says. A life leaves out many
// kinds, and has more of the others. With all kinds in each life, a fault that needs three particular
// actions in a row would hardly ever show.
func (d *dice) mix() (kinds []action) {
	const everyday = 10 // the weight from which no life lacks an action

	for _, k := range actionKinds() {
		weight := k.weight
		if weight < everyday {
			weight *= oneOf(d, 0, 0, 1, 2)
		}
		kinds = append(kinds, slices.Repeat([]action{k.zero}, weight)...)
	}
	return kinds
}

func oneOf[T any](d *dice, choices ...T) T { return choices[d.IntN(len(choices))] }

// chance is true once in n times.
func (d *dice) chance(n int) bool { return d.IntN(n) == 0 }

// between returns a duration in a range, rounded so that it is easy to read.
func (d *dice) between(low, high time.Duration) time.Duration {
	picked := low + time.Duration(d.Int64N(int64(high-low)))
	for _, unit := range []time.Duration{time.Hour, time.Minute, time.Second} {
		if picked > 50*unit {
			return picked.Truncate(unit)
		}
	}
	return picked.Truncate(time.Millisecond)
}

func (d *dice) meter() string    { return oneOf(d, d.meters...) }
func (d *dice) pipeline() string { return oneOf(d, d.pipelines...) }
func (d *dice) site() string     { return oneOf(d, "north", "south", "west") }

// sometimes returns random actions of a kind once in n times.
func (d *dice) sometimes(n int, a action) []action {
	if !d.chance(n) {
		return nil
	}
	return a.pick(d)
}
