package devicecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/query"
)

// explainQuery answers a query and prints how that was done.
func explainQuery(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, text string, page int) error {
	var all query.Plan
	pages := 0
	header := http.Header{}
	header.Set("x-gemello-explain", "true")
	start := time.Now()
	err := runQuery(ctx, c, text, page, header, func(h http.Header) error {
		pages++
		var one query.Plan
		if err := json.Unmarshal([]byte(h.Get("x-gemello-explain")), &one); err != nil {
			return fmt.Errorf("cannot decode the query plan: %w; check that the node runs the same version of gemello", err)
		}
		all.Merge(&one)
		return nil
	}, func(json.RawMessage) error { return nil })
	if err != nil {
		return err
	}
	took := time.Since(start)
	if f.JSON {
		return f.PrintJSON(struct {
			query.Plan
			Pages   int     `json:"pages"`
			Seconds float64 `json:"seconds"`
		}{all, pages, took.Seconds()})
	}
	w := cli.NewTable(f.App.Stdout)
	fmt.Fprintln(w, "ACCESS\tINDEX\tPARTITIONS\tINDEX ENTRIES READ\tROWS READ")
	for _, a := range all.Access {
		index := strings.Join(a.Indexes, " + ")
		if index == "" {
			index = "-"
		}
		w.Printf("%s\t%s\t%d\t%d\t%d\n", a.By, index, len(a.Partitions), a.Entries, a.Rows)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(f.App.Stdout, "%d rows in %d pages, %s\n", all.Returned, pages, took.Round(10*time.Microsecond))
	return err
}
