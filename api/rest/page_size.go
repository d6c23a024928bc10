package rest

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/device"
)

// Headers of the requests and responses that page through a list (azure-iot-wire 5.5).
const (
	HeaderMaxItems     = "x-ms-max-item-count"
	HeaderContinuation = "x-ms-continuation"
	HeaderItemType     = "x-ms-item-type"
)

// PageSize reads how many items of a list a client wants at once. Azure takes another
// number for one that it can't use, and so does this: more than the most is lowered to
// it, since clients ask for all that their user wants and go on with the continuation,
// and less than one leaves the choice to the hub.
func PageSize(text string, otherwise, most int) (int, error) {
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.Atoi(text) // at the end of its range where the text is beyond
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return 0, fmt.Errorf("%w: the page size must be a number from 1 to %d, not %.20q", device.ErrArgument, most, text)
	}
	if n < 1 {
		return otherwise, nil
	}
	return min(n, most), nil
}
