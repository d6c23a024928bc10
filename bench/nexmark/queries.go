package nexmark

import (
	"embed"
	"fmt"
	"slices"
)

//go:embed queries/*.sql
var scripts embed.FS

// Queries are the numbers of the queries that both engines can run in an append-only form.
var Queries = []int{0, 1, 2, 3, 4, 5, 7, 8, 9, 11, 12, 13, 14, 15, 17, 18, 19, 20, 21, 22}

const (
	sideInputQuery  = 13
	javaScriptQuery = 14
	sideInputRows   = 10_000
)

// keepsState reports whether a query has a window or a join of streams.
func keepsState(query int) bool {
	return !slices.Contains([]int{0, 1, 2, sideInputQuery, javaScriptQuery, 21, 22}, query)
}

const countChar = `function main(text, character) {
	var count = 0;
	for (var at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count++;
	return count;
}`

// definition returns a query's pipeline as the admin API takes it.
func definition(query int, in, out string) (map[string]any, error) {
	steps, err := scripts.ReadFile("queries/steps.sql")
	if err != nil {
		return nil, err
	}
	script, err := scripts.ReadFile(fmt.Sprintf("queries/q%d.sql", query))
	if err != nil {
		return nil, fmt.Errorf("there is no query %d; choose among %v", query, Queries)
	}
	d := map[string]any{
		"query": string(steps) + string(script), "inputs": map[string]string{"input": in}, "outputs": map[string]string{"output": out},
		"key": "none", "outOfOrder": "4s", // as Flink's watermark
	}
	switch query {
	case javaScriptQuery:
		d["functions"] = map[string]string{"countChar": countChar}
	case sideInputQuery:
		rows := make([]map[string]any, sideInputRows)
		for id := range rows {
			rows[id] = map[string]any{"id": id, "label": fmt.Sprint("value-", id)}
		}
		d["references"] = map[string]any{"side": map[string]any{"file": "side.json", "rows": rows}}
	}
	return d, nil
}
