package eventlog

// OwnsGroup reports whether an existing consumer group belongs to a user of the hub. known is false
// unless the log is embedded, because the Kafka protocol has no request for the owner of a group.
func (l *Log) OwnsGroup(user, group string) (owns, known bool) {
	if l.opts.Server == nil {
		return false, false
	}
	return l.opts.Server.MayUseGroup(user, group), true
}
