// Package rest serves Azure Storage clients. It implements the part of the blob service
// protocol that is needed for uploads, downloads, exports and the checkpoints of Event Hubs
// clients.
//
// [Handles] recognizes a blob request by its signature. ServeHTTP then parses the target
// (target.go), selects the operation (operations.go), checks the client's permissions, and runs
// the operation on a store. The store checks the conditions of a request atomically with the
// change (conditions.go). Responses and errors use Azure's format, with the error code in
// x-ms-error-code (errors.go).
//
// Blobs and containers can be leased (lease.go). Blobs can be copied within the hub (copy.go), and
// the source of a copy is authorized separately (copy_source.go). A batch deletes several blobs,
// and each of its sub-requests is authorized separately too (batch.go). Uploads and downloads can
// carry their CRC64 checksums inside the body (structured.go).
//
// Snapshots, tags, page blobs and append blobs are not supported. A request for one of these
// features is rejected with an error that names the feature.
package rest
