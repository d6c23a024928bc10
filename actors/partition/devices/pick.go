package devices

import "github.com/gemello/gemello/device/query"

// pickNext calls add for each device or module of the page after the cursor that matches a
// condition and is in a device group, and moves the cursor to the end of the page. It reports whether
// that was the last page.
// Jobs and campaigns store the cursor, so a repeated record continues instead of picking again.
func (d *Core) pickNext(q *query.Query, group string, cursor *string, add func(entity string) error) (done bool, err error) {
	page, err := d.page(q.From, *cursor, pickPage)
	if err != nil {
		return false, err
	}
	for i := range page {
		*cursor = entityOf(&page[i])
		if !q.Match(d.twinRow(&page[i])) {
			continue
		}
		if inside, err := d.inGroup(group, *cursor); err != nil {
			return false, err
		} else if !inside {
			continue
		}
		if err := add(*cursor); err != nil {
			return false, err
		}
		d.unsaved++
	}
	return len(page) < pickPage, nil
}
