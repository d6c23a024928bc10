package trial

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
)

// These tests compare the engine with the evaluator of evaluator_test.go. JSON writes 8.0 as 8,
// so every value is selected with its type.

func payloadOf(r map[string]any) []byte {
	var members []string
	for _, name := range slices.Sorted(maps.Keys(r)) {
		text := strings.NewReplacer("'", `"`, "NULL", "null").Replace(literal(r[name]))
		members = append(members, fmt.Sprintf("%q:%s", name, text))
	}
	return []byte("{" + strings.Join(members, ",") + "}")
}

// runScript sends the records a second apart, spread over the partitions, and returns the rows.
func runScript(t *testing.T, script string, partitions int32, input []map[string]any) (rows []map[string]any, refused int) {
	t.Helper()
	list := make([]Record, len(input))
	for i, r := range input {
		list[i] = Record{Arrival: Start + windows.Tick(i+1)*windows.Second, Partition: int32(i) % partitions, Payload: payloadOf(r)}
	}
	result, err := Run(Options{Definition: definition(script), Partitions: partitions, Inputs: map[string][]Record{"s": list}})
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	for _, row := range result.Outputs["output"] {
		var members map[string]any
		if err := json.Unmarshal(row.Value, &members); err != nil {
			t.Fatal(err)
		}
		rows = append(rows, members)
	}
	return rows, len(result.Refused)
}

// shown is a value as a row has it, after JSON. Equal instants are shown alike.
func shown(v any) string {
	if at, ok := instant(v); ok {
		return at.UTC().Format(time.RFC3339Nano)
	}
	if f, ok := groupOf(v).(float64); ok {
		return fmt.Sprintf("%.10g", f+0) // without the sign of -0, and the last digits of a sum
	}
	return literal(v)
}

func TestExpressionsAgreeWithAPlainEvaluator(t *testing.T) {
	for seed := range uint64(200) {
		g := generator{rand.New(rand.NewPCG(seed, 1))}
		x, where := g.value(1+g.IntN(3), false), g.condition(g.IntN(2), false)
		script := fmt.Sprintf("SELECT %s AS v, GetType(%[1]s) AS type FROM s WHERE %s", x.sql, where.sql)
		if seed%2 == 0 {
			script = fmt.Sprintf("WITH a AS (SELECT %s AS v FROM s WHERE %s) SELECT v, GetType(v) AS type FROM a", x.sql, where.sql)
		}
		var input []map[string]any
		var want, got []string
		failures := 0
		for range 30 {
			r := g.record()
			input = append(input, r)
			if accepted, ok := try(r, where); !ok {
				failures++
			} else if accepted[0] != true {
				continue
			} else if v, ok := try(r, x); ok {
				want = append(want, shown(v[0])+" "+typeName(v[0]))
			} else {
				failures++
			}
		}
		rows, refused := runScript(t, script, 1, input)
		for _, row := range rows {
			got = append(got, fmt.Sprint(shown(row["v"]), " ", row["type"]))
		}
		if !slices.Equal(got, want) || refused != failures {
			t.Fatalf("seed %d: %s\n got %q and %d dead letters\nwant %q and %d", seed, script, got, refused, want, failures)
		}
	}
}

func TestKeysAndAggregatesAgreeWithAPlainEvaluator(t *testing.T) {
	for seed := range uint64(60) {
		g := generator{rand.New(rand.NewPCG(seed, 2))}
		key, aggregates := pick(g, column("k"), column("k"), g.value(1, true)), g.aggregates()
		size, hop, partitions := pick(g, 10, 20, 30), pick(g, 5, 10), pick[int32](g, 1, 3)
		items := []string{"DATEDIFF(second, '2000-01-01', System.Timestamp()) AS ends", key.sql + " AS g", "GetType(" + key.sql + ") AS type"}
		terms := []term{key}
		for i, a := range aggregates {
			items = append(items, fmt.Sprintf("%s AS a%d, GetType(%[1]s) AS type%[2]d", a.sql, i))
			terms = append(terms, a.args...)
		}
		script := fmt.Sprintf("SELECT %s FROM s GROUP BY %s, HoppingWindow(second, %d, %d)", strings.Join(items, ", "), key.sql, size, hop)
		input := make([]map[string]any, 50)
		for i := range input {
			input[i] = g.record()
		}
		var want, got []string
		for end := hop; end < len(input)+size; end += hop {
			groups := map[any][]map[string]any{}
			for _, r := range input[max(end-size, 0):min(end, len(input))] {
				if values, ok := try(r, terms...); ok {
					groups[groupOf(values[0])] = append(groups[groupOf(values[0])], r)
				}
			}
			for _, group := range groups {
				want = append(want, expectedRow(end, key, aggregates, group))
			}
		}
		rows, _ := runScript(t, script, partitions, input)
		for _, row := range rows {
			text := fmt.Sprint(row["ends"], " ", shown(row["g"]), " ", row["type"])
			for i, a := range aggregates {
				if text += " | " + shown(row[fmt.Sprint("a", i)]); a.typed {
					text += fmt.Sprint(" ", row[fmt.Sprint("type", i)])
				}
			}
			got = append(got, text)
		}
		slices.Sort(got)
		slices.Sort(want)
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Fatalf("seed %d, %d partitions: %s\n got\n%s\nwant\n%s", seed, partitions, script, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

// expectedRow evaluates a group in a window. Its key is a float if that of any record was.
func expectedRow(end int, key term, aggregates []aggregate, group []map[string]any) string {
	k := key.eval(group[0])
	for _, r := range group {
		if f, ok := key.eval(r).(float64); ok {
			k = f
		}
	}
	text := fmt.Sprint(end, " ", shown(k), " ", typeName(k))
	for _, a := range aggregates {
		var rows [][]any
		for _, r := range group {
			values, _ := try(r, a.args...)
			rows = append(rows, values)
		}
		v := a.of(rows)
		if text += " | " + shown(v); a.typed {
			text += " " + typeName(v)
		}
	}
	return text
}
