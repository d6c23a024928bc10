// Package checks has the findings of "gemello edge check". Each check is a pure function of facts
// that package edge gathers from the gateway's parts.
package checks
