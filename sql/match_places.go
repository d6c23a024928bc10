package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// exit stands in a list of places for whatever follows the part of the pattern that is being built.
const exit = 0

// placeBuilder turns a pattern into the places of a [Match]. It is Glushkov's construction, with lists
// in the order of preference instead of sets.
//
// Each part of the pattern gives a range of places, and the list of those that can take its first row.
// Where the part can end, its lists have an exit. To put something after the part is to replace these
// exits. A greedy quantifier lists another round before the exit. An optional round must take a row,
// so (A*)* cannot go round in circles.
//
// The numbers of the places are stored with partial matches, so they must not change.
type placeBuilder struct {
	*compilation
	plan *Match
	err  error
}

// buildPlaces sets the variables and places of a plan.
func (u *compilation) buildPlaces(plan *Match, pattern *syntax.PatternNode) error {
	plan.Places, plan.pattern = []MatchPlace{{Variable: AnyVariable}}, pattern.String()
	plan.addVariables(pattern)
	b := &placeBuilder{compilation: u, plan: plan}
	first := b.repeated(pattern)
	plan.Places[0].Next = withoutExit(first) // a match has at least one row
	for i := range plan.Places {
		p := &plan.Places[i]
		if at := slices.Index(p.Next, exit); at >= 0 { // ending always succeeds, so later choices never count
			p.Next, p.Final = p.Next[:at], true
		}
	}
	return b.err
}

func (m *Match) addVariables(n *syntax.PatternNode) {
	if n.Variable != "" && m.variable(n.Variable) == AnyVariable {
		m.Variables = append(m.Variables, MatchVariable{Name: n.Variable})
	}
	for _, part := range n.Parts {
		m.addVariables(part)
	}
}

// variable returns the number of the variable with a name, or AnyVariable if there is none.
func (m *Match) variable(name string) int {
	return slices.IndexFunc(m.Variables, func(v MatchVariable) bool { return syntax.EqualNames(v.Name, name) })
}

// repeated adds the places of a node with its quantifier, from the last round to the first. It returns
// the places for the first row.
func (b *placeBuilder) repeated(n *syntax.PatternNode) []int {
	rounds, next := max(n.Least, n.Most, 1), []int{exit}
	for round := rounds; round > 0 && b.err == nil; round-- {
		from := len(b.plan.Places)
		first := b.once(n)
		optional := append(withoutExit(first), exit)
		if round == rounds && n.Most == syntax.NoMaximum {
			next = optional
		}
		if next = b.connect(n.Pos, from, first, next); round > n.Least {
			next = optional
		}
	}
	return next
}

// once is like repeated, but ignores the node's quantifier.
func (b *placeBuilder) once(n *syntax.PatternNode) (first []int) {
	switch {
	case n.Choice:
		for _, part := range n.Parts {
			first = append(first, b.repeated(part)...)
		}
	case n.Parts != nil:
		first = []int{exit}
		for _, part := range slices.Backward(n.Parts) {
			from := len(b.plan.Places)
			first = b.connect(n.Pos, from, b.repeated(part), first)
		}
	case len(b.plan.Places) > syntax.MaxPlaces:
		b.err = syntax.ErrorAt(n.Pos, "", "the pattern has more than %d variables once its repetitions are written out; use + instead of a large count, and compare COUNT in a condition", syntax.MaxPlaces)
	default:
		first = []int{len(b.plan.Places)}
		b.plan.Places = append(b.plan.Places, MatchPlace{Variable: b.plan.variable(n.Variable), Next: []int{exit}})
	}
	return first
}

// connect puts next after the part that has the places from an index on, and that begins with first.
// It returns the places for the first row of both together.
func (b *placeBuilder) connect(at syntax.Pos, from int, first, next []int) []int {
	for i := from; i < len(b.plan.Places) && b.err == nil; i++ {
		p := &b.plan.Places[i]
		p.Next = replaceExit(p.Next, next)
		b.err = b.spend(at, 1+len(p.Next)/32)
	}
	return replaceExit(first, next)
}

// replaceExit returns a list with next in the place of its first exit, and without repetitions.
func replaceExit(list, next []int) []int {
	at := slices.Index(list, exit)
	if at < 0 {
		return list
	}
	var seen [syntax.MaxPlaces + 1]bool
	var distinct []int
	for _, place := range slices.Concat(list[:at], next, withoutExit(list[at:])) {
		if !seen[place] {
			seen[place], distinct = true, append(distinct, place)
		}
	}
	return distinct
}

func withoutExit(list []int) []int {
	return slices.DeleteFunc(slices.Clone(list), func(place int) bool { return place == exit })
}
