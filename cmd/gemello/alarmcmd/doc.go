// Package alarmcmd has the command alarm, which manages alarm rules and their alarms. It also fetches
// the alarms that the commands status and device show print.
package alarmcmd
