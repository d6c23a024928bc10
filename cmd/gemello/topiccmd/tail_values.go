package topiccmd

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// payloadOf returns what tail --values prints for a record, always on one line. The
// node sends a text or binary payload as a JSON string, which is unquoted unless asJSON
// is set.
func payloadOf(line []byte, asJSON bool) ([]byte, error) {
	var record struct {
		Value    json.RawMessage
		Encoding string
	}
	if err := json.Unmarshal(line, &record); err != nil {
		return nil, fmt.Errorf("cannot decode a record from the node: %w", err)
	}
	if record.Encoding == "" || asJSON {
		return printable.JSON(record.Value), nil
	}
	var text string
	if err := json.Unmarshal(record.Value, &text); err != nil {
		return nil, fmt.Errorf("cannot decode a record from the node: %w", err)
	}
	return []byte(printable.Text(text)), nil
}

// printRecord prints one line of a topic's stream. With values set, only payloads go to
// standard output.
func printRecord(f *cli.AdminFlags, line []byte, values bool) (err error) {
	switch {
	case !values:
		line = printable.JSON(line)
	case isSkipped(line):
		var notice struct{ Skipped int64 }
		if err := json.Unmarshal(line, &notice); err != nil {
			return fmt.Errorf("cannot decode a record from the node: %w", err)
		}
		fmt.Fprintf(f.App.Stderr, "gemello: skipped %s\n", plural.Count(notice.Skipped, "record"))
		return nil
	default:
		if line, err = payloadOf(line, f.JSON); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(f.App.Stdout, "%s\n", line)
	return err
}
