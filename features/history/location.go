package history

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/disk"
)

// whyOff returns why a node keeps no history and how to change that, or "" if it keeps one.
func whyOff(p *hub.Parts) string {
	byDefault := p.Actors.Setting(settings.DefaultHistory) != nil
	switch location := p.Config.History.Location; {
	case p.IsGateway():
		return "an edge gateway keeps no history; use the hub's history"
	case location == config.HistoryOff:
		return "history.location is off; set it to a folder or an S3 bucket to keep a history"
	case location != "":
		return ""
	case p.OtherNodes != nil && byDefault:
		return "a cluster cannot use the folder " + datadir.HistoryDir + " in one node's data directory; " +
			"copy that folder to a shared folder or an S3 bucket, and set history.location on all nodes"
	case p.OtherNodes != nil:
		return "history.location is not set; set it to the same shared folder or S3 bucket on all nodes to keep a history"
	case !byDefault:
		return "history.location is not set; set it to a folder or an S3 bucket to keep a history"
	}
	return ""
}

// openLocation returns the store of a node that keeps a history. It does no I/O, so a bucket that is
// down cannot keep the node from starting.
func openLocation(p *hub.Parts, scratch string) (destination.Store, error) {
	h := &p.Config.History
	if h.InBucket() {
		return h.Bucket(filepath.Join(scratch, "uploads"), diskLimits(p), p.Network)
	}
	dir := p.Data.Join(datadir.HistoryDir)
	if h.Location != "" {
		var err error
		if dir, err = filepath.Abs(h.Location); err != nil {
			return nil, fmt.Errorf("cannot resolve the folder in history.location: %w", err)
		}
		if dir == p.Data.Path || isWithin(dir, scratch) { // the history would mix with the node's files, or be removed
			return nil, p.Config.Bad("history.location", h.Location, "a folder that only the history uses", "use "+p.Data.Join(datadir.HistoryDir))
		}
	}
	o := destination.FolderOptions{Root: dir, Setting: "history.location", Disk: diskLimits(p)}
	if isWithin(dir, p.Data.Path) {
		// A write would create a removed data directory again, and no node accepts a data directory that
		// has only a history.
		o.CheckShared = func(context.Context) error {
			if _, err := os.Stat(p.Data.Join(datadir.FormatFile)); err != nil {
				return fmt.Errorf("cannot find the data directory: %w", err)
			}
			return nil
		}
	}
	return withReserve(destination.NewFolder(o)), nil
}

// diskLimits make the history stop while the disk still has room for the log.
func diskLimits(p *hub.Parts) destination.Disk {
	return destination.Disk{
		KeepFree: int64(p.Config.Files.KeepFree), For: "the history",
		Free: func(dir string) (int64, bool) {
			if p.FreeFile != "" && isWithin(dir, p.Data.Path) { // a fault test decides how full the disk is
				return p.DiskFree()
			}
			return disk.Free(nil, dir)
		},
		Exempt: isBookkeeping,
	}
}

// isBookkeeping reports whether a file must be written even on a full disk. The history can delete old
// files only after it has written a manifest without them.
func isBookkeeping(name string) bool {
	return strings.Contains(name, "_manifests/") || strings.HasPrefix(name, markersDir)
}

func isWithin(dir, parent string) bool {
	rel, err := filepath.Rel(parent, dir)
	return err == nil && filepath.IsLocal(rel)
}

// warnOfUnusedFolder logs that the default folder has files which the node neither reads nor deletes.
func warnOfUnusedFolder(p *hub.Parts, used destination.Store) {
	dir := p.Data.Join(datadir.HistoryDir)
	if _, err := os.Stat(dir); err != nil {
		return
	}
	if used != nil && (isSameFolder(dir, used) || hasRestoredCopy(p)) {
		return
	}
	p.Logger.Warn("the data directory has a history that this node does not use; move the files to history.location, or delete them", "folder", dir)
}

// isSameFolder reports whether a store is an existing folder, under whatever name.
func isSameFolder(dir string, store destination.Store) bool {
	folder, folderErr := os.Stat(dir)
	location, locationErr := os.Stat(store.Locate(""))
	return folderErr == nil && locationErr == nil && os.SameFile(folder, location)
}
