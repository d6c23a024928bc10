package files

import "github.com/gemello/gemello/persistence/files/sharing"

// CheckWrite returns an error that wraps [sharing.ErrNotShared] if this node must not store files,
// because other nodes of the cluster would not see them. Existing files can still be read and
// deleted, so that an operator can move them to a shared directory.
func (f *Files) CheckWrite() error {
	if f.sharing == nil {
		return nil
	}
	return f.sharing.CheckWrite()
}

// Sharing reports whether the other nodes of the cluster see this node's files.
func (f *Files) Sharing() sharing.Status {
	if f.sharing == nil {
		return sharing.Status{}
	}
	return f.sharing.Status()
}

// SharingReport answers [sharing.Options.Ask] of another node.
func (f *Files) SharingReport() (sharing.Report, error) {
	if f.sharing == nil {
		return sharing.Report{Node: f.o.Cluster.Node}, nil
	}
	return f.sharing.Report()
}
