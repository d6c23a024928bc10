package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// PagedList is what the commands share that print a list which the node returns page by page.
type PagedList struct {
	*AdminFlags
	client.Pages
	Noun string // in the singular
	// BeforeTable, if set, fetches what the rows of [PrintList] need besides the objects.
	BeforeTable func(context.Context, *AdminClient)
}

// AddListFlags declares the flags of a command that lists the objects at a path.
func AddListFlags(a *App, cmd *cobra.Command, noun, path, member string) *PagedList {
	l := &PagedList{AdminFlags: AddAdminFlags(a, cmd), Pages: client.Pages{Path: path, Member: member}, Noun: noun}
	cmd.Flags().IntVar(&l.Limit, "limit", 0, "maximum number of "+noun+"s to list (default: no limit)")
	cmd.Flags().StringVar(&l.After, "after", "", "list only "+noun+"s whose IDs sort after this ID")
	return l
}

// PrintList prints the list as a JSON array, or as a table with one row for each object.
func PrintList[T any](l *PagedList, header string, row func(Table, *T)) error {
	if l.Limit < 0 {
		return config.Usagef("invalid value \"%d\" for --limit; use a positive number, or 0 for no limit", l.Limit)
	}
	return l.WithClient(l.Cmd, func(ctx context.Context, c *AdminClient) error {
		if l.BeforeTable != nil && !l.JSON {
			l.BeforeTable(ctx, c)
		}
		out := NewBuffer(l.App.Stdout) // a table is written cell by cell
		w := NewTable(out)
		all := []json.RawMessage{}
		if !l.JSON {
			fmt.Fprintln(w, header)
		}
		err := c.Each(ctx, l.Pages, func(raw json.RawMessage) error {
			l.App.Progress.Add(1, l.Noun+"s")
			if l.JSON {
				all = append(all, raw)
				return nil
			}
			var object T
			if err := json.Unmarshal(raw, &object); err != nil {
				return fmt.Errorf("cannot decode the list of %ss: %w", l.Noun, err)
			}
			row(w, &object)
			return nil
		})
		if err != nil {
			return err
		}
		if l.JSON {
			return l.PrintJSON(all)
		}
		return errors.Join(w.Flush(), out.Flush())
	})
}

// PrintRows prints the rows that each visits as JSON lines or, with --json, as one array.
func (f *AdminFlags) PrintRows(each func(visit func(json.RawMessage) error) error) error {
	all := []json.RawMessage{}
	err := each(func(row json.RawMessage) error {
		if f.JSON {
			all = append(all, row)
			return nil
		}
		_, err := fmt.Fprintf(f.App.Stdout, "%s\n", printable.JSON(row))
		return err
	})
	if err != nil || !f.JSON {
		return err
	}
	return f.PrintJSON(all)
}

// PrintDetails prints an object as JSON, or as the pairs of a label and a value that rows returns.
// It leaves out pairs without a value.
func PrintDetails[T any](f *AdminFlags, raw json.RawMessage, rows func(*T) [][2]string) error {
	if f.JSON {
		return f.PrintRaw(raw)
	}
	var object T
	if err := json.Unmarshal(raw, &object); err != nil {
		return fmt.Errorf("cannot decode the node's response: %w", err)
	}
	return PrintPairs(f.App.Stdout, rows(&object))
}

// PrintPairs prints pairs of a label and a value as a table. It leaves out pairs without a value.
func PrintPairs(out io.Writer, rows [][2]string) error {
	w := NewTable(out)
	for _, row := range rows {
		if row[1] != "" {
			w.Printf("%s\t%s\n", row[0], row[1])
		}
	}
	return w.Flush()
}

// DeleteEach deletes the objects with these IDs one by one, and stops at the first error.
func (f *AdminFlags) DeleteEach(noun string, ids []string, path func(id string) string) error {
	return f.WithClient(f.Cmd, func(ctx context.Context, c *AdminClient) error {
		for _, id := range ids {
			if err := c.Call(ctx, "DELETE", path(id), nil, nil, nil, nil); err != nil {
				return fmt.Errorf("cannot delete %s: %w", id, err)
			}
		}
		if f.JSON {
			return f.PrintJSON(map[string]any{"deleted": ids})
		}
		_, err := fmt.Fprintf(f.App.Stdout, "deleted %s\n", plural.Count(len(ids), noun))
		return err
	})
}

// Export calls write with the new file that args name, or with standard output. write returns how
// many objects it wrote, and nouns is what they are called.
func (f *AdminFlags) Export(args []string, nouns string, write func(context.Context, *AdminClient, io.Writer) (int, error)) error {
	return f.WithClient(f.Cmd, func(ctx context.Context, c *AdminClient) error {
		if len(args) == 0 || args[0] == "-" {
			_, err := write(ctx, c, f.App.Stdout)
			return err
		}
		n := 0
		err := datadir.WriteNewFile(CommandName(f.Cmd), args[0], func(w io.Writer) (err error) {
			n, err = write(ctx, c, f.App.Progress.Writer(w))
			return err
		})
		if err != nil {
			return err
		}
		if f.JSON {
			return f.PrintJSON(map[string]any{"exported": n, "file": args[0]})
		}
		_, err = fmt.Fprintf(f.App.Stdout, "exported %d %s\n", n, nouns)
		return err
	})
}

// Sinks returns the sinks of a topic, or all sinks if topic is empty.
func (c *AdminClient) Sinks(ctx context.Context, topic string) ([]sinkapi.Status, error) {
	q := url.Values{}
	if topic != "" {
		q.Set("topic", topic)
	}
	var out struct{ Sinks []sinkapi.Status }
	err := c.Call(ctx, http.MethodGet, "/sinks", q, nil, nil, &out)
	return out.Sinks, err
}
