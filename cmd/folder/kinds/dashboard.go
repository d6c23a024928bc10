package kinds

import "github.com/gemello/gemello/cmd/folder"

func dashboardKind() folder.Kind { return folder.Kind{} }
