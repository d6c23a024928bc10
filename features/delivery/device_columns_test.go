package delivery

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
)

func TestAColumnThatCopiesAFieldHasTheTypeOfThatField(t *testing.T) {
	queries, err := sql.Compile("SELECT Cycles AS n, cycles / 2 AS half, level, other, CAST(cycles AS float) AS f INTO o FROM devices", sql.Options{})
	if err != nil {
		t.Fatal(err)
	}
	field := func(name string, kind history.FieldType) history.Field {
		return history.Field{Path: []string{name}, Type: kind}
	}
	fields := []history.Field{field("cycles", history.Integer), field("cycles", history.Integer), field("level", history.Text), field("level", history.Number)}
	var got []rows.Type
	for _, c := range withDeviceTypes(rows.OfQueries(queries...), queries, fields) {
		got = append(got, c.Type)
	}
	if want := []rows.Type{rows.Bigint, rows.Unknown, rows.Unknown, rows.Unknown, rows.Double}; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the types are %v, want %v", got, want)
	}
}

func TestAnEditOfAKafkaSinkKeepsNamesAndLeavesOldPositions(t *testing.T) {
	current := definition.Sink{Topic: "t", Kafka: "a:9092", KafkaTopic: "copy"}
	stored := &definition.Stored{Kind: definition.KindKafka, Moves: 1, Fields: []definition.Field{{Column: "n", Avro: "n"}, {Column: "a b", Avro: "a_b"}}}
	for want, edit := range map[string]func(*change){
		"1 [n a b]": func(c *change) { c.Kafka = "b:9092" }, // perhaps the same cluster, which then has the exact position
		"2 [n a b]": func(c *change) { c.AtLeastOnce = true },
		"0 [a b]":   func(c *change) { c.restart = true },
		"0 []":      func(c *change) { c.restart, c.KafkaTopic = true, "other" },
	} {
		c, s, names := &change{Sink: current, current: current, stored: stored}, definition.Stored{}, []string{}
		if edit(c); c.keepsPosition() {
			s = *stored
		}
		c.carryKafka(&s, stored)
		for _, f := range s.Fields {
			names = append(names, f.Column)
		}
		if got := fmt.Sprint(s.Moves, names); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
