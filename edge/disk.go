package edge

import (
	"github.com/gemello/gemello/edge/checks"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/disk"
)

// checkDisk judges the disk of the data directory. trouble says why the node cannot write.
func checkDisk(p *hub.Parts, trouble error, backlog edgeadmin.Backlog) edgeadmin.Check {
	free := freeBytes(p)
	if c, tooSmall := checks.DiskTooSmall(p.Data.Path, free, logBytes(p)); tooSmall {
		return c
	}
	return checks.Disk(p.Data.Path, free, trouble, backlog)
}

// reportSmallDisk logs an error if the disk is too small. The gateway starts all the same, because it
// may have a backlog to deliver.
func (g *gateway) reportSmallDisk(p *hub.Parts) {
	if c, tooSmall := checks.DiskTooSmall(p.Data.Path, freeBytes(p), logBytes(p)); tooSmall {
		g.logger.Error(c.Detail, "remedy", c.Remedy)
	}
}

// freeBytes returns -1 if the system does not report the free space.
func freeBytes(p *hub.Parts) (free int64) {
	if p.FreeFile == "" {
		free, _ = disk.Free(nil, p.Data.Path)
	} else {
		free, _ = disk.Free(disk.Steered(p.FreeFile), p.Data.Path)
	}
	return free
}

// logBytes returns the size of those files of the log that can be listed.
func logBytes(p *hub.Parts) int64 {
	bytes, _ := datadir.FolderBytes(p.Data.Join("log"))
	return bytes
}
