// Package twinpath reads the values of a twin at the paths that a query names, such as $twin.tags.site.
// The package is pure.
package twinpath
