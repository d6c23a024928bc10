package kinds

import "github.com/gemello/gemello/cmd/folder"

// All returns the kinds of a folder.
func All() []folder.Kind {
	return []folder.Kind{
		topicKind(), typeKind(), webhookKind(), routeKind(), enrichmentKind(), routingKind(),
		pipelineKind(), sinkKind(), alarmKind(), dashboardKind(), mqttRuleKind(), sensorRuleKind(),
	}
}
