package nodecall

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type greeting struct {
	Name string `json:"greet"`
}

var greet = Call[greeting, string]{Prefix: `{"greet":`}

func echo(g greeting) (string, error) { return g.Name, nil }

func TestTheLongestPrefixGetsARequest(t *testing.T) {
	errBusy := errors.New("busy")
	router := Router{
		greet.Handle(echo),
		Call[greeting, string]{Prefix: `{"greet":"plain`, Plain: true}.Handle(echo),
		Call[greeting, string]{Prefix: `{"greet":"busy"`}.Handle(func(greeting) (string, error) { return "", errBusy }),
	}

	for _, c := range []struct {
		request, want string
		err           error
	}{
		{request: `{"greet":"<","newer":1}`, want: `"\u003c"`},
		{request: `{"greet":"plain <"}`, want: `"plain <"`},
		{request: `{"greet":"busy"}`, err: errBusy},
		{request: `{"greeting":"a"}`, err: ErrUnknown},
		{request: `{"newer":1,"greet":"a"}`, err: ErrUnknown},
		{request: ``, err: ErrUnknown},
	} {
		for range 2 {
			slices.Reverse(router)
			if got, err := router.Answer([]byte(c.request)); string(got) != c.want || !errors.Is(err, c.err) {
				t.Errorf("%s: got %s and %v, want %s and %v", c.request, got, err, c.want, c.err)
			}
		}
	}

	if got, err := router.Answer([]byte(`{"greet":1}`)); err == nil {
		t.Errorf("a malformed request got the answer %s", got)
	}
}

func TestTwoHandlersCannotShareAPrefix(t *testing.T) {
	if err := (Router{greet.Handle(echo)}).Check(); err != nil {
		t.Error(err)
	}
	if err := (Router{greet.Handle(echo), greet.Handle(echo)}).Check(); err == nil {
		t.Error("the second handler was accepted")
	}
}

// mixedPeers are two nodes that answer, one that answers with another type, and a silent node.
type mixedPeers struct{}

func (mixedPeers) CollectReports(context.Context, []byte) ([][]byte, []string) {
	return [][]byte{[]byte(`"a"`), []byte(`2`), []byte(`"c"`)}, []string{"d"}
}

func TestAskAllKeepsTheReadableAnswers(t *testing.T) {
	answers, silent, err := greet.AskAll(t.Context(), mixedPeers{}, greeting{})
	if !slices.Equal(answers, []string{"a", "c"}) || !slices.Equal(silent, []string{"d"}) || err == nil {
		t.Errorf("got the answers %q, the silent nodes %q and the error %v", answers, silent, err)
	}

	answers, silent, err = greet.AskAll(t.Context(), nil, greeting{})
	if answers != nil || silent != nil || err != nil {
		t.Errorf("a node that is alone got %q, %q and %v", answers, silent, err)
	}
}

func TestRepeatEndsWithAnAnswerOrWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		attempts := 0
		Repeat(ctx, time.Second, func() bool {
			attempts++
			return attempts >= 3
		})
		if attempts != 3 {
			t.Errorf("made %d attempts, want 3", attempts)
		}

		Repeat(ctx, time.Second, func() bool { return false })
		if ctx.Err() == nil {
			t.Error("gave up before the context ended")
		}
	})
}
