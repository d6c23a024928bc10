package story

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// StepOf returns the step whose arguments are the fields of a struct, with their names in lower case.
// A field is a string, a bool, an int or a time.Duration. Zero values are left out.
func StepOf(verb string, args any) Step {
	step := Step{Verb: verb}

	for field, value := range reflect.ValueOf(args).Fields() {
		if value.IsZero() {
			continue
		}

		text := fmt.Sprint(value.Interface())
		if d, ok := value.Interface().(time.Duration); ok {
			text = Duration(d)
		}
		step.Args = append(step.Args, Arg{strings.ToLower(field.Name), text})
	}
	return step
}

// Into is the inverse of [StepOf]. It sets the fields of the struct to which args points.
//
// The tag `required:"true"` makes an argument mandatory, `oneof:"north south"` lists its values, and `most:"5m"`
// limits a duration. Otherwise a duration has at most 1000d, and a number is at most 10000.
func (s Step) Into(args any) error {
	target := reflect.ValueOf(args).Elem()

	var names []string
	for field := range target.Fields() {
		names = append(names, strings.ToLower(field.Name))
	}

	for _, a := range s.Args {
		i := slices.Index(names, a.Name)
		if i < 0 {
			return fmt.Errorf("%s: there is no argument %s; the arguments are %v", s, a.Name, names)
		}
		if allowed := set(target.Type().Field(i).Tag, target.Field(i), a.Value); allowed != "" {
			return fmt.Errorf("%s: cannot read %s=%s; use %s", s, a.Name, a.Value, allowed)
		}
	}

	for i, name := range names {
		if target.Type().Field(i).Tag.Get("required") != "" && target.Field(i).IsZero() {
			return fmt.Errorf("%s: the argument %s is missing or zero; write %[2]s=VALUE", s, name)
		}
	}
	return nil
}

// set parses text into a field. If the text does not fit, set returns what is allowed.
func set(tag reflect.StructTag, field reflect.Value, text string) (allowed string) {
	switch field.Interface().(type) {
	case time.Duration:
		most, _ := parseDuration(cmp.Or(tag.Get("most"), "1000d"))
		d, ok := parseDuration(text)
		if !ok || d > most {
			return "a duration such as 40ms, 90s or 2d6h, of at most " + Duration(most)
		}
		field.SetInt(int64(d))
		text = Duration(d) // 24h is one of the choices if 1d is
	case int:
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 || n > 10000 {
			return "a whole number from 0 to 10000"
		}
		field.SetInt(int64(n))
	case bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return "true or false"
		}
		field.SetBool(b)
	default:
		field.SetString(text)
	}

	if choices := strings.Fields(tag.Get("oneof")); len(choices) > 0 && !slices.Contains(choices, text) {
		return "one of " + strings.Join(choices, ", ")
	}
	return ""
}

// Duration writes a duration with days and without zero parts, such as 2d6h.
func Duration(d time.Duration) string {
	text := ""
	for _, unit := range []struct {
		name string
		size time.Duration
	}{{"d", day}, {"h", time.Hour}, {"m", time.Minute}} {
		if d >= unit.size {
			text += strconv.Itoa(int(d/unit.size)) + unit.name
			d %= unit.size
		}
	}

	if d > 0 || text == "" {
		text += d.String()
	}
	return text
}

func parseDuration(text string) (time.Duration, bool) {
	var days uint64
	if before, after, found := strings.Cut(text, "d"); found {
		var err error
		if days, err = strconv.ParseUint(before, 10, 14); err != nil {
			return 0, false
		}
		text = "0s" + after
	}

	rest, err := time.ParseDuration(text)
	total := time.Duration(days)*day + rest
	return total, err == nil && rest >= 0 && total >= 0
}
