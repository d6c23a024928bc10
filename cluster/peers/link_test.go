package peers

import (
	"errors"
	"testing"
	"time"
)

func TestCutNetworkHeals(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	b := start(t, "b", nil, a)
	awaitLinks(t, a, b)
	for _, m := range []*member{a, b} {
		m.net.set(true)
	}
	a.awaitMembers("a")
	b.awaitMembers("b")
	for _, m := range []*member{a, b} {
		m.net.set(false)
	}
	a.awaitMembers("a", "b")
	b.awaitMembers("a", "b")
	awaitLinks(t, a, b)
	a.mustAsk(b, "hello")
	b.mustAsk(a, "hello")
}

func TestCutLinkHealsWithinTheView(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	b := start(t, "b", nil, a)
	awaitLinks(t, a, b)
	// One way is enough: the link needs both.
	a.net.set(true)
	a.await("the end of its link", func() bool { return a.downs["b"] == 1 })
	b.await("the end of its link", func() bool { return b.downs["a"] == 1 })
	a.net.set(false)
	awaitLinks(t, a, b)
	a.mustAsk(b, "hello")
}

func TestBrokenLinkFailsWhatIsUnderWay(t *testing.T) {
	t.Parallel()
	reached := make(chan *Incoming, 1)
	a := start(t, "a", nil)
	b := start(t, "b", func(o *Options) { o.Handle = func(in *Incoming) { reached <- in } }, a)
	awaitLinks(t, a, b)
	failed := make(chan error)
	go func() {
		_, err := a.ask(b, "?")
		failed <- err
	}()
	in := <-reached
	a.net.set(true)
	select {
	case err := <-failed:
		if !errors.Is(err, ErrBroken) {
			t.Errorf("error %v", err)
		}
	case <-time.After(patience):
		t.Error("the request still waits after the link broke")
	}
	b.await("the end of its link", func() bool { return !b.isUp("a") })
	in.Answer([]byte("to nobody"))
	a.net.set(false)
}

func TestFrozenProcessBlocksNobody(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	a := start(t, "a", nil)
	b := start(t, "b", nil, a)
	c := start(t, "c", nil, a)
	awaitLinks(t, a, b, c)
	thaw := b.net.freeze()
	defer thaw()
	body := make([]byte, 100_000)
	refused := 0
	for range 2000 {
		err := a.Send("b", Message{Body: body})
		if errors.Is(err, ErrBusy) {
			refused++
		}
	}
	a.mustAsk(c, "hello")
	if refused == 0 {
		t.Error("nothing was refused")
	}
	a.await("the end of the link to b", func() bool { return !a.isUp("b") })
	thaw()
	awaitLinks(t, a, b, c)
	a.mustAsk(b, "hello")
}
