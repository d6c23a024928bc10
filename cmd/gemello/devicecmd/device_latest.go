package devicecmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/plainjson"
)

// latestValues is the member latest in the output of device show.
type latestValues struct {
	Enabled   bool `json:"enabled"`
	Truncated bool `json:"truncated"`
	Fields    []struct {
		Path  string          `json:"path"`
		Names []string        `json:"names"`
		Value json.RawMessage `json:"value"`
		Time  *time.Time      `json:"time"` // nil if the field has never had a good value

		State      latest.Quality `json:"state,omitempty"`
		UnfitSince time.Time      `json:"unfitSince,omitzero"`
		StaleAfter int64          `json:"staleAfter,omitempty"` // in seconds
	} `json:"fields"`
	TooOld   latest.TooOld      `json:"tooOld,omitzero"`
	Writable []typeapi.Writable `json:"writable,omitempty"`
}

// fetchLatestValues returns nil if the node runs a release without latest values.
func fetchLatestValues(ctx context.Context, c *cli.AdminClient, id, module string) (*latestValues, error) {
	var values *latestValues
	err := c.Call(ctx, "GET", cli.DevicePath(id)+"/latest", cli.ModuleParameter(module), nil, nil, &values)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusNotImplemented {
		return nil, nil
	}
	return values, err
}

// addMember appends a member to the JSON object of a device, whose members keep their order.
func addMember(device json.RawMessage, name string, v any) (json.RawMessage, error) {
	out := bytes.NewBuffer(bytes.TrimSuffix(bytes.TrimSpace(device), []byte("}")))
	out.WriteString(`,"` + name + `":`)
	err := plainjson.NewEncoder(out).Encode(v)
	return append(out.Bytes(), '}'), err
}

// print writes the values as a table, or nothing if there are none. fields give units and labels.
func (v *latestValues) print(out io.Writer, now time.Time, fields []definition.Field) error {
	w := cli.NewTable(out)
	if len(v.Fields) > 0 {
		w.Printf("\nLATEST\tAGE\tVALUE\n")
	}
	for _, f := range v.Fields {
		value := string(f.Value)
		if i := slices.IndexFunc(fields, func(d definition.Field) bool { return slices.Equal(f.Names, []string{d.Name}) }); i >= 0 {
			if n, err := strconv.ParseFloat(value, 64); err == nil && driver.WithoutNoise(n) != n {
				value = strconv.FormatFloat(n, 'g', 12, 64)
			}
			if fields[i].Unit != "" {
				value += " " + fields[i].Unit
			}
			if fields[i].Label != "" {
				value += " (" + fields[i].Label + ")"
			}
		}
		age := "-"
		if f.Time != nil {
			age = shortAge(now.Sub(*f.Time))
		}
		switch {
		case f.Time == nil:
			value = fmt.Sprintf("UNFIT for %s, and there has been no good value", shortAge(now.Sub(f.UnfitSince)))
		case f.State == latest.Unfit:
			value = fmt.Sprintf("UNFIT for %s; the last good value is %s", shortAge(now.Sub(f.UnfitSince)), value)
		case f.State == latest.Stale:
			value = fmt.Sprintf("STALE after %s; the last value is %s", duration.Format(time.Duration(f.StaleAfter)*time.Second), value)
		}
		w.Printf("%s\t%s\t%s\n", f.Path, age, value)
	}
	if v.Truncated {
		w.Printf("\nSome latest values are missing, because the device has sent too many fields or too large values.\n")
	}
	if old := v.TooOld; old.Count > 0 {
		w.Printf("\nReadings too old for the latest values: %d, the last %s ago.\nUnless the device uploads late, check its clock and the driver's zone.\n", old.Count, shortAge(now.Sub(old.Last)))
	}
	return w.Flush()
}

// shortAge rounds an age down to its largest unit.
func shortAge(age time.Duration) string {
	switch {
	case age < 2*time.Minute:
		return fmt.Sprintf("%ds", max(0, age)/time.Second)
	case age < 2*time.Hour:
		return fmt.Sprintf("%dm", age/time.Minute)
	case age < 48*time.Hour:
		return fmt.Sprintf("%dh", age/time.Hour)
	}
	return fmt.Sprintf("%dd", age/(24*time.Hour))
}
