package api

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// Indexes keeps the secondary indexes of queries. Errors wrap device.ErrNoObject or
// device.ErrArgument.
type Indexes interface {
	Indexes(ctx context.Context) ([]query.Index, error)
	// CreateIndex makes an index, which is built after the return, and returns its path
	// as indexes are named.
	CreateIndex(ctx context.Context, path string, a device.Audit) (text string, created bool, err error)
	DropIndex(ctx context.Context, path string, a device.Audit) error
}

func (a *Admin) listIndexes(ctx context.Context, c *rest.Call) error {
	list, err := a.o.Indexes.Indexes(ctx)
	if err != nil {
		return err
	}
	if list == nil {
		list = []query.Index{}
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Indexes []query.Index `json:"indexes"`
	}{list}))
}

func (a *Admin) createIndex(ctx context.Context, c *rest.Call) error {
	text, created, err := a.o.Indexes.CreateIndex(ctx, c.Path[3], c.Audit)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
	}
	return c.Reply(status, rest.Marshal(struct {
		Path string `json:"path"`
	}{text}))
}

func (a *Admin) dropIndex(ctx context.Context, c *rest.Call) error {
	if err := a.o.Indexes.DropIndex(ctx, c.Path[3], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
