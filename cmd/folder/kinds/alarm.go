package kinds

import "github.com/gemello/gemello/cmd/folder"

func alarmKind() folder.Kind { return folder.Kind{} }
