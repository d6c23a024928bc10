package pattern

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
)

// term is a variable or a choice of sequences, with a quantifier.
type term struct {
	variable    string
	choices     [][]*term
	least, most int
	text        string
}

func randomTerm(r *rand.Rand, depth int) *term {
	const many = 99
	quantifiers := []term{
		{text: "*", most: many}, {text: "+", least: 1, most: many}, {text: "?", most: 1}, {text: "{2}", least: 2, most: 2},
		{text: "{2,}", least: 2, most: many}, {text: "{,2}", most: 2}, {text: "{1,3}", least: 1, most: 3},
	}
	t := term{least: 1, most: 1}
	if r.IntN(2) == 0 {
		t = quantifiers[r.IntN(len(quantifiers))]
	}
	if depth == 2 || depth == 1 && r.IntN(3) > 0 {
		t.variable = string("AABBCC."[r.IntN(7)])
		t.text = t.variable + t.text
		return &t
	}
	t.choices = make([][]*term, 1+r.IntN(2))
	texts := make([]string, len(t.choices))
	for i := range t.choices {
		for range 1 + r.IntN(3) {
			part := randomTerm(r, depth+1)
			t.choices[i], texts[i] = append(t.choices[i], part), texts[i]+" "+part.text
		}
	}
	t.text = "(" + strings.Join(texts, "|") + ")" + t.text
	return &t
}

// A condition sees the current value, and the values of its own variable X and of some variable Y.
type condition struct {
	text  string
	holds func(v int, x, y []int) bool
}

var conditions = []condition{
	{"X.v < 3", func(v int, _, _ []int) bool { return v < 3 }},
	{"v % 2 = 0", func(v int, _, _ []int) bool { return v%2 == 0 }},
	{"LAST(X.v) > 1", func(v int, _, _ []int) bool { return v > 1 }},
	{"X.v >= Y.v", func(v int, _, y []int) bool { return len(y) > 0 && v >= y[len(y)-1] }},
	{"X.v <> ISNULL(FIRST(Y.v), 9)", func(v int, _, y []int) bool { return len(y) == 0 || v != y[0] }},
	{"MAX(X.v) - MIN(X.v) < 3", func(_ int, x, _ []int) bool { return slices.Max(x)-slices.Min(x) < 3 }},
	{"SUM(X.v) < 7", func(_ int, x, _ []int) bool { return sum(x) < 7 }},
	{"COUNT(X.*) <= COUNT(Y.v) + 1", func(_ int, x, y []int) bool { return len(x) <= len(y)+1 }},
	{"X.v <= AVG(Y.v)", func(v int, _, y []int) bool { return len(y) > 0 && v*len(y) <= sum(y) }},
}

func sum(values []int) (total int) {
	for _, v := range values {
		total += v
	}
	return total
}

// bruteForce tries all assignments of some rows to variables, in the order of preference.
type bruteForce struct {
	defined map[string]func(v int) bool
	rows    []reading
	labels  []string
	looked  int // the last row that the search has asked for
	steps   int
}

// maxSteps ends a search that takes too long for a test.
const maxSteps = 200_000

func (b *bruteForce) values(variable string) (values []int) {
	for i, label := range b.labels {
		if label == variable {
			values = append(values, b.rows[i].v)
		}
	}
	return values
}

func (b *bruteForce) repeat(t *term, done int, then func() bool) bool {
	if b.steps++; b.steps > maxSteps {
		return true
	}
	before := len(b.labels)
	again := func() bool { return (done < t.least || len(b.labels) > before) && b.repeat(t, done+1, then) }
	return done < t.most && b.once(t, again) || done >= t.least && then()
}

func (b *bruteForce) once(t *term, then func() bool) bool {
	if t.variable == "" {
		return slices.ContainsFunc(t.choices, func(terms []*term) bool { return b.sequence(terms, then) })
	}
	at := len(b.labels)
	if b.looked = max(b.looked, at); at == len(b.rows) {
		return false
	}
	b.labels = append(b.labels, t.variable)
	if holds := b.defined[t.variable]; (holds == nil || holds(b.rows[at].v)) && then() {
		return true
	}
	b.labels = b.labels[:at]
	return false
}

func (b *bruteForce) sequence(terms []*term, then func() bool) bool {
	if len(terms) == 0 {
		return then()
	}
	return b.repeat(terms[0], 0, func() bool { return b.sequence(terms[1:], then) })
}

