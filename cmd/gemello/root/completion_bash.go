package root

import (
	"bytes"
	"fmt"

	"github.com/spf13/cobra"
)

// completeWithoutPackage lets bash complete where the package bash-completion is not
// installed, as on a new Debian: the script of cobra needs a function of it.
func completeWithoutPackage(root *cobra.Command) {
	cmd, _, err := root.Find([]string{"completion", "bash"})
	cobra.CheckErr(err)
	cmd.Long = `Print a script that makes bash complete gemello commands, flags and names.

To enable completion in the current shell, run:

    source <(gemello completion bash)

To enable completion in every new shell, run:

    gemello completion bash >> ~/.bashrc`
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		bare, err := cmd.Flags().GetBool("no-descriptions")
		if err != nil {
			return err
		}
		var script bytes.Buffer
		if err := root.GenBashCompletionV2(&script, !bare); err != nil {
			return err
		}
		// With the package, cobra asks another function.
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s%s", bytes.Replace(script.Bytes(),
			[]byte(`_get_comp_words_by_ref "$@" cur prev words cword`), []byte("__gemello_words"), 1), bashWords)
		return err
	}
}

// bashWords finds the words of the line: bash ends them at = and :, too.
const bashWords = `
__gemello_words()
{
    local i rest=$COMP_LINE n=-1
    words=()
    for i in "${!COMP_WORDS[@]}"; do
        local w=${COMP_WORDS[i]}
        if [[ $n -ge 0 && $rest != [[:blank:]]* && ( $w == [=:]* || ${words[n]} == *[=:] ) ]]; then
            words[n]+=$w
        else
            words[++n]=$w
        fi
        rest=${rest#*"$w"}
        if [[ $i == "$COMP_CWORD" ]]; then
            cword=$n
        fi
    done
    cur=${words[cword]} prev=
    if [[ $cword -gt 0 ]]; then
        prev=${words[cword-1]}
    fi
}
`
