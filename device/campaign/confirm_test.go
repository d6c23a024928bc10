package campaign

import "testing"

func TestAConfirmationMustBeAbleToTellFirmwaresApart(t *testing.T) {
	for _, condition := range []string{"1 = 1", "version = 2", "firmware = 2", "properties.desired.v = 2", "properties.reported.gemelloUpdate.version = '2'"} {
		if CheckConfirm(condition) == nil {
			t.Errorf("%s is accepted", condition)
		}
	}
	for _, condition := range []string{"tags.tested = true", "lastActivityTime > '2026'", "properties.reported.v = properties.reported.gemelloUpdate.version"} {
		if err := CheckConfirm(condition); err != nil {
			t.Errorf("%s: %v", condition, err)
		}
	}
}
