// Package tryout serves POST alarms/try, which shows when an alarm rule would have been raised and cleared
// in a range of the past.
//
// A request takes a place from the budget of the history's queries, and reads with the rights of its user.
// It changes nothing and notifies nobody. The history has no past twins, so all records see today's twins.
package tryout
