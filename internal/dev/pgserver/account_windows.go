package pgserver

import "syscall"

func serverAccount(...string) (*syscall.SysProcAttr, error) { return nil, nil }
