// Package files keeps what devices upload, in the hub's own blob endpoint or in an account of a
// blob service elsewhere.
//
// The way of a file: a device asks the hub where to put one, and gets an address that is signed
// for this file and an hour ([Files.GrantUpload]). It sends the file in Azure's blob protocol,
// in blocks if it is large. Package rest answers on the HTTPS port, package sas verifies the
// signature, and package store puts the blocks on the disk and makes them a file when their list
// comes. Then the device tells the hub, which looks at the file ([Files.Stat]) and queues a
// notice for services. With an account elsewhere the hub only signs, and asks for the size
// (package account).
//
// [Containers] are for jobs that read and write blobs by the address of their container.
//
// Nothing here knows devices: a file's name begins with the id of the one that sent it, and the
// hub says whether that device's address is still valid ([Options.CheckBinding]).
package files
