package manifest

// WarningPrefix begins the reported statusDescription of a module that runs although a part of its
// setup has failed.
const WarningPrefix = "warning: "
