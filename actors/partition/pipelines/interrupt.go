package pipelines

// Interrupt makes the core's present pipelines call check before each row that a stage emits. An
// error of check ends the Apply or Tick, and the core must then be thrown away.
//
// It is for dry runs. One tick can close millions of windows, so a caller that only checked
// between calls could bound neither time nor memory.
func (c *Core) Interrupt(check func() error) {
	for _, p := range c.pipes {
		p.interrupt = check
	}
}
