package story

import (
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
// A field with a tag such as `oneof:"north south"` accepts only those values, and the tag
// `required:"true"` makes the argument mandatory.
func (s Step) Into(args any) error {
	var names []string
	for field, value := range reflect.ValueOf(args).Elem().Fields() {
		name := strings.ToLower(field.Name)
		names = append(names, name)

		i := slices.IndexFunc(s.Args, func(a Arg) bool { return a.Name == name })
		if i < 0 && field.Tag.Get("required") != "" {
			return fmt.Errorf("%s: the argument %s is missing; add %[2]s=VALUE", s, name)
		}
		if i < 0 {
			continue
		}

		if allowed := set(field, value, s.Args[i].Value); allowed != "" {
			return fmt.Errorf("%s: cannot read %s=%s; use %s", s, name, s.Args[i].Value, allowed)
		}
	}

	for _, a := range s.Args {
		if !slices.Contains(names, a.Name) {
			return fmt.Errorf("%s: there is no argument %s; the arguments are %v", s, a.Name, names)
		}
	}
	return nil
}

// set parses text into a field. If the text does not fit, set returns what is allowed.
func set(field reflect.StructField, value reflect.Value, text string) (allowed string) {
	if choices := strings.Fields(field.Tag.Get("oneof")); len(choices) > 0 && !slices.Contains(choices, text) {
		return "one of " + strings.Join(choices, ", ")
	}

	switch value.Interface().(type) {
	case time.Duration:
		d, ok := parseDuration(text)
		if !ok {
			return "a duration such as 40ms, 90m or 2d6h"
		}
		value.SetInt(int64(d))
	case int:
		n, err := strconv.ParseUint(text, 10, 31)
		if err != nil {
			return "a whole number that is not negative"
		}
		value.SetInt(int64(n))
	case bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return "true or false"
		}
		value.SetBool(b)
	default:
		value.SetString(text)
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
