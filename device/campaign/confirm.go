package campaign

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device/query"
)

// CheckConfirm returns an error if a text cannot be the confirmation condition of a campaign. The
// empty text means that the campaign has no such condition.
func CheckConfirm(condition string) error {
	if condition == "" {
		return nil
	}
	if len(condition) > MaxCondition {
		return fmt.Errorf("the condition has %d bytes; at most %d are allowed", len(condition), MaxCondition)
	}
	q, err := query.ParseCondition(condition)
	if err == nil && (q.From != query.Devices || q.Where == nil) {
		return errors.New(`the condition must test the twin of the device, such as "properties.reported.version = '2.0'"`)
	}
	return err
}

// AwaitConfirmation takes back the success that Apply has just given the row. The row is installing
// until the twin matches the campaign's confirmation condition.
func (r *Row) AwaitConfirmation() {
	r.Status, r.Confirming, r.Ended = RowInstalling, true, time.Time{}
	r.Detail = "reported success; waiting for the twin to match the confirmation condition"
}
