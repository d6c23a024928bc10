// Package pause provides waits that end early when their context is canceled.
package pause
