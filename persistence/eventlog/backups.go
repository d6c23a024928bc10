package eventlog

import "github.com/gemello/gemello/persistence/offsetgap"

// Gaps returns the offsets that restores from exact backups have left out of a partition. Only the embedded log has
// such gaps. The call makes no request.
func (l *Log) Gaps(topic string, partition int32) offsetgap.List {
	if l.Remote() {
		return nil
	}
	return l.opts.Server.Gaps(topic, partition)
}

// Checkpoint makes a copy of the embedded log's directory; see [logserver.Server].
func (l *Log) Checkpoint() (dir string, remove func() error, err error) {
	return l.opts.Server.Checkpoint()
}
