package placement

import (
	"cmp"
	"slices"
)

// Contender is a process that reaches the log, as [Winners] sees it.
type Contender struct {
	Process string
	Weight  int
	Owns    int      // number of partitions
	Aside   bool     // it has stepped aside
	Reaches []string // processes to which it has a link
}

// maxSearch bounds the steps of the search for groups. Real cuts need about one step for each
// process; only dozens of unrelated broken links need more, and then the best group found
// so far wins.
const maxSearch = 20_000

// Winners returns the processes that go on serving, sorted by name: of the groups whose
// members all reach each other, the one with the most weight. Ties go to the group with more
// partitions, then with more processes that have not stepped aside, then to the larger group,
// then by name.
//
// The result does not depend on the order of the contenders. It also confirms itself: when the
// losers have stepped aside and the winners own their partitions, the same group wins again.
func Winners(contenders []Contender) []string {
	s := groupSearch{all: slices.SortedFunc(slices.Values(contenders), func(a, b Contender) int {
		return cmp.Compare(a.Process, b.Process)
	})}
	s.linked = linksOf(s.all)
	everybody := make([]int, len(s.all))
	for i := range everybody {
		everybody[i] = i
	}
	s.extend(nil, everybody, nil)
	var names []string
	for _, i := range s.best {
		names = append(names, s.all[i].Process)
	}
	return names
}

// linksOf returns which pairs of contenders reach each other. A link counts only if both ends
// report it.
func linksOf(all []Contender) [][]bool {
	linked := make([][]bool, len(all))
	for i, a := range all {
		linked[i] = make([]bool, len(all))
		for j, b := range all {
			linked[i][j] = i != j && slices.Contains(a.Reaches, b.Process) && slices.Contains(b.Reaches, a.Process)
		}
	}
	return linked
}

// groupSearch visits the maximal cliques of the contenders (Bron-Kerbosch with a pivot) and
// keeps the best. Contenders are named by their index in all.
type groupSearch struct {
	all    []Contender
	linked [][]bool
	steps  int
	best   []int // sorted
}

// extend visits every maximal group that consists of group and some of open. The contenders in
// closed would fit as well, but the groups that include them have been visited.
func (s *groupSearch) extend(group, open, closed []int) {
	if len(open) == 0 {
		if group = slices.Sorted(slices.Values(group)); len(closed) == 0 && s.beats(group, s.best) {
			s.best = group
		}
		return
	}
	pivot, most := 0, -1
	for _, i := range slices.Concat(open, closed) {
		if n := len(s.neighbors(i, open)); n > most {
			pivot, most = i, n
		}
	}
	for _, i := range slices.Clone(open) {
		if s.linked[pivot][i] {
			continue
		}
		if s.steps++; s.steps > maxSearch && s.best != nil {
			return
		}
		s.extend(append(slices.Clip(group), i), s.neighbors(i, open), s.neighbors(i, closed))
		open = slices.DeleteFunc(open, func(j int) bool { return j == i })
		closed = append(closed, i)
	}
}

func (s *groupSearch) neighbors(i int, among []int) []int {
	return slices.DeleteFunc(slices.Clone(among), func(j int) bool { return !s.linked[i][j] })
}

// beats reports whether group a wins against group b.
func (s *groupSearch) beats(a, b []int) bool {
	return cmp.Or(slices.Compare(s.strength(a), s.strength(b)), slices.Compare(b, a)) > 0
}

// strength returns what groups are compared by, the most important figure first.
func (s *groupSearch) strength(group []int) []int64 {
	var weight, owns, serving int64
	for _, i := range group {
		c := &s.all[i]
		weight += int64(c.Weight)
		owns += int64(c.Owns)
		if !c.Aside {
			serving++
		}
	}
	return []int64{weight, owns, serving, int64(len(group))}
}
