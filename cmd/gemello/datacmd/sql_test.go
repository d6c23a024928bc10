package datacmd_test

import (
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestMistakesInTheDialectReachNoNode(t *testing.T) {
	cmdtest.RunCases(t, []cmdtest.Case{
		{Name: "dialect", Args: "sql|SELECT 1|--dialect|mysql", Code: cli.ExitUsage, Stderr: "use gemello or postgres"},
		{Name: "zone", Args: "sql|SELECT 1|--zone|UTC", Code: cli.ExitUsage, Stderr: "--zone needs --dialect postgres"},
	})
}
