package api

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
)

// SourceFields lists the fields that a query over a source can read.
type SourceFields struct {
	Source    string        `json:"source"`
	Records   int           `json:"records"`   // how many recent records were read
	Truncated bool          `json:"truncated"` // the records may have more fields
	Fields    []SourceField `json:"fields"`    // of the payloads
	Builtins  []SourceField `json:"builtins"`  // columns that the hub supplies
}

// SourceField is a field of a source's records.
type SourceField struct {
	Name    string   `json:"name"` // as a query writes it
	Path    []string `json:"path"`
	Types   []string `json:"types"`
	Records int      `json:"records,omitempty"` // how many of the recent records have the field
}

func (a *Admin) sourceFields(ctx context.Context, c *rest.Call) error {
	topic := c.Path[3]
	if strings.EqualFold(topic, sql.DevicesSource) { // the devices' messages, whatever topic patterns match the word
		if err := a.PermitInGroup(c, users.ReadHub); err != nil {
			return err
		}
		topic = a.deviceLog()
	}
	format, err := a.payloadOf(ctx, c, topic)
	if err != nil {
		return err
	}
	view, err := a.openView(ctx, c, topic)
	if err != nil {
		return err
	}
	defer view.close()
	var senders func(string, time.Time) bool
	if view.members != nil {
		senders = func(id string, arrival time.Time) bool { return group.Owns(view.members, id, arrival) }
	}
	fields, err := a.o.Pipelines.Fields(ctx, c.Path[3], format, senders)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(fields))
}
