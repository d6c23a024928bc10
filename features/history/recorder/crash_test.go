package recorder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
)

var errKilled = errors.New("killed")

// gated is a destination that calls gate before and after each operation. An error of gate is the
// error of the operation.
type gated struct {
	destination.Store
	gate func(operation, name string) error
}

func (g gated) around(operation, name string, do func() error) error {
	if err := g.gate(operation, name); err != nil {
		return err
	}
	err := do()
	return errors.Join(err, g.gate("after "+operation, name))
}

func (g gated) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	return g.around("put", name, func() error { return g.Store.Put(ctx, name, contentType, write) })
}

func (g gated) Remove(ctx context.Context, name string) error {
	return g.around("remove", name, func() error { return g.Store.Remove(ctx, name) })
}

func (g gated) List(ctx context.Context, prefix string) (files []destination.Info, err error) {
	err = g.around("list", prefix, func() (err error) {
		files, err = g.Store.List(ctx, prefix)
		return err
	})
	return files, err
}

func (r *rig) gatedNode(gate func(operation, name string) error, change ...func(*Options)) *node {
	return r.node(append(change, func(o *Options) { o.Store = manifest.NewStore(gated{r.files, gate}, "id") })...)
}

// puppet is a node that works only while the test lets it, and is frozen otherwise.
type puppet struct {
	*node
	resume chan bool   // false kills the node
	paused chan string // the operation at which the node waits; closed when the node has ended
}

func (r *rig) puppet(change ...func(*Options)) *puppet {
	p, dead := &puppet{resume: make(chan bool), paused: make(chan string)}, false
	gate := func(operation, name string) error {
		if !dead {
			p.paused <- operation + " " + name
			dead = !<-p.resume
		}
		if dead {
			return errKilled
		}
		return nil
	}
	p.node = r.gatedNode(gate, change...)
	go func() {
		defer close(p.paused)
		for gate("work", "") == nil {
			if err := p.work(); err != nil && strings.Contains(err.Error(), "another copy") {
				r.t.Error(err)
			}
		}
	}()
	<-p.paused
	r.t.Cleanup(p.kill)
	return p
}

// step lets the node run to its next operation, which it returns.
func (p *puppet) step() string {
	p.resume <- true
	return <-p.paused
}

// runTo lets the node run until it is about to do an operation that contains a text.
func (p *puppet) runTo(text string) {
	p.r.t.Helper()
	for range 1000 {
		if at := p.step(); strings.Contains(at, text) && !strings.HasPrefix(at, "after") {
			return
		}
	}
	p.r.t.Fatalf("the node never came to %q", text)
}

func (p *puppet) kill() {
	select {
	case p.resume <- false:
		<-p.paused
	case <-p.paused:
	}
}

// checker compares the history with the model, as a query and as an outside tool see it.
type checker struct {
	r        *rig
	observer *node
	times    []time.Time       // of the model's rows
	finished map[string]string // the content of each file that was seen in the folder of a day
}

func (c *checker) send(n int) {
	c.r.send(n)
	c.times = append(c.times, slices.Repeat([]time.Time{c.r.now()}, n)...)
}

func (c *checker) check() {
	t := c.r.t
	t.Helper()
	// No row may go before its time, and older rows may be there only once.
	for _, from := range []time.Time{start, c.r.now().Add(-c.r.sources[0].Keep)} {
		f := everything
		f.From = from.UnixMilli()
		s := c.observer.open(history.Devices, f)
		got, err := bodies(t.Context(), s)
		s.Close()
		must(t, err)
		first, _ := slices.BinarySearchFunc(c.times, from, time.Time.Compare)
		if len(s.Warnings) == 1 && s.Warnings[0].Code == history.BeginsLater && from.Equal(start) {
			first = len(c.times) - len(got)
		}
		must(t, sameRows(got, c.r.model()[first:]))
	}
	for _, name := range c.r.glob("devices/date=*/*") {
		data, err := os.ReadFile(name)
		must(t, err)
		if old, seen := c.finished[name]; seen && old != string(data) {
			t.Fatalf("%s has changed", name)
		}
		c.finished[name] = string(data)
	}
	rows := slices.Sorted(slices.Values(c.r.finishedRows()))
	must(t, sameRows(rows, slices.Compact(slices.Clone(rows))))
}

func newChecker(r *rig) *checker {
	return &checker{r: r, observer: r.node(), finished: map[string]string{}}
}

// finish lets a new node complete the work, and checks that no file is left over.
func (c *checker) finish(change ...func(*Options)) {
	t, n := c.r.t, c.r.node(change...)
	t.Helper()
	must(t, n.Compact(t.Context()))
	c.r.trim(deviceLog)
	c.check()
	if st := n.status(history.Devices); st.Bytes != c.r.diskBytes() || st.Rows != int64(len(c.r.finishedRows())) || len(st.Damaged) > 0 {
		t.Fatalf("the status is %+v, and the files are %v", st, c.r.glob("devices/*/*"))
	}
}

