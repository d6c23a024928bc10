// Package geo implements the geospatial functions of the SQL dialect (semantics 7).
//
// A [Shape] is read from a GeoJSON record or from WKT. Its edges are straight lines in longitude and
// latitude, and its boundary belongs to it. Distances are in meters on a sphere. An [Index] finds
// the shapes whose bounding boxes meet that of another shape.
//
// Comparing two shapes can take time in proportion to the product of their sizes, so each comparison
// counts its steps against a [Budget]. Results depend on the arguments alone.
package geo
