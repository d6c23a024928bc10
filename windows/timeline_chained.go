package windows

// ChainGuard returns the guard of a chained timeline, which reads the rows of another pipeline. Neither
// records nor the node's clocks move the watermark of such a timeline: the caller passes the writer's
// progress, plus the late tolerance, to [Timeline.Advance].
//
// A chained timeline has no timestamps to judge, so the mode takes the place of the guard. Every
// checkpoint and rewind point thereby says which mode was in force.
func ChainGuard() Guard { return Guard{Wall: MaxTick, Idle: MaxTick} }

// Chained reports whether the timeline has the [ChainGuard].
func (t *Timeline) Chained() bool { return t.chained }

// admitChained is Admit for a chained timeline. A row is behind the watermark only if the writer has
// revised or repeated a window, or if the row comes from another producer.
func (t *Timeline) admitChained(key []byte, e, a Tick) (Tick, Verdict) {
	ts, v := t.ruleEarly(min(max(e, MinTick), MaxTick), a)
	if w := t.Watermark(key); v.Processed() && ts < w {
		v.IsOutOfOrder = true
		ts = t.rule(t.policy.OnOutOfOrder, OutOfOrder, ts, w, &v)
	}
	if v.Processed() {
		t.clock.newest = max(t.clock.newest, ts)
	}
	return ts, v
}
