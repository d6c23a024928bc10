// Package turns limits how many callers run at once under each key, so that a device that sends many
// requests delays only itself.
package turns
