// Package dashboardapi has the admin routes of dashboards: their definitions, and the data of their panels.
//
// A viewer who is limited to some topics learns nothing about the other panels but their number. A client
// keeps a dashboard current with one request, which repeats only the results that have changed.
package dashboardapi