const modelMeasures = "MEASURES FIRST(id) AS a, id AS z, Classifier() AS c, ISNULL(SUM(A.v), 0) AS s, COUNT(B.*) AS n"

// matches returns the sorted rows of modelMeasures. A match is due at the last row that its search asks for.
func (b *bruteForce) matches(pattern *term, readings []reading, seconds int) (rows []string) {
	for i, first := range readings {
		due := first.second + seconds
		b.rows = slices.DeleteFunc(slices.Clone(readings[i:]), func(e reading) bool { return e.k != first.k || e.second >= due })
		b.labels, b.looked = nil, 0
		if !b.repeat(pattern, 0, func() bool { return len(b.labels) > 0 }) || b.steps > maxSteps {
			continue
		}
		if b.looked < len(b.rows) {
			due = b.rows[b.looked].second
		}
		labels, _ := json.Marshal(b.labels)
		rows = append(rows, fmt.Sprintf(`%03d {"a":%d,"z":%d,"c":%s,"s":%d,"n":%d}`,
			due, first.id, b.rows[len(b.labels)-1].id, labels, sum(b.values("A")), len(b.values("B"))))
	}
	slices.Sort(rows)
	return rows
}

// define chooses the conditions of A and B, and of C if the pattern has it.
func (b *bruteForce) define(r *rand.Rand, pattern *term) string {
	var texts []string
	b.defined = map[string]func(int) bool{}
	for _, x := range []string{"A", "B", "C"} {
		if c, y := conditions[r.IntN(len(conditions))], string("AB"[r.IntN(2)]); strings.Contains(pattern.text, x) {
			b.defined[x] = func(v int) bool { return c.holds(v, b.values(x), b.values(y)) }
			texts = append(texts, x+" AS "+strings.NewReplacer("X.", x+".", "Y.", y+".").Replace(c.text))
		}
	}
	return strings.Join(texts, ", ")
}

// runInBatches adds readings in shuffled batches of random sizes, with restarts and spilling between them.
func (r *rig) runInBatches(random *rand.Rand, readings []reading) {
	for size := 1 + random.IntN(12); len(readings) > 0; {
		n := min(1+random.IntN(size), len(readings))
		for _, i := range random.Perm(n) {
			r.add(readings[i])
		}
		r.must(r.Advance(tick(readings[n-1].second)))
		if readings = readings[n:]; random.IntN(3) == 0 {
			r.restart(1 << (30 * random.IntN(2)))
		}
		_, _, err := r.Explain(nil)
		r.must(err)
	}
}

func TestRandomPatternsAgreeWithBruteForce(t *testing.T) {
	seeds, matches, skipped := 200, 0, 0
	if soak.On() {
		seeds = 10_000
	}
	for seed := range seeds {
		r, model, pattern := rand.New(rand.NewPCG(uint64(seed), 66)), &bruteForce{}, &term{}
		for !strings.Contains(pattern.text, "A") || !strings.Contains(pattern.text, "B") {
			pattern = randomTerm(r, 0)
		}
		clauses, seconds := fmt.Sprintf("%s PATTERN (%s) DEFINE %s", modelMeasures, pattern.text, model.define(r, pattern)), 2+r.IntN(14)
		readings := make([]reading, 40)
		for id := 1; id < len(readings); id++ {
			readings[id] = reading{readings[id-1].second + r.IntN(3), r.IntN(2), id, r.IntN(5)}
		}
		want := model.matches(pattern, readings, seconds)
		whole, batched := newRig(t, seconds, clauses), newRig(t, seconds, clauses)
		for _, e := range readings {
			whole.add(e)
		}
		batched.runInBatches(r, readings)
		whole.must(whole.Advance(tick(999)))
		batched.must(batched.Advance(tick(999)))
		if !slices.Equal(whole.rows, batched.rows) || batched.Size().Entries != 0 {
			t.Fatalf("seed %d: %s\nin batches %q, leaving %+v\nat once %q", seed, clauses, batched.rows, batched.Size(), whole.rows)
		}
		if model.steps > maxSteps || len(whole.letters) > 0 {
			skipped++
		} else if matches += len(want); !slices.Equal(slices.Sorted(slices.Values(whole.rows)), want) {
			t.Fatalf("seed %d: %s\n got %q\nwant %q", seed, clauses, whole.rows, want)
		}
	}
	t.Logf("%d patterns had %d matches; %d patterns were too expensive to compare", seeds, matches, skipped)
	if matches < 10*seeds || skipped > seeds/50 {
		t.Error("the test has compared too little")
	}
}