func TestWritersThatFreezeWakeAndDieKeepEachRowOnce(t *testing.T) {
	t.Parallel()
	freezeAndKillWriters(t, 1, 25)
}

func TestWritersKeepEachRowOnceThroughManyFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	seeds := 4
	if soak.On() {
		seeds = 200
	}
	freezeAndKillWriters(t, seeds, 70)
}

func freezeAndKillWriters(t *testing.T, seeds, actions int) {
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random, r := rand.New(rand.NewPCG(uint64(seed), 1)), newRig(t, 2)
			r.sources[0].Keep = 3 * time.Hour
			short := func(o *Options) { o.Hour, o.Day = 20*time.Minute, time.Hour }
			c, puppets := newChecker(r), []*puppet{r.puppet(short), r.puppet(short), r.puppet(short)}
			c.send(3)
			current := 0
			for range actions {
				switch action := random.IntN(10); action {
				case 0:
					puppets[current].kill()
					puppets[current] = r.puppet(short)
				case 1, 2:
					current = random.IntN(len(puppets))
				default:
					c.send(1 + random.IntN(4))
					r.pass(time.Duration(random.IntN(20)) * time.Minute)
				}
				for range random.IntN(50) {
					puppets[current].step()
				}
				c.check()
			}
			for _, p := range puppets {
				p.kill()
			}
			c.finish(short)
		})
	}
}

// A day's work has a copy, a merge, a move, an expiry and removals. The first writer stops at each
// step of it in turn, a second writer does all the work, and then the first writer goes on.
func TestAWriterMayFreezeAtEveryStep(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	stride := 7
	if soak.On() {
		stride = 1
	}
	for steps, done := 1, false; !done; steps += stride {
		t.Run(fmt.Sprint(steps), func(t *testing.T) {
			done = true // also after a failure
			r := newRig(t, 2)
			r.sources[0].Keep = 2 * day
			c, first := newChecker(r), r.puppet()
			for range 2 {
				c.send(3)
				first.runTo("work")
				r.pass(day / 2 * 3)
				c.send(3)
				first.runTo("work")
				c.send(3)
			}
			r.pass(day)
			finished := false
			for i := 0; i < steps && !finished; i++ {
				finished = strings.HasPrefix(first.step(), "work")
			}
			c.check()
			c.send(3)
			r.node().mustWork()
			c.check()
			first.runTo("work")
			c.check()
			first.kill()
			c.finish()
			done = finished
		})
	}
}

// The late manifest of a frozen writer is continued by a third writer, while the first manifest of
// the second writer is still on its way.
func TestALateManifestMayBeContinued(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	c, first, second, third := newChecker(r), r.puppet(), r.puppet(), r.puppet()
	c.send(3)
	first.runTo("put devices/_recent")
	first.runTo("put devices/_manifests")
	second.runTo("put devices/_manifests")
	third.runTo("list devices/_manifests")
	first.runTo("work")
	third.runTo("put devices/_manifests")
	second.runTo("work")
	c.check()
	third.runTo("work")
	c.check()
	c.finish()
}

// A fenced writer still publishes a merge, which the first manifest of the next writer then hides.
// The fenced writer must neither remove the inputs nor show the result to outside tools.
func TestAMergeThatIsPublishedLateHasNoLastingEffect(t *testing.T) {
	t.Parallel()
	for _, pinned := range []bool{false, true} { // with a pin, the writer comes to the move without a removal
		r := newRig(t, 1)
		c, first, second := newChecker(r), r.puppet(), r.puppet()
		for range 2 {
			c.send(3)
			first.runTo("work")
		}
		r.pass(2 * day)
		first.runTo("put devices/_recent")
		first.runTo("put devices/_manifests")
		second.runTo("put devices/_manifests")
		if pinned {
			first.o.Store.Pin(history.Devices)
		}
		first.runTo("work")
		second.step()
		second.kill()
		c.check()
		c.finish()
	}
}

func TestAFrozenWriterDoesNotSweepTheFilesOfItsSuccessor(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	c, first, second := newChecker(r), r.puppet(), r.puppet()
	c.send(3)
	first.runTo("work")
	r.pass(2 * time.Hour)
	first.runTo("put devices/_manifests")
	for first.step() != "list devices/" { // until the hourly sweep begins
	}
	c.send(3)
	second.runTo("put devices/_recent")
	second.step()
	first.runTo("work")
	second.runTo("work")
	c.check()
	c.finish()
}
