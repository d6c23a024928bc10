package rest

import "github.com/gemello/gemello/internal/share"

// A list of 50,000 blocks takes about 30 MiB while it is read, resolved or sent, and even a small
// request can make the store load one. So requests that handle block lists take turns.
const (
	// folderTurns is how many of them may run at once with signatures for single blobs of one
	// folder, which is one device. A device that sends slowly delays only itself.
	folderTurns = 2
	// largeTurns is how many bodies of more than largeList bytes are handled at once, in all.
	largeTurns = 4
	largeList  = 64 << 10
)

// inTurn wraps an operation that may handle a block list or a batch, or that copies a blob.
func inTurn(do func(*exchange) error) func(*exchange) error {
	return func(x *exchange) error {
		if caller := x.caller(); caller.Kind == share.KindDevice {
			done, err := x.folders.Take(x.r.Context(), caller.Name)
			if err != nil {
				return err
			}
			defer done()
		}
		if x.r.ContentLength > largeList {
			lease, err := x.large.Wait(x.r.Context(), x.caller(), 1)
			if err != nil {
				return err
			}
			defer lease.Release()
		}
		return do(x)
	}
}
