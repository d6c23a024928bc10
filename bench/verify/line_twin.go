package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

var errNoAnswer = errors.New("the hub did not respond to the device twin request")

// sections are both sections of a twin, as a device and as a service read them.
type sections struct{ Desired, Reported view }

// patchReported reports properties; the error says that what became of the patch
// is not known.
func (l *line) patchReported(ctx context.Context, patch []byte) (int64, error) {
	version, _, err := l.ask(ctx, reportedRequest, patch, 204)
	return version, err
}

func (l *line) readTwin(ctx context.Context) (got sections, err error) {
	_, body, err := l.ask(ctx, twinRequest, nil, 200)
	if err == nil {
		err = json.Unmarshal(body, &got)
	}
	return got, err
}

// ask sends a twin request and waits for the answer with the status that is
// good.
func (l *line) ask(ctx context.Context, topic string, body []byte, good int) (int64, []byte, error) {
	s, err := l.connected(ctx)
	if err != nil {
		return 0, nil, err
	}
	type answer struct {
		status  int
		version int64
		body    []byte
	}
	answered := make(chan answer, 1)
	rid := fmt.Sprint("t", l.asked.Add(1))
	err = s.request(topic, rid, body, func(status int, version int64, body []byte) { answered <- answer{status, version, body} })
	if err != nil {
		return 0, nil, err
	}
	timer := time.NewTimer(answerWithin)
	defer timer.Stop()
	select {
	case a := <-answered:
		if a.status != good {
			return 0, nil, fmt.Errorf("the hub responded to the device twin request with status %d: %s", a.status, a.body)
		}
		return a.version, a.body, nil
	case <-s.done:
	case <-timer.C:
	case <-ctx.Done():
	}
	return 0, nil, errNoAnswer
}
