// Package tasmota separates the state of a Tasmota device from its answers to commands.
//
// Tasmota publishes both below stat/, and an answer repeats what the command has set, also a password. The
// answer's topic ends with RESULT, or with the command's name if SetOption4 is on. Tasmota has hundreds of
// commands, so [State] lists what to keep. [Redact] is for the places that must keep unknown messages.
package tasmota
