// Package problemapi has the JSON of the list of problems, its order, and the rules for a [Dismissal].
package problemapi
