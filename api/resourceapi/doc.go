// Package resourceapi is what the admin API does alike for all kinds of resources. It lists the resources with
// their origins and links. For each route that changes a resource, it reads the conditions of the request, and
// adds the effects to the response.
//
// The package has no route that changes anything. Each kind keeps its own routes, and thereby its own rights.
package resourceapi
