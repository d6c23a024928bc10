package pgserver

import "syscall"

// endWithParent ends the server if this process is killed before it can call Close.
func endWithParent(attributes *syscall.SysProcAttr) { attributes.Pdeathsig = syscall.SIGQUIT }
