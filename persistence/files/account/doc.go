// Package account is a client for an external blob service: Azure Storage, Azurite, or the blob
// endpoint of another hub.
//
// A [Container] reads and writes the blobs of one container. It authenticates with a shared
// access signature in the container's URL, or with the account key. It uses only the operations
// that package rest also implements. It never follows redirects, so requests go only to the
// host in the URL.
package account
