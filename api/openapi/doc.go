// Package openapi describes the admin API to programs (OpenAPI 3.1). document.json has what all requests
// have in common, and each other file has the paths and schemas of one area. Tests compare the
// description with the routes, and api/apitest compares it with every response.
package openapi
