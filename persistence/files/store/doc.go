// Package store stores blobs as ordinary files in a directory, so that users can read uploaded
// files without a special tool.
//
// Main types and concepts:
//
//   - A container is a directory, and a [Ref] identifies a blob in it. The blob's name is its
//     path, such as uploads/dev1/x/y.jpg. Bytes that are invalid on any supported file system
//     are escaped, and no name can point outside the container (name.go).
//   - [Properties] holds a blob's entity tag, content type and metadata. Properties are stored
//     separately, under .gemello/blobs.
//   - A blob or a container can have a lease, which is stored under .gemello/leases (lease.go).
//   - A [Source] is a blob that is open for copying (copy.go).
//   - A [Part] is content that is on disk but has no name yet. It becomes a blob or a block.
//   - Blocks stay uncommitted until a block list specifies which blocks form the blob.
//
// Guarantees:
//
//   - When a call returns successfully, its change is synced to disk and survives a crash.
//   - A blob's content and properties change together, atomically (blob.go).
//   - A condition is checked atomically with the change that depends on it, even if several
//     processes share the directory.
//   - Memory use does not depend on the size of a file.
//
// The package handles neither protocols nor credentials. Package rest serves clients.
package store
