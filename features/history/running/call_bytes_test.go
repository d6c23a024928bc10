package running

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, listCall, request{List: true}, `{"listSqlQueries":true}`)
	calltest.Pin(t, cancelCall, request{Cancel: "q"}, `{"cancelSqlQuery":"q"}`)
}
