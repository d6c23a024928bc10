package pipelines

import "github.com/gemello/gemello/windows"

// Interrupt makes the core's present pipelines call check before each row of a window. An error
// of check ends the Apply or Tick, and the core must then be thrown away.
//
// It is for dry runs. One tick can close millions of windows, so a caller that only checked
// between calls could bound neither time nor memory.
func (c *Core) Interrupt(check func() error) {
	for _, p := range c.pipes {
		emit := p.emitRow
		p.emitRow = func(res *windows.Result) error {
			if err := check(); err != nil {
				return err
			}
			return emit(res)
		}
		for _, l := range p.links {
			l.interrupt = check
		}
	}
}
