// Package s3server starts an S3 server, SeaweedFS, for a test.
package s3server
