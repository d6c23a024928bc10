package story

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

type upload struct {
	Device string `required:"true" oneof:"m1 m2"`
	Count  int
	Age    time.Duration
	Raw    bool
}

func TestAStepKeepsItsArguments(t *testing.T) {
	for line, want := range map[string]upload{
		"upload device=m1":                     {Device: "m1"},
		"upload device=m2 count=3 raw=true":    {Device: "m2", Count: 3, Raw: true},
		"upload device=m1 age=40ms":            {Device: "m1", Age: 40 * time.Millisecond},
		"upload device=m1 age=400d":            {Device: "m1", Age: 400 * day},
		"upload device=m1 age=2d6h1m1.5s":      {Device: "m1", Age: 54*time.Hour + 61500*time.Millisecond},
		"upload device=m1 count=1 age=1h30m5s": {Device: "m1", Count: 1, Age: 90*time.Minute + 5*time.Second},
	} {
		story, err := Parse("\ufeff# A comment.\r\n\r\n  " + line + " # another\r\n")
		if err != nil || len(story) != 1 {
			t.Fatalf("%s: %v, %v", line, story, err)
		}

		var got upload
		if err := story[0].Into(&got); err != nil || got != want {
			t.Errorf("%s: %+v, %v", line, got, err)
		}
		if written := StepOf("upload", want).String(); written != line {
			t.Errorf("%s is written as %s", line, written)
		}
	}
}

func TestAMistakeIsNamed(t *testing.T) {
	for line, want := range map[string]string{
		"\nupload m1":                `line 2: cannot read the argument "m1"`,
		"upload device=m1 device=m2": "given twice",
		"upload count=1":             "the argument device is missing",
		"upload device=m9":           "use one of m1, m2",
		"upload device=m1 count=-1":  "from 0 to 10000",
		"upload device=m1 age=3":     "use a duration",
		"upload device=m1 age=-3h":   "use a duration",
		"upload device=m1 raw=maybe": "use true or false",
		"upload device=m1 age=1001d": "of at most 1000d",
		"upload Device=m1":           "there is no argument Device",
		"\xff\xfeu\x00p\x00":         "save it as UTF-8",
		"upload device=m1 aeg=3h":    "there is no argument aeg",
	} {
		story, err := Parse(line)
		if err == nil {
			err = story[0].Into(new(upload))
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", line, err, want)
		}
	}
}

func TestShrinkKeepsOnlyTheNecessarySteps(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var whole, necessary Story
		for i := range random.IntN(60) {
			step := Step{Verb: strconv.Itoa(i)}
			whole = append(whole, step)
			if random.IntN(8) == 0 {
				necessary = append(necessary, step)
			}
		}

		tried := map[string]bool{}
		got := Shrink(whole, func(s Story) bool {
			if tried[s.String()] {
				t.Errorf("seed %d: a story ran twice", seed)
			}
			tried[s.String()] = true

			return !slices.ContainsFunc(necessary, func(n Step) bool {
				return !slices.ContainsFunc(s, func(step Step) bool { return step.Verb == n.Verb })
			})
		})
		if got.String() != necessary.String() {
			t.Errorf("seed %d: %v, want %v", seed, got, necessary)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("upload device=m1 count=3 age=2d6h raw=true # comment\n")
	f.Fuzz(func(t *testing.T, text string) {
		story, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(story.String()); err != nil || !reflect.DeepEqual(again, story) {
			t.Fatalf("%q became %q: %v", story, again, err)
		}

		for _, step := range story {
			var first, second upload
			if step.Into(&first) != nil {
				continue
			}
			if err := StepOf(step.Verb, first).Into(&second); err != nil || first != second {
				t.Fatalf("%+v became %+v: %v", first, second, err)
			}
		}
	})
}
