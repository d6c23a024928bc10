package hub

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/transfer"
	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
)

// blobJobsKey is the key whose partition decides which process runs the hub's imports and
// exports through blobs. No device id holds a slash.
const blobJobsKey = "/blob-jobs"

// newBlobJobs returns the hub's imports and exports through blobs. They leave out the assignments of sensors,
// because a shared access policy starts them, and only an admin may assign a sensor.
func (n *nodeServers) newBlobJobs() *transfer.Jobs {
	return transfer.New(transfer.Options{
		Settings: n.node, Containers: jobContainers{n.files.Containers()}, Sealer: n.sealer,
		Registry: api.NewMover(api.MoverOptions{
			Hub: api.NonAdminHub{Hub: n.node, Revoked: n.node.Blocked}, Moves: n.node, Configurations: n.node, Sealer: n.sealer, Trouble: n.disk.Trouble,
		}),
		Mine: func() bool { return n.node.Owns(n.node.PartitionOf(blobJobsKey)) },
		Now:  n.Env.Clock.Now, Logger: n.Env.Logger,
	})
}

// jobContainers tells jobs which errors no other attempt would mend.
type jobContainers struct{ files.Containers }

func (c jobContainers) Read(ctx context.Context, container, blob string) (io.ReadCloser, error) {
	in, err := c.Containers.Read(ctx, container, blob)
	return in, refusedBlob(err)
}

func (c jobContainers) Write(ctx context.Context, container, blob string, content io.Reader) error {
	return refusedBlob(c.Containers.Write(ctx, container, blob, content))
}

// refusedBlob makes a refusal one of fs.ErrPermission.
func refusedBlob(err error) error {
	var answer *account.Error
	if errors.Is(err, sas.ErrRefused) || errors.Is(err, store.ErrName) || errors.Is(err, sharing.ErrNotShared) || errors.Is(err, files.ErrLeased) ||
		errors.As(err, &answer) && (answer.Status == http.StatusForbidden || answer.Status == http.StatusUnauthorized || answer.Status == http.StatusBadRequest) {
		return fmt.Errorf("%w: %w", fs.ErrPermission, err)
	}
	return err
}
