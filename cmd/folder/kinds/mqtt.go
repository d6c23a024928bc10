package kinds

import "github.com/gemello/gemello/cmd/folder"

func mqttRuleKind() folder.Kind { return folder.Kind{} }

func sensorRuleKind() folder.Kind { return folder.Kind{} }
