package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/device"
)

// Headers of log positions (docs/reference/admin-api.md).
const (
	HeaderAfter    = "x-gemello-after"
	HeaderPosition = "x-gemello-log-position"
)

// positionFlags are those of commands whose answer is read from the log or goes
// into it.
type positionFlags struct {
	after string // to wait for
	show  bool
	at    *device.Positions // what the answers so far reflect
}

// AddPositionFlags declares them on a command.
func (f *AdminFlags) AddPositionFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&f.positions.after, "after", "", "before reading, wait until the node has processed the log up to this position (PARTITION:OFFSET[,…]), for example to read your own write")
	fs.BoolVar(&f.positions.show, "position", false, `also print the result's position in the log, which you can pass to --after in a later command. The position is printed to standard error. With --json, the output becomes {"position":…,"result":…}`)
	f.positions.at = &device.Positions{}
}

// ask sets what a request has to wait for.
func (p *positionFlags) ask(h http.Header) {
	if p.after != "" {
		h.Set(HeaderAfter, p.after)
	}
}

// note keeps what an answer reflects; of several answers the oldest counts.
func (p *positionFlags) note(h http.Header) {
	if p.at == nil {
		return
	}
	list, err := device.ParsePositions(h.Get(HeaderPosition))
	if err != nil {
		return // of another version, which says it otherwise
	}
	ctx := device.WithPositions(context.Background(), p.at)
	for _, at := range list {
		device.NotePosition(ctx, at)
	}
}

// wrap is a result with its position.
func (p *positionFlags) wrap(result any) any {
	return struct {
		Position string `json:"position"`
		Result   any    `json:"result"`
	}{p.at.String(), result}
}

// printPosition ends a command's output for people.
func (f *AdminFlags) printPosition() error {
	if !f.positions.show || f.JSON {
		return nil
	}
	_, err := fmt.Fprintf(f.App.Stderr, "position %s\n", f.positions.at)
	return err
}

// withPosition is what --json prints of a result.
func (f *AdminFlags) withPosition(result any) any {
	if !f.positions.show || !f.JSON {
		return result
	}
	return f.positions.wrap(result)
}

// rawWithPosition is withPosition of JSON as it was answered.
func (f *AdminFlags) rawWithPosition(raw json.RawMessage) (json.RawMessage, error) {
	if !f.positions.show || !f.JSON {
		return raw, nil
	}
	return json.Marshal(f.positions.wrap(raw))
}
