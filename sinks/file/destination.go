package file

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/internal/commitgate"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/sinks/definition"
)

var errDestination = errors.New("the destination of the files must be a folder below archive.dir, s3://BUCKET/PREFIX, or the SAS URL of an Azure container")

func newDestination(def *definition.Sink, o *Options) (destination.Writer, error) {
	if !strings.Contains(def.Files, "://") {
		return newFolder(def.Files, o)
	}
	// The parser's error would show the URL, which contains a secret.
	switch u, err := url.Parse(def.Files); {
	case err != nil || u.Host == "":
	case u.Scheme == "s3":
		return newBucket(u, def, o)
	case u.Scheme == "https" || u.Scheme == "http":
		return newContainer(u, o)
	}
	return nil, errDestination
}

func newFolder(name string, o *Options) (destination.Writer, error) {
	archive, err := filepath.Abs(o.ArchiveDir)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve the directory in the setting archive.dir: %w", err)
	}
	inside := filepath.Clean(name)
	if filepath.IsAbs(inside) {
		inside, err = filepath.Rel(archive, inside)
	}
	switch {
	case err != nil || !filepath.IsLocal(inside):
		return nil, fmt.Errorf("the folder %.200q is outside archive.dir (%s); use a name such as 'history', or change archive.dir", name, archive)
	case inside[0] == '.':
		return nil, fmt.Errorf("%.200q is not a usable folder below archive.dir; use a name that does not begin with a dot, such as 'history'", name)
	case strings.Contains(inside, "sig="): // the name of a folder is shown to users
		return nil, errDestination
	}
	folder := destination.NewFolder(destination.FolderOptions{
		Root: o.ArchiveDir, Name: inside, Setting: "archive.dir", Disk: o.disk(), CheckShared: o.CheckShared, Now: o.Now,
	})
	return gatedFolder{folder, o.Commits}, nil
}

// gatedFolder gets no file while a backup takes its checkpoint. A restored sink would write the rows of such a file again.
type gatedFolder struct {
	*destination.Folder
	commits *commitgate.Gate
}

func (f gatedFolder) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	return f.commits.Pass(ctx, func() error { return f.Folder.Put(ctx, name, contentType, write) })
}

func newBucket(u *url.URL, def *definition.Sink, o *Options) (destination.Writer, error) {
	return destination.NewBucket(u, destination.BucketOptions{
		Endpoint: def.S3Endpoint, Region: def.S3Region, Addressing: def.S3Addressing,
		AccessKey: def.S3AccessKey, SecretKey: def.S3SecretKey, SessionToken: def.S3SessionToken,
		StageDir: o.SpoolDir, Disk: o.disk(), Network: o.Network,
		Names: destination.BucketNames{
			Endpoint: "--s3-endpoint", Addressing: "--s3-addressing", AccessKey: "--s3-access-key", SecretKey: "--s3-secret-key",
			SessionToken: "--s3-session-token", Renew: "apply the sink again",
		},
	})
}

func (o *Options) disk() destination.Disk {
	return destination.Disk{KeepFree: o.KeepFree, Free: o.Free, For: "the files of a sink"}
}
