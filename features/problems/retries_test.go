package problems

import (
	"testing"
	"time"

	"github.com/gemello/gemello/features/problems/causes"
	"github.com/gemello/gemello/sinks/definition"
)

func TestOnlyDeadLettersAfterTheLastRetryCount(t *testing.T) {
	start := time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)
	r := retries{since: start}

	for _, step := range []struct {
		name, retry   string
		finished      time.Duration
		counted, want int64
	}{
		{name: "a retry from before the start", retry: "a", finished: -time.Hour, counted: 2, want: 2},
		{name: "a new retry", retry: "b", finished: time.Hour, counted: 4, want: 0},
		{name: "more rejections", retry: "b", finished: time.Hour, counted: 6, want: 2},
		{name: "a second retry", retry: "c", finished: 2 * time.Hour, counted: 6, want: 0},
	} {
		sinks := []causes.Sink{{Name: "s", DeadLetters: step.counted, Retry: &definition.Retry{ID: step.retry, Finished: start.Add(step.finished)}}}
		r.subtract(sinks)
		if sinks[0].DeadLetters != step.want {
			t.Errorf("%s: %d dead letters count, want %d", step.name, sinks[0].DeadLetters, step.want)
		}
	}
}
