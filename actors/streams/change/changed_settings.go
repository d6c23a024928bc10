package change

import (
	"cmp"
	"fmt"
	"reflect"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// changedSettings describes each setting that an apply has changed. A setting that the user leaves out
// returns to its default, which would otherwise go unnoticed. before is nil for a new pipeline.
func changedSettings(before, d *pipelines.Definition) (list []string) {
	if before == nil {
		return nil
	}

	was, is := before.EnsureDefaults(), d.EnsureDefaults()
	if was.HasDelay() && is.HasDelay() {
		// The setting delay stands for both tolerances, so report one change instead of two.
		was.Delay, is.Delay = duration.Format(was.Late.Duration()), duration.Format(is.Late.Duration())
		was.Late, was.OutOfOrder = is.Late, is.OutOfOrder
	}

	old, next := reflect.ValueOf(was), reflect.ValueOf(is)
	for i := range old.NumField() {
		tag := old.Type().Field(i).Tag
		isSetting := tag.Get("usage") != ""
		if !isSetting || old.Field(i).Equal(next.Field(i)) {
			continue
		}

		text := tag.Get("yaml") + " changed"
		if from, to := settingText(old.Field(i)), settingText(next.Field(i)); from != to {
			text += " from " + from + " to " + to
		}
		list = append(list, text)
	}
	return list
}

func settingText(v reflect.Value) string {
	switch value := v.Interface().(type) {
	case windows.Tick:
		return duration.Format(value.Duration())
	case pipeline.Source:
		if value != "" {
			return "a file"
		}
	}
	return cmp.Or(fmt.Sprint(v.Interface()), "none")
}
