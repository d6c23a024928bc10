package history

import (
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/history"
)

// openQueries returns the routes that read the past. They may create the directory scratch, which
// the node removes at each start.
func openQueries(_ *hub.Parts, _ history.Reader, _ string) (func(*api.Admin) []rest.Route, error) {
	return func(*api.Admin) []rest.Route { return nil }, nil
}
