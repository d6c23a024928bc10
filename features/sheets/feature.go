package sheets

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/sheets/sheet"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// The limits of a file. The console sends a request for each row.
const (
	maxBytes = 1 << 20
	maxRows  = 10_000
	// These bound the memory of the decoded rows and of the response.
	maxMembers, maxName, maxCells = 200, 100, 200_000
)

// Feature returns the feature.
func Feature() hub.Feature {
	return hub.Feature{Name: "sheets", Open: func(*hub.Parts) (*hub.Hooks, error) {
		h := handler{share.New(share.Options{What: "files of devices", Size: 2, Reserved: 1, PerHolder: 1, Waiting: 16})}
		routes := []rest.Route{{Method: http.MethodPost, Path: "device-sheet", Name: "read_device_sheet", Right: users.Operate, Handle: h.read}}
		return &hub.Hooks{AdminRoutes: func(*api.Admin) []rest.Route { return routes }}, nil
	}}
}

type handler struct {
	reading *share.Pool // bounds the memory of decoded rows
}

type response struct {
	Export   bool     `json:"export,omitempty"`
	Columns  []string `json:"columns,omitempty"`
	Rows     []row    `json:"rows,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

type row struct {
	Line     int            `json:"line"`
	DeviceID string         `json:"deviceId"`
	Identity map[string]any `json:"identity"`
	Twin     map[string]any `json:"twin"`
	Error    string         `json:"error,omitempty"`
}

func (h handler) read(ctx context.Context, c *rest.Call) error {
	place, err := h.reading.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()

	data, err := c.RawBody(maxBytes)
	if err != nil {
		return err
	}
	out, err := describe(data)
	if err != nil {
		return fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func describe(data []byte) (response, error) {
	if export, err := sheet.IsExport(data); err != nil || export {
		return response{Export: export}, err
	}

	s, err := sheet.ReadIf(data, checkSize)
	if err != nil {
		return response{}, err
	}

	out := response{Columns: s.Columns, Warnings: s.Warnings}
	for _, r := range s.Rows {
		described := row{Line: r.Line, DeviceID: r.ID, Identity: r.Identity, Twin: r.Twin}
		if r.Err != nil {
			described.Error = r.Err.Error()
		}
		out.Rows = append(out.Rows, described)
	}
	return out, nil
}

func checkSize(size sheet.Size) error {
	switch {
	case size.Lines > maxRows:
		return fmt.Errorf("the file has more than %d rows; split it, or use gemello device import", maxRows)
	case size.Members > maxMembers, size.LongestName > maxName:
		return fmt.Errorf("the header has more than %d names, or a name of more than %d bytes; shorten it, or use gemello device import", maxMembers, maxName)
	case size.Lines*size.Members > maxCells:
		return fmt.Errorf("the file has more than %d cells; split it, or use gemello device import", maxCells)
	}
	return nil
}
