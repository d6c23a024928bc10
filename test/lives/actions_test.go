//go:build lives

package lives

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/gemello/gemello/test/lives/story"
)

// action is a step of a story. The fields of its struct are the step's arguments; see [story.Step.Into].
type action interface {
	// pick returns random actions for a new story, or none if the setting rules the action out. The
	// result may have other actions, which make an interesting outcome more likely.
	pick(d *dice) []action

	// do performs the action on the hub, and tells the model. Shrinking removes any steps, so do must
	// accept any state. It does nothing if the action makes no sense, such as undoing without an import.
	do(l *life)
}

// actionKind is a verb of the stories. Its weight is how often random stories have the action.
type actionKind struct {
	verb   string
	weight int
	zero   action
}

func actionKinds() []actionKind {
	return []actionKind{
		// Time.
		{"wait", 12, wait{}},
		{"rest", 2, rest{}},

		// The devices.
		{"send", 14, send{}},
		{"upload", 10, upload{}},
		{"routine", 4, routine{}},
		{"repeat", 2, repeat{}},
		{"replay", 6, replay{}},
		{"reset-counter", 2, resetCounter{}},
		{"glitch", 4, glitch{}},
		{"firmware", 1, firmware{}},

		// The owner.
		{"create-device", 1, createDevice{}},
		{"delete-device", 3, deleteDevice{}},
		{"move-device", 4, moveDevice{}},
		{"apply-type", 4, applyType{}},
		{"delete-type", 1, deleteType{}},
		{"rename-field", 2, renameField{}},
		{"reread", 2, reread{}},
		{"apply-pipeline", 5, applyPipeline{}},
		{"delete-pipeline", 3, deletePipeline{}},
		{"look", 10, look{}},
		{"repair", 4, repair{}},
		{"remedy", 3, remedy{}},
		{"accept", 3, accept{}},
		{"dismiss", 2, dismiss{}},
		{"import", 5, importReadings{}},
		{"undo", 2, undoImport{}},
		{"void", 4, voidReadings{}},
		{"correct", 3, correctReading{}},
		{"undo-correction", 2, undoCorrection{}},
		{"backdate", 4, backdate{}},
		{"set-tariff", 2, setTariff{}},
		{"erase", 2, erase{}},
		{"flush", 3, flush{}},
		{"topic-history", 3, topicHistory{}},
		{"apply-actor", 1, applyActor{}},
		{"delete-actor", 1, deleteActor{}},
		{"apply-rule", 1, applyRule{}},
		{"delete-rule", 1, deleteRule{}},
		{"apply-sink", 1, applySink{}},
		{"delete-sink", 1, deleteSink{}},
		{"apply-upsert", 6, applyUpsert{}},
		{"apply-archive", 6, applyArchive{}},
		{"backup", 1, backUp{}},
		{"restore", 3, restore{}},
		{"exact-backup", 3, exactBackup{}},
		{"exact-restore", 4, exactRestore{}},

		// The machines.
		{"kill", 8, kill{}},
		{"interrupt", 5, interrupt{}},
		{"restart", 2, restart{}},
		{"add-node", 3, addNode{}},
		{"remove-node", 3, removeNode{}},
		{"cut", 4, cut{}},
		{"stop-log", 3, stopLog{}},
		{"add-partitions", 2, addPartitions{}},
		{"damage-file", 3, damageFile{}},
		{"lose-file", 3, loseFile{}},
	}
}

func stepOf(a action) story.Step {
	kinds := actionKinds()
	i := slices.IndexFunc(kinds, func(k actionKind) bool { return reflect.TypeOf(k.zero) == reflect.TypeOf(a) })
	return story.StepOf(kinds[i].verb, a)
}

// read returns the setting and the actions of a story.
func read(s story.Story) (hub setting, actions []action, err error) {
	if len(s) == 0 || s[0].Verb != settingVerb {
		return hub, nil, errors.New("the story has no setting; begin with a line such as: hub owner=careless nodes=1 partitions=2 log=embedded retention=7d keep=30d")
	}
	if err := s[0].Into(&hub); err != nil {
		return hub, nil, err
	}

	for _, step := range s[1:] {
		a, err := actionOf(step)
		if err != nil {
			return hub, nil, err
		}
		actions = append(actions, a)
	}
	return hub, actions, hub.validate()
}

func actionOf(step story.Step) (action, error) {
	var verbs []string
	for _, k := range actionKinds() {
		if k.verb == step.Verb {
			args := reflect.New(reflect.TypeOf(k.zero))
			err := step.Into(args.Interface())
			return args.Elem().Interface().(action), err
		}
		verbs = append(verbs, k.verb)
	}
	return nil, fmt.Errorf("%s: there is no action %s; the actions are %v", step, step.Verb, verbs)
}
