package campaign

import (
	"errors"
	"fmt"
	"strings"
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
	if err != nil {
		return err
	}
	if q.From != query.Devices || len(q.Uses()) == 0 {
		return errors.New(`the condition must test the twin of the device, such as "properties.reported.version = '2.0'"`)
	}
	onlyOffer := true
	for _, u := range q.Uses() {
		if u.Field() == query.FieldNone || u.Field() == query.FieldVersion { // version counts the twin's changes
			return fmt.Errorf("%s is not a value that a device reports; such values start with properties.reported", u)
		}
		path := u.String() + "."
		onlyOffer = onlyOffer && (strings.HasPrefix(path, "properties.desired.") || strings.HasPrefix(path, "properties.reported."+Property+"."))
	}
	if onlyOffer {
		return fmt.Errorf(`desired properties and %s do not show which firmware runs; test a value that the firmware reports, such as "properties.reported.version = '2.0'"`, Property)
	}
	return nil
}

// AwaitConfirmation takes back the success that Apply has just given the row. The row is installing
// until the twin matches the campaign's confirmation condition.
func (r *Row) AwaitConfirmation() {
	r.Status, r.Confirming, r.Ended = RowInstalling, true, time.Time{}
	r.Detail = "reported success; waiting for the twin to match the confirmation condition"
}
