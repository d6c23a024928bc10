// Package files stores the files that devices upload, either in the hub's own blob endpoint or
// in an external storage account.
//
// An upload takes three steps:
//
//  1. The device requests an upload URL. [Files.GrantUpload] returns a signed URL that is valid
//     for that file for one hour.
//  2. The device sends the file with Azure's blob protocol, in blocks if the file is large.
//     Package rest serves the requests on the HTTPS port, and package sas verifies the
//     signature. Package store writes the blocks to disk, and joins them when the block list
//     arrives.
//  3. The device reports that the upload is complete. The hub checks the file ([Files.Stat])
//     and queues a notification for back-end services.
//
// With an external account, the hub only signs the URL and requests the file's size (package
// account).
//
// In a cluster, the hub's own endpoint accepts files only if all nodes share its directory (package
// sharing).
//
// [Containers] lets jobs read and write blobs, given the URL of their container.
//
// The package knows nothing about devices, except that each file name starts with the ID of the
// device that uploaded it. The hub reports whether a device's upload URL is still valid through
// [Options.CheckBinding].
package files
